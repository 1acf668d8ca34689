// `dynamod check URI`: an adapter fetched and verified as an agent would, without an engine.
#pragma once

#include <optional>
#include <string>

#include "adapter/store.h"
#include "cli/adapters/agent_options.h"

namespace dynamod::cli {

struct CheckFlags {
  std::string uri;
  std::string base_dir;
  std::string engine = "vllm";
  std::string engine_version;
  unsigned rank_max = 0;
  std::string engine_flags;
  bool is_about_adapter = false;  // A flag of add_engine_flags() was given.
  std::string output = "table";
  std::optional<std::string> digest;
  std::optional<std::string> public_key_file;
  std::optional<std::string> ca_file;
  CacheFlags cache;
};

void add_check_flags(Command& command, CheckFlags& flags);
// Those of them that describe the engine and the base model.
void add_engine_flags(Command& command, CheckFlags& flags);
[[nodiscard]] Result<adapter::EngineLimits> checked_engine(const CheckFlags& flags);

// Rewrites one line of standard error until it is cancelled. `clock` outlives it.
[[nodiscard]] Async<> show_progress(Clock* clock, std::shared_ptr<adapter::Watch> watch);

// An Error when the adapter cannot be served: its message is what to do.
[[nodiscard]] Result<> run_check(const CheckFlags& flags, const Env& env);

struct AdapterDoors;

// Reads the model that --base names: a path, or else a repository in the hub's cache or on the hub.
// Returns nothing without the flag. Both arguments outlive the call.
[[nodiscard]] Async<std::optional<adapter::BaseModel>> read_checked_base(AdapterDoors* doors,
                                                                         const CheckFlags* flags);

}  // namespace dynamod::cli
