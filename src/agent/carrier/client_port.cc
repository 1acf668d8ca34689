#include "agent/carrier/client_port.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "agent/carrier/engine_pages.h"
#include "agent/carrier/rules.h"
#include "agent/copies/engine_names.h"
#include "base/text/ascii.h"
#include "base/text/number.h"
#include "base/text/url.h"
#include "http/streams/stream_call.h"
#include "http/streams/tunnel.h"
#include "protocol/inference/api_error.h"
#include "protocol/inference/routes.h"

namespace dynamod::agent {

namespace {

// An engine may strip a prefix from the path, so its beginning does not count. SageMaker's routes
// are under /adapters.
bool is_for_loading(std::string_view path) {
  return path.contains("load_lora_adapter") || path.ends_with("/adapters") ||
         path.contains("/adapters/");
}

Async<http::Response> refuse_loading() {
  co_return inference::error_response(
      inference::Api::kOpenAi,
      {.status = 403,
       .code = "unsupported_path",
       .message =
           "dynamod manages this engine's adapters. Create or delete a DynamoModel instead."});
}

// A label's value lists adapters between quotes and commas, and versioned names contain neither.
std::string series_for_clients(std::string_view series) {
  std::string renamed;
  while (!series.empty()) {
    const std::string_view word = series.substr(0, series.find_first_of("\","));
    if (const auto name = client_name_in(word)) {
      for (const char c : *name) {
        if (c == '"' || c == '\\') renamed += '\\';
        renamed += c == '\n' ? ' ' : c;
      }
    } else {
      renamed += word;
    }
    renamed += series.substr(word.size(), 1);
    series.remove_prefix(std::min(word.size() + 1, series.size()));
  }
  return renamed;
}

double sample_value(std::string_view line) {
  return parse_number<double>(line.substr(line.rfind(' ') + 1)).value_or(0);
}

}  // namespace

ClientRoute client_route(std::string_view method, std::string_view path) {
  if (method != "GET" && is_for_loading(path)) return ClientRoute::kLoading;
  if (method == "GET" && path == inference::kModelsPath) return ClientRoute::kCarried;
  if (method == "GET" && (path == "/metrics" || path == "/metrics/")) return ClientRoute::kMetrics;
  const inference::Route* route = inference::find_route(path, method);
  return route != nullptr && route->method == method ? ClientRoute::kCarried : ClientRoute::kOther;
}

std::string with_client_labels(std::string_view page) {
  std::vector<std::string> lines;
  std::map<std::string, std::size_t> line_of_series;
  for (const auto part : std::views::split(page, '\n')) {
    const std::string_view line(part);
    const std::size_t labels_end = line.rfind('}');
    if (labels_end == std::string_view::npos || line.starts_with('#') ||
        !line.substr(0, line.find('{')).contains("lora")) {
      lines.emplace_back(line);
      continue;
    }
    const auto [series, is_new] =
        line_of_series.try_emplace(series_for_clients(line.substr(0, labels_end)), lines.size());
    std::string& kept = is_new ? lines.emplace_back() : lines[series->second];
    if (is_new || sample_value(line) > sample_value(kept))
      kept = series->first + std::string(line.substr(labels_end));
  }
  return fmt::to_string(fmt::join(lines, "\n"));
}

ClientPort::ClientPort(Services services, Url engine)
    : services_(std::move(services)), engine_(std::move(engine)) {}

Async<http::Response> ClientPort::handle(http::Request request) {
  const std::string path = percent_decode(request.path()).value_or(std::string(request.path()));
  if (lower(request.headers.get("Upgrade")) == "websocket" && request.method == "GET")
    return open_web_socket(std::move(request));
  switch (client_route(request.method, path)) {
    case ClientRoute::kLoading:
      return refuse_loading();
    case ClientRoute::kCarried:
      request.target.replace(0, request.path().size(), path);
      request.headers = without_gateway_headers(request.headers);
      return services_.carrier.handle(std::move(request));
    case ClientRoute::kMetrics:
      return pass_metrics(std::move(request));
    case ClientRoute::kOther:
      break;
  }
  return pass_on(std::move(request));
}

Async<http::Response> ClientPort::pass_on(http::Request request) {
  request.headers.remove("Upgrade");
  http::SendOptions options{.response_bytes_max = std::numeric_limits<std::size_t>::max()};
  auto answer = co_await services_.engine.send(engine_, std::move(request), std::move(options));
  if (!answer) co_return engine_unreachable(answer.error());
  answer->headers = headers_for_caller(answer->headers);
  co_return answer;
}

Async<http::Response> ClientPort::pass_metrics(http::Request request) {
  request.headers.remove("Accept-Encoding");
  CO_TRY(http::Response answer, co_await pass_on(std::move(request)));
  const auto page = co_await http::read_all(std::move(answer.body), kEnginePageBytesMax);
  if (!page) co_return engine_unreachable(page.error());
  answer.body = http::text_body(with_client_labels(*page));
  co_return answer;
}

// The connection carries no further request unless the engine accepts the upgrade.
Async<http::Response> ClientPort::open_web_socket(http::Request request) {
  auto stream = co_await services_.dialer.dial(engine_.host, engine_.port);
  if (!stream) co_return engine_unreachable(stream.error());
  request.body = nullptr;
  request.headers.remove("Content-Length");
  request.headers.remove("Transfer-Encoding");
  auto answer = co_await http::call_over(*std::move(stream), std::move(request));
  if (!answer) co_return engine_unreachable(answer.error());
  http::Response response = std::move(answer->response);
  response.headers = headers_for_caller(response.headers);
  if (answer->upgraded)
    response.upgrade = http::tunnel_to(services_.executor, std::move(answer->upgraded));
  co_return response;
}

}  // namespace dynamod::agent
