// Connects a view::Observer to a command's session.
#pragma once

#include "cli/plugin/session.h"
#include "local/up/directories.h"
#include "ui/diagnosis/cluster_reader.h"
#include "ui/diagnosis/installation.h"
#include "ui/view/observer.h"

namespace dynamod::plugin {

[[nodiscard]] inline view::CommandStyle command_style(const Session& session) {
  const ui::ShellCommands commands = session.commands().in("");
  const std::string_view program = "kubectl";
  return {commands.plugin_name, commands.kubectl({}).substr(program.size()), commands.logs_command,
          commands.plugin({}).substr(commands.plugin_name.size()),
          cli::is_serve_directory(session.directory())};
}

[[nodiscard]] inline view::ObserverServices observer_services(Session& session) {
  return {session.context(), session.client(),
          [&session](const std::string& ns) -> http::Transport& { return session.pods(ns); }};
}

// The session owns it.
[[nodiscard]] inline diagnosis::ClusterReader& make_reader(Session& session) {
  return session.own(std::make_unique<diagnosis::ClusterReader>(diagnosis::ClusterReader::Services{
      session.context().executor, session.clock(), session.client(), session.transport(),
      session.access(), observer_services(session).pod_transports}));
}

inline Async<std::optional<view::Attention>> check_operator(Session* session,
                                                            diagnosis::ClusterReader* reader,
                                                            std::string ns) {
  const diagnosis::Installation installation = co_await diagnosis::find_installation(*reader, ns);
  co_return diagnosis::missing_operator(installation, ns, session->clock().wall(),
                                        session->commands());
}

// For a view of everything in `ns`, which is "" for all namespaces.
[[nodiscard]] inline view::ObserverOptions whole_view(Session& session, const std::string& ns) {
  return {.ns = ns, .check_operator = [&session, reader = &make_reader(session), ns] {
            return check_operator(&session, reader, ns);
          }};
}

// Returns a started observer, which the session owns and stops.
[[nodiscard]] inline view::Observer& start_observer(Session& session,
                                                    view::ObserverOptions options) {
  options.commands = command_style(session);
  auto& observer =
      session.own(std::make_unique<view::Observer>(observer_services(session), std::move(options)));
  observer.start();
  return observer;
}

}  // namespace dynamod::plugin
