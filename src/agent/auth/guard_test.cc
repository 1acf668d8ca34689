// The guard in front of a whole agent, with keys from a scripted API server.
#include "agent/auth/guard.h"

#include "agent/auth/issuer_keys.h"
#include "agent/auth/token_fixture.h"
#include "agent/demand/demand_fixture.h"
#include "base/document/json_fields.h"
#include "kube/client/client_fakes.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class UnreadableBody final : public http::Body {
 public:
  Async<std::optional<std::string>> next() override {
    ADD_FAILURE() << "the body was read";
    co_return std::nullopt;
  }
};

// Serves documents by URL, and records the requests.
class IssuerWeb final : public http::Transport {
 public:
  Async<http::Response> send(Url peer, http::Request request,
                             http::SendOptions /*options*/) override {
    EXPECT_FALSE(request.headers.find("Authorization"));
    asked.push_back(peer.text());
    const auto found = documents.find(peer.text());
    if (found == documents.end()) co_return http::text_response(503, "");
    co_return http::json_response(200, encode_json(found->second));
  }

  void publish(const std::string& issuer, const jwt::TestSigner& signer) {
    documents[issuer + std::string(kDiscoveryPath)] =
        json::object{{"issuer", issuer}, {"jwks_uri", issuer + "/keys"}};
    documents[issuer + "/keys"] = key_set_of(signer);
  }

  std::map<std::string, json::value> documents;
  std::vector<std::string> asked;
};

constexpr const char* kIssuer = "https://oidc.test/id/a";

class GuardTest : public DemandTest, public http::Handler {
 protected:
  GuardTest() { restart_guard(); }

  ~GuardTest() override {
    loop.await(callers.stop());
    loop.await(keys_->stop());
  }

  Async<http::Response> handle(http::Request request) override {
    EXPECT_FALSE(request.headers.find(placement::kTokenHeader));
    return whole->handler().handle(std::move(request));
  }

  void restart_guard() {
    if (keys_) loop.await(keys_->stop());
    const Context context{loop.executor(), loop, loop.rng(), guard_log_, guard_metrics_};
    const auto fetch_issuer = [this](json::value published) {
      return issuer_keys_.fetch(std::move(published));
    };
    keys_.emplace(
        ClusterKeys::Services{context, key_files_, loop, [this] { return fetch(); }, fetch_issuer},
        "/keys");
    reviewer_.emplace(context, [this](std::string body) { return review(std::move(body)); });
    guard_.emplace(context, *keys_, *reviewer_, *this, GuardOptions{team_accounts()});
    keys_->start();
  }

  std::string token_of(const std::string& account) {
    return signer_.sign(claims_of(account, loop.wall()));
  }

  http::Response send(http::Request request, const std::string& token) {
    if (!token.empty()) request.headers.set(placement::kTokenHeader, token);
    request.peer = "10.0.0.9:1234";
    return loop.await(guard_->handle(std::move(request))).value();
  }

  // "200", or the status and the cause.
  std::string outcome(http::Request request, const std::string& token) {
    const http::Response response = send(std::move(request), token);
    const std::string cause = response.headers.get(placement::kDeniedHeader);
    return std::to_string(response.status) + (cause.empty() ? "" : " " + cause);
  }

  std::string try_list(const std::string& token) { return outcome({.target = "/v1/loras"}, token); }

  static http::Request load_of(std::unique_ptr<http::Body> body) {
    return {.method = "POST",
            .target = "/v1/loras",
            .headers = {{"Content-Type", "application/json"}},
            .body = std::move(body)};
  }

  Async<> drain_into(bool* has_returned) {
    http::Request request{.target = "/v1/drain?start=true"};
    CO_TRY(const http::Response response, co_await guard_->handle(std::move(request)));
    *has_returned = response.status == 200;
    co_return Result<>();
  }

  jwt::TestSigner signer_{"first"};
  bool is_api_down_ = false;
  int fetches_ = 0;
  std::optional<Result<json::value>> published_;  // instead of the signer's key
  std::string issuer_ = kIssuer;
  bool has_own_token_ = true;
  IssuerWeb web_;
  Result<json::value> review_answer_ = decode_json(R"({"status":{"error":"invalid"}})");
  std::vector<std::string> reviews_;
  client::MapFiles key_files_;
  std::vector<std::string> guard_lines_;
  Metrics guard_metrics_;

 private:
  Async<json::value> fetch() {
    ++fetches_;
    co_await loop.sleep_for(10ms);
    if (is_api_down_) co_return fail(Error::Kind::kUnavailable, "connection refused");
    co_return published_.value_or(key_set_of(signer_));
  }

  Async<json::value> discovery() { co_return json::value(json::object{{"issuer", issuer_}}); }

  Async<std::string> own_token() {
    co_return has_own_token_ ? signer_.sign(json::object{{"iss", issuer_}}) : std::string();
  }

