// Checks adapters as the agents will. It has its own thread, because a store waits for the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "adapter/verify/judge.h"
#include "base/system/env.h"
#include "base/system/loop_thread.h"

namespace dynamod::cli {

struct CheckedAdapter {
  unsigned rank = 0;                       // The engine must allow this rank.
  std::string digest = {};                 // "sha256:..."; "" without CheckDepth::kWeights
  std::vector<std::string> notes = {};     // They do not repeat the warnings.
  std::set<std::string> targets = {};      // its modules, as --lora-target-modules names them
  std::vector<std::string> warnings = {};  // why it will not answer as it was trained
};

enum class CheckDepth : std::uint8_t {
  kHeader,  // the config, and the names and shapes of the tensors
  // Their values are checked too. The files stay in the cache, where the agents find them.
  kWeights,
};

class AdapterChecker {
 public:
  // `env` outlives the checker.
  AdapterChecker(const Env& env, std::string cache_dir, adapter::Expected expected);
  ~AdapterChecker();

  // The other calls do this by themselves, but then two of them must not be the first at once.
  [[nodiscard]] Async<> start();

  // See adapter::Source::sample_below().
  [[nodiscard]] Async<std::vector<std::string>> sample(std::string uri);

  // The error says what is wrong with the adapter or its source, and the fix.
  [[nodiscard]] Async<CheckedAdapter> check(std::string uri, CheckDepth depth);

  // Required before destruction.
  Task<> stop();

 private:
  struct Parts;

  Async<> open();
  Async<> release(std::string digest);
  Async<> close();

  const Env& env_;
  std::string cache_dir_;
  adapter::Expected expected_;
  base::LoopThread thread_;
  std::unique_ptr<Parts> parts_;  // created and destroyed on the thread
};

}  // namespace dynamod::cli
