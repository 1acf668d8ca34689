// It proposes the digest of the content that passed, and agents find that in the cache. So no
// worker reads files that are being replaced.
#include "cli/serve/checkpoint_follower.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/local_files.h"
#include "cli/serve/served_models.h"
#include "kinds/model/assessment.h"
#include "kinds/model/local_source.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"
#include "ui/check_report.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kDigestShown = 19;  // "sha256:" and 12 digits
// The copies of a source that is gone stay this long, as those of a folder do.
constexpr Duration kGoneCheckpointLasts = std::chrono::days(1);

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
    co_await delete_expired();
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
  for (const std::string& name : changes.gone) co_await park(name);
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

Task<> CheckpointFollower::park(std::string name) {
  suspected_.erase(name);
  retried_.erase(name);
  const auto named = setup_.memory.last_start.find(name);
  const bool has_served = named != setup_.memory.last_start.end();
  if (has_served && serve::awaits_files(named->second.uri, setup_.arguments)) {
    report(name + ": its files are gone, and its last version serves until new ones are saved");
    co_return;
  }
  if (has_served) named->second.has_left = has_new_names_ = true;
  const std::string object = setup_.manifests->release(name);
  if (object.empty()) co_return;
  const WallTime now = doors_.clock->wall();
  json::value mark(kinds::gone_checkpoint_mark(now));
  const Result<> parked =
      co_await annotate_model(client_, object, kinds::kParkedAnnotation, std::move(mark));
  if (parked) setup_.gone[object] = now;
  report(name + (parked ? ": its files are gone, so it is no longer served; it is kept for a day"
                        : ": " + parked.error().message));
}

// A call that fails is repeated in the next round.
Task<> CheckpointFollower::delete_expired() {
  std::vector<std::string> expired;
  for (const auto& [object, since] : setup_.gone) {
    if (doors_.clock->wall() - since >= kGoneCheckpointLasts) expired.push_back(object);
  }
  for (const std::string& object : expired) {
    const auto model = co_await client_->get<kinds::DynamoModel>(model_key(object));
    Result<> removed = model ? Result<>() : std::unexpected(model.error());
    if (model && kinds::gone_checkpoint_since(model->metadata)) {
      const client::RemoveOptions options{.resource_version = model->metadata.resource_version};
      removed = co_await client_->remove<kinds::DynamoModel>(model_key(object), options);
    }
    if (removed || removed.error().kind == Error::Kind::kNotFound) setup_.gone.erase(object);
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
  CO_TRY(json::object manifest, setup_.manifests->manifest(adapter));
  CheckedModel model{adapter, std::move(manifest), checked.digest};
  std::string object = model.object();
  const auto stored = co_await client_->get<kinds::DynamoModel>(model_key(object));
  const serve::WatchStep step =
      stored ? serve::watch_step(*stored, adapter.uri, checked.digest) : serve::WatchStep::kPropose;
  if (step == serve::WatchStep::kWait) co_return Result<>();
  if (step == serve::WatchStep::kPinned)
    co_return fail(Error::Kind::kInvalid, "its model has a digest that you gave, and other files");
  model.keeps_source = step == serve::WatchStep::kKeep;
  CO_CHECK(co_await apply_checked_model(client_, std::move(model), doors_.clock->wall()));
  setup_.gone.erase(object);
  // The model itself records its later versions.
  serve::NamedAdapter& named = setup_.memory.last_start[adapter.name];
  has_new_names_ |= named.uri != adapter.uri || named.has_left;
  named = {adapter.uri, adapter.stamp, checked.digest};
  setup_.tracker.done(adapter);
  suspected_.erase(adapter.name);
  retried_.erase(adapter.name);
  if (step == serve::WatchStep::kPropose || serve::accepted_digest(*stored) == checked.digest)
    loading_[adapter.name] = {std::move(object), checked.digest};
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
    } else if (kinds::assess(*model).is_ready() && serve::accepted_digest(*model) == load.digest) {
      report(fmt::format("{}: served, {}", name, load.digest.substr(0, kDigestShown)));
    } else if (kinds::assess(*model).health < kinds::Health::kIdle) {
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
