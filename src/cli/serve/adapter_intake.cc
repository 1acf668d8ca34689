#include "cli/serve/adapter_intake.h"

#include <algorithm>
#include <span>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapter/cache/cache.h"
#include "adapter/local_files.h"
#include "base/with_timeout.h"
#include "cli/serve/between_saves.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/local_source.h"
#include "kinds/model/proposal.h"
#include "ui/check_report.h"
#include "ui/shell_command.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kListedAdaptersMax = 16;
// After one source of a remembered adapter has taken this long, the start asks no other.
constexpr Duration kRememberedSourceLimit = std::chrono::seconds(10);

void say_lines(const AdapterIntake::Say& say, const std::string& title,
               std::span<const std::string> lines) {
  if (lines.empty()) return;
  say(title);
  const std::size_t listed = std::min(lines.size(), kListedAdaptersMax);
  for (const std::string& line : lines.first(listed)) say("  " + line);
  if (listed < lines.size()) say(fmt::format("  and {} more", lines.size() - listed));
}

std::string adapters_text(std::size_t count) {
  return fmt::format("{} adapter{}", count, count == 1 ? "" : "s");
}

bool is_on_demand_model(const kinds::DynamoModel& model) {
  return model.spec.policy() == kinds::PlacementPolicy::kOnDemand;
}

// The start neither reads nor waits for such a model.
bool is_dormant(const kinds::DynamoModel& model) {
  return kinds::is_parked(model.metadata) || kinds::is_folder_model(model.metadata);
}

}  // namespace

std::string refusal_text(const serve::FoundAdapter& adapter, const Error& error) {
  return fmt::format("{}: {}", adapter.name, report_line(error.message));
}

void AdapterNeeds::add(unsigned other_rank, const std::set<std::string>& other_targets) {
  rank = std::max(rank, other_rank);
  targets.insert(other_targets.begin(), other_targets.end());
}

AdapterIntake::AdapterIntake(ProcessDoors& doors, const ServeOptions& options,
                             AdapterChecker& checker, ServeSetup& setup, Say say)
    : doors_(doors), options_(options), checker_(checker), setup_(setup), say_(std::move(say)) {}

Async<AdapterNeeds> AdapterIntake::run() {
  std::vector<serve::RememberedModel>& live = setup_.memory.recalled.live;
  for (serve::RememberedModel& one : live) {
    const kinds::DynamoModel& model = one.model;
    const bool is_parked = kinds::is_parked(model.metadata);
    if (kinds::is_folder_model(model.metadata) || (is_parked && serve::is_published(model)))
      continue;
    // A parked model has given up its name.
    serve::RememberedModel*& owner = remembered_[model.spec.model_name];
    if (owner == nullptr || (!is_parked && kinds::is_parked(owner->model.metadata))) owner = &one;
  }
  // The user has deleted or added these since they left the command line.
  std::erase_if(setup_.memory.last_start, [this](const auto& named) {
    const serve::RememberedModel* one = remembered(named.first);
    return named.second.has_left && (one == nullptr || !kinds::is_parked(one->model.metadata));
  });
  const serve::AdapterSearch search = search_adapters();
  (void)setup_.tracker.update(search, doors_.clock->now());
  setup_.refusals = search.problems;

  park_and_unpark(search);
  serve::ModelManifests& manifests = setup_.manifests.emplace(setup_.plan);
  fit_kept_adapters(manifests.kept_max());
  for (const auto& [name, one] : remembered_) {
    const kinds::DynamoModel& model = one->model;
    manifests.remember(name, model.metadata.name, !is_dormant(model) && !is_on_demand_model(model));
  }
  for (const serve::RememberedModel& one : live) {
    const kube::ObjectMeta& metadata = one.model.metadata;
    manifests.remember(one.model.spec.model_name, metadata.name, false);
    if (!is_dormant(one.model)) setup_.kept.insert(metadata.name);
    if (const auto since = kinds::gone_checkpoint_since(metadata))
      setup_.gone[metadata.name] = *since;
  }
  if (!search.adapters.empty() || !search.problems.empty() || !setup_.kept.empty())
    say_("Checking the adapters:");
  for (const serve::FoundAdapter& adapter : search.adapters) {
    if (!is_unchanged(adapter)) co_await take_changed(adapter);
  }
  for (serve::RememberedModel& one : live) {
    if (!is_dormant(one.model)) co_await take_remembered(&one);
  }
  if (healthy_ > kListedAdaptersMax)
    say_(fmt::format("  ok       {} more", healthy_ - kListedAdaptersMax));
  if (warned_ > kListedAdaptersMax)
    say_(fmt::format("  WARNING  {} more, which `dynamod list` marks",
                     warned_ - kListedAdaptersMax));
  for (const auto* refusals : {&setup_.refusals, &setup_.refused_updates}) {
    for (const std::string& refusal : *refusals) say_("  REFUSED  " + refusal);
  }
  if (named_and_served_ == 0 && !setup_.refusals.empty() && !options_.watch)
    co_return fail(Error::Kind::kInvalid, "none of the adapters can be served");
  report_memory();
  co_return needs_;
}

