#include "gateway/routing/affinity_index.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace dynamod::gateway {

namespace {

// Calls `visit` with the affinity of each worker in a mask of WorkerSets.
template <class Visit>
void for_each_in(std::uint64_t mask, std::size_t group, std::span<Candidate> workers, Visit visit) {
  for (; mask != 0; mask &= mask - 1) {
    const auto offset = static_cast<std::size_t>(std::countr_zero(mask));
    const WorkerId id = (group * WorkerSets::kGroupSize) + offset;
    if (id < workers.size()) visit(workers[id].affinity);
  }
}

}  // namespace

// The agent decides which blocks to forget, so that its stream carries a block when it enters the
// cache and when it leaves, and not with each turn of a conversation.
void AffinityIndex::apply(WorkerId id, const placement::HoldingsUpdate& update) {
  if (update.is_snapshot) reported_blocks_.clear(id);
  // This update may have been on its way when the latest requests arrived.
  keep_last_sent(id, std::exchange(known(id).sent_since_update, 0));
  const placement::WorkReport& work = update.work;
  for (const std::uint64_t key : work.blocks.removed) reported_blocks_.remove(id, key);
  for (const std::uint64_t key : work.blocks.added) {
    if (reported_blocks_.count(id) < placement::kCachedBlocksMax) reported_blocks_.add(id, key);
  }
  // A snapshot removes no files: a restarted agent does not know what its disk has.
  for (const std::uint64_t key : work.files.removed) {
    if (known(id).files.erase(key)) files_.remove(id, key);
  }
  for (const std::uint64_t key : work.files.added) add_files(id, key);
  for (const std::uint64_t key : work.sessions) sessions_.put(key, id);
}

void AffinityIndex::note_eviction(WorkerId id, const placement::Version& version) {
  add_files(id, placement::files_key(version));
}

void AffinityIndex::note_request(WorkerId id, const placement::Prompt& prompt,
                                 const placement::Version& version) {
  if (prompt.session == 0 && prompt.blocks.empty()) return;
  const placement::PromptScope scope(version);
  if (prompt.session != 0) sessions_.put(scope.key_of(prompt.session), id);
  Known& worker = known(id);
  // An agent forgets a prompt's end before its start, so the reported blocks are the first ones.
  const auto blocks =
      std::span(prompt.blocks).first(std::min(prompt.blocks.size(), kUnreportedBlocksMax));
  const auto unreported = std::ranges::partition_point(blocks, [&](std::uint64_t block) {
    const auto holders = reported_blocks_.mask(id / WorkerSets::kGroupSize, scope.key_of(block));
    return ((holders >> (id % WorkerSets::kGroupSize)) & 1U) != 0;
  });
  // Touching the blocks in reverse order makes the gateway forget a prompt's end first too.
  for (auto block = blocks.end(); block != unreported;) {
    const std::uint64_t key = scope.key_of(*--block);
    if (worker.sent.touch(key)) sent_blocks_.add(id, key);
    ++worker.sent_since_update;
  }
  keep_last_sent(id, kUnreportedBlocksMax);
}

void AffinityIndex::forget(WorkerId id) {
  reported_blocks_.clear(id);
  sent_blocks_.clear(id);
  files_.clear(id);
  known(id) = {};
  sessions_.erase_if([id](std::uint64_t /*key*/, WorkerId last) { return last == id; });
}

void AffinityIndex::look_up(const placement::Prompt& prompt, const placement::Version& version,
                            std::span<Candidate> workers) const {
  const std::uint64_t files = placement::files_key(version);
  const placement::PromptScope scope(version);
  for (std::size_t group = 0; group * WorkerSets::kGroupSize < workers.size(); ++group) {
    for_each_in(files_.mask(group, files), group, workers,
                [](Affinity& one) { one.presence = Presence::kOnDisk; });
    match_blocks(prompt, scope, group, workers);
  }
  if (prompt.session == 0) return;
  const WorkerId* last = sessions_.peek(scope.key_of(prompt.session));
  if (last != nullptr && *last < workers.size()) workers[*last].affinity.bonus = kSessionBonus;
}

std::size_t AffinityIndex::size() const {
  std::size_t keys = sessions_.size();
  for (WorkerId id = 0; id < workers_.size(); ++id) {
    keys += reported_blocks_.count(id) + sent_blocks_.count(id) + files_.count(id);
  }
  return keys;
}

AffinityIndex::Known& AffinityIndex::known(WorkerId id) {
  if (id >= workers_.size()) workers_.resize(id + 1);
  return workers_[id];
}

void AffinityIndex::add_files(WorkerId id, std::uint64_t key) {
  placement::RecentKeys& files = known(id).files;
  if (files.touch(key)) files_.add(id, key);
  if (files.size() > placement::kCachedFilesMax) files_.remove(id, files.take_oldest());
}

void AffinityIndex::keep_last_sent(WorkerId id, std::size_t count) {
  placement::RecentKeys& sent = known(id).sent;
  while (sent.size() > count) sent_blocks_.remove(id, sent.take_oldest());
}

// A worker's match ends at the first block that it lacks.
void AffinityIndex::match_blocks(const placement::Prompt& prompt,
                                 const placement::PromptScope& scope, std::size_t group,
                                 std::span<Candidate> workers) const {
  std::uint64_t matching = UINT64_MAX;
  for (std::size_t count = 0; matching != 0; ++count) {
    std::uint64_t holders = 0;
    if (count < prompt.blocks.size()) {
      const std::uint64_t key = scope.key_of(prompt.blocks[count]);
      holders = reported_blocks_.mask(group, key);
      if ((matching & ~holders) != 0) holders |= sent_blocks_.mask(group, key);
    }
    const auto bytes = static_cast<std::uint32_t>(count * placement::kBlockBytes);
    for_each_in(count == 0 ? 0 : matching & ~holders, group, workers,
                [bytes](Affinity& one) { one.cached_bytes = bytes; });
    matching &= holders;
  }
}

}  // namespace dynamod::gateway
