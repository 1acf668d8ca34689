#include "local/up/machine_metrics.h"

#include <cstdint>
#include <utility>

namespace dynamod::cli {

Async<http::Response> MachineMetrics::handle(http::Request request) {
  const bool is_scrape = request.method == "GET" && request.path() == "/metrics";
  CO_TRY(http::Response response, co_await operator_.handle(std::move(request)));
  if (!is_scrape || !read_further) co_return response;
  CO_TRY(const std::string own, co_await http::read_all(std::move(response.body), SIZE_MAX));
  const Result<std::string> further = co_await read_further();
  co_return http::text_response(response.status, own + further.value_or(""),
                                response.headers.get("Content-Type"));
}

}  // namespace dynamod::cli
