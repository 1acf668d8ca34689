// Runs the programs that install packages and download models, and reports their progress.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/system/env.h"
#include "base/system/folders.h"
#include "base/system/offload.h"
#include "base/system/processes.h"

namespace dynamod::local {

// A step that fills a directory.
struct Download {
  std::string label = {};
  std::string directory = {};
  std::uint64_t size_bytes = 0;  // expected
};

class DownloadObserver {
 public:
  virtual ~DownloadObserver() = default;
  // `done_bytes` stays below the expected size until the download has succeeded.
  virtual void progress(const Download& download, std::uint64_t done_bytes) = 0;
};

class ToolRunner {
 public:
  // All outlive the runner.
  struct Services {
    Clock& clock;
    Offload& offload;
    Processes& processes;
    Folders& folders;
    const Env& env;  // passed on, so that the user's index, proxy and CA settings apply
    DownloadObserver& observer;
  };

  explicit ToolRunner(Services services) : services_(services) {}

  // Error kNotFound if the program does not exist, kUnavailable with the end of its error output if
  // it fails. Credentials in URLs are redacted. Cancelling kills the program.
  [[nodiscard]] Async<> run(std::vector<std::string> arguments);
  // The same, while the size of the download's directory goes to the observer.
  [[nodiscard]] Async<> download(std::vector<std::string> arguments, Download download);

 private:
  Services services_;
};

}  // namespace dynamod::local
