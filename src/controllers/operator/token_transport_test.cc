// Which token a worker gets, and what the operator reports when it has none.
#include "controllers/operator/token_transport.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/task_group.h"
#include "protocol/placement/agent_token.h"
#include "protocol/worker/worker_client.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::cli {
namespace {

using namespace std::chrono_literals;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Issues tokens of the form "AUDIENCE#NUMBER".
struct TokenIssuer final : http::Handler {
  explicit TokenIssuer(Clock& time) : clock(time) {}

  Async<http::Response> handle(http::Request request) override {
    const int number = ++requests;
    EXPECT_EQ(request.target, "/api/v1/namespaces/system/serviceaccounts/operator/token");
    CO_TRY(const std::string text, co_await http::read_all(std::move(request.body), SIZE_MAX));
    const json::value body = decode_json(text).value();
    EXPECT_EQ(body.at_pointer("/spec/expirationSeconds"), 600);
    co_await clock.sleep_for(delay);
    const std::string token = fmt::format(
        "{}#{}", std::string_view(body.at_pointer("/spec/audiences/0").as_string()), number);
    co_return http::json_response(status, R"({"status":{"token":")" + token + "\"}}");
  }

  Clock& clock;
  int requests = 0;
  int status = 201;
  Duration delay = 10ms;
};

struct ChallengingWorker final : http::Handler {
  Async<http::Response> handle(http::Request request) override {
    EXPECT_FALSE(request.headers.find(worker::kNamespaceHeader));
    const std::string token = request.headers.get(placement::kTokenHeader);
    tokens.push_back(token);
    if (is_strict && (token.empty() || token == refused)) {
      http::Response response = http::json_response(
          401, R"({"status":"error","reason":"AgentDenied","message":"for dynamod.dev/agent/b"})");
      response.headers.set(placement::kDeniedHeader, "no_token");
      co_return response;
    }
    CO_TRY(body, co_await http::read_all(std::move(request.body), SIZE_MAX));
    co_return http::json_response(200, R"({"status":"success","loras":{}})");
  }

  bool is_strict = true;
  std::string refused;
  std::vector<std::string> tokens;
  std::string body;
};

class TokenTransportTest : public ::testing::Test {
 protected:
  TokenTransportTest() {
    net_.listen("api:80", issuer_);
    net_.listen("10.0.0.1:9090", agent_);
  }

  ~TokenTransportTest() override { loop_.await(tasks_.stop()); }

  static worker::WorkerAddress in(const std::string& name_space) {
    return {Url{"http", "10.0.0.1", 9090, "/"}, name_space};
  }

  std::optional<worker::Outcome> list(const std::string& name_space = "a") {
    return loop_.await(workers_.list(in(name_space))).failure;
  }

  Async<> list_in_background() {
    const worker::ListOutcome outcome = co_await workers_.list(in("a"));
    EXPECT_FALSE(outcome.failure);
    co_return Result<>();
  }

  testing::SimLoop loop_;
  TokenIssuer issuer_{loop_};
  ChallengingWorker agent_;
  testing::SimNet net_{loop_};
  client::KubeClient client_{
      net_, loop_, {.server = {"http", "api", 80, "/"}, .credentials = client::no_credentials()}};
  TokenTransport transport_{loop_, net_, client_, {"system", "operator"}};
  worker::WorkerClient workers_{transport_};
  TaskGroup tasks_{loop_.executor()};
};

TEST_F(TokenTransportTest, AWorkerThatDoesNotAskGetsNoTokenAndCausesNoRequest) {
  agent_.is_strict = false;
  EXPECT_FALSE(list());
  EXPECT_EQ(issuer_.requests, 0);
  agent_.is_strict = true;
  EXPECT_FALSE(list());
  agent_.is_strict = false;
  net_.set_fault("10.0.0.1:9090", {.kind = testing::SimFault::Kind::kRefuse, .times = 1});
  EXPECT_TRUE(list());
  EXPECT_FALSE(list());
  EXPECT_THAT(agent_.tokens, ElementsAre("", "", "dynamod.dev/agent/a#1", ""));
}

TEST_F(TokenTransportTest, TheTokenIsThatOfThePodsNamespaceAndTheBodyArrives) {
  EXPECT_TRUE(loop_.await(workers_.load(in("a"), {.name = "x", .uri = "s3://b/x"})).ok());
  EXPECT_THAT(agent_.body, HasSubstr("s3://b/x"));
  EXPECT_FALSE(list("a"));
  EXPECT_FALSE(list("c"));
  EXPECT_THAT(agent_.tokens, ElementsAre("", "dynamod.dev/agent/a#1", "dynamod.dev/agent/a#1", "",
                                         "dynamod.dev/agent/c#2"));
}

TEST_F(TokenTransportTest, CallsShareOneRequestAndASlowRenewalDelaysOnlyOne) {
  for (int count = 0; count < 20; ++count) tasks_.spawn("list", list_in_background());
  loop_.await(tasks_.wait_idle());
  EXPECT_EQ(issuer_.requests, 1);

  loop_.run_for(kAgentTokenLifetime / 2);
  issuer_.delay = 5s;
  tasks_.spawn("list", list_in_background());
  loop_.settle();
  const SteadyTime begun = loop_.now();
  EXPECT_FALSE(list());
  EXPECT_EQ(loop_.now(), begun);
  loop_.await(tasks_.wait_idle());
  EXPECT_EQ(agent_.tokens.back(), "dynamod.dev/agent/a#2");
}

TEST_F(TokenTransportTest, ATokenServesUntilItExpiresAndThenTheReasonNamesThePermission) {
  EXPECT_FALSE(list());
  issuer_.status = 403;
  loop_.run_for(kAgentTokenLifetime - 1min);
  EXPECT_FALSE(list());
  loop_.run_for(1min);
  for (int count = 0; count < 5; ++count) {
    const worker::Outcome failure = list().value();
    EXPECT_EQ(failure.reason, lora::EndpointReason::kAgentDenied);
    EXPECT_THAT(failure.message, HasSubstr("serviceaccounts/token for its ServiceAccount system/"));
  }
  EXPECT_EQ(issuer_.requests, 3);
  issuer_.status = 201;
  loop_.run_for(kTokenRequestPause);
  EXPECT_FALSE(list());
}

TEST_F(TokenTransportTest, ARefusedTokenIsReplacedAfterAPause) {
  agent_.refused = "dynamod.dev/agent/a#1";
  EXPECT_EQ(list().value().reason, lora::EndpointReason::kAgentDenied);
  EXPECT_TRUE(list());
  EXPECT_EQ(issuer_.requests, 1);
  loop_.run_for(kTokenRequestPause);
  EXPECT_FALSE(list());
}

TEST_F(TokenTransportTest, WithoutAnAccountTheReasonNamesTheFlag) {
  TokenTransport transport(loop_, net_, client_, {"system", ""});
  worker::WorkerClient workers(transport);
  const worker::Outcome outcome = loop_.await(workers.unload(in("a"), "x"));
  EXPECT_EQ(outcome.kind, worker::Outcome::Kind::kFailed);
  EXPECT_EQ(outcome.reason, lora::EndpointReason::kAgentDenied);
  EXPECT_THAT(outcome.message, HasSubstr("--service-account"));
  EXPECT_THAT(agent_.tokens, Each(""));
}

}  // namespace
}  // namespace dynamod::cli
