// Shows a running Instance to the user: its objects as they change, why it is not ready, and what
// to do next.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "local/up/background.h"
#include "local/up/instance.h"
#include "ui/shell_command.h"
#include "ui/up_view.h"

namespace dynamod::cli {

inline constexpr Duration kDrawPeriod = std::chrono::milliseconds(250);

struct Crash {
  kube::ObjectKey pod;
  std::string container;
  std::string state;  // This line names the pod and its state.
  std::string excerpt;
};

class InstanceScreen {
 public:
  // Returns what to call a container of a pod at the start of a sentence.
  using NamePart =
      std::function<std::string(const kube::ObjectKey& pod, const std::string& container)>;

  // Both outlive the screen. All methods but close() need a started instance.
  InstanceScreen(Instance& instance, Background& background)
      : instance_(instance), background_(background), tasks_(instance.doors.executor) {}

  [[nodiscard]] UpView& view();

  void say(const std::string& line) { view().say(line); }

  [[nodiscard]] ui::ShellCommands commands() const;
  [[nodiscard]] std::string logs_advice() const;

  // The work runs until close().
  void spawn(std::string name, Async<> work) { tasks_.spawn(std::move(name), std::move(work)); }

  // Names the API, applies the plan's manifests, and shows all objects from then on.
  [[nodiscard]] Async<> apply_and_follow();
  // Names the logs and the kubeconfig, and applies the plan's manifests. It prints only their
  // warnings, and shows phases in place of objects from then on.
  [[nodiscard]] Async<> apply_quietly();
  // Warns of the models from earlier runs that are not ready.
  Task<> report_stored_models();
  // Does the same, and prints the table of models.
  [[nodiscard]] Async<> show_models();
  // Says so if a ready engine has shortened its context.
  Task<> report_short_contexts();
  // Reports each restart of a container with its cause, until it is cancelled.
  [[nodiscard]] Async<> report_crashes(NamePart name_part);

  [[nodiscard]] Task<std::optional<Crash>> find_crash();
  // Always fails, with the objects that are not ready, and then `advice`.
  [[nodiscard]] Async<> explain(WaitEnd end, std::string advice);

  // Prints the steps, detaches if that was asked for, and waits for the stop signal. With
  // --exit-when-ready it only returns.
  [[nodiscard]] Async<> hand_over(std::string steps);
  Task<> close();

  std::string stop_text = "pods get their grace period; a second Ctrl-C leaves them running";

 private:
  Result<> report_options();
  Async<> follow_objects();
  Async<> print_engine_notes();
  Task<> report_crash(ObjectWatch::Key key, NamePart name_part);

  Instance& instance_;
  Background& background_;
  std::unique_ptr<UpView> view_;
  TaskGroup tasks_;
};

}  // namespace dynamod::cli
