#include "controllers/model/calls/revoker.h"

#include <algorithm>
#include <utility>

namespace dynamod::controllers::model {

namespace {

constexpr std::uint64_t kRevocationsPerCall = 500;  // 20 kB
constexpr Duration kRevocationBatchPause = std::chrono::milliseconds(50);
constexpr Duration kRevocationRetryMax = std::chrono::seconds(30);
// Revocations are kept for agents that were unreachable when the model was removed. An entry takes
// about 300 bytes.
constexpr Duration kRevocationsKeptFor = std::chrono::hours(1);
constexpr std::size_t kRevocationsKeptMax = 100'000;
constexpr std::size_t kUnconfirmedNamesMax = 3;

}  // namespace

Revoker::Revoker(const Context& context, worker::WorkerClient& client, OnDelivered on_delivered)
    : context_(context),
      client_(client),
      on_delivered_(std::move(on_delivered)),
      tasks_(context.executor) {}

Revoker::JournalPtr Revoker::journal_of(const std::string& fleet) {
  JournalPtr& journal = fleets_[fleet];
  if (!journal) journal = std::make_shared<Journal>();
  return journal;
}

void Revoker::set_workers(const std::string& fleet, const std::vector<WorkerView>& workers) {
  const JournalPtr journal = journal_of(fleet);
  auto before = std::exchange(journal->cursors, {});
  for (const auto& [pod, cursor] : before) cursor->answers = false;  // ends its sender
  for (const WorkerView& worker : workers) {
    if (!worker.callable || !(worker.traits.has_agent || worker.is_unknown_agent())) continue;
    const WorkerIdentity& identity = worker;
    std::shared_ptr<Cursor> cursor = before[worker.pod_name];
    if (!cursor || cursor->identity != identity) cursor = std::make_shared<Cursor>(identity);
    cursor->answers = worker.answers();
    journal->cursors.emplace(worker.pod_name, std::move(cursor));
  }
  advance(journal);
}

void Revoker::revoke(const std::string& fleet, const kube::ObjectKey& model,
                     const std::string& uid) {
  const JournalPtr journal = journal_of(fleet);
  if (!journal->positions.emplace(uid, journal->end()).second) return;
  journal->log.push_back({uid, model, context_.clock.now()});
  trim(*journal);
  advance(journal);
}

std::optional<std::vector<Text>> Revoker::unconfirmed(const std::string& fleet,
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

bool Revoker::forget_if_idle(const std::string& fleet) {
  const JournalPtr journal = journal_of(fleet);
  trim(*journal);
  return journal->log.empty() && fleets_.erase(fleet) > 0;
}

void Revoker::trim(Journal& journal) const {
  const SteadyTime now = context_.clock.now();
  while (!journal.log.empty() && (journal.log.size() > kRevocationsKeptMax ||
                                  now - journal.log.front().at > kRevocationsKeptFor)) {
    journal.positions.erase(journal.log.front().uid);
    journal.log.pop_front();
    ++journal.first;
  }
}

// Starts the senders that are needed, and reports what all recipients have confirmed.
void Revoker::advance(const JournalPtr& journal) {
  std::uint64_t delivered = journal->end();
  for (const auto& [pod, cursor] : journal->cursors) {
    cursor->next = std::max(cursor->next, journal->first);
    delivered = std::min(delivered, cursor->next);
    if (cursor->next == journal->end() || !cursor->answers) continue;
    if (!std::exchange(cursor->is_sending, true))
      tasks_.spawn("revoke models on " + pod.str(), send(journal, cursor));
  }
  const std::uint64_t before = std::exchange(journal->delivered, delivered);
  for (std::uint64_t position = std::max(before, journal->first); position < delivered; ++position)
    on_delivered_(journal->log[position - journal->first].model);
}

Async<> Revoker::send(JournalPtr journal, std::shared_ptr<Cursor> cursor) {
  Duration pause = kRevocationBatchPause;
  for (;;) {
    co_await context_.clock.sleep_for(pause);
    const std::uint64_t begin = std::max(cursor->next, journal->first);
    const std::uint64_t end = std::min(journal->end(), begin + kRevocationsPerCall);
    if (begin == end || !cursor->answers) break;
    std::vector<std::string> uids;
    for (std::uint64_t position = begin; position < end; ++position)
      uids.push_back(journal->log[position - journal->first].uid);
    const worker::Outcome outcome =
        co_await client_.revoke(cursor->identity.worker_address(), std::move(uids));
    cursor->has_failed = !outcome.ok();
    if (outcome.ok()) {
      cursor->next = std::max(cursor->next, end);
      pause = kRevocationBatchPause;
      advance(journal);
      continue;
    }
    context_.log.warning("Failed to tell an agent of deleted models",
                         {{"pod", cursor->identity.pod_name.str()}, {"error", outcome.message}});
    pause = std::clamp<Duration>(pause * 2, std::chrono::seconds(1), kRevocationRetryMax);
  }
  cursor->is_sending = false;
  co_return Result<>{};
}

}  // namespace dynamod::controllers::model
