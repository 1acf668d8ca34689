// The file is only ever made longer, behind what SQLite has written.
#include "local/apiserver/store/log_room.h"

#include <cstddef>

#include <fcntl.h>
#include <sys/stat.h>

namespace dynamod::apiserver {

namespace {

constexpr off_t kPageBytes = 4096 + 24;  // with what the log says of each
constexpr off_t kAheadMin = off_t{256} << 10;
constexpr std::size_t kStep = std::size_t{1} << 20;
// A few commits now and then do not get that far: the log is emptied when nothing happens, and
// steps would only wear the disk.
constexpr int kPagesMin = 64;

}  // namespace

void LogRoom::make(int pages) {
  if (pages < kPagesMin) return;
  const off_t wanted = pages * kPageBytes + kAheadMin;
  // Asking for its length makes the system write down the time of each later change, and ext4 wait
  // for that in every commit.
  if (end_ >= wanted) return;
  if (!file_.valid()) file_ = UniqueFd(::open(path_.c_str(), O_WRONLY | O_CLOEXEC));
  struct stat facts{};
  if (!file_.valid() || ::fstat(file_.get(), &facts) != 0) return;
  end_ = facts.st_size;
  if (end_ >= wanted) return;
  const std::string zeros(kStep, '\0');
  if (const ssize_t added = ::pwrite(file_.get(), zeros.data(), zeros.size(), end_); added > 0)
    end_ += added;
}

}  // namespace dynamod::apiserver
