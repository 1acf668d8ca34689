// What the user sees from the first line to the last; local/up/one_machine.h is what runs.
#include "local/up/up_command.h"

#include <cstdio>
#include <filesystem>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/broadcast.h"
#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "install/install_names.h"
#include "install/version.h"
#include "kinds/model/dynamo_model.h"
#include "local/up/apiserver_folder.h"
#include "local/up/apply_manifests.h"
#include "local/up/background.h"
#include "local/up/manifest_files.h"
#include "local/up/one_machine.h"
#include "local/up/operator_mirror.h"
#include "local/up/running_file.h"
#include "local/up/runtime_tools.h"
#include "local/up/up_guide.h"
#include "ui/object_watch.h"
#include "ui/tables.h"
#include "ui/up_view.h"
#include "ui/view_text.h"

namespace dynamod::cli {

namespace {

constexpr Duration kDrawPeriod = std::chrono::milliseconds(250);
constexpr Duration kTellPeriod = std::chrono::milliseconds(50);  // what lasted less is not told

class UpProcess {
 public:
  UpProcess(MachineDoors& doors, const UpOptions& options, Background& background, UpGuide* guide)
      : doors_(doors),
        options_(options),
        background_(background),
        guide_(guide),
        own_namespace_(kDefaultNamespace),
        machine_(doors, options),
        tasks_(doors.executor) {}

  Async<> run() {
    Result<> ended = co_await start();
    if (ended) {
      tasks_.spawn("show changes", show());
      tasks_.spawn("wait for a stop signal", wait_for_stop());
      if (!leaves()) tasks_.spawn("say what comes next", say_next_steps());
      ended = co_await work();
    }
    co_await tasks_.stop();
    if (view_) {
      view_->end();
      say("stopping: pods get their grace period; a second Ctrl-C leaves them to the next start");
    }
    if (watch_) co_await watch_->stop();
    co_await machine_.stop();
    if (guide_ != nullptr) co_await guide_->stop();
    co_return ended;
  }

 private:
  void say(const std::string& line) { view_->say(line); }

  Async<> start() {
    CO_TRY(std::vector<Manifest> manifests, read_all_manifests());
    if (guide_ != nullptr) CO_CHECK(guide_->start(doors_));
    CO_CHECK(co_await machine_.start());
    CO_CHECK(write_running_file(*doors_.files, running_file(options_.data_dir)));
    const runtime::InformerServices services{doors_.context(), machine_.client()};
    watch_ = std::make_unique<ObjectWatch>(services, [this] { changed_.notify_all(); });
    view_ = std::make_unique<UpView>(*doors_.clock, *watch_, own_namespace_);
    watch_->start();
    CO_CHECK(greet());
    for (Manifest& manifest : manifests) CO_CHECK(co_await apply(std::move(manifest)));
    co_return Result<>();
  }

  Result<std::vector<Manifest>> read_all_manifests() {
    std::vector<Manifest> all;
    for (const std::string& path : options_.manifests) {
      TRY(std::vector<Manifest> some, read_manifests(*doors_.files, path));
      std::ranges::move(some, std::back_inserter(all));
    }
    return all;
  }

  Result<> greet() {
    const std::string kubeconfig = machine_.plane().kubeconfig();
    say(version_text() + ", a Kubernetes API on this machine: " + machine_.plane().url());
    say("  export KUBECONFIG=" + kubeconfig);
    say("  log: " + log_file(options_.data_dir));
    if (!options_.merge_kubeconfig) return {};
    const std::string own = own_kube_config(doors_.env);
    CHECK_OK(client::merge_kube_config(*doors_.files, own, machine_.plane().kube_config()));
    say("  context dynamod is in " + own + " and in use");
    return {};
  }

  // As kubectl finds it: the first of $KUBECONFIG.
  static std::string own_kube_config(const Env& env) {
    const std::string list = env.get("KUBECONFIG");
    const std::string first = list.substr(0, list.find(':'));
    return first.empty() ? env.get("HOME", "/root") + "/.kube/config" : first;
  }

  Async<> apply(Manifest manifest) {
    const ApplyDoors doors{*doors_.clock, machine_.client(), machine_.registry()};
    CO_TRY(const json::value stored,
           co_await apply_manifest(doors, std::move(manifest), own_namespace_));
    watch_->note_write(stored);
    ObjectWatch::Key key(string_at(stored, "kind"), {.ns = string_at(stored, "metadata.namespace"),
                                                     .name = string_at(stored, "metadata.name")});
    say(object_name(key, own_namespace_) + " applied");
    if (is_watched(key.first)) wanted_.insert(std::move(key));
    co_return Result<>();
  }

