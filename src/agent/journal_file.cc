// One write at a time.
#include "agent/journal_file.h"

#include <utility>

#include "base/system/files.h"

namespace dynamod::agent {

Async<Journal> JournalFile::load() {
  CO_TRY(const std::string text, co_await storage_.read_journal());
  // It is written whole or not at all; one that cannot be read is of another version.
  co_return decode_journal(text).value_or(Journal());
}

Async<> JournalFile::save(const Journal& journal) {
  const std::uint64_t mine = ++wanted_;
  while (saved_ < mine) {
    if (saving_) {
      co_await ended_.wait();
      continue;
    }
    saving_ = true;
    const std::uint64_t now = wanted_;
    const Result<> written = co_await storage_.replace_journal(encode_journal(journal));
    saving_ = false;
    if (written) saved_ = now;
    ended_.notify_all();
    if (!written) co_return written;
  }
  co_return Result<>();
}

}  // namespace dynamod::agent
