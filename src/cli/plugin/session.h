// What a command of `kubectl dynamo` works with: the cluster that kubectl's flags select, its pods,
// and the output.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/system/offload.h"
#include "cli/services/cluster_session.h"
#include "http/client/connector.h"
#include "kinds/model/dynamo_model.h"
#include "ui/plugin/output_text.h"
#include "ui/shell_command.h"
#include "ui/target_choice.h"

namespace dynamod::plugin {

// The flags that all commands share.
struct SessionOptions {
  client::KubeConfigChoice cluster = {};
  cli::Impersonation impersonation = {};
  std::string ns = {};  // "" for the kubeconfig's
  bool all_namespaces = false;
  ui::OutputFormat format = ui::OutputFormat::kText;
  std::string plugin_name = "kubectl dynamo";
  std::string data_dir = {};  // This names an instance in place of a kubeconfig.
  bool is_top_level = false;  // It runs as `dynamod COMMAND`.
  bool names_target = false;
};

class Session {
 public:
  // `process` and `env` outlive the session.
  Session(cli::ProcessDoors& process, const Env& env, SessionOptions options);

  // Runs `work` until it ends or a signal cancels it, and then stops what own() was given.
  [[nodiscard]] Result<> run(Async<> work);

  // What run() returns after a signal, instead of the error "interrupted".
  void on_interrupt(Result<> result) { on_interrupt_ = std::move(result); }

  // Reads the kubeconfig and sends no request. Without a flag, ui::choose_target() decides which.
  // client(), access(), pods() and find_model() need it.
  [[nodiscard]] Async<> connect();

  [[nodiscard]] bool is_connected() const { return access().credentials != nullptr; }

  [[nodiscard]] client::KubeClient& client() { return cluster_.client(); }

  [[nodiscard]] http::Transport& transport() { return cluster_.transport(); }

  [[nodiscard]] const client::ClusterAccess& access() const { return cluster_.access(); }

  // Whether the latest call to the API server found nothing to connect to.
  [[nodiscard]] bool is_cluster_unreachable() const { return cluster_.is_unreachable(); }

  // Reaches the pods of `ns` by port-forward; a peer's host is a pod's name.
  [[nodiscard]] http::Transport& pods(const std::string& ns);
  // Reaches a server outside the cluster, through the environment's proxy unless it is on this
  // machine. It needs no connect().
  [[nodiscard]] http::Transport& direct(const Url& server);
  // See ui::find_model.
  [[nodiscard]] Async<kinds::DynamoModel> find_model(std::string word);

  // Returns the namespace of -n, or else that of the kubeconfig.
  [[nodiscard]] std::string ns() const;

  // Returns the namespace to list: ns(), or "" with -A.
  [[nodiscard]] std::string scope() const { return options_.all_namespaces ? "" : ns(); }

  // Returns the builder of the commands that the user is told to run.
  [[nodiscard]] ui::ShellCommands commands() const;
  [[nodiscard]] std::string directory() const;

  [[nodiscard]] Context context() { return process_.context(); }

  [[nodiscard]] Clock& clock() { return *process_.clock; }

  [[nodiscard]] Files& files() { return *process_.files; }

  // Its threads start at the first call.
  [[nodiscard]] Offload& offload();

  [[nodiscard]] const Env& env() const { return env_; }

  // Keeps `service` until the command has ended, even by cancellation, and then awaits its stop().
  template <class Service>
  Service& own(std::unique_ptr<Service> service) {
    const std::shared_ptr<Service> shared = std::move(service);
    stops_.emplace_back([shared] { return shared->stop(); });
    return *shared;
  }

  [[nodiscard]] ui::OutputFormat format() const { return options_.format; }

  // Whether -o is json or yaml.
  [[nodiscard]] bool wants_document() const;
  // Writes to standard output as cli::write_text() does. No newline is added.
  [[nodiscard]] static Result<> print(std::string_view text);
  [[nodiscard]] Result<> print_document(const json::value& document) const;
  // One line to standard error, escaped.
  static void note(std::string_view line);

  // An error that ends the program with status 2.
  [[nodiscard]] std::unexpected<Error> wrong_usage(std::string message);

  [[nodiscard]] bool usage_was_wrong() const { return usage_was_wrong_; }

 private:
  Async<> stop_services();
  Result<> choose_instance();

  cli::ProcessDoors& process_;
  const Env& env_;
  SessionOptions options_;
  cli::ClusterSession cluster_;
  std::unique_ptr<Offload> offload_;
  std::unique_ptr<http::Connector> connector_;
  std::map<std::string, std::unique_ptr<http::Transport>> forwards_;
  std::vector<std::unique_ptr<http::Transport>> direct_;
  std::vector<std::function<Task<>()>> stops_;
  std::optional<Result<>> on_interrupt_;
  std::optional<ui::ShellCommands> local_commands_;
  bool usage_was_wrong_ = false;
};

}  // namespace dynamod::plugin
