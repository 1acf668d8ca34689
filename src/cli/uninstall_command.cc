// Lists what would be deleted, asks, and deletes.
#include "cli/uninstall_command.h"

#include <iostream>
#include <utility>

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "cli/framework/flags.h"
#include "cli/services/cluster_session.h"
#include "cli/services/operator_options.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr Duration kInputPeriod = std::chrono::milliseconds(50);

install::Installation installation_of(const ManifestOptions& options) {
  return {.ns = options.ns,
          .served_ns = options.scope == InstallScope::kNamespace ? options.ns : "",
          .has_graphs = options.controllers == ControllerSet::kModelAndGraph,
          .manifests = render_manifests(options),
          .lease = {options.ns, std::string(kLeaseName)},
          .webhook_secret = {options.ns, std::string(kWebhookSecretName)}};
}

std::string plan_text(const UninstallFlags& flags, const install::Inventory& inventory) {
  const std::string operator_objects = install::objects_text(inventory.operator_objects);
  if (flags.keep_objects) {
    return operator_objects +
           "  the operator's finalizer and conversion webhook; models, graphs and CRDs stay";
  }
  return install::objects_text(inventory.custom_objects) + operator_objects +
         install::objects_text(inventory.definitions) +
         "  and what the operator created for these objects, including the pods of graphs";
}

// Polls, because a blocking read would keep Ctrl-C from being handled.
Async<> confirm(Clock* clock) {
  if (::isatty(STDIN_FILENO) != 1)
    co_return fail(Error::Kind::kInvalid, "nothing was deleted: add --yes to confirm");
  CO_CHECK(write_output("Continue? [y/N] "));
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  while (::poll(&input, 1, 0) == 0) co_await clock->sleep_for(kInputPeriod);
  std::string answer;
  std::getline(std::cin, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") co_return Result<>();
  co_return fail(Error::Kind::kCancelled, "nothing was deleted");
}

Async<> uninstall(ProcessDoors* doors, ClusterSession* session, const UninstallFlags* flags) {
  // Helm changes a CRD without a conflict only if its own field manager made the last change.
  const client::KubeClientOptions options{.field_manager =
                                              flags->keep_objects ? "helm" : "dynamod"};
  CO_CHECK(co_await session->open(flags->cluster, options));
  const install::Installation installation = installation_of(flags->installed);
  // The chart's hook runs after Helm has deleted the operator, and may read very little.
  const auto on_forbidden =
      flags->keep_objects ? install::OnForbidden::kSkip : install::OnForbidden::kFail;
  CO_TRY(install::Inventory inventory,
         co_await install::take_inventory(session->client(), *doors->clock, installation,
                                          on_forbidden));
  const std::string server = session->access().server.origin();
  if (inventory.empty() && !flags->keep_objects) {
    print_line(
        fmt::format("dynamod is not installed in namespace {} of {}", installation.ns, server));
    co_return Result<>();
  }
  print_line(fmt::format("This deletes from {}:\n{}", server, plan_text(*flags, inventory)));
  if (!flags->yes) CO_CHECK(co_await confirm(doors->clock.get()));
  install::Uninstaller uninstaller(session->client(), *doors->clock, installation, print_line);
  if (flags->keep_objects) {
    CO_CHECK(co_await uninstaller.remove_operator(std::move(inventory)));
  } else {
    CO_CHECK(co_await uninstaller.remove_all(std::move(inventory), flags->timeout));
  }
  print_line(fmt::format("dynamod is uninstalled; namespace {} stays", installation.ns));
  co_return Result<>();
}

}  // namespace

void add_uninstall_flags(Command& command, UninstallFlags& flags) {
  add_cluster_flags(command, flags.cluster);
  add_option(command, "-n,--namespace", flags.installed.ns, "namespace of the operator");
  add_choice_switch(
      command, "--namespaced", flags.installed.scope, InstallScope::kNamespace,
      "the operator serves only its own namespace; other namespaces and the CRDs stay");
  add_controllers_flag(command, flags.installed.controllers);
  add_option(command, "-y,--yes", flags.yes, "do not ask for confirmation");
  add_option(command, "--keep-objects", flags.keep_objects,
             "delete only the operator; models, graphs, CRDs and loaded adapters stay");
  add_flag(command, "timeout", flags.timeout, "how long the operator may take to unload adapters");
}

Result<> run_uninstall(const UninstallFlags& flags, const Env& env) {
  ProcessDoors doors(LogLevel::kWarning);
  ClusterSession session(doors, env);
  return run_until_signal(doors, uninstall(&doors, &session, &flags));
}

}  // namespace dynamod::cli
