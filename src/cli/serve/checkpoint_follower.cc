// A model is pinned to the content that passed, and agents find that in the cache. So no worker
// reads files that are being replaced.
#include "cli/serve/checkpoint_follower.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/local_files.h"
#include "cli/serve/served_models.h"
#include "kinds/model/assessment.h"
#include "ui/check_report.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kDigestShown = 19;  // "sha256:" and 12 digits

}  // namespace

CheckpointFollower::CheckpointFollower(MachineDoors& doors, ServeSetup& setup,
                                       const std::string& data_dir)
    : doors_(doors),
      setup_(setup),
      checker_(doors.env, setup.plan.machine->cache_dir, setup.expected),
      between_saves_(*doors.clock, *doors.offload, checker_, data_dir),
      search_problems_(setup.refusals.begin(), setup.refusals.end()) {}

Async<> CheckpointFollower::run(OneMachine& machine, InstanceScreen& screen) {
  client_ = &machine.client();
  screen_ = &screen;
  for (;;) {
    const SteadyTime started = doors_.clock->now();
    auto job = [arguments = setup_.arguments] {
      return serve::find_adapters(arguments, serve::SearchMode::kWatch);
    };
    serve::AdapterSearch search = co_await offload(*doors_.offload, std::move(job));
    const Duration pause = poll_pause(doors_.clock->now() - started);
    co_await follow_directories(std::move(search));
    // A write that fails is repeated in the next round.
    if (has_new_names_) has_new_names_ = !setup_.memory.write_last_start();
    co_await report_loads();
    co_await doors_.clock->sleep_for(pause);
  }
}

Task<> CheckpointFollower::follow_directories(serve::AdapterSearch search) {
  for (const std::string& problem : search.problems) {
    if (!search_problems_.contains(problem)) report("NOT SERVED: " + problem);
  }
  search_problems_ = {search.problems.begin(), search.problems.end()};
  serve::AdapterTracker::Changes changes = setup_.tracker.update(search, doors_.clock->now());
  for (const std::string& name : changes.gone) {
    suspected_.erase(name);
    retried_.erase(name);
    const auto named = setup_.memory.last_start.find(name);
    if (named != setup_.memory.last_start.end() &&
        serve::awaits_files(named->second.uri, setup_.arguments)) {
      report(name + ": its files are gone, and its snapshot serves until new ones are saved");
      continue;
    }
    has_new_names_ |= setup_.memory.last_start.erase(name) > 0;
    const kube::ObjectKey key = model_key(setup_.manifests->forget(name));
    if (key.name.empty()) continue;
    const Result<> removed = co_await client_->remove<kinds::DynamoModel>(key);
    report(name + (removed ? ": its files are gone, so it is no longer served"
                           : ": " + removed.error().message));
  }
  // An update would restart the load of the one before, so a fast trainer would never be served.
  const auto is_loading = [this](const auto& adapter) { return loading_.contains(adapter.name); };
  std::erase_if(changes.settled, is_loading);
  std::erase_if(changes.busy, is_loading);
  for (const serve::FoundAdapter& adapter : changes.settled) {
    const Result<> taken = co_await take_settled(adapter);
    if (!taken) co_await refuse(adapter, taken.error());
  }
  for (const serve::FoundAdapter& adapter : changes.busy) {
    const Result<> taken = co_await take_between_saves(adapter);
    if (!taken) co_await refuse(adapter, taken.error());
  }
}

Async<> CheckpointFollower::take_settled(serve::FoundAdapter adapter) {
  auto is_open = [path = adapter.path] { return serve::is_being_written(path); };
  const bool has_writer = co_await offload(*doors_.offload, std::move(is_open));
  if (has_writer) co_return Result<>();
  Result<CheckedAdapter> checked = co_await checker_.check(adapter.uri, CheckDepth::kWeights);
  auto read_stamp = [path = adapter.path] { return adapter::local_stamp(path); };
  const std::string stamp = co_await offload(*doors_.offload, std::move(read_stamp));
  if (stamp != adapter.stamp) co_return Result<>();
  if (!checked) co_return std::unexpected(checked.error());
  co_return co_await update_model(std::move(adapter), *std::move(checked));
}

