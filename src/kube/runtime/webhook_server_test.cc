// The whole way over real sockets: certificate made, installed, served, and trusted through the
// caBundle alone.
#include "base/text/hash.h"
#include "base/text/url.h"
#include "http/client/curl_transport.h"
#include "http/server/listener.h"
#include "http/server/server.h"
#include "http/server/tls.h"
#include "kube/runtime/runtime_fixture.h"
#include "kube/runtime/webhook_certificates.h"
#include "kube/runtime/webhook_handler.h"
#include "testing/real_loop.h"

namespace dynamod::runtime {
namespace {

using namespace std::chrono_literals;

class WebhookServerTest : public ::testing::Test {
 protected:
  WebhookServerTest() {
    api.serve_builtin_types();
    net.listen(kApiAddress, api);
    api.put({{"apiVersion", "admissionregistration.k8s.io/v1"},
             {"kind", "ValidatingWebhookConfiguration"},
             {"metadata", {{"name", "hooks"}}},
             {"webhooks",
              {{{"name", "one.kb.io"}, {"clientConfig", {{"service", {{"name", "hook"}}}}}}}}});
    handler.add("/validate", "Widget",
                [](const kube::AdmissionRequest&) { return kube::AdmissionResponse{}; });
  }

  Result<> listen(const http::Certificate& leaf) {
    TRY(auto tls,
        http::ServerTls::make({.certificate_pem = leaf.certificate_pem, .key_pem = leaf.key_pem}));
    TRY(auto listener, http::make_tcp_listener(loop.executor(), "127.0.0.1", 0, std::move(tls)));
    address = listener->address();
    server.listen(std::move(listener));
    return {};
  }

  // As the API server calls: by the Service's name, trusting the caBundle.
  Result<http::Response> call(const std::string& server_name, const std::string& authorities) {
    http::CurlOptions options;
    options.tls.authorities_pem = authorities;
    options.tls.server_name = server_name;
    options.proxy = http::ProxyPolicy::kNone;
    const auto transport = http::make_curl_transport(loop.executor(), loop.clock(), options);
    http::Request request;
    request.method = "POST";
    request.target = "/validate";
    request.body = http::text_body("{}");
    auto response =
        loop.await(transport->send(*parse_url("https://" + address), std::move(request), {}));
    if (!response) return response;
    std::string body = *loop.await(http::read_all(std::move(response->body), 4096));
    return http::text_response(response->status, std::move(body));
  }

  testing::RealLoop loop;
  Log log{loop.clock(), LogLevel::kError, [](std::string_view) {}};
  Metrics metrics;
  Rng rng{1};
  testing::ScriptedApi api{loop.executor(), loop.clock()};
  testing::SimNet net{loop.clock()};
  client::KubeClient client{net, loop.clock(), scripted_access()};
  WebhookHandler handler{loop.clock(), log, metrics};
  std::string address;
  http::Server server{loop.executor(), loop.clock(), handler};
  WebhookCertificates certificates{
      {{loop.executor(), loop.clock(), rng, log, metrics}, client},
      {.secret = {"ns", "webhook-ca"}, .names = {"hook.ns.svc"}, .validating = "hooks"},
      [this](const http::Certificate& leaf) { return listen(leaf); }};
};

TEST_F(WebhookServerTest, IsTrustedThroughTheBundleAlone) {
  certificates.start();
  loop.run_until([&] { return certificates.check().has_value(); });
  const json::value configuration = *api.find("validatingwebhookconfigurations", "", "hooks");
  const std::string bundle =
      *decode_base64(string_at(configuration, "webhooks[0].clientConfig.caBundle"));
  const auto answer = call("hook.ns.svc", bundle);
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_EQ(answer->status, 400) << "{} is no review, but it arrived";
  EXPECT_FALSE(call("other.ns.svc", bundle)) << "only under its own name";
  EXPECT_FALSE(call("hook.ns.svc", "")) << "nobody else trusts it";
  loop.await(certificates.stop());
  loop.await(server.stop(1s));
}

}  // namespace
}  // namespace dynamod::runtime
