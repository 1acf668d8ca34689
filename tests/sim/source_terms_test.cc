// Pins, signatures, the source policy, intervals, dynamod.dev/reconcile and spec.suspend, with
// scripted agents.
#include <algorithm>
#include <list>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/model/source_policy.h"
#include "sim/scripted_agent.h"
#include "sim/sim_test.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr const char* kSigner = "-----BEGIN PUBLIC KEY-----\\nMAAA\\n-----END PUBLIC KEY-----";
constexpr const char* kOnDemandSpec = R"({"placement":{"policy":"OnDemand"}})";

std::string digest_number(char digit) {
  return "sha256:" + std::string(64, digit);
}

// Declared before the cluster, whose coroutines use them until it is destroyed.
struct TermsWorld {
  AgentScript script{.enforces_terms = true};
  std::list<ScriptedAgent> agents;
  kinds::CurrentSourcePolicy policy;
};

class SourceTermsSim : protected TermsWorld, public SimTest {
 protected:
  SourceTermsSim() { cluster.operator_options.source_policy = &policy; }

  void add_agents(std::size_t count, Duration load_time = {}) {
    PodOptions options = loading_for(load_time);
    options.worker.is_agent = true;
    options.command = {"dynamod", "agent"};
    for (std::size_t i = 0; i < count; ++i) {
      const PlayedPod& pod = cluster.nodes.add_pod(fmt::format("a-{}", agents.size()), options);
      cluster.net.listen(pod.address(), agents.emplace_back(cluster.loop, script, *pod.worker));
    }
  }

  void edit(const std::string& spec, const std::string& name = "m") {
    cluster.api.patch("dynamomodels", kNamespace, name, json::object{{"spec", json::parse(spec)}});
    cluster.invariants.note_spec(name);
  }

  // Creates the model with each of the merge patches applied to its spec.
  void declare(const std::vector<std::string>& specs, const std::string& name = "m") {
    cluster.apply_lora(name, {.name = name, .uri = "s3://adapters/" + name});
    for (const std::string& spec : specs) edit(spec, name);
  }

  void start(std::size_t agent_count, const std::vector<std::string>& specs) {
    add_agents(agent_count);
    declare(specs);
    cluster.start_operator();
    cluster.run_for(8s);
  }

  static std::string pin(char digit) {
    return fmt::format(R"({{"source":{{"digest":"{}"}}}})", digest_number(digit));
  }

  static std::string verify() {
    return fmt::format(R"({{"source":{{"verify":{{"publicKey":"{}"}}}}}})", kSigner);
  }

  void publish(char version) {
    script.revision = fmt::format("r{}", version);
    script.digest = digest_number(version);
  }

  void request(const std::string& value) {
    const json::object annotations{{kinds::kReconcileAnnotation, value}};
    cluster.api.patch("dynamomodels", kNamespace, "m",
                      json::object{{"metadata", json::object{{"annotations", annotations}}}});
  }

  void allow(const std::string& prefix) { policy.set({.cluster = {.allow = std::vector{prefix}}}); }

  // As under an older CRD, the next operator finds none of the new status fields.
  void restart_with_pruned_status() {
    cluster.stop_operator();
    cluster.api.patch("dynamomodels", kNamespace, "m",
                      json::parse(R"({"status":{"accepted":null,"lastHandledReconcileAt":null}})"));
    ASSERT_FALSE(status().accepted);
    cluster.start_operator();
    cluster.run_for(5s);
  }

  // One character for each agent: the version that it holds, or a dot.
  [[nodiscard]] std::string versions() const {
    std::string held;
    for (const ScriptedAgent& agent : agents)
      held += agent.copies.contains("m") ? agent.copies.at("m").digest.back() : '.';
    return held;
  }

  [[nodiscard]] std::size_t total(std::size_t ScriptedAgent::* counter) const {
    std::size_t count = 0;
    for (const ScriptedAgent& agent : agents) count += agent.*counter;
    return count;
  }

