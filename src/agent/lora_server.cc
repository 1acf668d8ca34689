// Routes and methods, in the order in which a stock worker's framework decides.
#include "agent/lora_server.h"

#include <utility>

namespace dynamod::agent {

namespace {

constexpr std::size_t kRequestBodyMax = std::size_t{2} << 20;  // the framework's own limit
constexpr const char* kMetricsType = "text/plain; version=0.0.4";

}  // namespace

Async<http::Response> LoraServer::handle(http::Request request) {
  CO_TRY(Reply reply, co_await answer(std::move(request)));
  http::Response response =
      http::text_response(reply.status, std::move(reply.body), reply.content_type);
  if (reply.content_type.empty()) response.headers.remove("Content-Type");
  co_return response;
}

Async<Reply> LoraServer::answer(http::Request request) {
  const std::string path(request.path());
  if (path == worker::kHealthPath || path == "/live") {
    const bool is_stalled = path == worker::kHealthPath && adapters_.is_stalled();
    const Readiness readiness = is_stalled ? Readiness::kStarting : adapters_.readiness();
    co_return health(readiness, clock_.now() - started_, adapters_.denial());
  }
  if (path == "/metrics") co_return Reply{200, metrics_.text(), kMetricsType};
  const auto name = worker::name_of_unload_target(path);
  if (path != worker::kLorasPath && !name) co_return plain(404, "Route not found");
  if (request.method == "DELETE" && name) {
    Reply reply = co_await adapters_.unload(*name);
    co_return reply;
  }
  if (request.method == "POST" && !name) co_return co_await load(std::move(request));
  if (request.method == "GET" && !name) {
    json::array first_loads = co_await loader_.first_loads_as_json();
    co_return adapters_.list(loader_.loads_as_json(), std::move(first_loads));
  }
  co_return Reply{405, "", ""};
}

Async<Reply> LoraServer::load(http::Request request) {
  const std::string type = request.headers.get("Content-Type");
  const bool is_async = request.headers.get("Prefer").contains("respond-async");
  const auto body = co_await http::read_all(std::move(request.body), kRequestBodyMax);
  if (!body && body.error().kind == Error::Kind::kTooLarge)
    co_return plain(413, body.error().message);
  if (!body) co_return std::unexpected(body.error());
  auto load = read_load_request(type, *body);
  if (!load) co_return std::move(load).error();
  const auto wait = is_async ? Adapters::Wait::kNot : Adapters::Wait::kForTheEnd;
  Reply reply = co_await adapters_.load(*std::move(load), wait);
  co_return reply;
}

}  // namespace dynamod::agent
