// One write at a time.
#include "agent/journal_file.h"

#include <utility>

#include "base/system/files.h"

namespace dynamod::agent {

Async<Journal> JournalFile::load() {
  auto job = [path = path_] { return make_real_files()->read(path, kJournalSizeMax); };
  const Result<std::string> text = co_await offload(offload_, std::move(job));
  if (!text && text.error().kind == Error::Kind::kNotFound) co_return Journal();
  if (!text) co_return std::unexpected(text.error());
  // It is written whole or not at all; one that cannot be read is of another version.
  co_return decode_journal(*text).value_or(Journal());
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
    auto job = [path = path_, text = encode_journal(journal)] {
      return make_real_files()->write(path, text);
    };
    const Result<> written = co_await offload(offload_, std::move(job));
    saving_ = false;
    if (written) saved_ = now;
    ended_.notify_all();
    if (!written) co_return written;
  }
  co_return Result<>();
}

}  // namespace dynamod::agent
