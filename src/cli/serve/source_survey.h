// Finds out at the start of `dynamod serve` which modules its folders and runs have. It
// reads the headers of a sample, for a few seconds at most. An adapter that it misses costs one
// restart.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "adapter/cache/room_request.h"
#include "base/async.h"
#include "base/broadcast.h"
#include "base/system/process_doors.h"
#include "base/task_group.h"
#include "cli/serve/adapter_checker.h"
#include "cli/serve/adapter_intake.h"
#include "cli/serve/serve_options.h"
#include "local/serve/adapter_search.h"

namespace dynamod::cli {

// A place from which adapters arrive unattended.
struct SurveyedSource {
  std::string uri = {};
  std::vector<std::string> suspects = {};  // These URIs are read first.
  AdapterNeeds needs = {};                 // It describes the adapters that have passed.
};

// Returns those of --adapters-from, --publish-from and --watch. The adapters that have needed more
// room in earlier runs are their suspects.
[[nodiscard]] std::vector<SurveyedSource> unattended_sources(
    const ServeOptions& options, const std::vector<serve::AdapterArgument>& arguments,
    const std::vector<adapter::RoomRequest>& earlier);

class SourceSurvey {
 public:
  // `doors` and `checker` outlive the object. An adapter above `rank_max` does not count.
  SourceSurvey(ProcessDoors& doors, AdapterChecker& checker, std::vector<SurveyedSource> sources,
               unsigned rank_max)
      : clock_(*doors.clock),
        checker_(checker),
        sources_(std::move(sources)),
        rank_max_(rank_max),
        tasks_(doors.executor) {}

  // Returns what the sources have. One that cannot be listed or read is empty.
  [[nodiscard]] Task<std::vector<SurveyedSource>> run();

  // Required if run() was cancelled.
  Task<> stop() { return tasks_.stop(); }

 private:
  using Sample = std::shared_ptr<std::vector<std::string>>;

  Async<> survey_source(SurveyedSource* source);
  Async<> read_sample(Sample uris, SurveyedSource* source);

  Clock& clock_;
  AdapterChecker& checker_;
  std::vector<SurveyedSource> sources_;
  unsigned rank_max_;
  std::size_t finished_readers_ = 0;
  Broadcast changed_;
  TaskGroup tasks_;
};

}  // namespace dynamod::cli
