#include "cli/plugin/status_extras.h"

#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "kube/pod.h"
#include "local/up/directories.h"
#include "local/up/running_file.h"
#include "ui/model_routes.h"
#include "ui/terminal_text.h"

namespace dynamod::plugin {

namespace {

// The view reports its own workers and gateways.
std::vector<std::string> other_unready_pods(const std::vector<kube::Pod>& pods,
                                            const view::View& view, const std::string& own_ns) {
  std::set<kube::ObjectKey> known;
  for (const view::Worker& worker : view.workers) known.insert({worker.ns, worker.name});
  for (const view::Gateway& gateway : view.gateways) known.insert({gateway.ns, gateway.name});
  std::vector<std::string> lines;
  for (const kube::Pod& pod : pods) {
    if (kube::is_ready(pod) || kube::terminating(pod) || pod.status.phase == "Succeeded" ||
        known.contains(pod.metadata.key()))
      continue;
    const std::string& ns = pod.metadata.ns;
    lines.push_back(
        ui::terminal_line(fmt::format("  {}{}: {}", pod.metadata.name,
                                      ns == own_ns ? "" : " in " + ns, kube::unready_text(pod))));
  }
  return lines;
}

}  // namespace

Task<std::vector<ui::ClientAddress>> read_client_addresses(Session& session,
                                                           const view::View* view) {
  std::vector<kube::ObjectKey> bases;
  for (const view::Base& base : view->bases) bases.push_back({base.ns, base.name});
  const auto found = co_await ui::find_client_addresses(session.client(), bases);
  std::vector<ui::ClientAddress> addresses(bases.size());
  for (std::size_t i = 0; i < bases.size(); ++i) {
    const view::Base& base = view->bases[i];
    if (found[i] && (base.workers > 0 || base.is_idle_or_waking())) addresses[i] = *found[i];
  }
  co_return addresses;
}

Task<overview::StatusExtras> read_status_extras(Session& session, const view::View* view,
                                                overview::TextOptions options) {
  overview::StatusExtras extras;
  const auto addresses = co_await read_client_addresses(session, view);
  for (const ui::ClientAddress& address : addresses) extras.urls.push_back(address.url);
  const std::string directory = session.directory();
  const auto running = cli::find_running(session.files(), cli::running_file(directory));
  if (directory.empty() || !running || options.wide) co_return extras;
  extras.heading =
      fmt::format("{} runs as process {}. API server: {}\nexport KUBECONFIG={}\n",
                  cli::start_command(directory), running->pid, session.access().server.origin(),
                  ui::shell_quote(directory + "/kubeconfig"));
  const client::ListQuery query{.ns = options.ns};
  const auto pods = co_await session.client().list<kube::Pod>(query);
  if (pods) extras.unready_pods = other_unready_pods(*pods, *view, session.ns());
  co_return extras;
}

}  // namespace dynamod::plugin
