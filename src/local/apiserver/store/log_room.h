// Room in front of SQLite's write-ahead log. With each commit the log gets longer, and the file
// system has to write its new length down too: one more wait for the disk. So it gets longer in
// steps, by zeros that SQLite writes over and that mean nothing to it after a crash.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "base/system/unique_fd.h"

namespace dynamod::apiserver {

class LogRoom {
 public:
  // Of the database at `path`.
  explicit LogRoom(const std::string& path) : path_(path + "-wal") {}

  // Before a commit, with so many pages in the log. Never fails: without room ahead, or on a full
  // disk, the commit says what is to be said.
  void make(int pages);

  // The log was cut: nothing is known of its length.
  void forget() { end_ = 0; }

 private:
  std::string path_;
  UniqueFd file_;
  std::int64_t end_ = 0;  // the file is at least so long
};

}  // namespace dynamod::apiserver