  [[nodiscard]] std::size_t loads() const { return total(&ScriptedAgent::load_calls); }

  [[nodiscard]] std::size_t resolves() const { return total(&ScriptedAgent::resolves); }

  [[nodiscard]] std::size_t writes() const {
    return cluster.api.count("patch dynamomodels") + cluster.status_writes();
  }

  [[nodiscard]] kinds::DynamoModelStatus status() const { return cluster.model("m")->status; }

  [[nodiscard]] kinds::AcceptedVersion accepted() const {
    return status().accepted.value_or(kinds::AcceptedVersion());
  }

  [[nodiscard]] std::string ready() const { return cluster.condition("m", "Ready"); }

  // Whether an agent can answer with the pinned digest that clients are sent to.
  [[nodiscard]] bool holds_accepted_version() const {
    return std::ranges::any_of(agents, [&](const ScriptedAgent& agent) {
      return !agent.is_replacing && agent.copies.contains("m") &&
             agent.copies.at("m").digest == accepted().digest;
    });
  }

  // Runs for `time`, and returns the most agents that replaced a copy at once.
  std::size_t replacements_at_once(Duration time) {
    std::ptrdiff_t most = 0;
    const auto count = [&] {
      most = std::max(most, std::ranges::count_if(agents, &ScriptedAgent::is_replacing));
      return false;
    };
    (void)cluster.run_until(count, time);
    return static_cast<std::size_t>(most);
  }
};

DYNAMOD_SIM_WORKLOAD(SourceTermsSim);

TEST_P(SourceTermsSim, ANewPinIsRolledOutAndAMismatchKeepsTheLastGoodVersion) {
  start(8, {pin('1'), R"({"source":{"secretRef":{"name":"team-a"}}})"});
  EXPECT_EQ(ready(), "True EndpointsDiscovered");
  EXPECT_EQ(loads(), 8U);
  EXPECT_EQ(resolves(), 0U);
  EXPECT_EQ(string_at(agents.front().loads["m"], "terms.secret"), "team-a");
  EXPECT_EQ(accepted().secret_name, "team-a");

  edit(pin('9'));
  cluster.run_for(10s);
  EXPECT_THAT(cluster.message("m", "Ready"),
              ::testing::ContainsRegex("paused: a-.: DigestMismatch"));
  EXPECT_EQ(versions(), "11111111");
  EXPECT_EQ(accepted().digest, digest_number('1'));

  publish('2');
  edit(pin('2'));
  EXPECT_EQ(replacements_at_once(10s), 2U);
  EXPECT_EQ(versions(), "22222222");
  EXPECT_EQ(accepted().digest, digest_number('2'));

  const std::size_t before = loads();
  restart_with_pruned_status();
  EXPECT_EQ(ready(), "True EndpointsDiscovered");
  EXPECT_EQ(accepted().digest, digest_number('2'));
  EXPECT_EQ(loads(), before);
}

TEST_P(SourceTermsSim, ContentThatNeverMetItsTermsIsNeverAccepted) {
  script.is_signed = false;
  declare({pin('9'), kOnDemandSpec}, "pinned-demand");
  declare({verify(), kOnDemandSpec}, "signed-demand");
  declare({verify()}, "signed");
  start(2, {pin('9')});
  EXPECT_EQ(cluster.endpoint_reason("m", "a-0"), "DigestMismatch");
  EXPECT_EQ(cluster.endpoint_reason("signed", "a-0"), "SignatureInvalid");
  EXPECT_EQ(cluster.condition("pinned-demand", "Ready"), "False DigestMismatch");
  EXPECT_EQ(cluster.condition("signed-demand", "Ready"), "False SignatureInvalid");
  for (const char* name : {"m", "signed", "pinned-demand", "signed-demand"})
    EXPECT_FALSE(cluster.model(name)->status.accepted) << name;

  script.is_signed = true;
  cluster.run_for(40s);
  for (const char* name : {"signed", "signed-demand"}) {
    EXPECT_THAT(cluster.condition(name, "Ready"), ::testing::StartsWith("True")) << name;
    EXPECT_EQ(cluster.model(name)->status.accepted.value().digest, digest_number('1'));
  }
  EXPECT_EQ(cluster.condition("signed", "FetchFailed"), "");
}