// A directory that has lost its files is no error while the cache has them.
serve::AdapterSearch AdapterIntake::search_adapters() {
  const auto mode = options_.watch ? serve::SearchMode::kWatch : serve::SearchMode::kOnce;
  serve::LastStart served = setup_.memory.last_start;
  std::erase_if(served, [this](const auto& one) { return remembered(one.first) == nullptr; });
  serve::AdapterSearch search = serve::find_adapters(setup_.arguments, mode);
  const auto sort_absent = [&] {
    return serve::absent_adapters(setup_.memory.last_start, search, [this](const std::string& uri) {
      return serve::awaits_files(uri, setup_.arguments);
    });
  };
  absent_ = sort_absent();
  std::erase_if(absent_.stranded, [&](const std::string& name) { return !served.contains(name); });
  if (absent_.stranded.empty()) return search;
  named_and_served_ += absent_.stranded.size();
  std::vector<serve::AdapterArgument> others = setup_.arguments;
  std::erase_if(others, [&](const serve::AdapterArgument& argument) {
    return std::ranges::count(search.without_adapters, argument.uri) > 0 &&
           std::ranges::any_of(absent_.stranded, [&](const std::string& name) {
             return serve::is_at_or_below(served.at(name).uri, argument.uri);
           });
  });
  search = serve::find_adapters(others, mode);
  // The problems of the stranded directories have spared every adapter.
  serve::Absent again = sort_absent();
  for (const std::string& name : absent_.stranded) {
    again.leaving.erase(name);
    again.spared.erase(name);
  }
  absent_.leaving = std::move(again.leaving);
  absent_.spared = std::move(again.spared);
  return search;
}

// An adapter that leaves the command line keeps its entry, so that its return undoes no release.
void AdapterIntake::park_and_unpark(const serve::AdapterSearch& search) {
  serve::LastStart& start = setup_.memory.last_start;
  for (const std::string& name : absent_.leaving) {
    serve::RememberedModel* one = remembered(name);
    if (one == nullptr) {
      start.erase(name);
    } else {
      start.at(name).has_left = true;
      serve::park(one->model, doors_.clock->wall());
      changes_.push_back(fmt::format(
          "{} is no longer served, as the command line no longer includes it; `dynamod delete {}` "
          "erases it",
          name, one->model.metadata.name));
    }
  }
  std::set<std::string> named = absent_.stranded;
  for (const serve::FoundAdapter& adapter : search.adapters) named.insert(adapter.name);
  for (const std::string& name : named) {
    serve::RememberedModel* one = remembered(name);
    if (one == nullptr || !kinds::is_parked(one->model.metadata)) continue;
    serve::unpark(one->model);
    if (const auto entry = start.find(name); entry != start.end()) entry->second.has_left = false;
    changes_.push_back(name + " is served again");
  }
}

// With fewer host slots than before, the kept adapters could leave none for an update or for a load
// on demand. Those of the command line then give way, as they would at a first start.
void AdapterIntake::fit_kept_adapters(std::size_t kept_max) {
  std::vector<serve::RememberedModel*> kept;
  for (serve::RememberedModel& one : setup_.memory.recalled.live) {
    const kinds::DynamoModelSpec& spec = one.model.spec;
    if (one.is_from_command_line && !spec.placement && !spec.suspend && !is_dormant(one.model))
      kept.push_back(&one);
  }
  if (kept.size() <= kept_max) return;
  for (serve::RememberedModel* one : std::span(kept).subspan(kept_max)) {
    one->model.spec.placement = {.policy = kinds::PlacementPolicy::kOnDemand};
    ++one->model.metadata.generation;
  }
  changes_.push_back(fmt::format("the engine has fewer host slots, so it loads {} on demand",
                                 adapters_text(kept.size() - kept_max)));
}

bool AdapterIntake::is_unchanged(const serve::FoundAdapter& adapter) {
  const serve::RememberedModel* known = remembered(adapter.name);
  serve::LastStart& start = setup_.memory.last_start;
  const serve::SeenFiles seen =
      known == nullptr ? serve::seen_files(adapter, start, nullptr)
                       : serve::seen_files(adapter, start, &known->model, known->history);
  if (!seen.is_same_source) return false;
  std::string digest = start.contains(adapter.name) ? start.at(adapter.name).digest : "";
  if (!seen.accepts_any && seen.stamp != adapter.stamp) {
    const auto content =
        seen.digests.empty() ? std::nullopt : adapter::read_local_content(adapter.path);
    if (!content || !seen.digests.contains(content->digest)) return false;
    digest = content->digest;
  }
  start[adapter.name] = {adapter.uri, adapter.stamp, std::move(digest)};
  setup_.tracker.done(adapter);
  ++named_and_served_;
  if (known == nullptr) deleted_.push_back(adapter.name);
  return true;
}

