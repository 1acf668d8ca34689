// Finds out at the start of `dynamod serve` which ranks its folders and runs have. It reads the
// headers of a sample, for a few seconds at most. An adapter that it misses costs one restart.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "base/async.h"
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
  std::string suspect = {};  // It is read first: the URI of the adapter that has last needed more.
  // These describe the adapters that have passed, and whose rank is at most serve::kLaterRankMax.
  std::size_t adapters = 0;
  AdapterNeeds needs = {};

  // Returns a sentence for the user.
  [[nodiscard]] std::string text() const;
};

// Returns those of --adapters-from, --publish-from and --watch. `suspect` is an adapter's name, or
// "".
[[nodiscard]] std::vector<SurveyedSource> unattended_sources(
    const ServeOptions& options, const std::vector<serve::AdapterArgument>& arguments,
    const std::string& suspect);

class RankSurvey {
 public:
  // `doors` and `checker` outlive the object.
  RankSurvey(ProcessDoors& doors, AdapterChecker& checker, std::vector<SurveyedSource> sources)
      : clock_(*doors.clock),
        checker_(checker),
        sources_(std::move(sources)),
        tasks_(doors.executor) {}

  // Returns what the sources have. One that cannot be listed or read is empty.
  [[nodiscard]] Task<std::vector<SurveyedSource>> run();

  // Required if run() was cancelled.
  Task<> stop() { return tasks_.stop(); }

 private:
  Clock& clock_;
  AdapterChecker& checker_;
  std::vector<SurveyedSource> sources_;
  TaskGroup tasks_;
};

}  // namespace dynamod::cli
