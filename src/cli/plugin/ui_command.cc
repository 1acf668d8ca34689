// `kubectl dynamo ui`. It starts no browser, whose arguments would show the token to other users.
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/ask_client.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/observe.h"
#include "http/server/server.h"
#include "install/version.h"
#include "ui/dashboard/dashboard.h"
#include "ui/dashboard/guard.h"
#include "ui/web/assets.h"

namespace dynamod::plugin {

namespace {

constexpr std::size_t kDashboardConnectionsMax = 256;  // a browser opens six

using Listeners = std::vector<std::unique_ptr<http::Listener>>;

class DashboardServer {
 public:
  DashboardServer(Session& session, view::Observer& observer, dashboard::DashboardOptions options,
                  Listeners listeners)
      : handler_(observer_services(session), observer, std::move(options)),
        server_(session.context().executor, session.clock(), handler_,
                {.request = {.body_bytes_max = dashboard::kRequestBytesMax},
                 .connections_max = kDashboardConnectionsMax}) {
    for (auto& listener : listeners) server_.listen(std::move(listener));
  }

  Task<> stop() {
    co_await server_.stop(Duration::zero());
    co_await handler_.stop();
  }

 private:
  dashboard::Dashboard handler_;
  http::Server server_;
};

// A browser tries ::1 first for "localhost". Another user's server there would get the token.
Result<Listeners> listen_on_loopback(const Executor& executor, std::uint16_t port) {
  Listeners listeners;
  TRY(listeners.emplace_back(), http::make_tcp_listener(executor, "127.0.0.1", port));
  const bool has_ipv6 = http::make_tcp_listener(executor, "::1", 0).has_value();
  if (!has_ipv6) return listeners;
  TRY(const auto host_and_port, split_host_port(listeners.front()->address()));
  TRY(listeners.emplace_back(), http::make_tcp_listener(executor, "::1", host_and_port.second));
  return listeners;
}

Result<> start_dashboard(Session& session, std::uint16_t port, std::string api_key) {
  constexpr int kFreePortAttempts = 5;  // a port that is free for IPv4 may be taken for IPv6
  auto listeners = listen_on_loopback(session.context().executor, port);
  for (int attempt = 1; !listeners && port == 0 && attempt < kFreePortAttempts; ++attempt)
    listeners = listen_on_loopback(session.context().executor, port);
  if (!listeners) {
    listeners.error().message += "; choose another --port, or 0 for a free one";
    return std::unexpected(listeners.error());
  }
  const std::string address = listeners->front()->address();
  TRY(const auto host_and_port, split_host_port(address));
  TRY(const std::string token, dashboard::make_token());
  const dashboard::DashboardOptions options{.port = host_and_port.second,
                                            .token = token,
                                            .api_key = std::move(api_key),
                                            .server = session.access().server.origin(),
                                            .ns = session.scope(),
                                            .version = cli::version_text(),
                                            .commands = command_style(session)};
  view::Observer& observer = start_observer(session, whole_view(session, options.ns));
  session.own(std::make_unique<DashboardServer>(session, observer, options, *std::move(listeners)));
  CHECK_OK(Session::print(fmt::format("http://{}/#token={}\n", address, token)));
  Session::note(fmt::format(
      "Open this address to see {} of {}. Keep it private: its token allows reading with your "
      "permissions, and sending prompts. Ctrl-C stops the dashboard.",
      options.ns.empty() ? "all namespaces" : "namespace " + options.ns, options.server));
  return {};
}

Async<> serve_dashboard(Session& session, std::uint16_t port, std::string api_key) {
  if (ui::web_assets().empty()) {
    co_return fail(Error::Kind::kUnavailable,
                   "this program was built with DYNAMOD_DASHBOARD=OFF; `dynamod status` "
                   "shows the same in a terminal");
  }
  CO_CHECK(cli::check_api_key(api_key));
  CO_CHECK(co_await session.connect());
  CO_CHECK(start_dashboard(session, port, std::move(api_key)));
  session.on_interrupt(Result<>());
  while (true) co_await session.clock().sleep_for(std::chrono::hours(1));
}

}  // namespace

SessionCommand ui_command() {
  const auto run = [](Session& session, const Arguments& arguments) {
    return serve_dashboard(session, static_cast<std::uint16_t>(arguments.integer("--port")),
                           arguments.text("--api-key"));
  };
  return {.name = "ui",
          .help = "serve a live dashboard of models and workers on loopback",
          .arguments = {{.name = "--port",
                         .help = "port on 127.0.0.1; 0 takes a free one",
                         .type = ValueType::kInteger,
                         .fallback = "0",
                         .maximum = UINT16_MAX},
                        {.name = "--api-key",
                         .help = "API key for the playground; prefer the variable",
                         .variable = "DYNAMOD_API_KEY"}},
          .examples = {"ui", "ui -A --port 8400"},
          .scope = Scope::kAnyNamespaces,
          .connects = Connects::kItself,
          .run = run};
}

}  // namespace dynamod::plugin
