// The real dependencies of the runtime store, and its progress on a terminal or in a pipe. Shared
// by `dynamod runtime`, `demo` and `up`.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/system/process_doors.h"
#include "base/system/unique_fd.h"
#include "local/demo/capacity.h"
#include "local/runtimes/runtime_images.h"
#include "local/up/device_choice.h"
#include "local/up/engine_start.h"

namespace dynamod::cli {

// `directory` need not exist yet.
[[nodiscard]] local::DiskNeed disk_need(const std::string& directory, std::uint64_t needed_bytes);

// Error kUnavailable names a system library that the runtime needs and this machine lacks, and the
// package that has it.
[[nodiscard]] Result<> check_system_libraries(const local::RuntimeSpec& spec);

// A bar on a terminal; in a pipe, one line for each tenth.
class ProgressPrinter final : public local::DownloadObserver {
 public:
  void progress(const local::Download& download, std::uint64_t done_bytes) override;
  // Ends the line of an unfinished bar.
  void end_line();

 private:
  bool line_is_open_ = false;
  std::uint64_t printed_tenths_ = 0;
};

class RuntimeTools {
 public:
  // `doors` and `env` outlive the object. `gpus` saves look_for_gpus() from asking again.
  RuntimeTools(ProcessDoors& doors, const Env& env, std::optional<Gpus> gpus = {});

  ~RuntimeTools() { printer_.end_line(); }

  [[nodiscard]] Folders& folders() { return *folders_; }

  [[nodiscard]] local::RuntimeStore& store() { return store_; }

  [[nodiscard]] local::ToolRunner& runner() { return runner_; }

  void end_line() { printer_.end_line(); }

  // Asks the driver, the first time that it is called. The members below need it.
  [[nodiscard]] Async<> look_for_gpus();

  [[nodiscard]] const Gpus& gpus() const { return gpus_.value(); }

  [[nodiscard]] local::Hardware hardware() const;
  // The machine as an engine with this process's variables would find it.
  [[nodiscard]] Task<EngineMachine> measure(local::Device device);
  // The variant of the runtime `name` for this machine. It prints the device, the reason and any
  // warning; see choose_device().
  [[nodiscard]] Result<local::RuntimeSpec> choose(std::string_view name,
                                                  std::optional<local::Device> fixed,
                                                  UnusableGpus unusable) const;
  // The same, except that an installed runtime keeps its device, which may be the user's choice.
  [[nodiscard]] Result<local::RuntimeSpec> choose(std::string_view name,
                                                  UnusableGpus unusable) const;

  // Collects what choose() would print in `notes`, until it is called with null.
  void collect_notes(std::vector<std::string>* notes) { notes_ = notes; }

  // Whether `spec` is installed with this release's pins.
  [[nodiscard]] bool has(const local::RuntimeSpec& spec) const;
  // What installing `spec` would still have to download; 0 if it is installed.
  [[nodiscard]] std::uint64_t missing_bytes(const local::RuntimeSpec& spec) const;
  // "runtime vllm (...): 5.7 GB of Python packages, into DIRECTORY"
  [[nodiscard]] std::string download_text(const local::RuntimeSpec& spec) const;

  // Both fail at once if another process is changing the store.
  [[nodiscard]] Async<> install(local::RuntimeSpec spec);
  [[nodiscard]] Result<bool> remove(std::string_view name);

 private:
  Result<UniqueFd> lock();
  void note(std::string line) const;

  const Env& env_;
  const Files& files_;
  std::optional<Gpus> gpus_;
  std::vector<std::string>* notes_ = nullptr;
  std::unique_ptr<Folders> folders_;
  std::unique_ptr<Processes> processes_;
  ProgressPrinter printer_;
  std::unique_ptr<Offload> offload_;
  local::RuntimeStore store_;
  local::ToolRunner runner_;
};

}  // namespace dynamod::cli
