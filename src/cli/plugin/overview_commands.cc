// `list`, `status` and `top`.
#include <algorithm>
#include <limits>

#include "adapter/sources/file_source.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/observe.h"
#include "cli/plugin/quit_key.h"
#include "cli/plugin/source_argument.h"
#include "cli/plugin/status_extras.h"
#include "local/up/operator_mirror.h"
#include "ui/model_routes.h"
#include "ui/overview/live_screen.h"
#include "ui/overview/model_list.h"
#include "ui/overview/overview_document.h"
#include "ui/overview/status_text.h"
#include "ui/overview/top_text.h"
#include "ui/plugin/newer_files.h"
#include "ui/up_view.h"

namespace dynamod::plugin {

namespace {

constexpr Duration kSampleLimit = std::chrono::seconds(15);  // two samples take a few seconds
constexpr std::size_t kEveryRow = std::numeric_limits<std::size_t>::max();

Result<> check_connection(const view::View& view) {
  using enum view::Connection::State;
  if (view.connection.state == kConnected || view.connection.state == kLoading) return {};
  return fail(Error::Kind::kUnavailable, view.connection.message);
}

overview::TextOptions text_options(const Session& session) {
  const bool is_wide = session.format() == ui::OutputFormat::kWide;
  const bool fits_screen =
      !is_wide && overview::LiveScreen::is_available(session.env().get("TERM"));
  return {.ns = session.scope(),
          .wide = is_wide,
          .commands = session.commands(),
          .columns = fits_screen ? cli::screen_size().columns : 0};
}

Async<> print_status(Session& session, const view::View* view, overview::TextOptions options) {
  const overview::StatusExtras extras = co_await read_status_extras(session, view, options);
  CO_CHECK(Session::print(overview::status_text(*view, options, extras)));
  for (const std::string& notice : view->notices) Session::note("\nNote: " + notice);
  co_return Result<>();
}

Async<> print_overview(Session& session, Arguments /*arguments*/) {
  view::Observer& observer = start_observer(session, whole_view(session, session.scope()));
  const auto view = co_await observer.complete_view();
  CO_CHECK(check_connection(*view));
  if (!session.wants_document())
    co_return co_await print_status(session, view.get(), text_options(session));
  const auto addresses = co_await read_client_addresses(session, view.get());
  std::vector<std::string> urls;
  urls.reserve(addresses.size());
  for (const ui::ClientAddress& address : addresses) urls.push_back(address.url);
  co_return session.print_document(overview::status_document(*view, urls));
}

// The exit status says only whether the instance answers.
Async<> print_instance(Session& session, Arguments /*arguments*/) {
  const auto view = co_await start_observer(session, whole_view(session, "")).complete_view();
  if (view->connection.state == view::Connection::State::kNotInstalled)
    co_return Session::print(view->connection.message + "\n");
  if (Result<> connected = check_connection(*view); !connected) {
    connected.error().message += "\nit may be stopping; else see " +
                                 cli::log_file(session.directory()) +
                                 ", and restart it after `dynamod down`";
    co_return connected;
  }
  overview::TextOptions options = text_options(session);
  const auto are_there = [&options](const auto& rows) {
    return std::ranges::all_of(rows, [&options](const auto& row) { return row.ns == options.ns; });
  };
  if (!are_there(view->bases) || !are_there(view->models) || !are_there(view->gateways))
    options.ns.clear();
  co_return co_await print_status(session, view.get(), std::move(options));
}

// Only on one machine are the workers' directories those of this program.
Task<std::set<std::string>> find_newer_files(Session& session) {
  const Result<bool> is_local = co_await is_one_machine(session);
  if (!is_local.value_or(false)) co_return std::set<std::string>();
  const client::ListQuery query{.ns = session.scope()};
  auto models = co_await session.client().list<kinds::DynamoModel>(query);
  if (!models) co_return std::set<std::string>();
  adapter::FileSource directories(session.offload());
  std::vector<kinds::DynamoModel> listed = *std::move(models);
  co_return co_await ui::find_newer_files(&directories, std::move(listed), ui::kHashedBytesMax);
}

Async<> print_list(Session& session, Arguments /*arguments*/) {
  const auto view =
      co_await start_observer(session, whole_view(session, session.scope())).complete_view();
  CO_CHECK(check_connection(*view));
  const auto addresses = co_await read_client_addresses(session, view.get());
  const std::set<std::string> newer = co_await find_newer_files(session);
  const std::vector<overview::ListedBase> bases = overview::list_models(*view, addresses, newer);
  if (session.wants_document()) co_return session.print_document(overview::list_document(bases));
  co_return Session::print(overview::list_text(*view, bases, text_options(session)));
}

Async<> print_one_sample(Session& session, view::Subscription& views) {
  const overview::TextOptions options = text_options(session);
  std::optional<SteadyTime> deadline;
  while (true) {
    const auto view = co_await views.next();
    CO_CHECK(check_connection(*view));
    CO_CHECK(overview::check_gateways(*view, options));
    if (!view->is_complete) continue;
    if (!deadline) deadline = session.clock().now() + kSampleLimit;
    const bool is_late = session.clock().now() >= *deadline;
    if (!is_late && (!view->traffic || !view->has_all_traffic)) continue;
    if (view->traffic && session.wants_document()) {
      for (const std::string& notice : view->notices) Session::note("Note: " + notice);
      co_return session.print_document(overview::traffic_document(*view->traffic, view->bases));
    }
    if (view->traffic) co_return Session::print(overview::top_text(*view, options, kEveryRow));
    // check_gateways() has found one.
    const view::Gateway& gateway =
        *std::ranges::find(view->gateways, false, &view::Gateway::is_forbidden);
    co_return fail(
        Error::Kind::kUnavailable,
        "no gateway's metrics can be read. " + gateway.name + ": " + gateway.problem +
            "\nrun: " + options.commands.in(gateway.ns).kubectl({"describe", "pod", gateway.name}));
  }
}

// Once it has shown traffic, it outlasts a lost connection or a gateway's restart.
Async<> draw_samples(Session& session, view::Subscription& views) {
  session.on_interrupt(Result<>());
  session.own(std::make_unique<QuitKey>(session.context()));
  overview::LiveScreen screen;
  bool has_started = false;
  while (true) {
    const auto view = co_await views.next();
    const overview::TextOptions options = text_options(session);  // the window may be resized
    has_started = has_started || view->traffic.has_value();
    if (!has_started) {
      Result<> usable = check_connection(*view);
      if (usable) usable = overview::check_gateways(*view, options);
      if (!usable) CO_CHECK(screen.draw(""));
      CO_CHECK(usable);
    }
    CO_CHECK(screen.draw(overview::top_screen(*view, options, overview::LiveScreen::rows()),
                         session.env()));
  }
}

Async<> run_top(Session& session, Arguments arguments) {
  const auto views = start_observer(session, {.ns = session.scope()}).subscribe();
  const bool is_live = !arguments.is_on("--once") && !session.wants_document() &&
                       overview::LiveScreen::is_available(session.env().get("TERM"));
  if (is_live) co_return co_await draw_samples(session, *views);
  co_return co_await print_one_sample(session, *views);
}

}  // namespace

SessionCommand list_command() {
  return {.name = "list",
          .help = "list the names that clients call, with their state and URL",
          .outputs = {"json", "yaml"},
          .scope = Scope::kAnyNamespaces,
          .run = print_list};
}

SessionCommand instance_status_command() {
  return {.name = "status", .run = print_instance};
}

SessionCommand status_command() {
  return {.name = "status",
          .help = "show the URL, workers, models and what needs attention",
          .outputs = {"json", "yaml", "wide"},
          .examples = {"status", "status -A -o wide"},
          .scope = Scope::kAnyNamespaces,
          .run = print_overview};
}

SessionCommand top_command() {
  return {.name = "top",
          .help = "show live requests, and what the workers are short of",
          .arguments = {{.name = "--once",
                         .help = "print one sample, as in a pipe",
                         .type = ValueType::kSwitch}},
          .outputs = {"json", "yaml", "wide"},
          .examples = {"top", "top -o json"},
          .scope = Scope::kAnyNamespaces,
          .run = run_top};
}

}  // namespace dynamod::plugin
