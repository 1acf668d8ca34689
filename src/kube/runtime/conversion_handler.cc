// Reading a review, converting, answering.
#include "kube/runtime/conversion_handler.h"

#include <utility>

#include "kube/wire/api_error.h"

namespace dynamod::runtime {

namespace {

http::Response refusal(const Error& error) {
  return http::text_response(kube::http_status_of(error.kind), error.message + "\n");
}

}  // namespace

ConversionHandler::ConversionHandler(Offload& offload, Metrics& metrics,
                                     kube::ConvertObject convert)
    : offload_(offload), metrics_(metrics), convert_(std::move(convert)) {}

Async<http::Response> ConversionHandler::handle(http::Request request) {
  if (request.method != "POST") co_return http::text_response(405, "a webhook is called by POST\n");
  const auto body = co_await http::read_all(std::move(request.body), kube::kConversionReviewMax);
  if (!body) co_return refusal(body.error());
  auto job = [this, &body] { return kube::answer_conversion_review(*body, convert_); };
  auto answer = co_await offload(offload_, std::move(job));
  metrics_
      .counter("dynamod_conversion_requests_total", "Conversion reviews, by result.",
               {{"result", answer ? "converted" : "failed"}})
      .add();
  if (!answer) co_return refusal(answer.error());
  co_return http::json_response(200, *std::move(answer));
}

}  // namespace dynamod::runtime
