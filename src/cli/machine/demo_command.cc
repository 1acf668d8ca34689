#include "cli/machine/demo_command.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "cli/framework/flags.h"
#include "cli/machine/start_narrator.h"
#include "cli/machine/status_command.h"
#include "local/up/demo_guide.h"
#include "local/up/demo_preparation.h"
#include "local/up/launch.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

// Importing vLLM for the first time takes minutes on a small machine.
constexpr Duration kDemoReadyLimit = std::chrono::minutes(20);

// The frontend and the workers listen on these.
constexpr std::array<std::uint16_t, 2> kDemoPorts{8000, 9090};

// Each engine has its own directory, because the objects of a run stay for the next one.
std::string data_dir_for(const DemoFlags& flags, const local::Scenario& scenario, const Env& env) {
  if (!flags.up.data_dir.empty()) return std::filesystem::absolute(flags.up.data_dir);
  return std::filesystem::absolute(fmt::format(
      "{}-demo/{}{}", default_data_dir(env), scenario.engine, flags.on_demand ? "-on-demand" : ""));
}

Async<local::DemoSetup> prepare_engine(DemoPreparation* preparation, const Env* env,
                                       std::string engine, DemoFlags* flags) {
  const local::Scenario& scenario = local::scenario(engine);
  const std::string data_dir = data_dir_for(*flags, scenario, *env);
  CO_CHECK(check_not_running(data_dir));
  CO_TRY(local::DemoSetup setup,
         co_await preparation->prepare(scenario, data_dir, flags->on_demand));
  flags->up.data_dir = data_dir;
  co_return setup;
}

// Completes `flags` and `setup`. `port_claim` must stay open while the demo runs.
Async<> prepare_demo(DemoPreparation* preparation, const Env* env, DemoFlags* flags,
                     local::DemoSetup* setup, UniqueFd* port_claim) {
  const std::string engine = flags->engine.empty() ? "vllm" : flags->engine;
  auto prepared = co_await prepare_engine(preparation, env, engine, flags);
  if (!prepared && flags->engine.empty() && prepared.error().kind != Error::Kind::kAlreadyExists) {
    preparation->end_line();
    print_line(
        fmt::format("The real engine cannot run here, so the demo uses a mock. The cause:\n"
                    "  {}\n",
                    prepared.error().message));
    prepared = co_await prepare_engine(preparation, env, "mock", flags);
  }
  if (!prepared && prepared.error().kind == Error::Kind::kUnavailable && !flags->engine.empty() &&
      engine != "mock")
    prepared.error().message += "\n`dynamod demo --engine mock` runs on any machine";
  CO_TRY(*setup, std::move(prepared));

  UpOptions& up = flags->up;
  CO_TRY(*port_claim, co_await preparation->finish(setup, has_leftover_pods(up.data_dir)));
  std::vector<std::string> manifests;
  for (const local::DemoManifest& manifest : local::demo_manifests(*setup))
    manifests.push_back(setup->directory + "/manifests/" + manifest.name);
  up.manifests.insert(up.manifests.begin(), manifests.begin(), manifests.end());
  preparation->equip(*setup, up);
  co_return Result<>();
}

// The demo's own manifests come first, and one of them is its graph.
NarratedGraph narrated_demo(const local::DemoSetup& setup, const local::Manifests& manifests) {
  const auto graph = std::ranges::find_if(manifests.objects, [](const local::Manifest& one) {
    return text_in(one.object, "kind") == "DynamoGraphDeployment";
  });
  DYN_ASSERT(graph != manifests.objects.end());
  return {.name = std::string(text_at(graph->object, "metadata.name")),
          .workers = setup.workers,
          .is_mock = setup.scenario->weights != local::Weights::kReal,
          .has_gateway = setup.runs_gateway()};
}

// What runs beside the demo's instance.
struct DemoParts {
  DemoParts(const local::DemoSetup& setup, Instance& instance, InstanceScreen& screen)
      : guide(setup, instance, screen),
        narrator(narrated_demo(setup, instance.plan.manifests), instance, screen) {}

  Task<> stop() { return guide.stop(); }

  DemoGuide guide;
  StartNarrator narrator;
};

Async<> demo_steps(local::DemoSetup setup, Instance& instance, InstanceScreen& screen) {
  DemoParts& parts = instance.own<DemoParts>(setup, instance, screen);
  DemoGuide& guide = parts.guide;
  CO_CHECK(guide.start_store());
  CO_CHECK(co_await instance.start());
  screen.stop_text = "a second Ctrl-C leaves the engines running";
  CO_CHECK(co_await guide.restore_models());
  co_await guide.keep_gateway_arguments();
  CO_CHECK(co_await screen.apply_quietly());
  parts.narrator.follow();
  const WaitEnd end = co_await instance.until_ready(OnCrashLoop::kFail);
  if (end == WaitEnd::kCrashLoop || end == WaitEnd::kEngineRefused ||
      (end != WaitEnd::kReady && instance.is_unattended()))
    co_return co_await parts.narrator.explain(end);
  co_await screen.report_short_contexts();
  co_await screen.report_stored_models();
  parts.narrator.note_serving();
  screen.view().show_phase("");
  screen.say("");
  const Result<> answered = co_await guide.show_answers();
  if (!answered && instance.is_unattended()) co_return answered;
  if (!answered) screen.say("error: " + answered.error().message + "\n");
  co_return co_await screen.hand_over(guide.next_steps());
}

}  // namespace

void add_demo_flags(Command& command, DemoFlags& flags, const Env& env) {
  std::vector<std::string> engines;
  for (const local::Scenario& scenario : local::scenarios()) engines.emplace_back(scenario.engine);
  add_option(command, "--engine", flags.engine,
             "what answers; default: vllm, or mock if this machine cannot run vllm")
      .one_of(engines);
  add_option(command, "--on-demand", flags.on_demand,
             "declare 1,000 adapters behind a gateway, which loads them on demand");
  add_up_flags(command, flags.up, env);
  flags.up.data_dir.clear();
  flags.up.ready_timeout = kDemoReadyLimit;
  command.argument("--data-dir").show_default("~/.local/state/dynamod-demo/ENGINE");
  command.argument("--ready-timeout").show_default("20m");
  command.argument("--exit-when-ready").from(environment_name("exit-when-ready")).help =
      "stop after the answers; the exit status says whether all worked";
}

Result<> run_demo(const DemoFlags& flags, const Env& env) {
  DemoFlags complete = flags;
  local::DemoSetup setup;
  UniqueFd port_claim;
  {
    // No thread may be left when --detach forks.
    ProcessDoors doors(LogLevel::kWarning);
    CHECK_OK(check_pod_ports(doors, kDemoPorts));
    DemoPreparation preparation(doors, env);
    CHECK_OK(
        run_until_signal(doors, prepare_demo(&preparation, &env, &complete, &setup, &port_claim)));
  }
  print_line(fmt::format("Starting {}.", setup.scenario->label));
  if (setup.scenario->weights == local::Weights::kReal)
    print_line("The workers need a minute or more to start.");
  return run_instance(std::move(complete.up), env, std::bind_front(demo_steps, std::move(setup)));
}

}  // namespace dynamod::cli
