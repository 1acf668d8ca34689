#include "local/up/instance_screen.h"

#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "install/install_names.h"
#include "install/version.h"
#include "kinds/graph/pod_template.h"
#include "local/up/directories.h"
#include "local/up/engine_outcome.h"
#include "local/up/operator_mirror.h"
#include "protocol/lora/log_excerpt.h"
#include "ui/model_summary.h"
#include "ui/tables.h"

namespace dynamod::cli {
namespace {

constexpr Duration kLinePeriod = std::chrono::milliseconds(50);  // A shorter state gets no line.

std::string shown_name(const ObjectWatch::Key& key) {
  return object_name(key, std::string(kDefaultNamespace));
}

bool is_model(const local::Manifest& manifest) {
  return text_in(manifest.object, "kind") == kinds::DynamoModel::kType.kind;
}

// A table of many models is cut to its heading and a few rows.
std::string shortened_table(std::string table) {
  constexpr std::size_t kRowsShown = 5;
  const auto rows = static_cast<std::size_t>(std::ranges::count(table, '\n')) - 1;
  if (rows <= kListedModelsMax) return table;
  std::size_t end = 0;
  for (std::size_t line = 0; line <= kRowsShown; ++line) end = table.find('\n', end) + 1;
  return fmt::format("{}and {} more\n", table.substr(0, end), rows - kRowsShown);
}

// kubectl writes to the first file of $KUBECONFIG.
std::string own_kube_config(const Env& env) {
  const std::string list = env.get("KUBECONFIG");
  const std::string first = list.substr(0, list.find(':'));
  return first.empty() ? env.get("HOME", "/root") + "/.kube/config" : first;
}

}  // namespace

UpView& InstanceScreen::view() {
  if (view_) return *view_;
  view_ = std::make_unique<UpView>(*instance_.doors.clock, instance_.watch(),
                                   std::string(kDefaultNamespace));
  spawn("print the engines' settings", print_engine_notes());
  return *view_;
}

// The pod's status changes soon after each note.
Async<> InstanceScreen::print_engine_notes() {
  for (;;) {
    for (const std::string& line : std::exchange(instance_.doors.engine_notes, {})) say(line);
    co_await instance_.changed.wait();
  }
}

ui::ShellCommands InstanceScreen::commands() const {
  return commands_for(instance_.doors.env, instance_.plan.options.data_dir);
}

std::string InstanceScreen::logs_advice() const {
  ui::ShellCommands after_stop = commands();
  after_stop.data_dir = instance_.plan.options.data_dir;
  return "`" + after_stop.plugin({"logs"}) + "` shows all logs; fix the cause and run it again";
}

Result<> InstanceScreen::report_options() {
  const ControlPlane& plane = instance_.machine.plane();
  const UpOptions& options = instance_.plan.options;
  if (!instance_.plan.reused_flags.empty())
    say("  remembered flags: " + instance_.plan.reused_flags);
  if (plane.port() != options.port)
    say(fmt::format("  port {} is in use, so it took another", options.port));
  if (!options.merge_kubeconfig) return {};
  const std::string own = own_kube_config(instance_.doors.env);
  auto merged = client::merge_kube_config(*instance_.doors.files, own, plane.kube_config());
  if (!merged) {
    merged.error().message += ". Fix that file, or leave the flag out and set KUBECONFIG";
    return std::unexpected(std::move(merged).error().within("--merge-kubeconfig"));
  }
  say("  context dynamod is in " + own + " and in use");
  return {};
}

Async<> InstanceScreen::apply_quietly() {
  view().show_phase("");
  say("To follow the logs: " + commands().plugin({"logs", "-f"}));
  say("For kubectl:\n  export KUBECONFIG=" +
      ui::shell_quote(instance_.machine.plane().kubeconfig()));
  CO_CHECK(report_options());
  view().show_phase("Starting");
  for (local::Manifest& manifest : instance_.plan.manifests.objects) {
    CO_TRY(const client::AppliedManifest applied, co_await instance_.apply(std::move(manifest)));
    for (const std::string& warning : applied.warnings)
      say(fmt::format("warning: {}: {}", shown_name(applied.key), warning));
  }
  co_return Result<>();
}

Async<> InstanceScreen::apply_and_follow() {
  const ControlPlane& plane = instance_.machine.plane();
  say(version_text() + ", a Kubernetes API on this machine: " + plane.url());
  say("  export KUBECONFIG=" + ui::shell_quote(plane.kubeconfig()));
  say("  log: " + log_file(instance_.plan.options.data_dir));
  CO_CHECK(report_options());
  const Clock& clock = *instance_.doors.clock;
  const auto models = std::ranges::count_if(instance_.plan.manifests.objects, is_model);
  const bool lists_models = std::cmp_less_equal(models, kListedModelsMax);
  SteadyTime drawn = clock.now();
  for (local::Manifest& manifest : instance_.plan.manifests.objects) {
    const bool is_listed = lists_models || !is_model(manifest);
    CO_TRY(const client::AppliedManifest applied, co_await instance_.apply(std::move(manifest)));
    if (is_listed || !applied.warnings.empty()) say(shown_name(applied.key) + " applied");
    for (const std::string& warning : applied.warnings) say("  warning: " + warning);
    if (is_listed || !view().terminal() || clock.now() - drawn < kDrawPeriod) continue;
    view().update();
    drawn = clock.now();
  }
  if (!lists_models) say(fmt::format("{} dynamomodels applied", models));
  spawn("show changes", follow_objects());
  co_return Result<>();
}

// A terminal shows running seconds, and a pipe gets only the changes.
Async<> InstanceScreen::follow_objects() {
  for (;;) {
    const std::uint64_t seen = instance_.watch().version();
    view().update();
    co_await instance_.doors.clock->sleep_for(view().terminal() ? kDrawPeriod : kLinePeriod);
    while (instance_.watch().version() == seen && !view().terminal())
      co_await instance_.changed.wait();
  }
}

// They are no reason to stop, because repairing one needs the API.
Task<> InstanceScreen::report_stored_models() {
  if (!instance_.is_unattended()) co_return;
  const ObjectKeys stored = co_await instance_.await_stored_models();
  const std::string unready =
      unready_report(instance_.watch().objects(), stored, std::string(kDefaultNamespace));
  if (!unready.empty())
    say("warning: models of earlier runs are not ready; `dynamod why NAME` has the fix:\n" +
        unready);
}

Async<> InstanceScreen::show_models() {
  const std::string ns(kDefaultNamespace);
  co_await report_stored_models();
  view().update();
  OneMachine& machine = instance_.machine;
  const client::ClusterAccess access = machine.plane().access();
  CO_TRY(const std::string models,
         co_await get_table(machine.transport(), access, kinds::DynamoModel::kType, ns));
  if (models.empty()) co_return Result<>();
  view().keep();
  say("\n$ kubectl get dynamomodel\n" + shortened_table(models));
  co_return Result<>();
}

Task<> InstanceScreen::report_short_contexts() {
  std::vector<kube::ObjectKey> pods;
  for (const auto& [key, object] : instance_.watch().objects()) {
    if (key.first == "Pod" && object.state.progress == Progress::kReady) pods.push_back(key.second);
  }
  const std::string container(kinds::kMainContainer);
  std::set<std::string> printed;
  for (const kube::ObjectKey& pod : pods) {
    const auto log =
        co_await instance_.machine.container_log(pod, container, OneMachine::LogPart::kFirstLines);
    const std::string line = short_context_line(log.value_or(""));
    if (!line.empty() && printed.insert(line).second) say(line);
  }
}

// An engine needs minutes to crash a second time, and the view cuts long reasons.
Async<> InstanceScreen::report_crashes(NamePart name_part) {
  std::map<ObjectWatch::Key, std::int64_t> reported;
  for (;;) {
    co_await instance_.doors.clock->sleep_for(kDrawPeriod);
    std::vector<ObjectWatch::Key> restarted;
    const ObjectWatch::Objects& objects = instance_.watch().objects();
    for (auto pod = objects.lower_bound({"Pod", {}});
         pod != objects.end() && pod->first.first == "Pod"; ++pod) {
      const std::int64_t restarts = pod->second.state.restarts;
      if (restarts <= pod->second.restarts_before) continue;
      if (std::exchange(reported[pod->first], restarts) < restarts) restarted.push_back(pod->first);
    }
    for (const ObjectWatch::Key& key : restarted) co_await report_crash(key, name_part);
  }
}

Task<> InstanceScreen::report_crash(ObjectWatch::Key key, NamePart name_part) {
  const Result<kube::Pod> pod = co_await instance_.machine.client().get<kube::Pod>(key.second);
  if (!pod) co_return;
  for (const kube::ContainerStatus& container : pod->status.container_statuses) {
    const auto& ended = container.last_state.terminated;
    if (!ended || container.ready) continue;
    const std::string cause =
        ended->reason == "OOMKilled" ? "out of memory" : lora::log_excerpt(ended->message);
    say(fmt::format("{} ended with exit code {}, and was started again{}",
                    name_part(key.second, container.name), ended->exit_code.value_or(0),
                    cause.empty() ? "." : ":\n  " + cause));
  }
}

Task<std::optional<Crash>> InstanceScreen::find_crash() {
  const auto& objects = instance_.watch().objects();
  const std::vector<ObjectWatch::Key> looping = crash_looping_pods(objects);
  const auto pod = !looping.empty() ? objects.find(looping.front())
                                    : std::ranges::find_if(objects, [](const auto& entry) {
                                        return !entry.second.state.crashing_container.empty();
                                      });
  if (pod == objects.end()) co_return std::nullopt;
  const ObjectWatch::Key key = pod->first;
  const ObjectState state = pod->second.state;
  const auto log = co_await instance_.machine.container_log(key.second, state.crashing_container);
  // The state's further lines are the end of the same log.
  co_return Crash{
      key.second, state.crashing_container,
      fmt::format("  {}: {}\n", shown_name(key), state.text.substr(0, state.text.find('\n'))),
      crash_excerpt(log.value_or(""))};
}

Async<> InstanceScreen::explain(WaitEnd end, std::string advice) {
  if (end == WaitEnd::kEngineRefused)
    co_return fail(Error::Kind::kUnavailable, engine_refusal_in(instance_.watch().objects()));
  std::string text = end == WaitEnd::kTimeout
                         ? "not everything was ready within --ready-timeout:\n"
                         : "something has failed, and waiting would not help:\n";
  text += unready_report(instance_.watch().objects(), instance_.awaited(),
                         std::string(kDefaultNamespace));
  if (end == WaitEnd::kCrashLoop) text = "a pod keeps crashing:\n";
  const std::optional<Crash> crash = co_await find_crash();
  if (crash) text += crash->state + crash->excerpt;
  co_return fail(
      Error::Kind::kInvalid,
      fmt::format("{}the log is {}\n{}", text, log_file(instance_.plan.options.data_dir), advice));
}

Async<> InstanceScreen::hand_over(std::string steps) {
  if (instance_.plan.options.exit_when_ready) co_return Result<>();
  if (instance_.plan.options.detach) {
    say(fmt::format("Try next:\n{}It goes on in the background. To stop it:\n  {}", steps,
                    commands().plugin({"down"})));
    background_.leave_terminal();
  } else {
    say(fmt::format("Try next, in another terminal:\n{}Ctrl-C stops everything", steps));
  }
  co_await instance_.doors.stop->wait();
  co_return Result<>();
}

Task<> InstanceScreen::close() {
  co_await tasks_.stop();
  if (!view_) co_return;
  view_->end();
  say("stopping: " + stop_text);
}

}  // namespace dynamod::cli
