#include "cli/plugin/session.h"

#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "kube/client/curl_options.h"
#include "kube/client/port_forward.h"
#include "local/up/directories.h"
#include "local/up/running_file.h"
#include "ui/console.h"
#include "ui/plugin/model_lookup.h"

namespace dynamod::plugin {

namespace {

constexpr std::size_t kConnectThreads = 4;  // each blocks during a TLS handshake
constexpr const char* kNoTarget = "nothing runs, and there is no kubeconfig: start `dynamod demo`";

}  // namespace

Session::Session(cli::ProcessDoors& process, const Env& env, SessionOptions options)
    : process_(process), env_(env), options_(std::move(options)), cluster_(process, env) {}

Result<> Session::run(Async<> work) {
  Result<> ended = cli::run_until_signal(process_, std::move(work));
  process_.loop.restart();
  CHECK_OK(cli::run_to_end(process_, stop_services()));
  const bool was_interrupted = !ended && ended.error().kind == Error::Kind::kCancelled;
  return was_interrupted ? on_interrupt_.value_or(ended) : ended;
}

Async<> Session::stop_services() {
  for (std::size_t i = stops_.size(); i > 0; --i) co_await stops_[i - 1]();
  while (!stops_.empty()) stops_.pop_back();
  co_return Result<>();
}

Result<> Session::choose_instance() {
  client::KubeConfigChoice& cluster = options_.cluster;
  std::string& directory = options_.data_dir;
  const auto is_flag = [this](const std::string& value, const char* variable) {
    return !value.empty() && value != env_.get(variable);
  };
  if (directory.empty()) {
    const bool has_home = files().exists(env_.get("HOME") + "/.kube/config");
    if (!cluster.path.empty() || !cluster.server.empty()) return {};
    if (has_home && (!cluster.context.empty() || !options_.is_top_level)) return {};
    ui::Targets targets = cli::find_targets(env_);
    targets.has_kubeconfig_variable = !env_.get("KUBECONFIG").empty();
    const auto spelling = options_.is_top_level ? ui::Spelling::kTopLevel : ui::Spelling::kPlugin;
    TRY(directory, ui::choose_target(targets, spelling));
    const bool has_cluster = has_home || targets.has_kubeconfig_variable || targets.is_in_pod;
    if (directory.empty() && (has_cluster || !options_.is_top_level)) return {};
    if (directory.empty()) return fail(Error::Kind::kNotFound, kNoTarget);
    if (!options_.is_top_level || targets.running.size() > 1)
      note(fmt::format("Using the kubeconfig of the running dynamod: {}/kubeconfig", directory));
  } else if (is_flag(cluster.path, "DYNAMOD_KUBECONFIG") ||
             is_flag(cluster.context, "DYNAMOD_CONTEXT")) {
    return wrong_usage("--data-dir excludes --kubeconfig and --context");
  }
  if (!cli::find_running(files(), cli::running_file(directory)))
    return fail(Error::Kind::kNotFound,
                "nothing runs on " + directory + ": start it, or name another --data-dir");
  cluster.path = directory + "/kubeconfig";
  if (cluster.context == env_.get("DYNAMOD_CONTEXT")) cluster.context.clear();
  if (options_.is_top_level) local_commands_ = cli::commands_for(env_, directory);
  return {};
}

Async<> Session::connect() {
  CO_CHECK(choose_instance());
  const client::KubeClientOptions client_options{.user_agent = "kubectl-dynamo",
                                                 .field_manager = "kubectl-dynamo"};
  CO_CHECK(co_await cluster_.open(options_.cluster, client_options, options_.impersonation));
  if (std::exchange(options_.names_target, false)) {
    note(options_.data_dir.empty()
             ? fmt::format("In namespace {} of the cluster at {}:", ns(), access().server.origin())
             : fmt::format("On this machine, in {}:", options_.data_dir));
  }
  co_return Result<>();
}

Offload& Session::offload() {
  if (!offload_) offload_ = make_thread_offload(process_.executor, kConnectThreads);
  return *offload_;
}

http::Transport& Session::pods(const std::string& ns) {
  if (!connector_) {
    connector_ =
        http::make_curl_connector(process_.executor, offload(), client::curl_options(access()));
  }
  std::unique_ptr<http::Transport>& forward = forwards_[ns];
  if (!forward) {
    forward = std::make_unique<client::PortForwardTransport>(
        process_.executor, clock(), *connector_, access(), ns, options_.impersonation.headers());
  }
  return *forward;
}

http::Transport& Session::direct(const Url& server) {
  return *direct_.emplace_back(http::make_curl_transport(process_.executor, clock(),
                                                         client::curl_options({.server = server})));
}

Async<kinds::DynamoModel> Session::find_model(std::string word) {
  return ui::find_model(client(), ns(), std::move(word), commands());
}

std::string Session::ns() const {
  return options_.ns.empty() ? access().default_namespace : options_.ns;
}

std::string Session::directory() const {
  const std::string& path = options_.cluster.path;
  return std::filesystem::path(path.empty() ? env_.get("KUBECONFIG") : path).parent_path();
}

ui::ShellCommands Session::commands() const {
  // A token is a secret, and is not repeated.
  std::vector<std::string> flags;
  const auto add = [&flags](const char* flag, const std::string& value) {
    if (!value.empty()) flags.insert(flags.end(), {flag, value});
  };
  add("--server", options_.cluster.server);
  add("--certificate-authority", options_.cluster.certificate_authority);
  if (options_.cluster.insecure_skip_tls_verify) flags.emplace_back("--insecure-skip-tls-verify");
  add("--as", options_.impersonation.user);
  for (const std::string& group : options_.impersonation.groups) add("--as-group", group);
  const bool is_serve =
      !ui::runs_kubectl(options_.plugin_name) && cli::is_serve_directory(directory());
  const std::string logs = is_serve ? ui::logs_command_for(directory()) : "";
  return {.plugin_name = options_.plugin_name,
          .ns = options_.ns,
          .context = options_.cluster.context,
          .kubeconfig = options_.cluster.path,
          .other_flags = std::move(flags),
          .logs_command = local_commands_ ? local_commands_->logs_command : logs,
          .data_dir = local_commands_ ? local_commands_->data_dir : std::nullopt};
}

bool Session::wants_document() const {
  return format() == ui::OutputFormat::kJson || format() == ui::OutputFormat::kYaml;
}

Result<> Session::print(std::string_view text) {
  return cli::write_text(text);
}

Result<> Session::print_document(const json::value& document) const {
  return cli::write_output(ui::document_text(document, format()));
}

void Session::note(std::string_view line) {
  cli::print_note(line);
}

std::unexpected<Error> Session::wrong_usage(std::string message) {
  usage_was_wrong_ = true;
  return fail(Error::Kind::kInvalid, std::move(message));
}

}  // namespace dynamod::plugin