Async<> CheckpointFollower::take_between_saves(serve::FoundAdapter adapter) {
  auto checked = co_await between_saves_.check(&adapter);
  if (checked && !*checked) co_return Result<>();
  if (checked) co_return co_await update_model(std::move(adapter), **std::move(checked));
  // A writer that cannot be seen may not have finished. Its file would fail otherwise next time.
  if (std::exchange(suspected_[adapter.name], checked.error()) != checked.error())
    co_return Result<>();
  co_return std::unexpected(checked.error());
}

Async<> CheckpointFollower::update_model(serve::FoundAdapter adapter, CheckedAdapter checked) {
  CO_TRY(json::object manifest, setup_.manifests->manifest(adapter, checked.digest));
  CheckedModel model{adapter, std::move(manifest)};
  std::string object = model.object();
  // `canary set` has taken these files first, and the user decides when they get all requests.
  const auto stored = co_await client_->get<kinds::DynamoModel>(model_key(object));
  if (stored && stored->spec.canary && stored->spec.canary->source.digest == checked.digest) {
    setup_.tracker.done(adapter);
    co_return Result<>();
  }
  CO_CHECK(co_await apply_checked_model(client_, doors_.offload.get(),
                                        setup_.plan.machine->cache_dir, std::move(model)));
  // The model itself records its later versions.
  serve::NamedAdapter& named = setup_.memory.last_start[adapter.name];
  has_new_names_ |= named.uri != adapter.uri;
  named = {adapter.uri, adapter.stamp, checked.digest};
  setup_.tracker.done(adapter);
  suspected_.erase(adapter.name);
  retried_.erase(adapter.name);
  loading_[adapter.name] = {std::move(object), checked.digest.substr(0, kDigestShown)};
  for (const std::string& warning : checked.warnings) {
    const std::string line = adapter.name + ": warning: " + warning;
    if (setup_.notes.insert(line).second) report(line);
  }
  for (const std::string& note : checked.notes) {
    if (setup_.notes.insert(note).second) report(adapter.name + ": note: " + report_line(note));
  }
  co_return Result<>();
}

// A full disk, for example, is tried again. Its message is printed once.
Task<> CheckpointFollower::refuse(serve::FoundAdapter adapter, Error error) {
  if (error.kind == Error::Kind::kInvalid) {
    setup_.tracker.done(adapter);
  } else {
    setup_.tracker.postpone(adapter, doors_.clock->now());
    if (!retried_.insert(adapter.name).second) co_return;
  }
  const Result<> recorded = co_await record_refusal(client_, &*setup_.manifests, adapter, error);
  if (!recorded)
    doors_.log.warning("Cannot record a refusal", {{"error", recorded.error().message}});
  report("NOT SERVED: " + refusal_text(adapter, error));
}

Task<> CheckpointFollower::report_loads() {
  for (const auto& [name, load] : std::exchange(loading_, {})) {
    const auto model = co_await client_->get<kinds::DynamoModel>(model_key(load.object));
    if (!model && model.error().kind == Error::Kind::kNotFound) continue;
    if (!model || !has_outcome(*model)) {
      loading_[name] = load;
    } else if (kinds::assess(*model).is_ready()) {
      report(fmt::format("{}: served, {}", name, load.digest));
    } else {
      report("NOT SERVED: " + failure_text(*model));
    }
  }
}

// After --detach only the log is left.
void CheckpointFollower::report(const std::string& line) {
  screen_->say(ui::terminal_line(line));
  doors_.log.info("A watched adapter has changed", {{"result", line}});
}

}  // namespace dynamod::cli
