// Assembly, the checks that concern the whole cluster, and the report of a failure.
#include "sim/gateway/cluster.h"

#include <algorithm>
#include <cerrno>
#include <iostream>

#include <fmt/format.h>

#include "kinds/model/folder_model.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kLinesReported = 60;  // DYNAMOD_SIM_LINES changes it

}  // namespace

ClusterTest::ClusterTest(ClusterOptions options)
    : environment(GetParam(), options),
      store(environment.loop),
      models(environment, store),
      kubelets({environment, store, models}),
      traffic(environment, models, gateways),
      status(environment, models, kubelets, gateways),
      api_port_(environment, kApiAddress, environment.api),
      operator_context_(environment, "operator") {
  environment.api.serve_builtin_types();
  environment.api.serve({.group = "nvidia.com",
                         .version = "v1alpha1",
                         .plural = "dynamomodels",
                         .kind = "DynamoModel"});
  environment.api.serve({.group = "apps",
                         .version = "v1",
                         .plural = "controllerrevisions",
                         .kind = "ControllerRevision",
                         .status_subresource = false});
  environment.api.on_write = [this](const testing::ScriptedApi::Write& write) { on_write(write); };
  api_port_.open();
  environment.net.set_latency(kApiAddress, environment.between(0ms, 20ms));
  const bool has_prefill = options.fleet == Fleet::kDisaggregated && !options.has_graph;
  for (int i = 0; i < options.workers + (has_prefill ? 1 : 0); ++i)
    kubelets.add_pod(has_prefill && i % 2 == 1);
  if (options.has_frontend()) frontend_.emplace(environment, kubelets);
  for (int i = 0; i < std::max(options.operators, options.gateways); ++i) {
    if (i < options.operators) start_operator();
    if (i < options.gateways) start_gateway();
  }
  run_for(3s);
}

void ClusterTest::TearDown() {
  environment.loop.await(status.stop());
  environment.loop.await(traffic.stop());
  for (const auto& gateway : gateways) environment.loop.await(gateway->stop());
  for (const auto& one : operators) one->kill();
  if (frontend_) environment.loop.await(frontend_->stop());
  environment.loop.await(kubelets.stop());

  for (const std::string& violation : environment.violations()) ADD_FAILURE() << violation;
  if (!HasFailure()) return;
  const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
  std::cerr << fmt::format("To run it again: DYNAMOD_SIM_SEED={} {} --gtest_filter='{}.{}'\n",
                           GetParam(), program_invocation_name, test->test_suite_name(),
                           test->name());
  // The lines that lead up to the first violation, if there is one.
  const auto& lines = environment.lines();
  const auto end = environment.violations().empty()
                       ? lines.end()
                       : std::ranges::find(lines, environment.violations().front());
  const auto count =
      static_cast<std::ptrdiff_t>(number_from_env("DYNAMOD_SIM_LINES", kLinesReported));
  for (auto line = end - std::min(count, end - lines.begin()); line != end; ++line) {
    std::cerr << "  " << *line << "\n";
  }
}

void ClusterTest::on_write(const testing::ScriptedApi::Write& write) {
  const std::string& what = write.verb_and_resource;
  const bool is_publishing = write.client.starts_with("gw-") && what.ends_with(" dynamomodels") &&
                             (encode_json(write.object).contains(kinds::kPublishedLabel) ||
                              encode_json(write.object).contains(kinds::kFromFolderLabel));
  if (!write.client.starts_with("op-") && !is_publishing)
    environment.violate(write.client + " writes: " + what);
  if (what.ends_with(" leases")) return;
  ++api_writes;
  const std::string name = string_at(write.object, "metadata.name");
  environment.note(fmt::format("{} writes: {} {}", write.client, what, name));
  if (what.contains(" dynamomodels")) models.observe(name);
  if (what.ends_with(" services")) kubelets.reporter().update_slices_soon();
}

void ClusterTest::create_on_demand(std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) models.create(fmt::format("demand-{}", i), kOnDemandOnly);
}

void ClusterTest::create_kept() {
  models.create("all", kOnEveryWorker);
  models.create("replicas", replicas(1));
  models.create("kept", on_demand_keeping(1));
}

::testing::AssertionResult ClusterTest::settles(Duration limit) {
  const SteadyTime end = environment.loop.now() + limit;
  for (std::string model = models.unsettled(); !model.empty(); model = models.unsettled()) {
    if (environment.loop.now() >= end) return ::testing::AssertionFailure() << model;
    run_for(1s);
  }
  run_for(1s);
  return ::testing::AssertionSuccess();
}

SimOperator& ClusterTest::start_operator() {
  const std::string name = fmt::format("op-{}", operators.size());
  environment.note("start " + name);
  const SimOperator::World world{environment.loop, environment.net, operator_context_.get().log};
  controllers::model::ModelOperatorOptions options;
  options.source_policy = &source_policies.emplace_back();
  if (environment.options.is_strict)
    options.source_policy->set({.cluster = {.allow = std::vector<std::string>{kBucket}}});
  const Controllers controllers =
      environment.options.has_graph ? Controllers::kModelsAndGraphs : Controllers::kModels;
  operators.push_back(
      std::make_unique<SimOperator>(world, name, Elect::kYes, options, controllers));
  operators.back()->start();
  return *operators.back();
}

SimOperator* ClusterTest::leader() const {
  const auto found = std::ranges::find_if(operators, [](const auto& one) { return one->acting(); });
  return found == operators.end() ? nullptr : found->get();
}

GatewayProcess& ClusterTest::start_gateway() {
  const std::string name = fmt::format("gw-{}", gateways.size());
  return *gateways.emplace_back(std::make_unique<GatewayProcess>(environment, name));
}

std::vector<GatewayProcess*> ClusterTest::running_gateways() const {
  std::vector<GatewayProcess*> running;
  for (const auto& gateway : gateways) {
    if (!gateway->is_dead()) running.push_back(gateway.get());
  }
  return running;
}

void ClusterTest::stop_api_server() {
  environment.note("the API server stops");
  environment.api.set_stopped(true);
  for (const auto& gateway : gateways) gateway->note_outage_start();
}

void ClusterTest::freeze_view(GatewayProcess& gateway) {
  environment.partition(gateway.name(), kApiAddress);
  gateway.note_outage_start();
}

void ClusterTest::heal() {
  environment.heal();
  for (WorkerPod* pod : kubelets.running()) pod->engine().routes().set(Ailment::kNone);
  environment.api.set_stopped(false);
  for (const auto& gateway : gateways) gateway->note_outage_end();
}

void ClusterTest::expect_latest_weights() {
  for (GatewayProcess* gateway : running_gateways()) {
    for (const std::string& name : models.live_names()) {
      EXPECT_EQ(traffic.ask(*gateway, name), models.latest_digest(name)) << name;
    }
  }
}

void ClusterTest::expect_deleted_models_nowhere() {
  for (const WorkerPod* pod : kubelets.running()) {
    for (const auto& [name, directory] : pod->engine().mock().held()) {
      if (models.is_of_live_model(digest_in(directory))) continue;
      environment.violate(fmt::format("{} still holds {} of a deleted model", pod->name(), name));
    }
  }
}

}  // namespace dynamod::sim
