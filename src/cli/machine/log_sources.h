// The logs in a data directory. They are read from their files, so nothing needs to be running.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/system/files.h"
#include "base/system/folders.h"

namespace dynamod::cli {

// One run of a container.
struct LogSource {
  std::string part = {};    // "engine", "agent", "gateway", or else the container's name
  std::string pod = {};     // The name has no namespace.
  std::string folder = {};  // these two as in node::PodLogReader::Source
  std::string prefix = {};
  std::int64_t attempt = 0;
};

// Engines come last, and the runs of one container are in their order.
[[nodiscard]] std::vector<LogSource> find_log_sources(const Files& files, const Folders& folders,
                                                      const std::string& data_dir);

// Reads a plain log that is started again when it is full.
class PlainLogReader {
 public:
  // `folders` outlive it. It begins with the last `tail_lines` lines, at most 16 MiB.
  PlainLogReader(const Folders& folders, std::string path, std::int64_t tail_lines);

  // The whole lines that were added since the last call.
  [[nodiscard]] std::string rest();

 private:
  const Folders& folders_;
  std::string path_;
  std::uint64_t offset_ = 0;
};

}  // namespace dynamod::cli
