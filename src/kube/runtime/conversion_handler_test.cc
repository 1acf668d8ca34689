// Conversion over HTTP, beside admission.
#include "kube/runtime/conversion_handler.h"

#include "kube/runtime/runtime_fixture.h"
#include "kube/runtime/webhook_handler.h"

namespace dynamod::runtime {
namespace {

using ::testing::HasSubstr;

class ConversionHandlerTest : public RuntimeTest {
 protected:
  ConversionHandlerTest() { webhooks.add("/convert", conversions); }

  std::string answer(const std::string& body, int status, const std::string& method = "POST") {
    http::Request request;
    request.method = method;
    request.target = "/convert?timeout=30s";
    request.body = http::text_body(body);
    http::Response response = *loop.await(webhooks.handle(std::move(request)));
    EXPECT_EQ(response.status, status);
    return *loop.await(http::read_all(std::move(response.body), 1 << 20));
  }

  ConversionHandler conversions{loop, metrics, [](json::object& object, std::string_view version) {
                                  object["apiVersion"] = version;
                                  return Result<>{};
                                }};
  WebhookHandler webhooks{loop, log, metrics};
};

TEST_F(ConversionHandlerTest, ConvertsAndCounts) {
  const std::string review =
      R"({"apiVersion":"apiextensions.k8s.io/v1","kind":"ConversionReview",)"
      R"("request":{"uid":"u","desiredAPIVersion":"a.b/v2","objects":[{}]}})";
  EXPECT_THAT(answer(review, 200), HasSubstr(R"("convertedObjects":[{"apiVersion":"a.b/v2"}])"));
  EXPECT_THAT(answer("{}", 400), HasSubstr("ConversionReview"));
  answer(review, 405, "GET");
  EXPECT_THAT(metrics.text(),
              HasSubstr("dynamod_conversion_requests_total{result=\"converted\"} 1"));
  EXPECT_THAT(metrics.text(), HasSubstr("dynamod_conversion_requests_total{result=\"failed\"} 1"));
}

}  // namespace
}  // namespace dynamod::runtime