  Async<json::value> review(std::string body) {
    reviews_.push_back(std::move(body));
    co_await loop.sleep_for(10ms);
    co_return review_answer_;
  }

  IssuerKeys issuer_keys_{{[this] { return discovery(); }, [this] { return own_token(); }, web_}};
  std::optional<TokenReviewer> reviewer_;

  Log guard_log_{loop, LogLevel::kDebug,
                 [this](std::string_view line) { guard_lines_.emplace_back(line); }};
  std::optional<ClusterKeys> keys_;
  std::optional<Guard> guard_;
};

TEST_F(GuardTest, OnlyTheOperatorLoadsAndARefusedBodyIsNotRead) {
  const auto refused = [this](const std::string& token) {
    return outcome(load_of(std::make_unique<UnreadableBody>()), token);
  };
  json::object foreign = claims_of("system:operator", loop.wall());
  foreign["aud"] = "dynamod.dev/agent/other";
  EXPECT_EQ(refused(""), "401 no_token");
  EXPECT_EQ(refused(signer_.sign(foreign)), "401 wrong_audience");
  EXPECT_EQ(refused(token_of("team:default")), "403 wrong_account");
  EXPECT_EQ(refused(token_of("team:gateway")), "403 forbidden_route");
  EXPECT_THAT(in_engine(), IsEmpty());

  EXPECT_EQ(outcome(load_of(http::text_body(load_body(model("a")))), token_of("system:operator")),
            "200");
  EXPECT_THAT(in_engine(), ElementsAre("a"));
}

TEST_F(GuardTest, ACachedTokenExpiresAndItsSuccessorWorks) {
  const std::string token = token_of("system:operator");
  EXPECT_EQ(try_list(token), "200");
  loop.run_for(11min);
  EXPECT_EQ(try_list(token), "401 expired");
  EXPECT_EQ(try_list(token_of("system:operator")), "200");
}

TEST_F(GuardTest, AHoldingsStreamEndsWithItsToken) {
  const SteadyTime begun = loop.now();
  http::Response response = send({.target = "/v1/holdings"}, token_of("team:gateway"));
  ASSERT_EQ(response.status, 200);
  const auto read = loop.await(http::read_all(std::move(response.body), SIZE_MAX));
  EXPECT_EQ(read.error().kind, Error::Kind::kUnauthorized);
  EXPECT_GT(loop.now() - begun, 10min);
  EXPECT_LT(loop.now() - begun, 11min + 2 * placement::kHeartbeatInterval);
}

TEST_F(GuardTest, ANewKeyIsFetchedForItsFirstTokenAndTheOldOneIsDropped) {
  const std::string old_token = token_of("system:operator");
  EXPECT_EQ(try_list(old_token), "200");
  loop.run_for(kKeyFetchPause + 1s);
  signer_ = jwt::TestSigner("second");
  EXPECT_EQ(try_list(token_of("system:operator")), "200");
  EXPECT_EQ(try_list(old_token), "401 unknown_key");
}

TEST_F(GuardTest, AWithdrawnKeyIsDroppedWithoutAnyCaller) {
  const std::string old_token = token_of("system:operator");
  EXPECT_EQ(try_list(old_token), "200");
  signer_ = jwt::TestSigner("second");
  loop.run_for(kKeyRefreshPeriod + 1min);
  EXPECT_EQ(try_list(old_token), "401 unknown_key");
}

TEST_F(GuardTest, UnknownKeysCauseFewFetchesAndLogLines) {
  const std::string token = jwt::TestSigner("forged").sign(claims_of("team:gateway", loop.wall()));
  for (int count = 0; count < 200; ++count) {
    EXPECT_EQ(try_list(token), "401 unknown_key");
    loop.run_for(100ms);
  }
  EXPECT_LE(fetches_, 5);
  EXPECT_THAT(guard_lines_, ElementsAre(HasSubstr("Read the cluster's token keys"),
                                        ::testing::AllOf(HasSubstr("cause=unknown_key"),
                                                         Not(HasSubstr(token.substr(0, 20))))));
  EXPECT_THAT(guard_metrics_.text(),
              HasSubstr(R"(dynamod_agent_denied_total{cause="unknown_key"} 200)"));
}

TEST_F(GuardTest, StoredKeysServeARestartWithoutTheApiServer) {
  EXPECT_EQ(try_list(token_of("system:operator")), "200");
  is_api_down_ = true;
  restart_guard();
  loop.run_for(1min);
  EXPECT_EQ(try_list(token_of("system:operator")), "200");
}

