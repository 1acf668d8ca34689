// The directory of installed runtimes:
//
//   <name>/                       a virtual environment
//   <name>/dynamod-requirements   written first: dynamod owns this directory
//   <name>/dynamod-runtime.json   written last: the installation is complete
//   <name>/dynamod-bytecode       an empty file: compile_bytecode() has run
//   .downloads/                   uv's cache; kept only after a failure, for the next attempt
//   .trial/                       an environment that proves the packages before a replacement
//   .uv/                          uv, if the machine has none
#pragma once

#include <optional>
#include <string>

#include "base/system/files.h"
#include "local/runtimes/catalog.h"
#include "local/runtimes/tool_runner.h"

namespace dynamod::local {

// $DYNAMOD_RUNTIME_DIR, else dynamod/runtimes in $XDG_DATA_HOME or ~/.local/share.
[[nodiscard]] std::string runtime_root(const Env& env);

struct InstalledRuntime {
  Device device = Device::kCpu;
  bool is_current = true;  // false if this release pins other versions
};

// Callers keep two processes from changing one store at the same time.
class RuntimeStore {
 public:
  // `files` and `folders` outlive the store.
  RuntimeStore(Files& files, Folders& folders, std::string root);

  [[nodiscard]] const std::string& root() const { return root_; }

  // The environment into which uv is installed if the machine has none.
  [[nodiscard]] std::string own_uv() const { return root_ + "/.uv"; }

  [[nodiscard]] std::string directory(std::string_view name) const;
  // The file that exists once the runtime is completely installed.
  [[nodiscard]] std::string marker(std::string_view name) const;
  [[nodiscard]] std::optional<InstalledRuntime> find(std::string_view name) const;
  // The device of the installed runtimes with vLLM, where kVllmRuntime counts first. Empty if
  // neither is installed.
  [[nodiscard]] std::optional<Device> vllm_device() const;
  // What earlier attempts have downloaded.
  [[nodiscard]] std::uint64_t downloaded_bytes() const;

  // Replaces what is installed under the name, which stays until every package is downloaded and
  // matches its hash. After a later error or cancellation the runtime counts as not installed. The
  // next attempt reuses the downloads.
  [[nodiscard]] Async<> install(ToolRunner& tools, RuntimeSpec spec);
  // Writes the bytecode of the modules that an engine imports, once for each installation. An
  // engine does that itself, unless it has PYTHONDONTWRITEBYTECODE or may not write to the runtime.
  // A failure only makes starts slower, so it is ignored.
  [[nodiscard]] Task<> compile_bytecode(ToolRunner* tools, RuntimeSpec spec);
  // Removes the runtime, even if its installation is incomplete, and the downloads. Returns false
  // if it had no directory. Fails with kInvalid for a directory of that name that dynamod did not
  // create.
  [[nodiscard]] Result<bool> remove(std::string_view name);

 private:
  enum class Progress : std::uint8_t { kReported, kSilent };

  Result<bool> remove_environment(std::string_view name);
  Async<> fill_environment(ToolRunner& tools, std::string uv, RuntimeSpec spec,
                           std::string environment, Progress progress);
  Async<std::string> ensure_uv(ToolRunner& tools);

  Files& files_;
  Folders& folders_;
  std::string root_;
};

}  // namespace dynamod::local
