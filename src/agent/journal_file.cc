// Appending, compaction and group commit.
#include "agent/journal_file.h"

#include <utility>

namespace dynamod::agent {

namespace {

// The file is rewritten when it has this many lines for each entry, so a rewrite costs less than
// the changes since the last one.
constexpr std::size_t kLinesPerEntryMax = 3;
constexpr std::size_t kSpareLines = 256;

}  // namespace

JournalFile::JournalFile(const Context& context, Storage& storage)
    : log_(context.log),
      storage_(storage),
      errors_(context.metrics.counter("dynamod_agent_journal_errors_total",
                                      "Writes of the agent's journal that failed.")) {}

Async<Journal> JournalFile::load() {
  CO_TRY(const std::string text, co_await storage_.read_journal());
  Result<Journal> journal = decode_journal(text);
  if (!journal && journal.error().kind == Error::Kind::kConflict)
    co_return std::unexpected(std::move(journal).error().within("the agent's journal"));
  if (!journal) {
    log_.warning("The journal is damaged; the sources of loaded adapters are unknown",
                 {{"error", journal.error().message}});
  }
  entries_ = std::move(journal).value_or(Journal());
  co_return entries_;
}

Async<> JournalFile::save(std::string name, JournalEntry entry) {
  const auto known = entries_.find(name);
  if (known == entries_.end() ? !entry.empty() : known->second != entry) {
    if (is_appendable_) pending_ += encode_change(name, entry);
    ++lines_;
    ++changes_;
    if (entry.empty()) {
      entries_.erase(known);
      has_removed_names_ = true;
    } else {
      entries_[name] = std::move(entry);
    }
  }
  if (changes_ == 1) co_return Result<>();  // the file as it was found has this entry
  co_return co_await flush();
}

Async<> JournalFile::flush() {
  const std::uint64_t wanted = changes_;
  while (durable_changes_ < wanted) {
    if (const AsyncMutex::Lock lock = writing_.try_lock()) {
      CO_CHECK(co_await write_pending());
    } else {
      co_await writing_.wait_for_holder();
    }
  }
  co_return Result<>();
}

Async<> JournalFile::compact() {
  if (has_removed_names_) {
    is_appendable_ = false;
    ++changes_;
  }
  return flush();
}

Async<> JournalFile::write_pending() {
  const std::uint64_t included = changes_;
  std::string lines = std::exchange(pending_, {});
  // A cancelled write has taken its lines with it.
  if (std::exchange(attempted_changes_, included) != durable_changes_) is_appendable_ = false;
  Result<> written;
  if (is_appendable_ && lines_ <= entries_.size() * kLinesPerEntryMax + kSpareLines) {
    written = co_await storage_.append_journal(std::move(lines));
  } else {
    is_appendable_ = true;  // changes from now on follow this snapshot
    lines_ = entries_.size();
    has_removed_names_ = false;
    written = co_await storage_.replace_journal(encode_journal(entries_));
  }
  if (written) {
    durable_changes_ = included;
    co_return written;
  }
  is_appendable_ = false;  // the file may end in half a line
  errors_.add();
  log_.error("Could not write the journal; will retry", {{"error", written.error().message}});
  co_return written;
}

}  // namespace dynamod::agent