TEST_F(GuardTest, WithoutKeysEveryTokenIsRefusedUntilTheApiServerAnswers) {
  is_api_down_ = true;
  key_files_.contents["/keys"] = R"({"format":2})";
  restart_guard();
  EXPECT_EQ(try_list(token_of("system:operator")), "503 no_keys");
  EXPECT_EQ(outcome({.target = "/health"}, ""), "200");
  is_api_down_ = false;
  loop.run_for(kKeyFetchPause + 1s);
  EXPECT_EQ(try_list(token_of("system:operator")), "200");
}

TEST_F(GuardTest, KeysThatOnlyTheIssuerHasServeAlsoThroughItsOutageAndARestart) {
  for (const bool has_own_token : {true, false}) {
    has_own_token_ = has_own_token;
    key_files_.contents.clear();
    published_ = key_set_of(jwt::TestSigner("legacy"));
    web_.publish(kIssuer, signer_);
    restart_guard();
    EXPECT_EQ(try_list(token_of("system:operator")), "200");
    web_.documents.clear();
    restart_guard();
    loop.run_for(2 * kKeyRefreshPeriod);
    EXPECT_EQ(try_list(token_of("system:operator")), "200");
  }
  EXPECT_THAT(reviews_, IsEmpty());
}

TEST_F(GuardTest, NoIssuerIsAskedIfTheApiServerHasTheSigningKey) {
  const jwt::TestSigner other("other");
  web_.publish(kIssuer, other);
  json::object claims = claims_of("system:operator", loop.wall());
  claims["iss"] = kIssuer;
  loop.run_for(1min);
  EXPECT_EQ(try_list(other.sign(claims)), "401 unknown_key");
  EXPECT_THAT(web_.asked, IsEmpty());
}

TEST_F(GuardTest, AnIssuerCountsOnlyWithItsOwnNameAndOverHttps) {
  published_ = fail(Error::Kind::kNotFound, "HTTP 404");
  for (const auto& [field, value] :
       {std::pair("issuer", "https://other.test"), std::pair("jwks_uri", "http://oidc.test/k")}) {
    web_.publish(kIssuer, signer_);
    web_.documents["http://oidc.test/k"] = key_set_of(signer_);
    web_.documents[kIssuer + std::string(kDiscoveryPath)].as_object()[field] = value;
    restart_guard();
    EXPECT_EQ(try_list(token_of("system:operator")), "503 no_keys") << field;
  }
}

Result<json::value> review_of(const std::string& account, const std::string& audience) {
  return decode_json(R"({"status":{"authenticated":true,"audiences":[")" + audience +
                     R"("],"user":{"username":"system:serviceaccount:)" + account + "\"}}}");
}

TEST_F(GuardTest, WithoutAnyKeysOneReviewConfirmsATokenUntilItExpires) {
  published_ = fail(Error::Kind::kNotFound, "HTTP 404");
  issuer_ = "rke";
  review_answer_ = review_of("system:operator", "dynamod.dev/agent/team");
  restart_guard();
  const std::string token = token_of("system:operator");
  EXPECT_EQ(try_list(token), "200");
  loop.run_for(9min);
  EXPECT_EQ(try_list(token), "200");
  loop.run_for(3min);
  EXPECT_EQ(try_list(token), "503 no_keys");
  EXPECT_EQ(try_list(token_of("team:default")), "503 no_keys");
  EXPECT_THAT(reviews_, ElementsAre(HasSubstr(R"("audiences":["dynamod.dev/agent/team"])")));
  EXPECT_LE(fetches_, 6);
  EXPECT_THAT(guard_lines_, ::testing::Contains(HasSubstr("no keys at an https URL")));
}

TEST_F(GuardTest, AReviewMustConfirmTheAccountAndTheAudience) {
  const std::string token =
      jwt::TestSigner("unknown").sign(claims_of("system:operator", loop.wall()));
  const Result<json::value> answers[] = {review_of("team:default", "dynamod.dev/agent/team"),
                                         review_of("system:operator", "api"), json::value(7),
                                         fail(Error::Kind::kForbidden, "forbidden")};
  for (const Result<json::value>& answer : answers) {
    review_answer_ = answer;
    EXPECT_EQ(try_list(token), "401 unknown_key");
    EXPECT_EQ(try_list(token), "401 unknown_key");  // within the pause
    loop.run_for(kFailedReviewPause);
  }
  EXPECT_EQ(reviews_.size(), std::size(answers));
}

TEST_F(GuardTest, ADrainWaitsForRequestsButStopsNoLoad) {
  Pending running = begin(model("a"));
  bool has_returned = false;
  callers.spawn("hook", drain_into(&has_returned));
  loop.run_for(1min);
  EXPECT_FALSE(has_returned);
  EXPECT_EQ(ask(model("cold")), "fetch");
  running.reset();
  loop.run_for(1s);
  EXPECT_TRUE(has_returned);
  EXPECT_EQ(ask(model("colder")), "fetch");
}

}  // namespace
}  // namespace dynamod::agent
