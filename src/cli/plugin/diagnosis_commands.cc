// `kubectl dynamo why` and `doctor`.
#include <memory>
#include <utility>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include "cli/plugin/commands.h"
#include "cli/plugin/demo_advice.h"
#include "cli/plugin/observe.h"
#include "cli/plugin/session.h"
#include "ui/console.h"
#include "ui/diagnosis/bundle/collect.h"
#include "ui/diagnosis/cluster_reader.h"
#include "ui/diagnosis/doctor/checks.h"
#include "ui/diagnosis/why/chain.h"
#include "ui/diagnosis/why/graph_update.h"
#include "ui/overview/live_screen.h"
#include "ui/terminal_text.h"
#include "ui/up_view.h"

namespace dynamod::plugin {

namespace {

Result<> print_report(const Session& session, const diagnosis::Report& report) {
  if (session.wants_document()) return session.print_document(diagnosis::report_json(report));
  if (!overview::LiveScreen::is_available(session.env().get("TERM")))
    return Session::print(diagnosis::report_text(report));
  std::string text = ui::terminal_text(diagnosis::report_text(report, cli::screen_size().columns));
  for (const auto& [mark, colour] : {std::pair("ok", 32), {"warning", 33}, {"BROKEN", 31}}) {
    if (!session.env().get("NO_COLOR").empty()) break;
    boost::replace_all(text, fmt::format("\n  {} ", mark),
                       fmt::format("\n  \x1b[{}m{}\x1b[0m ", colour, mark));
  }
  return cli::write_output(text);
}

Result<> exit_status_of(const diagnosis::Report& report) {
  if (report.verdict() == diagnosis::Verdict::kBroken) return fail(Error::Kind::kUnavailable, "");
  return {};
}

// What only the workers, frontends and gateways know. Without permissions, there is nothing.
template <class Facts>
Task<> ask_pods(Session& session, view::ObserverOptions options, Facts* facts) {
  const auto view = co_await start_observer(session, std::move(options)).complete_view();
  facts->attention = view->attention;
  facts->unasked_frontend = view->unasked_frontend;
  if constexpr (std::is_same_v<Facts, diagnosis::ModelFacts>) {
    const view::Model* row =
        facts->model ? view->find_model(facts->ns, facts->model->metadata.name) : nullptr;
    if (row != nullptr) facts->digest = row->digest;
    const view::Base* base =
        view->find_base(facts->ns, facts->model ? facts->model->spec.base_model_name : facts->name);
    if (base != nullptr) facts->base = *base;
  } else {
    facts->bases = view->bases;
    for (const view::Worker& worker : view->workers) {
      if (worker.is_waking) facts->waking_workers.insert({worker.ns, worker.name});
    }
  }
}

Async<> run_why(Session& session, Arguments arguments) {
  const ui::ShellCommands commands = session.commands();
  CO_TRY(diagnosis::ModelFacts facts,
         co_await diagnosis::gather_model_facts(make_reader(session), session.ns(),
                                                arguments.text("NAME"), commands));
  view::ObserverOptions options{
      .ns = facts.ns,
      .only_model = facts.model ? facts.model->metadata.name : "",
      .only_base = facts.model ? facts.model->spec.base_model_name : facts.name};
  if (diagnosis::asked_graph(facts)) options.only_base.clear();
  co_await ask_pods(session, options, &facts);
  const diagnosis::Report report = diagnosis::diagnose_model(facts, commands);
  CO_CHECK(print_report(session, report));
  const std::string advice = facts.model ? demo_canary_advice(session, *facts.model) : "";
  if (!advice.empty() && !session.wants_document()) Session::note("\n" + advice);
  co_return exit_status_of(report);
}

Async<> run_doctor(Session& session, Arguments arguments) {
  diagnosis::ClusterReader& reader = make_reader(session);
  diagnosis::InstallationFacts facts =
      co_await diagnosis::gather_installation_facts(reader, session.ns(), session.scope());
  const view::ObserverOptions options{.ns = session.scope()};
  if (facts.version) co_await ask_pods(session, options, &facts);
  const diagnosis::Report report = diagnosis::diagnose_installation(facts, session.commands());
  CO_CHECK(print_report(session, report));
  if (const std::string path = arguments.text("--bundle"); !path.empty()) {
    diagnosis::BundleContent content = co_await diagnosis::collect_bundle(reader, &facts, report);
    CO_TRY(const std::string bundle,
           diagnosis::pack_bundle(std::move(content), session.clock().wall()));
    CO_CHECK(session.files().write(path, bundle, 0600));
    Session::note(fmt::format("Wrote {} ({}). It is redacted, but read it before you share it.",
                              path, cli::size_text(bundle.size())));
  }
  co_return exit_status_of(report);
}

}  // namespace

SessionCommand why_command() {
  Argument name = model_argument();
  name.help = "a DynamoModel's name, its modelName, or a graph as dgd/NAME";
  return {.name = "why",
          .help = "find the first thing that keeps a model from serving, and print its fix",
          .arguments = {std::move(name)},
          .outputs = {"json", "yaml"},
          .examples = {"why my-lora", "why dgd/my-fleet"},
          .run = run_why};
}

SessionCommand doctor_command() {
  return {.name = "doctor",
          .help = "check the installation: CRDs, operator, webhooks, permissions and pods",
          .arguments = {{.name = "--bundle",
                         .help = "also write a redacted support bundle to this tar.gz file",
                         .completes = Completes::kFiles}},
          .outputs = {"json", "yaml"},
          .examples = {"doctor", "doctor -A --bundle support.tar.gz"},
          .scope = Scope::kAnyNamespaces,
          .run = run_doctor};
}

}  // namespace dynamod::plugin
