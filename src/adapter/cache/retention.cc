#include "adapter/cache/retention.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include <unistd.h>

#include "adapter/copies/record_files.h"

namespace dynamod::adapter {

namespace {

// An agent's holds have this file beside them, with its fleet and the UID of its pod.
constexpr const char* kHolderPodFile = "pod-1";
constexpr std::size_t kHolderPodBytesMax = 4096;

// A model that has nothing in this cache gets no record, so that a large catalogue does not slow
// down a small cache. An agent stores the names when it has read something.
Result<> store_names(const Cache& cache, const placement::NamedDigests& named,
                     const placement::RetentionUpdate& update) {
  const ModelRecord stored = load_record(cache.root(), named.uid);
  const auto is_cached = [&cache](const std::string& digest) {
    return ::access(cache.folder_of(hex_of_digest(digest)).c_str(), F_OK) == 0;
  };
  if (stored == ModelRecord() && std::ranges::none_of(named.all(), is_cached)) return {};
  return update_record(cache.root(), named.uid, [&named, &update](ModelRecord& record) {
    set_names(record, named, update.at);
    if (!update.fleet.empty()) record.owner = {named.uid, update.fleet};
  });
}

// An agent that does not run may still have an engine, but not once its pod is gone.
Result<> end_holds_of_gone_pods(const Cache& cache, const placement::RetentionUpdate& update) {
  const std::string prefix = update.fleet + " ";
  for (const Cache::Holder& holder : cache.other_holders()) {
    const std::string pod =
        read_small(holder.directory + "/" + kHolderPodFile, kHolderPodBytesMax).value_or("");
    if (!holder.is_silent || !pod.starts_with(prefix) ||
        std::ranges::count(update.pods, pod.substr(prefix.size())) > 0)
      continue;
    CHECK_OK(cache.end_holds(holder));
  }
  return {};
}

Result<> note_holder_pod(const Cache& cache, const placement::RetentionUpdate& update) {
  const std::string path = cache.agent_file(kHolderPodFile);
  const std::string pod = update.fleet + " " + update.pod;
  if (read_small(path, kHolderPodBytesMax).value_or("") == pod) return {};
  return write_small(path, pod);
}

}  // namespace

Result<> apply_retention(Cache& cache, const placement::RetentionUpdate& update) {
  Result<> result;
  const auto note = [&result](Result<> step) {
    if (result) result = std::move(step);
  };
  for (const placement::NamedDigests& named : update.named) note(store_names(cache, named, update));
  for (const std::string& uid : update.deleted) note(mark_record_deleted(cache.root(), uid));
  (void)cache.discard_downloads(update.deleted);  // An agent tries again, and reports the error.
  if (!update.pod.empty()) note(note_holder_pod(cache, update));
  if (update.is_current) note(end_holds_of_gone_pods(cache, update));
  if (has_deleted_records(cache.root())) {
    Result<Sweeper::Outcome> erased = Sweeper().sweep(cache, std::nullopt);
    if (!erased) note(std::unexpected(std::move(erased).error()));
  }
  return result;
}

Result<Sweeper::Outcome> Sweeper::sweep(Cache& cache, std::optional<SteadyTime> now) {
  // A copy's last use is read before the records, so one that a model takes meanwhile is spared.
  TRY(const Cache::LastUses cached, cache.last_uses());
  TRY(const RecordSurvey survey, survey_records(cache.root()));
  Outcome outcome{.records = survey.records.size()};
  const auto before = std::exchange(unnamed_, {});
  Cache::LastUses due;
  for (const auto& [digest, used] : cached) {
    const std::span<const CopyUse> uses = uses_of(survey.uses, digest);
    CopyRole role = strongest_role(uses);
    // That another model once had the files does not delay their erasure.
    if (role == CopyRole::kRetired &&
        std::ranges::count(uses, CopyRole::kDeleted, &CopyUse::role) > 0)
      role = CopyRole::kDeleted;
    const auto about =
        role == CopyRole::kNone && now ? cache.read(digest).value_or(std::nullopt) : std::nullopt;
    const std::optional<Duration> delay = sweep_delay(role, about && about->is_swept);
    if (delay == Duration::zero()) due.emplace(digest, used);
    if (!delay || delay == Duration::zero() || !now) continue;
    const auto seen = before.find(digest);
    const bool is_unchanged =
        seen != before.end() && seen->second.used == used && seen->second.delay == *delay;
    const SteadyTime at = is_unchanged ? seen->second.due : *now + *delay;
    unnamed_.emplace(digest, Unnamed{.used = used, .delay = *delay, .due = at});
    if (at <= *now) {
      due.emplace(digest, used);
    } else {
      outcome.next = std::min(outcome.next.value_or(at), at);
    }
  }
  TRY(const std::set<std::string> spared, cache.remove_unused(due));
  outcome.awaits_release = !spared.empty();
  // What another model still has is left to that model's record.
  const auto is_spared = [&spared](const std::string& digest) { return spared.contains(digest); };
  for (const RecordSurvey::File& record : survey.deleted) {
    if (std::ranges::none_of(record.digests, is_spared)) CHECK_OK(remove_tree(record.path));
  }
  return outcome;
}

}  // namespace dynamod::adapter
