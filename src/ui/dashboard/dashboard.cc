// The page's files hold no data and need no token, so that the page can explain a wrong one.
#include "ui/dashboard/dashboard.h"

#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "ui/dashboard/client_urls.h"
#include "ui/dashboard/guard.h"
#include "ui/dashboard/update_encoder.h"
#include "ui/rollout/model_client.h"
#include "ui/view/model_health.h"
#include "ui/web/assets.h"

namespace dynamod::dashboard {

namespace {

constexpr std::string_view kModelsPrefix = "/api/models/";
// After this, the details are sent without the records.
constexpr Duration kRecordsLimit = std::chrono::seconds(5);
// A page asks for details more often than this, and listing events is costly for an API server.
constexpr Duration kRecordsLifetime = std::chrono::seconds(7);
constexpr std::size_t kCachedRecordsMax = 64;
constexpr Duration kUrlsLimit = std::chrono::seconds(20);  // The page asks again after a failure.

int status_of(Error::Kind kind) {
  using enum Error::Kind;
  switch (kind) {
    case kUnauthorized:
      return 401;
    case kForbidden:
      return 403;
    case kNotFound:
      return 404;
    case kTooLarge:
      return 413;
    case kRateLimited:
      return 429;
    default:
      return 400;
  }
}

http::Response error_response(int status, std::string_view message) {
  const json::object body{{"error", view::message_text(message)}};
  return http::json_response(status, encode_json(body));
}

http::Response lines_response(std::unique_ptr<http::Body> body) {
  return {.headers = {{"Content-Type", "application/x-ndjson"}}, .body = std::move(body)};
}

Result<http::Response> asset_response(std::string_view path) {
  const ui::WebAsset* asset = ui::find_web_asset(path);
  if (asset == nullptr) return fail(Error::Kind::kNotFound, "There is no such page.");
  return http::text_response(200, std::string(asset->content), std::string(asset->content_type));
}

}  // namespace

// A line is encoded only when the connection can take it, so a slow reader gets fewer lines.
class Dashboard::UpdateBody final : public http::Body {
 public:
  explicit UpdateBody(Dashboard& dashboard)
      : streams_(dashboard.streams_),
        subscription_(dashboard.observer_),
        encoder_({{"server", dashboard.options_.server},
                  {"namespace", dashboard.options_.ns},
                  {"version", dashboard.options_.version},
                  {"plugin", dashboard.options_.commands.plugin_name},
                  {"clusterFlags", dashboard.options_.commands.cluster_flags}}) {
    ++streams_;
  }

  ~UpdateBody() override { --streams_; }

  Async<std::optional<std::string>> next() override {
    std::shared_ptr<const view::View> view = co_await subscription_.next();
    co_return encoder_.encode(std::move(view));
  }

 private:
  std::size_t& streams_;
  view::Subscription subscription_;
  UpdateEncoder encoder_;
};

Dashboard::Dashboard(view::ObserverServices services, view::Observer& observer,
                     DashboardOptions options)
    : services_(std::move(services)),
      observer_(observer),
      options_(std::move(options)),
      playground_(services_, options_.api_key) {}

Async<http::Response> Dashboard::handle(http::Request request) {
  Result<http::Response> response = co_await route(std::move(request));
  if (!response)
    response = error_response(status_of(response.error().kind), response.error().message);
  add_security_headers(response->headers);
  co_return response;
}

Async<http::Response> Dashboard::route(http::Request request) {
  CO_CHECK(check_origin(request.headers, options_.port));
  const std::string path(request.path());
  const bool is_api = path.starts_with("/api/");
  if (is_api) CO_CHECK(check_token(request.headers, options_.token));
  const bool is_question = path == "/api/ask";
  const std::string method = is_question ? "POST" : "GET";
  if (request.method != method && (is_api || request.method != "HEAD")) {
    http::Response refusal = error_response(405, "This address takes only " + method + ".");
    refusal.headers.set("Allow", method);
    co_return refusal;
  }
  if (is_question) co_return co_await ask(std::move(request));
  if (path == "/api/stream") co_return stream();
  if (path == "/api/urls") co_return co_await urls();
  if (path.starts_with(kModelsPrefix))
    co_return co_await details(path.substr(kModelsPrefix.size()));
  co_return asset_response(path);
}

Result<http::Response> Dashboard::stream() {
  if (streams_ >= kStreamsMax) {
    return fail(Error::Kind::kRateLimited,
                fmt::format("{} pages of this dashboard are open; close one.", kStreamsMax));
  }
  return lines_response(std::make_unique<UpdateBody>(*this));
}

Async<http::Response> Dashboard::urls() {
  const std::vector<view::Base> bases = observer_.view()->bases;
  const Result<json::array> found =
      co_await with_timeout(services_.clock, kUrlsLimit, "list pods and Services",
                            read_client_urls(services_.client, bases));
  if (!found) co_return error_response(503, found.error().message);
  co_return http::json_response(200, encode_json(*found));
}

Async<http::Response> Dashboard::details(std::string encoded_key) {
  CO_TRY(const std::string text, percent_decode(encoded_key));
  CO_TRY(const kube::ObjectKey key, kube::parse_object_key(text));
  CO_TRY(const auto object, find_model(key));
  const std::shared_ptr<const view::View> view = observer_.view();
  const view::Model* model = view->find_model(key.ns, key.name);
  if (model == nullptr) co_return error_response(503, "The cluster has not been read yet.");

  ModelRecords records = co_await records_of(object);
  records.traffic = observer_.traffic_history({key.ns, model->model_name, model->base});
  co_return http::json_response(200, encode_json(details_json(*object, *model, records)));
}

Task<ModelRecords> Dashboard::records_of(std::shared_ptr<const kinds::DynamoModel> model) {
  Clock& clock = services_.clock;
  const kube::ObjectMeta& metadata = model->metadata;
  const std::string key = metadata.uid + " " + metadata.resource_version;
  std::erase_if(records_,
                [&clock](const auto& entry) { return entry.second.until <= clock.now(); });
  if (const auto cached = records_.find(key); cached != records_.end())
    co_return cached->second.records;

  ModelRecords records;
  const client::ListQuery query{.ns = metadata.ns,
                                .field_selector = "regarding.uid=" + metadata.uid};
  records.events = co_await with_timeout(clock, kRecordsLimit, "list events",
                                         services_.client.list<kube::Event>(query));
  rollout::ModelClient models(services_.client, clock);
  records.history =
      co_await with_timeout(clock, kRecordsLimit, "list past sources", models.history(*model));
  if (records_.size() < kCachedRecordsMax)
    records_[key] = {clock.now() + kRecordsLifetime, records};
  co_return records;
}

Async<http::Response> Dashboard::ask(http::Request request) {
  CO_TRY(const std::string body,
         co_await http::read_all(std::move(request.body), kRequestBytesMax));
  CO_TRY(PlaygroundQuestion asked, parse_question(body));
  CO_TRY(auto model, find_model(asked.model));
  CO_TRY(auto answer, playground_.ask(std::move(model), std::move(asked)));
  co_return lines_response(std::move(answer));
}

Result<std::shared_ptr<const kinds::DynamoModel>> Dashboard::find_model(
    const kube::ObjectKey& key) const {
  if (auto model = observer_.find_model(key)) return model;
  return fail(Error::Kind::kNotFound, fmt::format("There is no DynamoModel {}.", key.text()));
}

}  // namespace dynamod::dashboard
