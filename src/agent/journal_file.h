// The journal on disk. A change costs one appended line, however many adapters there are. Changes
// that arrive during a write share the next one.
#pragma once

#include <cstdint>
#include <string>

#include "agent/journal.h"
#include "agent/storage.h"
#include "base/async_mutex.h"
#include "base/context.h"

namespace dynamod::agent {

class JournalFile {
 public:
  // `storage` outlives the file.
  JournalFile(const Context& context, Storage& storage);

  // A damaged file counts as empty, with a warning: the engine's list says what it holds.
  [[nodiscard]] Async<Journal> load();

  // Returns when this entry and all earlier ones are durable. After an error, which is also logged
  // and counted, they stay pending for the next save() or flush().
  [[nodiscard]] Async<> save(std::string name, JournalEntry entry);
  [[nodiscard]] Async<> flush();
  // As flush(), and rewrites the file if it still has lines of a name that was removed.
  [[nodiscard]] Async<> compact();

 private:
  Async<> write_pending();

  Log& log_;
  Storage& storage_;
  CounterMetric errors_;
  Journal entries_;
  std::string pending_;         // lines that are not in the file yet
  std::size_t lines_ = 0;       // of the file, with the pending ones
  bool is_appendable_ = false;  // false until this process has written it whole, and after an error
  // The file as it was found counts as the first change, so flush() migrates it.
  std::uint64_t changes_ = 1;
  std::uint64_t durable_changes_ = 0;
  std::uint64_t attempted_changes_ = 0;  // those of the last write that began
  bool has_removed_names_ = false;
  AsyncMutex writing_;
};

}  // namespace dynamod::agent
