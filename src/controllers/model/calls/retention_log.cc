#include "controllers/model/calls/retention_log.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/wait_for.h"
#include "controllers/model/calls/named_digests.h"

namespace dynamod::controllers::model {

namespace {

// An agent takes 1 MiB. An entry has up to the second number of bytes, besides its probe.
constexpr std::size_t kLogBytesPerCall = std::size_t{600} << 10;
constexpr std::size_t kLogEntryBytes = 1200;
// Somebody waits for a deletion. A new version is held by its engines, so its name can wait.
constexpr Duration kDeletionBatchPause = std::chrono::milliseconds(50);
constexpr Duration kNamesBatchPause = std::chrono::seconds(1);
constexpr Duration kRetentionCallPeriod = std::chrono::seconds(30);
// An agent's pod stays for at most this long after the last call, in case the operator has ended.
constexpr Duration kStopDelayMax = 2 * kRetentionCallPeriod;
// A cache takes names that are not repeated for those of a model whose deletion it has missed.
constexpr Duration kNamesConfirmedEvery = std::chrono::days(1);
// Deletions are kept for workers that are idle or unreachable. An entry takes about 500 bytes.
constexpr Duration kDeletionsKeptFor = std::chrono::days(7);
constexpr std::size_t kDeletionsKeptMax = 100'000;
constexpr std::size_t kUnconfirmedNamesMax = 3;
// A restore from a backup gives models new UIDs, and may bring the workers back first. The models
// have this long to name the files that their former UIDs have in a cache.
constexpr Duration kRestoreWait = std::chrono::hours(1);

std::size_t wire_bytes_of(const placement::SourceProbe& probe) {
  std::size_t bytes = kLogEntryBytes + probe.uri.size();
  for (const auto* prefixes : {&probe.terms.allowed, &probe.terms.within}) {
    for (const std::string& prefix : *prefixes) bytes += prefix.size();
  }
  return bytes;
}

}  // namespace

RetentionLog::RetentionLog(Services services, OnDelivered on_delivered)
    : services_(std::move(services)),
      on_delivered_(std::move(on_delivered)),
      tasks_(services_.executor) {}

RetentionLog::JournalPtr RetentionLog::journal_of(const std::string& fleet) {
  JournalPtr& journal = fleets_[fleet];
  if (journal) return journal;
  journal = std::make_shared<Journal>(fleet);
  if (services_.local_cache) journal->cursors.emplace(Text(), std::make_shared<Cursor>());
  return journal;
}

void RetentionLog::set_workers(const std::string& fleet, const std::vector<WorkerView>& workers) {
  const JournalPtr journal = journal_of(fleet);
  auto before = std::exchange(journal->cursors, {});
  if (services_.local_cache) journal->cursors.insert(before.extract(Text()));
  for (const auto& [pod, cursor] : before) cursor->answers = false;  // This ends its sender.
  std::vector<std::string> pods;
  journal->has_workers = true;
  journal->unready.clear();
  for (const WorkerView& worker : workers) {
    pods.push_back(worker.pod_uid.str());
    if (!worker.callable && worker.has_started_agent && !worker.terminating)
      journal->unready.push_back(worker.pod_name);
    if (!worker.callable || !(worker.traits.has_agent || worker.is_unknown_agent())) continue;
    const WorkerIdentity& identity = worker;
    std::shared_ptr<Cursor> cursor = before[worker.pod_name];
    if (!cursor || cursor->identity != identity) cursor = std::make_shared<Cursor>(identity);
    cursor->answers = worker.answers();
    journal->cursors.emplace(worker.pod_name, std::move(cursor));
  }
  if (std::exchange(journal->pods, pods) != pods) {
    for (const auto& [pod, cursor] : journal->cursors) cursor->knows_pods = false;
  }
  advance(journal);
}

void RetentionLog::stops_changed(const std::string& fleet) {
  const JournalPtr journal = journal_of(fleet);
  for (const auto& [pod, cursor] : journal->cursors) {
    if (cursor->identity && cursor->identity->terminating) cursor->knows_pods = false;
  }
  journal->changed.notify_all();
}

void RetentionLog::model_changed(const std::string& fleet, const kinds::DynamoModel& model) {
  const JournalPtr journal = journal_of(fleet);
  if (model.metadata.deleting()) {
    note_deletion(journal, model);
  } else if (std::optional<placement::NamedDigests> names = named_digests(model)) {
    append(journal, {.names = *std::move(names)});
  }
}

void RetentionLog::model_removed(const std::string& fleet, const kinds::DynamoModel& model) {
  const JournalPtr journal = journal_of(fleet);
  note_deletion(journal, model);
  std::vector<Text> pods = unconfirmed(fleet, model.metadata.uid).value_or(std::vector<Text>());
  pods.insert(pods.end(), journal->unready.begin(), journal->unready.end());
  pods.resize(std::min(pods.size(), kUnconfirmedNamesMax));
  if (pods.empty()) return;
  std::string names;
  for (const Text& pod : pods) names += (names.empty() ? "" : ", ") + pod.str();
  services_.events.record(
      kube::reference_to(kinds::DynamoModel::kType, model.metadata), runtime::EventType::kWarning,
      "CopiesNotErased",
      "Some workers could not be reached, and keep any copies until they answer again: " + names);
}

void RetentionLog::note_deletion(const JournalPtr& journal, const kinds::DynamoModel& model) {
  append(journal, {.names = {.uid = model.metadata.uid}, .deleted = model.metadata.key()});
}

// The entry replaces the model's earlier one, unless it says the same or that is its deletion.
void RetentionLog::append(const JournalPtr& journal, Entry entry) {
  const auto [position, is_new] = journal->positions.emplace(entry.names.uid, journal->end);
  if (!is_new) {
    const Entry& earlier = journal->log.at(position->second);
    if (earlier.deleted || (!entry.deleted && earlier.names == entry.names)) return;
    journal->log.erase(std::exchange(position->second, journal->end));
  }
  if (entry.deleted) journal->deletions.emplace_back(journal->end, services_.clock.now());
  journal->log.emplace(journal->end++, std::move(entry));
  trim(*journal);
  advance(journal);
}

std::optional<std::vector<Text>> RetentionLog::unconfirmed(const std::string& fleet,
                                                           const std::string& uid) const {
  const auto found = fleets_.find(fleet);
  if (found == fleets_.end()) return std::nullopt;
  const Journal& journal = *found->second;
  const auto position = journal.positions.find(uid);
  if (position == journal.positions.end() || position->second < journal.delivered)
    return std::nullopt;
  std::vector<Text> pods;
  for (const auto& [pod, cursor] : journal.cursors) {
    const bool is_failing = cursor->has_failed || !cursor->answers;
    if (is_failing && cursor->next <= position->second) pods.push_back(pod);
    if (pods.size() == kUnconfirmedNamesMax) break;
  }
  return pods;
}

bool RetentionLog::forget_if_idle(const std::string& fleet) {
  const JournalPtr journal = journal_of(fleet);
  trim(*journal);
  if (!journal->log.empty()) return false;
  for (const auto& [pod, cursor] : journal->cursors) cursor->answers = false;
  fleets_.erase(fleet);
  journal->changed.notify_all();
  return true;
}

void RetentionLog::trim(Journal& journal) const {
  const SteadyTime now = services_.clock.now();
  auto& deletions = journal.deletions;
  while (!deletions.empty() && (deletions.size() > kDeletionsKeptMax ||
                                now - deletions.front().second > kDeletionsKeptFor)) {
    journal.positions.erase(journal.log.extract(deletions.front().first).mapped().names.uid);
    deletions.pop_front();
  }
}

// Starts and wakes the senders, and reports the deletions that all recipients have confirmed.
void RetentionLog::advance(const JournalPtr& journal) {
  Position delivered = journal->end;
  for (const auto& [pod, cursor] : journal->cursors) {
    delivered = std::min(delivered, cursor->next);
    if (cursor->answers && !std::exchange(cursor->is_sending, true))
      tasks_.spawn("name versions for " + pod.str(), send(journal, cursor));
  }
  journal->changed.notify_all();
  const Position before = std::exchange(journal->delivered, delivered);
  for (auto entry = journal->log.lower_bound(before);
       entry != journal->log.end() && entry->first < delivered; ++entry) {
    if (const auto& model = entry->second.deleted) on_delivered_(*model);
  }
}

Async<> RetentionLog::send(JournalPtr journal, std::shared_ptr<Cursor> cursor) {
  Clock& clock = services_.clock;
  const auto is_urgent = [&journal, &cursor] {
    return !cursor->answers || !cursor->knows_pods ||
           (!journal->deletions.empty() && journal->deletions.back().first >= cursor->next);
  };
  const auto has_news = [&] { return is_urgent() || cursor->next < journal->end; };
  SteadyTime begun_at = clock.now();
  for (Duration pause = kDeletionBatchPause;;) {
    co_await clock.sleep_for(pause);
    if (!cursor->answers) break;
    if (clock.now() - begun_at >= kNamesConfirmedEvery) {
      begun_at = clock.now();
      cursor->next = 0;
    }
    const Result<> sent = co_await send_batch(journal, cursor);
    if (!sent && !cursor->has_failed) {
      services_.log.warning("Failed to tell an agent which versions to keep",
                            {{"pod", cursor->identity.value_or(WorkerIdentity()).pod_name.str()},
                             {"error", sent.error().message}});
    }
    cursor->has_failed = !sent;
    if (!sent) {
      pause = std::clamp<Duration>(pause * 2, std::chrono::seconds(1), kRetentionCallPeriod);
      continue;
    }
    pause = kDeletionBatchPause;
    advance(journal);
    (void)co_await wait_for(clock, journal->changed, kRetentionCallPeriod, has_news);
    (void)co_await wait_for(clock, journal->changed, kNamesBatchPause, is_urgent);
  }
  cursor->is_sending = false;
  co_return Result<>{};
}

Async<> RetentionLog::send_batch(JournalPtr journal, std::shared_ptr<Cursor> cursor) {
  placement::RetentionUpdate update{.at = services_.clock.wall(),
                                    .is_first = cursor->next == 0,
                                    .fleet = services_.cluster + "/" + journal->fleet};
  if (update.is_first && !journal->log.empty()) cursor->is_surveyed = false;
  auto entry = journal->log.lower_bound(cursor->next);
  for (std::size_t bytes = 0; bytes < kLogBytesPerCall && entry != journal->log.end(); ++entry) {
    bytes += wire_bytes_of(entry->second.names.probe);
    if (entry->second.deleted) {
      update.deleted.push_back(entry->second.names.uid);
    } else {
      update.named.push_back(entry->second.names);
    }
  }
  const Position next = entry == journal->log.end() ? journal->end : entry->first;
  // A cursor that is still behind is called again at once.
  cursor->knows_pods = next == journal->end;
  update.is_current = cursor->knows_pods && journal->has_workers &&
                      services_.caches.models.synced() && services_.caches.pods.synced();
  if (update.is_current) update.pods = journal->pods;

  if (!cursor->identity) {
    // The agents do the same, so a failure here holds up no deletion.
    const Result<> applied = co_await services_.local_cache(std::move(update));
    if (!applied) {
      services_.log.warning("Failed to update the cache", {{"error", applied.error().message}});
    }
    cursor->next = next;
    co_return Result<>{};
  }
  const WorkerIdentity identity = *cursor->identity;
  update.pod = identity.pod_uid.str();
  // Until the models are listed, any pod may have the last copy of one.
  update.stop_delay =
      services_.caches.models.synced()
          ? std::min(services_.stop_delay(journal->fleet, identity.pod_uid), kStopDelayMax)
          : kStopDelayMax;
  // On one machine, the cache also has the models that `serve` keeps outside the API server.
  const bool surveys = update.is_current && !cursor->is_surveyed && !services_.local_cache;
  update.wants_unnamed = surveys;
  CO_TRY(const placement::RetentionAnswer answer,
         co_await services_.workers.retain(identity.worker_address(), std::move(update)));
  cursor->next = answer.needs_all ? 0 : next;
  if (surveys) cursor->is_surveyed = true;
  if (!answer.unnamed.empty())
    tasks_.spawn("erase missed deletions", note_missed_deletions(journal, answer.unnamed));
  for (const placement::EvictedVersion& version : answer.evicted)
    report(version, identity.pod_name);
  co_return Result<>{};
}

// An agent reads files only for a model that an operator has seen, so a current watch knows each
// of these models unless it is deleted.
Async<> RetentionLog::note_missed_deletions(JournalPtr journal, std::vector<std::string> uids) {
  const auto& models = services_.caches.models;
  do {
    co_await services_.clock.sleep_for(kRestoreWait);
  } while (models.contact().state != runtime::Contact::State::kConnected);
  const Position end = journal->end;
  for (const std::string& uid : uids) {
    if (models.count(kByUid, uid) == 0)
      append(journal, {.names = {.uid = uid}, .deleted = kube::ObjectKey()});
  }
  // An answer has a limit, so a cache may have more such models.
  if (journal->end != end) {
    for (const auto& [pod, cursor] : journal->cursors) cursor->is_surveyed = false;
  }
  co_return Result<>{};
}

void RetentionLog::report(const placement::EvictedVersion& version, const Text& pod) {
  for (const auto& model : services_.caches.models.by_index(kByUid, version.uid)) {
    services_.events.record(
        kube::reference_to(kinds::DynamoModel::kType, model->metadata),
        runtime::EventType::kWarning, "PreviousVersionEvicted",
        fmt::format("Worker {} has removed the earlier version {} from its cache for lack of room. "
                    "A rollback to it needs another worker's copy, or the files at their source",
                    pod.view(), version.digest));
  }
}

}  // namespace dynamod::controllers::model
