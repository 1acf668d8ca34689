// What the user sees from the first line to the last; local/up/one_machine.h is what runs.
#include "local/up/up_command.h"

#include <cstdio>
#include <filesystem>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/broadcast.h"
#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "install/install_names.h"
#include "install/version.h"
#include "kinds/model/dynamo_model.h"
#include "kube/pod.h"
#include "kube/wire/merge_difference.h"
#include "local/runtimes/cpu_correction.h"
#include "local/up/apiserver_folder.h"
#include "local/up/apply_manifests.h"
#include "local/up/background.h"
#include "local/up/manifest_input.h"
#include "local/up/one_machine.h"
#include "local/up/operator_mirror.h"
#include "local/up/running_file.h"
#include "local/up/runtime_tools.h"
#include "local/up/settings/remembered_flags.h"
#include "local/up/up_guide.h"
#include "protocol/lora/log_excerpt.h"
#include "ui/console.h"
#include "ui/model_summary.h"
#include "ui/object_watch.h"
#include "ui/readiness.h"
#include "ui/shell_command.h"
#include "ui/tables.h"
#include "ui/terminal_text.h"
#include "ui/up_view.h"
#include "ui/view_text.h"

namespace dynamod::cli {

namespace {

constexpr Duration kDrawPeriod = std::chrono::milliseconds(250);
constexpr Duration kTellPeriod = std::chrono::milliseconds(50);  // what lasted less is not told

// What is settled before anything starts.
struct UpPlan {
  UpOptions options;  // with the remembered flags in place
  local::Manifests manifests = {};
  RememberedFlags flags = {};  // to store once the machine has started with them
  std::string reused_flags = {};
};

enum class WaitEnd : std::uint8_t { kReady, kStopped, kFailed, kCrashLoop };

void print_warning(const std::string& text) {
  std::fprintf(stderr, "warning: %s\n", ui::terminal_text(text).c_str());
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

class UpProcess {
 public:
  UpProcess(MachineDoors& doors, UpPlan& plan, Background& background, UpGuide* guide)
      : doors_(doors),
        plan_(plan),
        options_(plan.options),
        background_(background),
        guide_(guide),
        narrator_(guide != nullptr ? guide->narrator() : nullptr),
        own_namespace_(kDefaultNamespace),
        machine_(doors, plan.options),
        tasks_(doors.executor) {}

  Async<> run() {
    Result<> ended = co_await start();
    if (ended) {
      tasks_.spawn("show changes", narrator_ != nullptr ? show_phases() : show());
      if (guide_ != nullptr) tasks_.spawn("report crashes", report_crashes());
      tasks_.spawn("wait for a stop signal", wait_for_stop());
      if (leaves()) {
        ended = co_await run_until_ready();
      } else {
        ended = co_await run_in_foreground();
      }
    }
    co_await tasks_.stop();
    if (view_) {
      view_->end();
      say(narrator_ != nullptr ? "stopping: a second Ctrl-C leaves the engine running" : "stopping: pods get their grace period; a second Ctrl-C leaves them running");
    }
    if (watch_) co_await watch_->stop();
    const Result<> stopped = co_await machine_.stop();
    if (guide_ != nullptr) co_await guide_->stop();
    if (!ended && !stopped) print_warning(stopped.error().message);
    co_return ended ? stopped : ended;
  }

 private:
  void say(const std::string& line) { view_->say(line); }

  [[nodiscard]] std::string logs_command() const { return ui::logs_command_for(options_.data_dir); }

  Async<> start() {
    if (guide_ != nullptr) CO_CHECK(guide_->start(doors_));
    Result<> started = co_await machine_.start();
    if (!started && is_about_a_reused_flag(started.error())) {
      started.error().message +=
          "\nthis flag is remembered from an earlier start: give it again to change it, or drop "
          "all with --forget-flags";
    }
    CO_CHECK(std::move(started));
    CO_CHECK(write_running_file(*doors_.files, running_file(options_.data_dir)));
    plan_.flags.last_port = machine_.plane().port();
    CO_CHECK(write_remembered_flags(*doors_.files, options_.data_dir, plan_.flags));
    const runtime::InformerServices services{doors_.context(), machine_.client()};
    watch_ = std::make_unique<ObjectWatch>(services, [this] { changed_.notify_all(); });
    view_ = std::make_unique<UpView>(*doors_.clock, *watch_, own_namespace_);
    watch_->start();
    CO_CHECK(greet());
    if (guide_ != nullptr) CO_CHECK(co_await guide_->before_manifests(machine_));
    co_return co_await apply_all();
  }

  Async<> apply_all() {
    const auto models = std::ranges::count_if(plan_.manifests.objects, is_model);
    lists_models_ = std::cmp_less_equal(models, kListedModelsMax);
    SteadyTime drawn = doors_.clock->now();
    for (local::Manifest& manifest : plan_.manifests.objects) {
      CO_CHECK(co_await apply(std::move(manifest)));
      if (lists_models_) continue;
      if (doors_.stop->received()) co_return Result<>();
      if (!view_->terminal() || doors_.clock->now() - drawn < kDrawPeriod) continue;
      view_->update();
      drawn = doors_.clock->now();
    }
    if (!lists_models_) say(fmt::format("{} dynamomodels applied", models));
    co_return Result<>();
  }

  // Errors about a flag start with its name.
  [[nodiscard]] bool is_about_a_reused_flag(const Error& error) const {
    const std::string flag = error.message.substr(0, error.message.find(' '));
    return flag.starts_with("--") && plan_.reused_flags.contains(flag + " ");
  }

  Result<> greet() {
    if (narrator_ != nullptr) {
      view_->show_phase("");
      say("To follow the logs: " + logs_command() + " -f");
      return {};
    }
    const std::string kubeconfig = machine_.plane().kubeconfig();
    say(version_text() + ", a Kubernetes API on this machine: " + machine_.plane().url());
    say("  export KUBECONFIG=" + kubeconfig);
    say("  log: " + log_file(options_.data_dir));
    if (!plan_.reused_flags.empty()) say("  remembered flags: " + plan_.reused_flags);
    if (machine_.plane().port() != options_.port)
      say(fmt::format("  port {} is in use, so it took another", options_.port));
    if (!options_.merge_kubeconfig) return {};
    const std::string own = own_kube_config(doors_.env);
    auto merged = client::merge_kube_config(*doors_.files, own, machine_.plane().kube_config());
    if (!merged) {
      merged.error().message += ". Fix that file, or leave the flag out and set KUBECONFIG";
      return std::unexpected(std::move(merged).error().within("--merge-kubeconfig"));
    }
    say("  context dynamod is in " + own + " and in use");
    return {};
  }

  // As kubectl finds it: the first of $KUBECONFIG.
  static std::string own_kube_config(const Env& env) {
    const std::string list = env.get("KUBECONFIG");
    const std::string first = list.substr(0, list.find(':'));
    return first.empty() ? env.get("HOME", "/root") + "/.kube/config" : first;
  }

  Async<> apply(local::Manifest manifest) {
    const ApplyDoors doors{*doors_.clock, machine_.transport(), machine_.plane().access(),
                           machine_.registry()};
    const bool is_listed = narrator_ == nullptr && (lists_models_ || !is_model(manifest));
    if (guide_ != nullptr && is_model(manifest)) CO_CHECK(co_await restore_spec(manifest.object));
    CO_TRY(const AppliedManifest applied,
           co_await apply_manifest(doors, std::move(manifest), own_namespace_));
    const json::value& stored = applied.stored;
    watch_->note_write(stored);
    ObjectWatch::Key key(string_at(stored, "kind"), {.ns = string_at(stored, "metadata.namespace"),
                                                     .name = string_at(stored, "metadata.name")});
    if (is_listed || !applied.warnings.empty()) say(object_name(key, own_namespace_) + " applied");
    for (const std::string& warning : applied.warnings) say("  warning: " + warning);
    if (is_watched(key.first)) applied_.insert(std::move(key));
    co_return Result<>();
  }

  // An apply would keep what the user has added, such as a pin, and the guide needs answers.
  Async<> restore_spec(json::object model) {
    const kube::ObjectKey key{own_namespace_, std::string(text_at(model, "metadata.name"))};
    const auto stored = co_await machine_.client().get(kinds::DynamoModel::kType, key);
    if (!stored || !text_at(model, "metadata.namespace").empty()) co_return Result<>();
    const json::object changes = kube::merge_difference(object_in(stored->get_object(), "spec"), object_in(model, "spec"));
    if (changes.empty()) co_return Result<>();
    json::value patch = json::object{{"spec", changes}};
    const client::PatchOptions options;
    CO_CHECK(co_await machine_.client().merge_patch(kinds::DynamoModel::kType, key, std::move(patch), options));
    co_return Result<>();
  }

  [[nodiscard]] bool leaves() const { return options_.exit_when_ready || options_.detach; }

  // With --detach or --exit-when-ready.
  Async<> run_until_ready() {
    const auto waited =
        co_await with_timeout(*doors_.clock, options_.ready_timeout, "objects", wait_until_ready());
    if (doors_.stop->received()) co_return Result<>();
    if (!waited || *waited != WaitEnd::kReady) co_return co_await explain(waited);
    (void)co_await with_timeout(*doors_.clock, options_.ready_timeout, "models", wait_for_stored_models());
    if (doors_.stop->received()) co_return Result<>();
    const std::string unready = unready_report(watch_->objects(), stored_models(), own_namespace_);
    if (!unready.empty()) say("warning: models of earlier runs are not ready; `dynamod kubectl why NAME` has the fix:\n" + unready);
    CO_CHECK(co_await show_tables());
    CO_CHECK(co_await run_guide());
    if (doors_.stop->received() || options_.exit_when_ready) co_return Result<>();
    if (guide_ != nullptr) say(next_steps());
    const std::string folder = " --data-dir " + options_.data_dir;
    say("it goes on in the background; to see and to end it:\n  dynamod status" + folder +
        "\n  dynamod logs" + folder + "\n  dynamod down" + folder);
    background_.leave_terminal();
    co_await doors_.stop->wait();
    co_return Result<>();
  }

  // Of other failures the view says enough, and the user can fix them with kubectl.
  Async<> run_in_foreground() {
    CO_TRY(const WaitEnd waited, co_await wait_until_ready());
    if (waited == WaitEnd::kCrashLoop || (waited == WaitEnd::kFailed && is_serve_directory(options_.data_dir) && guide_ != nullptr))
      co_return co_await explain(waited);
    if (waited == WaitEnd::kReady) tasks_.spawn("say what comes next", say_next_steps());
    co_await doors_.stop->wait();
    co_return Result<>();
  }

  // What was applied and, before it leaves, what earlier runs stored.
  [[nodiscard]] ObjectKeys awaited() const {
    ObjectKeys keys = leaves() ? objects_to_await(watch_->objects()) : ObjectKeys();
    keys.erase({"Deployment", {own_namespace_, std::string(kDeploymentName)}});  // only shows a log
    std::erase_if(keys, [](const ObjectWatch::Key& key) { return key.first == kinds::DynamoModel::kType.kind; });
    keys.insert(applied_.begin(), applied_.end());
    return keys;
  }

  [[nodiscard]] ObjectKeys stored_models() const {
    ObjectKeys keys;
    if (narrator_ != nullptr) return keys;  // they are the guide's, which waits for them
    for (const auto& [key, object] : watch_->objects()) {
      if (key.first == kinds::DynamoModel::kType.kind && !applied_.contains(key)) keys.insert(key);
    }
    return keys;
  }

  // They are no reason to stop: repairing one needs the API.
  Async<> wait_for_stored_models() {
    const SteadyTime start = doors_.clock->now();
    while (!doors_.stop->received() &&
           is_worth_waiting_for(watch_->objects(), stored_models(), doors_.clock->now() - start))
      co_await doors_.clock->sleep_for(kTellPeriod);
    co_return Result<>();
  }

  // A user's pod may crash until what it needs is there; a guide's pods never should.
  Async<WaitEnd> wait_until_ready() {
    CO_CHECK(co_await watch_->wait_synced());
    for (;;) {
      const Progress progress = progress_of(watch_->objects(), awaited());
      if (doors_.stop->received()) co_return WaitEnd::kStopped;
      if (progress == Progress::kReady) co_return WaitEnd::kReady;
      if (progress == Progress::kFailed) co_return WaitEnd::kFailed;
      if (guide_ != nullptr && !crash_looping_pods(watch_->objects()).empty())
        co_return WaitEnd::kCrashLoop;
      co_await changed_.wait();
      // Each pass reads all objects, so one for each change would take quadratic time.
      if (watch_->objects().size() > kListedModelsMax)
        co_await doors_.clock->sleep_for(kTellPeriod);
    }
  }

  // An engine needs minutes to crash a second time, and the view cuts long reasons.
  Async<> report_crashes() {
    std::map<ObjectWatch::Key, std::int64_t> reported;  // restarts
    for (;;) {
      co_await doors_.clock->sleep_for(kDrawPeriod);
      std::vector<ObjectWatch::Key> restarted;
      const ObjectWatch::Objects& objects = watch_->objects();
      for (auto pod = objects.lower_bound({"Pod", {}});
           pod != objects.end() && pod->first.first == "Pod"; ++pod) {
        const std::int64_t restarts = pod->second.state.restarts;
        if (restarts <= pod->second.restarts_before) continue;
        if (std::exchange(reported[pod->first], restarts) < restarts)
          restarted.push_back(pod->first);
      }
      for (const ObjectWatch::Key& key : restarted) co_await report_crash(key);
    }
  }

  Task<> report_crash(ObjectWatch::Key key) {
    const Result<kube::Pod> pod = co_await machine_.client().get<kube::Pod>(key.second);
    if (!pod) co_return;
    for (const kube::ContainerStatus& container : pod->status.container_statuses) {
      const auto& ended = container.last_state.terminated;
      if (!ended || container.ready) continue;
      const std::string cause =
          ended->reason == "OOMKilled" ? "out of memory" : lora::log_excerpt(ended->message);
      const std::string subject = narrator_ != nullptr ? "The " + narrator_->part_name(container.name) : object_name(key, own_namespace_) + ": container " + container.name;
      say(fmt::format("{} ended with exit code {}, and was started again:\n  {}", subject,
                      ended->exit_code.value_or(0), cause));
    }
  }

  Async<> wait_for_stop() {
    co_await doors_.stop->wait();
    stopping_->interrupt();
    changed_.notify_all();
    co_return Result<>();
  }

  // Always an error: what is not ready, and the output of a container that crashes.
  Async<> explain(Result<WaitEnd> waited) {
    std::string text = "not everything was ready within --ready-timeout:\n";
    if (waited == WaitEnd::kFailed) text = "something has failed, and waiting would not help:\n";
    text += unready_report(watch_->objects(), awaited(), own_namespace_);
    if (!waited && narrator_ != nullptr)
      text = fmt::format("the start took longer than --ready-timeout, and got this far:\n  {}\n", phase_);
    if (waited == WaitEnd::kCrashLoop) text = "a pod keeps crashing:\n";
    const auto& objects = watch_->objects();
    const std::vector<ObjectWatch::Key> looping = crash_looping_pods(objects);
    const auto pod = !looping.empty() ? objects.find(looping.front())
                                      : std::ranges::find_if(objects, [](const auto& entry) {
                                          return !entry.second.state.crashing_container.empty();
                                        });
    if (pod != objects.end()) {
      const ObjectWatch::Key key = pod->first;
      const ObjectState state = pod->second.state;
      const auto log = co_await machine_.container_log(key.second, state.crashing_container);
      const std::string excerpt = crash_excerpt(log.value_or(""));
      // The state's further lines are the end of the same log.
      text += fmt::format("  {}: {}\n", object_name(key, own_namespace_),
                          state.text.substr(0, state.text.find('\n')));
      if (narrator_ != nullptr)
        text = fmt::format("the {} keeps crashing:\n", narrator_->part_name(state.crashing_container));
      text += excerpt;
    }
    if (narrator_ == nullptr) text += "the log is " + log_file(options_.data_dir) + "\n";
    text += guide_ != nullptr
                ? "`" + logs_command() + "` shows all logs; fix the cause and run it again"
                : "to fix or delete objects with kubectl, run `dynamod up` in the foreground";
    co_return fail(waited ? Error::Kind::kInvalid : Error::Kind::kTimeout, std::move(text));
  }

  Async<> say_next_steps() {
    CO_CHECK(co_await show_tables());
    const Result<> guided = co_await run_guide();
    if (!guided) say("error: " + guided.error().message + "\n");
    say(next_steps() + "Ctrl-C stops everything\n");
    co_return Result<>();
  }

  [[nodiscard]] std::string next_steps() const {
    return "in another terminal:\n  export KUBECONFIG=" + machine_.plane().kubeconfig() + "\n" +
           (guide_ != nullptr ? guide_->next_steps()
                              : "  kubectl get dynamomodel,pods\n  kubectl logs "
                                "deployment/dynamo-operator-controller-manager\n");
  }

  // A stop signal interrupts it.
  Async<> run_guide() {
    if (guide_ == nullptr) co_return Result<>();
    const UpGuide::Say print = [this](const std::string& line) { say(line); };
    const auto guided =
        co_await interruptible<void>(stopping_, guide_->when_ready(machine_, print));
    if (narrator_ != nullptr) view_->show_phase("");
    if (guided && *guided) tasks_.spawn("the guide's work", guide_->keep_running(machine_, print));
    co_return guided.value_or(Result<>());
  }

  Async<> show_tables() {
    if (narrator_ != nullptr) co_return Result<>();
    view_->update();                                    // what has changed last comes first
    if (guide_ != nullptr) view_->continue_in_lines();  // a picture would push its text off screen
    const client::ClusterAccess access = machine_.plane().access();
    CO_TRY(const std::string models, co_await get_table(machine_.transport(), access,
                                                        kinds::DynamoModel::kType, own_namespace_));
    if (!models.empty()) {
      view_->keep();
      say("\n$ kubectl get dynamomodel\n" + shortened_table(models));
    }
    co_return Result<>();
  }

  // The picture on a terminal has running seconds; a pipe hears of changes only.
  Async<> show() {
    for (;;) {
      const std::uint64_t seen = watch_->version();
      view_->update();
      co_await doors_.clock->sleep_for(view_->terminal() ? kDrawPeriod : kTellPeriod);
      while (watch_->version() == seen && !view_->terminal()) co_await changed_.wait();
    }
  }

  // An engine's log changes while no object does.
  Async<> show_phases() {
    for (;;) {
      const std::uint64_t seen = watch_->version();
      const Result<std::string> phase = co_await narrator_->phase(machine_);
      if (phase) view_->show_phase(phase_ = *phase);
      co_await doors_.clock->sleep_for(kDrawPeriod);
      while (watch_->version() == seen && phase == "") co_await changed_.wait();
    }
  }

  MachineDoors& doors_;
  UpPlan& plan_;
  const UpOptions& options_;
  Background& background_;
  UpGuide* guide_;
  Narrator* narrator_;
  std::string phase_;  // the narrator's last
  std::string own_namespace_;
  OneMachine machine_;
  std::unique_ptr<ObjectWatch> watch_;
  std::unique_ptr<UpView> view_;
  ObjectKeys applied_;
  bool lists_models_ = true;
  Broadcast changed_;  // an object, or the stop signal
  std::shared_ptr<Interruption> stopping_ = std::make_shared<Interruption>();
  TaskGroup tasks_;
};

// Installed runtimes stand in for their images; one for CPUs also stands in for GPUs.
// No thread is left afterwards, so that --detach can fork.
Result<> add_runtimes(UpOptions& options, const Env& env) {
  ProcessDoors doors(LogLevel::kWarning);
  RuntimeTools tools(doors, env, options.found_gpus);
  CHECK_OK(run_until_signal(doors, tools.look_for_gpus()));
  const auto vllm = tools.store().find(local::kVllmRuntime);
  if (!options.found_gpus && vllm) {
    CHECK_OK(tools.choose(local::kVllmRuntime, UnusableGpus::kUseCpus));
  } else if (!options.found_gpus && !tools.gpus().driver_failure.empty()) {
    print_warning(tools.gpus().driver_failure);
  }
  options.found_gpus = tools.gpus();
  const local::Hardware hardware = tools.hardware();
  std::ranges::move(local::runtime_images(tools.store(), env, hardware),
                    std::back_inserter(options.images));
  if (options.gpus < 0 && hardware.gpus == 0 && vllm && vllm->device == local::Device::kCpu)
    options.gpus = local::kVirtualGpus;
  if (!vllm || !local::runtime_spec(local::kVllmRuntime, vllm->device).needs_cpu_correction)
    return {};
  // An earlier release may have installed the runtime, and another user may own it.
  const std::string environment = tools.store().directory(local::kVllmRuntime);
  if (local::add_cpu_correction(*doors.files, tools.folders(), environment)) return {};
  return local::add_cpu_correction_to_images(tools.folders(), environment,
                                             options.data_dir + "/cpu-lora", options.images);
}

Result<UpPlan> plan_up(UpOptions given, const Env& env) {
  if (given.data_dir.empty()) return fail(Error::Kind::kInvalid, "--data-dir is empty: name one");
  UpPlan plan{std::move(given)};
  UpOptions& options = plan.options;
  options.data_dir = std::filesystem::absolute(options.data_dir);  // pods have folders of their own
  CHECK_OK(check_not_running(options.data_dir));
  TRY(plan.manifests, load_manifests(options));
  for (const std::string& warning : plan.manifests.warnings) print_warning(warning);
  CHECK_OK(make_data_folder(options.data_dir));
  if (!options.forget_flags) {
    TRY(plan.flags, read_remembered_flags(*make_real_files(), options.data_dir));
  }
  plan.flags = with_given_flags(std::move(plan.flags), options);
  plan.reused_flags = use_remembered_flags(plan.flags, options);
  CHECK_OK(add_runtimes(options, env));
  return plan;
}

Result<> run_plan(UpPlan plan, const Env& env, UpGuide* guide) {
  const UpOptions& options = plan.options;
  if (guide == nullptr && is_demo_directory(options.data_dir))
    print_warning("this is a demo's directory: its workers start only with `dynamod demo`");
  TRY(Background background, options.detach ? Background::begin() : Background::none());
  if (background.is_parent()) return background.wait();
  TRY(Log::Sink sink, file_log_sink(log_file(options.data_dir)));
  MachineDoors doors(options.log_level, std::move(sink), env);
  UpProcess process(doors, plan, background, guide);
  return run_to_end(doors, process.run());
}

}  // namespace

bool is_demo_directory(const std::string& data_dir) {
  return make_real_files()->exists(data_dir + "/demo/manifests");
}

bool is_serve_directory(const std::string& data_dir) {
  return make_real_files()->exists(fmt::format("{}/{}", data_dir, kServeMarker));
}

Result<> check_not_running(const std::string& data_dir) {
  const auto running = find_running(*make_real_files(), running_file(data_dir));
  if (!running) return {};
  return fail(
      Error::Kind::kAlreadyExists,
      fmt::format("it is already running, as process {} on {}: `kubectl apply -f` gives it more "
                  "to do, `dynamod status` shows it, `dynamod down` ends it",
                  running->pid, data_dir));
}

Result<> run_up(UpOptions options, const Env& env, UpGuide* guide) {
  auto plan = plan_up(std::move(options), env);
  Result<> ended = plan ? run_plan(*std::move(plan), env, guide) : std::unexpected(plan.error());
  if (!ended) ended.error().message = ui::terminal_text(ended.error().message);
  return ended;
}

}  // namespace dynamod::cli