// Only the adapters that are loaded at the start are copied now, unless one replaces a version that
// has served: its digest then makes it another version.
Task<> AdapterIntake::take_changed(serve::FoundAdapter adapter) {
  serve::ModelManifests& manifests = *setup_.manifests;
  const serve::RememberedModel* earlier = remembered(adapter.name);
  const bool is_local = !adapter.path.empty();
  const bool has_served = earlier != nullptr && !serve::accepted_digest(earlier->model).empty();
  const bool reads_weights = !options_.dry_run && (manifests.is_kept(adapter.name) ||
                                                   (is_local && (options_.watch || has_served)));
  const CheckDepth depth = reads_weights ? CheckDepth::kWeights : CheckDepth::kHeader;
  const auto found = co_await check_files(&adapter, depth);
  if (found && !*found) {
    if (!options_.watch)
      refuse(adapter.name, adapter.name + ": it is still being written; --watch waits for it");
    co_return;
  }
  const Result<CheckedAdapter> checked =
      found ? Result<CheckedAdapter>(**found) : std::unexpected(found.error());
  if (checked || checked.error().kind == Error::Kind::kInvalid) setup_.tracker.done(adapter);
  const std::string digest = checked && is_local && reads_weights ? checked->digest : "";
  Result<json::object> manifest =
      checked ? manifests.manifest(adapter) : std::unexpected(checked.error());
  if (!manifest) {
    refuse(adapter.name, refusal_text(adapter, manifest.error()));
    setup_.refused.emplace_back(adapter, manifest.error());
    co_return;
  }
  if (earlier != nullptr) {
    setup_.kept.erase(earlier->model.metadata.name);
    const bool is_update = has_served ? serve::accepted_digest(earlier->model) != digest
                                      : earlier->model.spec.source->uri != adapter.uri;
    if (is_update)
      changes_.push_back(adapter.name + " gets new files" +
                         (earlier->model.spec.canary ? ", and keeps its canary" : "") +
                         "; `dynamod rollout undo` goes back");
  }
  setup_.models.push_back({adapter, *std::move(manifest), digest, earlier != nullptr});
  if (!checked->digest.empty()) setup_.memory.fetched.insert(checked->digest);
  ++named_and_served_;
  count(*checked);
  list(adapter.name, *checked);
}

// Returns nothing for files that are being written.
Async<std::optional<CheckedAdapter>> AdapterIntake::check_files(serve::FoundAdapter* adapter,
                                                                CheckDepth depth) {
  if (!adapter->path.empty()) {
    const auto is_recent = [now = doors_.clock->wall().time_since_epoch()](Duration time) {
      return std::chrono::abs(now - time) < serve::kSettleTime;
    };
    if (options_.watch &&
        std::ranges::any_of(serve::read_save_state(adapter->path).changed_at, is_recent)) {
      const auto pool = make_thread_offload(doors_.executor, 1);
      BetweenSaves between_saves(*doors_.clock, *pool, checker_, options_.up.data_dir);
      co_return co_await between_saves.check(adapter);
    }
    if (serve::is_being_written(adapter->path)) co_return std::nullopt;
  }
  co_return co_await checker_.check(adapter->uri, depth);
}

void AdapterIntake::refuse(const std::string& name, std::string text) {
  const bool has_earlier = remembered(name) != nullptr;
  (has_earlier ? setup_.refused_updates : setup_.refusals).push_back(std::move(text));
  if (has_earlier) ++named_and_served_;
}

// The previous version counts too, so that a rollback fits the engine. One that cannot be read is
// left to the workers, whose failure the start then reports.
Task<> AdapterIntake::take_remembered(serve::RememberedModel* remembered) {
  const kinds::DynamoModel& model = remembered->model;
  if (model.spec.model_type != kinds::ModelType::kLora) co_return;
  const bool is_kept = setup_.kept.contains(model.metadata.name);
  const std::vector<kinds::ModelSource> sources = serve::needed_sources(model, remembered->history);
  for (const kinds::ModelSource& source : sources) {
    const auto checked = co_await read_remembered(source);
    const bool is_current = is_kept && &source == &sources.front();
    if (checked) count(*checked);
    if (checked && is_current) list(model.spec.model_name, *checked);
    // No worker would notice before the first request.
    if (!checked && is_current && is_on_demand_model(model) &&
        checked.error().kind != Error::Kind::kUnavailable)
      setup_.unloadable[model.metadata.name] = report_line(checked.error().message);
  }
}

