// Any requests to the API server, from the head to the answer: it always answers in whole, and what
// it accepted can be listed in every form afterwards. An input is requests with a line "--" between
// them; each is a line "METHOD target", a line with the type of the body, and the body.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "local/apiserver/api_server.h"
#include "testing/sim_journal.h"
#include "testing/sim_loop.h"

namespace dynamod {
namespace {

constexpr std::string_view kToken = "token";
constexpr std::string_view kTable = "application/json;as=Table;v=v1;g=meta.k8s.io";
// Much more than anything here answers.
constexpr std::size_t kAnswerMax = std::size_t{64} << 20;
constexpr std::size_t kRequestsMax = 16;

std::string_view take_until(std::string_view& text, std::string_view mark) {
  const auto end = text.find(mark);
  const std::string_view part = text.substr(0, end);
  text.remove_prefix(end == std::string_view::npos ? text.size() : end + mark.size());
  return part;
}

// What the server of sockets lets through.
bool is_target(std::string_view target) {
  return target.starts_with('/') && target.find_first_of(" \r") == std::string_view::npos;
}

class Session {
 public:
  Session() {
    apiserver::ApiServerOptions options;
    options.tokens.add(kToken, {.name = "fuzz", .groups = {std::string(apiserver::kMastersGroup)}});
    server_ = std::make_unique<apiserver::ApiServer>(
        apiserver::ApiServer::Doors{loop_.executor(), *store_, loop_, loop_.rng(), loop_, log_,
                                    metrics_, accounts()},
        std::move(options));
    DYN_ASSERT(loop_.await(server_->start()).has_value());
  }

  ~Session() { loop_.await(server_->stop()); }

  int ask(std::string_view method, std::string_view target, std::string_view type,
          std::string_view body, std::string_view accept) {
    http::Request request{.method = std::string(method), .target = std::string(target)};
    request.headers.set("Authorization", "Bearer " + std::string(kToken));
    if (!accept.empty()) request.headers.set("Accept", std::string(accept));
    if (!type.empty()) request.headers.set("Content-Type", std::string(type));
    if (!body.empty()) request.body = http::text_body(std::string(body));
    auto response = loop_.await(server_->handle(std::move(request)));
    DYN_ASSERT(response.has_value());
    // Watches end by their time, which is virtual.
    const auto text = loop_.await(http::read_all(std::move(response->body), kAnswerMax));
    DYN_ASSERT(text.has_value());
    if (response->headers.get("Content-Type") == "application/json" && !text->empty() &&
        !target.contains("watch"))
      DYN_ASSERT(decode_json(*text, {.size_bytes_max = kAnswerMax}).has_value());
    return response->status;
  }

  void list_everything() {
    for (const auto& resource : server_->registry().all()) {
      if (!resource->allows(kube::kVerbList)) continue;
      const std::string target =
          (resource->group.empty() ? "/api/v1/" : "/apis/" + resource->api_version() + "/") +
          resource->plural;
      for (const std::string_view accept : {std::string_view(), kTable})
        DYN_ASSERT(ask("GET", target, "", "", accept) == 200);
    }
  }

 private:
  static const apiserver::ServiceAccountTokens& accounts() {
    static const auto all = *apiserver::ServiceAccountTokens::from_key(
        apiserver::make_signing_key(), std::string(apiserver::kDefaultAudience));
    return all;
  }

  testing::SimLoop loop_{1};
  std::unique_ptr<apiserver::Store> store_ = *loop_.await(apiserver::open_store(
      loop_.executor(), loop_,
      testing::make_sim_journal(loop_, std::make_shared<testing::SimDisk>())));
  Log log_{loop_, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics_;
  std::unique_ptr<apiserver::ApiServer> server_;
};

}  // namespace
}  // namespace dynamod

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  Session session;
  for (std::size_t count = 0; count < kRequestsMax && !rest.empty(); ++count) {
    std::string_view body = take_until(rest, "\n--\n");
    std::string_view head = take_until(body, "\n");
    const std::string_view type = take_until(body, "\n");
    const std::string_view method = take_until(head, " ");
    if (!is_target(head)) continue;
    const int status = session.ask(method, head, type, body, "");
    DYN_ASSERT(status >= 200 && status < 600);
  }
  session.list_everything();
  return 0;
}
