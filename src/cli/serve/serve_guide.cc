// Writes DynamoModels as any client would, and reads their status.
#include "cli/serve/serve_guide.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "cli/adapters/adapter_world.h"
#include "cli/serve/running_engine.h"
#include "install/install_names.h"
#include "kinds/model/assessment.h"
#include "local/demo/client_examples.h"
#include "ui/check_report.h"
#include "ui/shell_command.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

using kinds::DynamoModel;

constexpr Duration kServePollPeriod = std::chrono::milliseconds(250);
constexpr int kPollPauseFactor = 10;  // a slow poll takes at most a tenth of the time
constexpr Duration kAddressLimit = std::chrono::seconds(30);
constexpr std::size_t kNamedModelsMax = 16;

Async<> apply_model(client::KubeClient* client, json::object model) {
  make_object(model, "metadata")["namespace"] = kDefaultNamespace;
  const client::ApplyOptions options{.field_manager = "dynamod-serve"};
  CO_CHECK(co_await client->apply(DynamoModel::kType, std::move(model), options));
  co_return Result<>();
}

bool has_outcome(const DynamoModel& model) {
  if (model.status.observed_generation < model.metadata.generation) return false;
  const kinds::Assessment found = kinds::assess(model);
  return found.is_ready() || found.outlook() >= kinds::Outlook::kRetried;
}

std::string failure_text(const DynamoModel& model) {
  const kinds::Assessment found = kinds::assess(model);
  return fmt::format("{}: {}: {} (`dynamod kubectl why {}` has the fix)", model.spec.model_name,
                     found.reason, report_line(found.message), model.metadata.name);
}

Task<> pause_after(Clock* clock, SteadyTime started) {
  co_await clock->sleep_for(
      std::max(kServePollPeriod, kPollPauseFactor * (clock->now() - started)));
}

}  // namespace

Result<> ServeGuide::start(MachineDoors& doors) {
  doors_ = &doors;
  search_problems_.insert(setup_.refusals.begin(), setup_.refusals.end());
  if (options_.watch)
    checker_ = std::make_unique<AdapterChecker>(doors.env, setup_.plan.machine->cache_dir,
                                                setup_.expected);
  return {};
}

Async<> ServeGuide::when_ready(OneMachine& machine, Say say) {
  say_ = say;
  for (json::object& model : setup_.models)
    CO_CHECK(co_await apply_model(&machine.client(), std::move(model)));
  setup_.models.clear();
  CO_CHECK(co_await await_models(machine));
  CO_CHECK(co_await await_address());
  say(fmt::format("\nServing OpenAI's API at {}/v1", origin().origin()));
  say("  base model: " + ui::terminal_line(setup_.plan.base_name));
  const std::size_t named = std::min(served_.size(), kNamedModelsMax);
  if (!served_.empty()) {
    suggested_ = served_.front();
    say(ui::terminal_line(fmt::format(
        "  adapters:   {}{}", fmt::join(std::span(served_).first(named), ", "),
        named == served_.size() ? "" : fmt::format(", and {} more", served_.size() - named))));
  }
  for (const std::string& refusal :
       std::span(setup_.refusals).first(std::min(setup_.refusals.size(), kNamedModelsMax)))
    say("  NOT SERVED: " + ui::terminal_line(refusal));
  if (options_.watch) say("  New and changed checkpoints are served as they are saved.");
  say("");
  co_return Result<>();
}

Async<> ServeGuide::await_models(OneMachine& machine) {
  Clock& clock = *doors_->clock;
  const client::ListQuery query{.ns = std::string(kDefaultNamespace)};
  const SteadyTime limit = clock.now() + options_.up.ready_timeout;
  for (;;) {
    const SteadyTime started = clock.now();
    CO_TRY(const std::vector<DynamoModel> models,
           co_await machine.client().list<DynamoModel>(query));
    if (!std::ranges::all_of(models, has_outcome) && started < limit) {
      co_await pause_after(&clock, started);
      continue;
    }
    for (const DynamoModel& model : models) {
      if (kinds::assess(model).is_ready()) {
        served_.emplace_back(model.spec.model_name);
      } else {
        setup_.refusals.push_back(failure_text(model));
      }
    }
    co_return Result<>();
  }
}

// The gateway takes the address after it has started, and learns of models a moment after this
// process. With API keys, its refusal will do.
Async<> ServeGuide::await_address() {
  Clock& clock = *doors_->clock;
  const auto transport = http::make_curl_transport(doors_->executor, clock, direct_options());
  engine::EngineHttp gateway(*transport, origin());
  for (const SteadyTime limit = clock.now() + kAddressLimit;;) {
    const auto answer = co_await gateway.get(engine::kModelsPath, kAddressLimit);
    const auto listed = engine::read_models(answer ? answer->body : "");
    const bool lists_all =
        listed && listed->adapters.size() + listed->base_names.size() > served_.size();
    const bool wants_key = answer && answer->status == 401 && !options_.api_keys_file.empty();
    if (wants_key || lists_all || (listed && clock.now() >= limit)) co_return Result<>();
    if (clock.now() >= limit) {
      co_return fail(
          Error::Kind::kUnavailable,
          fmt::format("the gateway does not answer at {}: {}", origin().origin(),
                      answer ? "another program has taken the port. Choose another --port"
                             : answer.error().message + ". See `kubectl logs` of its pod"));
    }
    co_await clock.sleep_for(kServePollPeriod);
  }
}

