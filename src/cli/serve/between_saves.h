// Checks an adapter whose trainer saves so often that its files never settle. A check may take
// longer than the pause between two saves, so it reads a copy that was made in one.
#pragma once

#include <optional>
#include <string>

#include "base/system/offload.h"
#include "cli/serve/adapter_checker.h"
#include "local/serve/adapter_search.h"

namespace dynamod::cli {

class BetweenSaves {
 public:
  // All outlive it. The copy is made in `data_dir`.
  BetweenSaves(Clock& clock, Offload& pool, AdapterChecker& checker, const std::string& data_dir)
      : clock_(clock), pool_(pool), checker_(checker), copy_path_(data_dir + "/serve/copy") {}

  // Sets the stamp of `adapter` to that of the files that were checked. Returns nothing if no copy
  // succeeded within a few seconds. Errors are those of AdapterChecker::check().
  [[nodiscard]] Async<std::optional<CheckedAdapter>> check(serve::FoundAdapter* adapter);

 private:
  Async<std::string> copy_in_pause(std::string path);

  Clock& clock_;
  Offload& pool_;
  AdapterChecker& checker_;
  std::string copy_path_;
};

}  // namespace dynamod::cli