TEST_P(SourceTermsSim, ASignedModelKeepsItsRevisionAcrossRestarts) {
  declare({verify(), kOnDemandSpec}, "demand");
  start(2, {verify()});
  EXPECT_EQ(resolves(), 1U);
  publish('2');
  restart_with_pruned_status();
  cluster.run_for(1min);
  EXPECT_EQ(resolves(), 1U);
  EXPECT_EQ(loads(), 2U);
  EXPECT_EQ(accepted().revision, "r1");
  EXPECT_EQ(accepted().digest, digest_number('1'));
}

TEST_P(SourceTermsSim, StockWorkersGetNoCallForASourceThatNeedsTheAgent) {
  cluster.add_pods(2);
  start(0, {});
  ASSERT_EQ(cluster.ready_of_total("m"), "2/2");
  edit(pin('1'));
  declare({R"({"source":{"uri":"gs://adapters/x"}})"}, "cloud");
  declare({R"({"source":{"interval":"10s"}})"}, "moving");
  cluster.run_for(1min);
  for (const char* name : {"m", "cloud", "moving"})
    EXPECT_EQ(cluster.endpoint_reason(name, "w-0"), "AgentRequired") << name;
  EXPECT_EQ(cluster.ready_of_total("m"), "0/2");
  EXPECT_EQ(cluster.posts(), 2U);
  EXPECT_EQ(cluster.deletes(), 0U);
}

TEST_P(SourceTermsSim, AStockWorkersGateDoesNotWaitForASourceThatNeedsTheAgent) {
  start(1, {pin('1')});
  ASSERT_EQ(cluster.ready_of_total("m"), "1/1");
  PodOptions gated;
  gated.has_adapter_gate = true;
  const PlayedPod& stock = cluster.nodes.add_pod("stock", gated);
  EXPECT_TRUE(cluster.run_until([&] { return cluster.nodes.is_ready(stock); }, 30s));
}

TEST_P(SourceTermsSim, ReplicasOfASourceThatNeedsTheAgentAvoidStockWorkers) {
  cluster.add_pods(8);
  start(2, {pin('1'), R"({"placement":{"policy":"Replicas","replicas":2}})"});
  cluster.run_for(1min);
  EXPECT_EQ(cluster.ready_of_total("m"), "2/2");
}

TEST_P(SourceTermsSim, ADeniedSourceIsSentNowhere) {
  allow("s3://adapters/");
  declare({R"({"source":{"uri":"s3://other/x"}})", kOnDemandSpec}, "demand");
  start(2, {});
  EXPECT_EQ(cluster.condition("demand", "Stalled"), "True SourceDenied");
  EXPECT_EQ(resolves(), 0U);
  EXPECT_THAT(accepted().allowed_prefixes, ElementsAre("s3://adapters/"));
  const kinds::AcceptedVersion good = accepted();

  edit(R"({"source":{"uri":"s3://other/x"}})");
  cluster.run_for(1min);
  EXPECT_EQ(ready(), "False SourceDenied");
  EXPECT_THAT(cluster.message("m", "Stalled"), HasSubstr("s3://adapters/"));
  EXPECT_TRUE(cluster.has_event("m", "SourceDenied"));
  EXPECT_EQ(loads(), 2U);
  EXPECT_EQ(versions(), "11");
  EXPECT_EQ(accepted(), good);

  allow("s3://third/");
  cluster.run_for(2s);
  EXPECT_TRUE(accepted().loads_denied);
}

TEST_P(SourceTermsSim, AWithdrawnRuleStopsLoadsAndUnloadsNothing) {
  allow("s3://adapters/");
  declare({kOnDemandSpec}, "demand");
  start(2, {R"({"placement":{"policy":"Replicas","replicas":2}})"});
  allow("s3://adaptres/");
  add_agents(4);
  cluster.run_for(1min);
  EXPECT_EQ(ready(), "False SourceDenied");
  EXPECT_EQ(versions(), "11....");
  EXPECT_EQ(cluster.ready_of_total("m"), "2/2");
  EXPECT_TRUE(cluster.model("demand")->status.accepted.value().loads_denied);

  allow("s3://adapters/");
  cluster.run_for(10s);
  EXPECT_EQ(ready(), "True EndpointsDiscovered");
  EXPECT_FALSE(cluster.model("demand")->status.accepted.value().loads_denied);
  EXPECT_EQ(resolves(), 1U);
}

TEST_P(SourceTermsSim, APolicyChangeReachesModelsAtABoundedRate) {
  for (int i = 0; i < 100; ++i) declare({kOnDemandSpec}, fmt::format("m-{}", i));
  start(1, {kOnDemandSpec});
  const std::size_t before = cluster.status_writes();
  allow("s3://other/");
  cluster.run_for(1s);
  EXPECT_LE(cluster.status_writes() - before, 51U);
  cluster.run_for(5s);
  EXPECT_EQ(cluster.status_writes() - before, 101U);
}

TEST_P(SourceTermsSim, AnOverwriteReachesNoWorkerUntilItIsProposed) {
  start(2, {});
  publish('2');
  add_agents(1);
  cluster.run_for(5s);
  EXPECT_EQ(versions(), "11.");
  EXPECT_EQ(cluster.endpoint_reason("m", "a-2"), "SourceChanged");

  request("now");
  EXPECT_EQ(replacements_at_once(10s), 1U);
  EXPECT_EQ(versions(), "222");
  EXPECT_EQ(accepted().digest, digest_number('2'));
  EXPECT_EQ(status().last_handled_reconcile_at, "now");

  // The request is not repeated, and its digest binds later workers.
  publish('3');
  restart_with_pruned_status();
  add_agents(1);
  cluster.run_for(5s);
  EXPECT_EQ(versions(), "222.");
  EXPECT_EQ(status().last_handled_reconcile_at, "now");
}

TEST_P(SourceTermsSim, AManifestTakesThePresentFilesOnlyWhenItsLastCopyIsGone) {
  start(1, {});
  publish('2');
  add_agents(2);
  cluster.run_for(1min);
  EXPECT_EQ(versions(), "1..");
  EXPECT_FALSE(cluster.has_event("m", "VersionLost"));
  cluster.nodes.delete_pod("a-0");
  cluster.run_for(1min);
  EXPECT_EQ(versions().substr(1), "22");
  EXPECT_EQ(accepted().digest, digest_number('2'));
  EXPECT_TRUE(cluster.has_event("m", "VersionLost"));
}

TEST_P(SourceTermsSim, ARequestRetriesFailedLoadsAtOnce) {
  script.engine_refuses = true;
  start(2, {pin('1')});
  script.engine_refuses = false;
  request("1");
  cluster.run_for(2s);
  EXPECT_EQ(ready(), "True EndpointsDiscovered");
}

TEST_P(SourceTermsSim, ARequestMovesAnOnDemandModelToTheCurrentRevision) {
  start(2, {R"({"placement":{"policy":"OnDemand","replicas":1}})"});
  publish('2');
  script.missing_uris = {"s3://adapters/m"};
  request("1");
  cluster.run_for(2min);
  EXPECT_EQ(cluster.condition("m", "FetchFailed"), "True SourceNotFound");
  EXPECT_EQ(status().last_handled_reconcile_at, "1");
  EXPECT_EQ(accepted().revision, "r1");
  EXPECT_EQ(resolves(), 2U);

  script.missing_uris.clear();
  request("2");
  cluster.run_for(5s);
  EXPECT_EQ(cluster.condition("m", "FetchFailed"), "");
  EXPECT_EQ(ready(), "True OnDemand");
  EXPECT_EQ(accepted().revision, "r2");
}

TEST_P(SourceTermsSim, AnIntervalCostsOneListingUntilTheSourceMoves) {
  start(8, {R"({"source":{"interval":"20s"}})"});
  EXPECT_EQ(accepted().revision, "r1");
  const std::size_t before = writes();
  cluster.run_for(200s);
  EXPECT_NEAR(static_cast<double>(resolves()), 12, 1);
  EXPECT_EQ(writes(), before);
  EXPECT_EQ(loads(), 8U);

  publish('2');
  EXPECT_EQ(replacements_at_once(30s), 2U);
  EXPECT_EQ(versions(), "22222222");
  EXPECT_EQ(accepted().revision, "r2");
  EXPECT_TRUE(cluster.has_event("m", "NewRevision"));
}

TEST_P(SourceTermsSim, AFailedResolveOrBadNewContentKeepsTheOldVersion) {
  start(4, {R"({"source":{"interval":"20s"}})"});
  script.missing_uris = {"s3://adapters/m"};
  cluster.run_for(25s);
  EXPECT_EQ(cluster.condition("m", "FetchFailed"), "True SourceNotFound");
  EXPECT_TRUE(cluster.has_event("m", "FetchFailed"));
  EXPECT_EQ(ready(), "True EndpointsDiscovered");

  script.missing_uris.clear();
  script.engine_refuses = true;
  publish('2');
  cluster.run_for(25s);
  EXPECT_EQ(cluster.condition("m", "FetchFailed"), "");
  EXPECT_THAT(cluster.message("m", "Ready"), HasSubstr("0 of 4 updated, paused"));
  EXPECT_EQ(accepted().revision, "r1");

  script.engine_refuses = false;
  publish('3');
  cluster.run_for(30s);
  EXPECT_EQ(versions(), "3333");
}

TEST_P(SourceTermsSim, ASourceThatIsGoneStopsServingUntilItReturns) {
  start(3, {R"({"source":{"interval":"20s"}})"});
  script.missing_uris = {"s3://adapters/m"};
  // The deletion is a change by the user, which the operator learns of only by its looks.
  cluster.invariants.note_spec("m");
  cluster.invariants.patience().spec = 1min;
  cluster.run_for(1min);
  cluster.invariants.patience() = {};
  EXPECT_EQ(ready(), "False SourceGone");
  EXPECT_TRUE(cluster.has_event("m", "SourceGone"));
  EXPECT_EQ(versions(), "...");
  cluster.stop_operator();
  cluster.start_operator();
  cluster.run_for(1min);
  EXPECT_EQ(ready(), "False SourceGone");
  EXPECT_EQ(accepted().revision, "r1");

  script.missing_uris.clear();
  cluster.run_for(30s);
  EXPECT_EQ(ready(), "True EndpointsDiscovered");
  EXPECT_EQ(versions(), "111");
}

TEST_P(SourceTermsSim, ARestartGoesOnWithARolloutOfANewRevision) {
  start(4, {R"({"source":{"interval":"1h"}})"});
  publish('2');
  request("1");
  ASSERT_TRUE(cluster.run_until([&] { return versions().contains('2'); }, 5s));
  cluster.kill_operator();
  cluster.start_operator();
  cluster.run_for(10s);
  EXPECT_EQ(versions(), "2222");
  EXPECT_EQ(accepted().revision, "r2");
}

TEST_P(SourceTermsSim, AKeptCopyGetsASpareBeforeItsRevisionIsReplaced) {
  script.holds_versions = false;
  start(3, {R"({"source":{"interval":"10s"},"placement":{"policy":"Replicas"}})"});
  publish('2');
  const auto has_gap = [&] {
    return std::ranges::none_of(agents, [&](const ScriptedAgent& agent) {
      return !agent.is_replacing && agent.copies.contains("m") &&
             agent.copies.at("m").revision == accepted().revision;
    });
  };
  EXPECT_FALSE(cluster.run_until(has_gap, 30s));
  EXPECT_EQ(accepted().revision, "r2");
  EXPECT_EQ(std::ranges::count(versions(), '.'), 2);
}

TEST_P(SourceTermsSim, TakingANameBackWithANewDigestUsesASpare) {
  script.holds_versions = false;
  start(3, {pin('1'), R"({"placement":{"policy":"Replicas"}})"});
  script.engine_refuses = true;
  edit(R"({"modelName":"other"})");
  cluster.run_for(3s);
  ASSERT_EQ(accepted().model_name, "m");

  script.engine_refuses = false;
  publish('2');
  edit(fmt::format(R"({{"modelName":"m","source":{{"digest":"{}"}}}})", digest_number('2')));
  EXPECT_FALSE(cluster.run_until([&] { return !holds_accepted_version(); }, 30s));
  EXPECT_EQ(accepted().digest, digest_number('2'));
  EXPECT_EQ(std::ranges::count(versions(), '.'), 2);
}

TEST_P(SourceTermsSim, ARestartSpreadsResolvesOverTheInterval) {
  const std::vector<std::string> specs{R"({"source":{"interval":"10m"}})", kOnDemandSpec};
  for (int i = 0; i < 60; ++i) declare(specs, fmt::format("m-{}", i));
  start(1, specs);
  cluster.stop_operator();
  const std::size_t writes_before = writes();
  const std::size_t resolves_before = resolves();
  cluster.start_operator();
  cluster.run_for(30s);
  EXPECT_LE(resolves(), resolves_before + 15);
  cluster.run_for(10min);
  EXPECT_GE(resolves(), resolves_before + 61);
  EXPECT_EQ(writes(), writes_before);
}

TEST_P(SourceTermsSim, ASuspendedModelKeepsServingAndChangesNothing) {
  start(2, {R"({"source":{"interval":"10s"}})"});
  edit(R"({"suspend":true})");
  cluster.run_for(1s);
  EXPECT_EQ(ready(), "True EndpointsDiscovered");
  const std::size_t before = resolves();
  publish('2');
  request("1");
  add_agents(1);
  cluster.run_for(1min);
  EXPECT_EQ(resolves(), before);
  EXPECT_EQ(versions(), "11.");
  EXPECT_EQ(cluster.endpoint_reason("m", "a-2"), "Suspended");
  EXPECT_EQ(cluster.ready_of_total("m"), "2/3");
  EXPECT_EQ(status().last_handled_reconcile_at, "");

  edit(R"({"suspend":false})");
  cluster.run_for(5s);
  EXPECT_EQ(versions(), "222");
  EXPECT_EQ(status().last_handled_reconcile_at, "1");

  edit(R"({"suspend":true})");
  cluster.delete_model("m");
  cluster.run_for(5s);
  EXPECT_EQ(versions(), "...");
  EXPECT_FALSE(cluster.model("m"));
}

TEST_P(SourceTermsSim, AQueuedLoadIsNotSentWithoutAPinThatCameLater) {
  cluster.operator_options.pool.orders_per_worker = 1;
  add_agents(1, 20s);
  declare({}, "first");
  cluster.start_operator();
  cluster.run_for(5s);
  declare({});
  cluster.run_for(5s);
  edit(pin('2'));
  cluster.run_for(1min);
  EXPECT_EQ(versions(), ".");
  edit(pin('1'));
  cluster.run_for(1min);
  EXPECT_EQ(versions(), "1");
}

TEST_P(SourceTermsSim, SuspendingTakesALoadOutOfTheWorkersQueue) {
  cluster.operator_options.pool.orders_per_worker = 1;
  add_agents(1, 20s);
  declare({}, "first");
  cluster.start_operator();
  cluster.run_for(5s);
  declare({});
  cluster.run_for(5s);
  edit(R"({"suspend":true})");
  cluster.run_for(1min);
  EXPECT_EQ(loads(), 1U);
  EXPECT_EQ(cluster.endpoint_reason("m", "a-0"), "Suspended");
}

}  // namespace
}  // namespace dynamod::sim