  [[nodiscard]] bool leaves() const { return options_.exit_when_ready || options_.detach; }

  // Until it is told to stop, or to leave when all is ready.
  Async<> work() {
    if (leaves()) {
      const Result<> ready =
          co_await with_timeout(*doors_.clock, options_.ready_timeout, "objects", all_ready());
      if (doors_.stop->received()) co_return Result<>();
      if (!ready) co_return std::unexpected(explain(ready.error()));
      CO_CHECK(co_await show_tables());
      CO_CHECK(co_await run_guide());
      if (doors_.stop->received()) co_return Result<>();
      if (guide_ != nullptr && options_.detach) say(next_steps());
      if (options_.exit_when_ready) co_return Result<>();
      const std::string folder = " --data-dir " + options_.data_dir;
      say("it goes on in the background; to see and to end it:\n  dynamod status" + folder +
          "\n  dynamod down" + folder);
      background_.leave_terminal();
    }
    co_await doors_.stop->wait();
    co_return Result<>();
  }

  Async<> all_ready() {
    for (;;) {
      const Progress progress = progress_of(watch_->objects(), wanted_);
      if (progress == Progress::kReady || doors_.stop->received()) co_return Result<>();
      if (progress == Progress::kFailed)
        co_return fail(Error::Kind::kInvalid, "waiting would not help");
      co_await changed_.wait();
    }
  }

  Async<> wait_for_stop() {
    co_await doors_.stop->wait();
    stopping_->interrupt();
    changed_.notify_all();
    co_return Result<>();
  }

  // Names what is not ready.
  [[nodiscard]] Error explain(const Error& error) const {
    std::string text;
    for (const ObjectWatch::Key& key : wanted_) {
      const auto found = watch_->objects().find(key);
      const bool ready =
          found != watch_->objects().end() && found->second.state.progress == Progress::kReady;
      if (ready) continue;
      text += "\n  " + object_name(key, own_namespace_) + ": " +
              (found == watch_->objects().end() ? "not there" : found->second.state.text);
    }
    return {error.kind, "not all that was applied is ready (" + error.message + "):" + text +
                            "\nthe log is " + log_file(options_.data_dir)};
  }

  Async<> say_next_steps() {
    const Result<> ready = co_await all_ready();
    if (!ready || doors_.stop->received()) co_return Result<>();  // the view says what failed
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
    co_return guided.value_or(Result<>());
  }

  Async<> show_tables() {
    view_->update();                                    // what has changed last comes first
    if (guide_ != nullptr) view_->continue_in_lines();  // a picture would push its text off screen
    const client::ClusterAccess access = machine_.plane().access();
    CO_TRY(const std::string models, co_await get_table(machine_.transport(), access,
                                                        kinds::DynamoModel::kType, own_namespace_));
    if (!models.empty()) {
      view_->keep();
      say("\n$ kubectl get dynamomodel\n" + models);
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

  MachineDoors& doors_;
  const UpOptions& options_;
  Background& background_;
  UpGuide* guide_;
  std::string own_namespace_;
  OneMachine machine_;
  std::unique_ptr<ObjectWatch> watch_;
  std::unique_ptr<UpView> view_;
  std::set<ObjectWatch::Key> wanted_;
  Broadcast changed_;  // an object, or the stop signal
  std::shared_ptr<Interruption> stopping_ = std::make_shared<Interruption>();
  TaskGroup tasks_;
};

// Installed runtimes stand in for their images; one for CPUs also stands in for GPUs.
void add_runtimes(UpOptions& options, const Env& env) {
  const auto files = make_real_files();
  const auto folders = make_real_folders();
  const local::RuntimeStore store = open_runtime_store(*files, *folders, env);
  const local::Hardware hardware = find_hardware(*folders);
  std::ranges::move(local::runtime_images(store, env, hardware),
                    std::back_inserter(options.images));
  const auto vllm = store.find(local::kVllmRuntime);
  if (options.gpus < 0 && hardware.gpus == 0 && vllm && vllm->device == local::Device::kCpu)
    options.gpus = local::kVirtualGpus;
}

}  // namespace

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
  options.data_dir = std::filesystem::absolute(options.data_dir);  // pods have folders of their own
  CHECK_OK(make_data_folder(options.data_dir));
  CHECK_OK(check_not_running(options.data_dir));
  add_runtimes(options, env);
  TRY(Background background, options.detach ? Background::begin() : Background::none());
  if (background.is_parent()) return background.wait();
  TRY(Log::Sink sink, file_log_sink(log_file(options.data_dir)));
  MachineDoors doors(options.log_level, std::move(sink), env);
  UpProcess process(doors, options, background, guide);
  return run_to_end(doors, process.run());
}

}  // namespace dynamod::cli
