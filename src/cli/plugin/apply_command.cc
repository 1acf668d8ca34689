// `dynamod apply`: applies manifests as `up -f` does, and waits for their adapters as `add` does.
#include <map>
#include <utility>

#include "cli/plugin/commands.h"
#include "cli/plugin/observe.h"
#include "kube/client/manifest_apply.h"
#include "local/up/directories.h"
#include "local/up/manifest_input.h"
#include "ui/console.h"
#include "ui/overview/add_progress.h"
#include "ui/terminal_text.h"
#include "ui/view_text.h"

namespace dynamod::plugin {
namespace {

using AwaitedModels = std::set<std::string>;

void report_applied(const Session& session, const view::Model& model) {
  const std::string object = "dynamomodel/" + model.name;
  if (model.health == view::Health::kReady) return cli::print_line(object + " is ready");
  const std::string text = object + " is not ready. " + model.summary + " " + model.message;
  Session::note(ui::wrapped("", text) +
                "  run: " + session.commands().in(model.ns).plugin({"why", model.name}));
}

// Returns the number of errors.
Async<std::size_t> await_applied(Session& session, std::string ns, AwaitedModels models,
                                 SteadyTime limit) {
  const auto views =
      start_observer(session, {.ns = ns, .gateways = view::Gateways::kListOnly}).subscribe();
  std::size_t errors = 0;
  std::map<std::string, overview::AddJudge> judges;
  while (!models.empty()) {
    const auto view = co_await views->next();
    const SteadyTime now = session.clock().now();
    if (view->connection.state != view::Connection::State::kConnected) {
      if (now < limit && view->connection.state != view::Connection::State::kForbidden) continue;
      co_return fail(
          Error::Kind::kUnavailable,
          "the models cannot be followed; --wait=false does not try. " + view->connection.message);
    }
    std::erase_if(models, [&](const std::string& name) {
      const view::Model* model = view->find_model(ns, name);
      if (model == nullptr || !model->is_lora || model->health == view::Health::kSuspended)
        return true;
      if (judges[name].judge(*view, *model, now) == overview::AddOutcome::kWaiting && now < limit)
        return false;
      report_applied(session, *model);
      // The first workers may be applied next.
      const bool is_early = view->workers.empty() && model->reason == kinds::Reason::kNoEndpoints;
      if (model->health != view::Health::kReady && !is_early) ++errors;
      return true;
    });
  }
  co_return errors;
}

Async<> run_apply(std::shared_ptr<local::Manifests> manifests, Session& session,
                  Arguments arguments) {
  for (const std::string& warning : manifests->warnings) Session::note("Warning: " + warning);
  client::KindLookup lookup;
  const ui::ShellCommands commands = session.commands();
  client::ApplyTarget target{session.clock(), session.transport(), session.access(), lookup};
  target.creates_namespaces = commands.data_dir.has_value();
  target.only_namespace = commands.ns;
  target.keeps_annotations = cli::is_demo_directory(session.directory());
  std::map<std::string, AwaitedModels> by_namespace;
  for (local::Manifest& manifest : manifests->objects) {
    CO_TRY(const auto applied,
           co_await client::apply_manifest(target, manifest.file, std::move(manifest.object),
                                           session.ns()));
    CO_CHECK(Session::print(cli::object_name(applied.key, session.ns()) + " applied\n"));
    for (const std::string& warning : applied.warnings) Session::note("Warning: " + warning);
    const auto& [kind, key] = applied.key;
    if (kind == kinds::DynamoModel::kType.kind && arguments.is_on("--wait"))
      by_namespace[key.ns].insert(key.name);
  }
  const SteadyTime limit = session.clock().now() + arguments.duration("--timeout");
  std::size_t errors = 0;
  for (auto& [ns, models] : by_namespace) {
    CO_TRY(const std::size_t more, co_await await_applied(session, ns, std::move(models), limit));
    errors += more;
  }
  if (errors == 0) co_return Result<>();
  co_return fail(Error::Kind::kInvalid, "everything is applied, but not every model is ready");
}

}  // namespace

SessionCommand apply_command() {
  const auto manifests = std::make_shared<local::Manifests>();
  const auto read = [manifests](const Arguments& arguments) -> Result<> {
    cli::UpOptions files;
    files.manifests = arguments.list("--filename");
    files.recursive = arguments.is_on("--recursive");
    TRY(*manifests, cli::load_manifests(files));
    return {};
  };
  return {
      .name = "apply",
      .help = "apply manifests, and wait until their adapters are ready",
      .arguments = {{.name = "-f,--filename",
                     .help = "a file, a directory, a URL, or - for standard input; may be repeated",
                     .required = true,
                     .completes = Completes::kFiles,
                     .repeats = cli::Repeats::kYes},
                    {.name = "-R,--recursive",
                     .help = "also read the subdirectories of -f",
                     .type = ValueType::kSwitch},
                    {.name = "--wait",
                     .help = "--wait=false returns at once",
                     .type = ValueType::kSwitch,
                     .fallback = "true"},
                    {.name = "--timeout",
                     .help = "how long to wait",
                     .type = ValueType::kDuration,
                     .fallback = "15m"}},
      .examples = {"apply -f support.yaml"},
      .changes = true,
      .read_input = read,
      .run = std::bind_front(run_apply, manifests)};
}

}  // namespace dynamod::plugin