Async<CheckedAdapter> AdapterIntake::read_remembered(kinds::ModelSource source) {
  std::vector<std::string> uris;
  if (const std::string& digest = source.digest; !digest.empty()) {
    const adapter::Cache cache({.root = setup_.plan.machine->cache_dir});
    uris.push_back("file://" + cache.folder_of(adapter::hex_of_digest(digest)));
  }
  if (!kinds::local_path(source.uri).empty() || (!has_slow_source_ && !source.secret_ref))
    uris.push_back(source.uri);
  std::optional<Error> of_source;
  for (const std::string& uri : uris) {
    auto check = checker_.check(uri, CheckDepth::kHeader);
    if (!uri.starts_with("file:"))
      check = with_timeout(*doors_.clock, kRememberedSourceLimit, "its source", std::move(check));
    Result<CheckedAdapter> checked = co_await std::move(check);
    if (checked) co_return checked;
    has_slow_source_ |= checked.error().is_timeout();
    if (uri == source.uri) of_source = checked.error();
  }
  co_return of_source ? std::unexpected(*of_source)
                      : fail(Error::Kind::kUnavailable, "its source was not asked");
}

void AdapterIntake::count(const CheckedAdapter& checked) {
  needs_.add(checked.rank, checked.targets);
}

void AdapterIntake::list(const std::string& name, const CheckedAdapter& checked) {
  const bool has_warning = !checked.warnings.empty();
  if (++(has_warning ? warned_ : healthy_) > kListedAdaptersMax) return;
  say_(fmt::format("  {:<8} {}, rank {}", has_warning ? "WARNING" : "ok", name, checked.rank));
  for (const std::string& warning : checked.warnings) {
    setup_.notes.insert(fmt::format("{}: warning: {}", name, warning));
    std::istringstream lines(ui::wrapped("           ", warning));
    for (std::string line; std::getline(lines, line);) say_(line);
  }
  for (const std::string& note : checked.notes) {
    if (setup_.notes.insert(note).second) say_("           note: " + report_line(note));
  }
}

void AdapterIntake::report_memory() const {
  const serve::Recalled& recalled = setup_.memory.recalled;
  std::vector<std::string> kept;
  std::size_t unpublished = 0;
  std::size_t without_folder = 0;
  for (const serve::RememberedModel& one : recalled.live) {
    const std::string& name = one.model.spec.model_name;
    if (kinds::is_parked(one.model.metadata)) {
      const bool is_from_folder = kinds::is_folder_model(one.model.metadata);
      if (is_from_folder || serve::is_published(one.model)) {
        ++(is_from_folder ? without_folder : unpublished);
        continue;
      }
      if (absent_.leaving.contains(name) || setup_.gone.contains(one.model.metadata.name)) continue;
    } else if (!setup_.kept.contains(one.model.metadata.name)) {
      continue;
    }
    std::string text = serve::kept_text(one.model, setup_.memory.last_start);
    const auto add = [&text](const char* part) {
      text += (text.empty() ? "" : ", and ") + std::string(part);
    };
    if (absent_.stranded.contains(name)) add("its directory has no files");
    if (absent_.spared.contains(name)) add("stays until a start finds adapters in every argument");
    if (!text.empty()) kept.push_back(fmt::format("{}: {}", name, text));
  }
  for (const std::string& name : deleted_)
    kept.push_back(name + ": stays deleted until its files change, or you add it");
  if (unpublished > 0)
    kept.push_back(adapters_text(unpublished) + " from trainers: served again with --publish-from");
  if (without_folder > 0)
    kept.push_back(adapters_text(without_folder) +
                   " from folders: served again with --adapters-from");
  std::map<std::string, std::size_t> bases;
  for (const serve::RememberedModel& one : recalled.of_other_bases)
    ++bases[one.base_path.empty() ? one.model.spec.base_model_name : one.base_path];
  say_lines(say_, "Kept from the last run (--fresh forgets this):", kept);
  say_lines(say_, "Changed since the last start:", changes_);
  if (recalled.forgotten > 0)
    say_(fmt::format("--fresh forgets {} of the last run.", adapters_text(recalled.forgotten)));
  for (const auto& [base, adapters] : bases)
    say_(fmt::format("Kept for a start with {}: {}.", base, adapters_text(adapters)));
  if (const std::string& other = setup_.memory.other_data_dir; !other.empty()) {
    say_("Another port has served this base model. To keep its adapters, add --data-dir " +
         ui::shell_quote(other));
  }
}

serve::RememberedModel* AdapterIntake::remembered(const std::string& name) const {
  const auto found = remembered_.find(name);
  return found == remembered_.end() || !found->second->model.spec.source ? nullptr : found->second;
}

}  // namespace dynamod::cli