Async<> ServeGuide::keep_running(OneMachine& machine, Say say) {
  say_ = std::move(say);
  while (options_.watch) {
    const SteadyTime started = doors_->clock->now();
    auto job = [arguments = setup_.arguments] {
      return serve::find_adapters(arguments, serve::SearchMode::kWatch);
    };
    serve::AdapterSearch search = co_await offload(*doors_->offload, std::move(job));
    const Duration pause =
        std::max(kServePollPeriod, kPollPauseFactor * (doors_->clock->now() - started));
    co_await follow_directories(machine, std::move(search));
    co_await report_loads(machine);
    co_await doors_->clock->sleep_for(pause);
  }
  co_return Result<>();
}

Task<> ServeGuide::follow_directories(OneMachine& machine, serve::AdapterSearch search) {
  for (const std::string& problem : search.problems) {
    if (!search_problems_.contains(problem)) report("NOT SERVED: " + problem);
  }
  search_problems_ = {search.problems.begin(), search.problems.end()};
  const serve::AdapterTracker::Changes changes =
      setup_.tracker.update(search, doors_->clock->now());
  for (const std::string& name : changes.gone) {
    const kube::ObjectKey key{std::string(kDefaultNamespace), setup_.manifests->forget(name)};
    if (key.name.empty()) continue;
    const Result<> removed = co_await machine.client().remove<DynamoModel>(key);
    report(name + (removed ? ": its files are gone, so it is no longer served"
                           : ": " + removed.error().message));
  }
  for (const serve::FoundAdapter& adapter : changes.settled) {
    const Result<> updated = co_await update_model(machine, adapter);
    if (updated) continue;
    // A full disk, for example, is tried again. Its message is printed once.
    const bool is_final = updated.error().kind == Error::Kind::kInvalid;
    if (is_final) setup_.tracker.done(adapter);
    if (!is_final) setup_.tracker.postpone(adapter, doors_->clock->now());
    if (is_final || retried_.insert(adapter.name).second)
      report("NOT SERVED: " + refusal_text(adapter, updated.error()));
  }
}

Task<> ServeGuide::report_loads(OneMachine& machine) {
  for (const std::string& object : std::exchange(loading_, {})) {
    kube::ObjectKey key{std::string(kDefaultNamespace), object};
    const Result<DynamoModel> model = co_await machine.client().get<DynamoModel>(std::move(key));
    if (!model && model.error().kind == Error::Kind::kNotFound) continue;
    if (!model || !has_outcome(*model)) {
      loading_.insert(object);
    } else if (kinds::assess(*model).is_ready()) {
      report(model->spec.model_name + ": served");
    } else {
      report("NOT SERVED: " + failure_text(*model));
    }
  }
}

// The model is pinned to the content that passed, so no worker reads files that are being replaced.
Async<> ServeGuide::update_model(OneMachine& machine, serve::FoundAdapter adapter) {
  auto is_open = [path = adapter.path] { return serve::is_being_written(path); };
  const bool has_writer = co_await offload(*doors_->offload, std::move(is_open));
  if (has_writer) co_return Result<>();
  const Result<CheckedAdapter> checked =
      co_await checker_->check(adapter.uri, CheckDepth::kWeights);
  auto stamp = [path = adapter.path] { return serve::adapter_stamp(path); };
  const std::string stamp_now = co_await offload(*doors_->offload, std::move(stamp));
  if (stamp_now != adapter.stamp) co_return Result<>();
  if (!checked) co_return std::unexpected(checked.error());
  CO_TRY(json::object model, setup_.manifests->manifest(adapter, checked->digest));
  std::string object(text_at(model, "metadata.name"));
  CO_CHECK(co_await apply_model(&machine.client(), std::move(model)));
  setup_.tracker.done(adapter);
  retried_.erase(adapter.name);
  loading_.insert(std::move(object));
  constexpr std::size_t kDigestShown = 19;  // "sha256:" and 12 digits
  report(fmt::format("{}: loading new weights, {}", adapter.name,
                     checked->digest.substr(0, kDigestShown)));
  for (const std::string& note : checked->notes) {
    if (setup_.notes.insert(note).second) report(adapter.name + ": note: " + report_line(note));
  }
  co_return Result<>();
}

// After --detach only the log is left.
void ServeGuide::report(const std::string& line) {
  say_(ui::terminal_line(line));
  doors_->log.info("A watched adapter has changed", {{"result", line}});
}

Url ServeGuide::origin() const {
  std::string host = options_.host == "0.0.0.0" ? "127.0.0.1" : options_.host;
  if (host == "::") host = "::1";
  return {"http", host, options_.port, "/"};
}

std::string ServeGuide::next_steps() const {
  return fmt::format("  dynamod kubectl status\n  dynamod ui\n  {}\n",
                     local::curl_example(origin().origin(), suggested_,
                                         options_.api_keys_file.empty() ? "" : "$API_KEY"));
}

Task<> ServeGuide::stop() {
  if (checker_) co_await checker_->stop();
  checker_.reset();
  const serve::ServePlan& plan = setup_.plan;
  if (doors_ == nullptr || plan.engine_url.empty()) co_return;
  RunningEngine engine(*doors_, doors_->env, parse_engine_url(plan.engine_url).value());
  const Result<> unloaded = co_await engine.unload_from(plan.engine, plan.machine->cache_dir);
  if (!unloaded)
    doors_->log.warning("The engine may still hold adapters",
                        {{"error", unloaded.error().message}});
}

}  // namespace dynamod::cli
