// The lock of the store, the machine's hardware and disks, and the progress bar.
#include "local/up/runtime_tools.h"

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <system_error>
#include <thread>
#include <utility>

#include <dlfcn.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <gnu/libc-version.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/text/ascii.h"
#include "local/up/engine_facts.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr std::uint64_t kBarColumns = 20;

std::size_t terminal_columns() {
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

bool is_runnable(const std::string& program, const Env& env) {
  if (program.contains('/')) return ::access(program.c_str(), X_OK) == 0;
  const std::string path = env.get("PATH", "/usr/bin:/bin");
  return std::ranges::any_of(std::views::split(path, ':'), [&](const auto& directory) {
    return is_runnable(std::string(directory.begin(), directory.end()) + "/" + program, env);
  });
}

// The compiler is looked up as in Triton's runtime/build.py.
GpuMachine gpu_machine(const Gpus& gpus, const Env& env) {
  const std::string compiler = env.get("CC");
  const std::string compatibility = lower(env.get("VLLM_ENABLE_CUDA_COMPATIBILITY"));
  return {.gpus = gpus,
          .has_c_compiler = compiler.empty() ? is_runnable("gcc", env) || is_runnable("clang", env)
                                             : is_runnable(compiler, env),
          .has_forward_compatibility = compatibility == "1" || compatibility == "true" ||
                                       env.get("LD_LIBRARY_PATH").contains("/compat")};
}

}  // namespace

local::DiskNeed disk_need(const std::string& directory, std::uint64_t needed_bytes) {
  std::error_code error;
  std::filesystem::path existing = std::filesystem::absolute(directory);
  while (existing.has_relative_path() && !std::filesystem::exists(existing, error))
    existing = existing.parent_path();
  // An unknown size is the largest number, which lets the download find out.
  return {directory, needed_bytes, std::filesystem::space(existing, error).available};
}

// Asks the dynamic loader, which searches as it will for the pods: they inherit LD_LIBRARY_PATH.
Result<> check_system_libraries(const local::RuntimeSpec& spec) {
  if (spec.name != local::kVllmRuntime || spec.device != local::Device::kCpu) return {};
  if (void* const library = ::dlopen("libnuma.so.1", RTLD_LAZY | RTLD_LOCAL)) {
    ::dlclose(library);
    return {};
  }
  return fail(Error::Kind::kUnavailable,
              fmt::format("vLLM on CPUs needs libnuma.so.1: install the package libnuma1 (Debian, "
                          "Ubuntu) or numactl-libs (Fedora, RHEL). The loader says: {}",
                          ::dlerror()));
}

void ProgressPrinter::progress(const local::Download& download, std::uint64_t done_bytes) {
  const std::string amounts = size_text(done_bytes) + " of " + size_text(download.size_bytes);
  if (::isatty(STDOUT_FILENO) != 1) {
    const std::uint64_t tenths = done_bytes * 10 / download.size_bytes;
    if (std::exchange(printed_tenths_, tenths) < tenths)
      print_line(download.label + ": " + amounts);
    return;
  }
  const std::string bar(done_bytes * kBarColumns / download.size_bytes, '#');
  // A line that wraps could not be overwritten, so the label gives way.
  const std::string gauge = fmt::format(" [{:<{}}] {}", bar, kBarColumns, amounts);
  const std::size_t columns = terminal_columns() - 1;
  const std::string label = download.label.substr(0, columns - std::min(columns, gauge.size()));
  (void)write_output("\r\x1b[K" + (label + gauge).substr(0, columns));
  line_is_open_ = true;
  if (done_bytes == download.size_bytes) end_line();
}

void ProgressPrinter::end_line() {
  if (std::exchange(line_is_open_, false)) print_line("");
}

RuntimeTools::RuntimeTools(ProcessDoors& doors, const Env& env, std::optional<Gpus> gpus)
    : env_(env),
      files_(*doors.files),
      gpus_(std::move(gpus)),
      folders_(make_real_folders()),
      processes_(make_real_processes(doors.executor, *doors.clock)),
      offload_(make_thread_offload(doors.executor, 1)),
      // The root is absolute, since pods have their own working directories.
      store_(*doors.files, *folders_, std::filesystem::absolute(local::runtime_root(env))),
      runner_({*doors.clock, *offload_, *processes_, *folders_, env, printer_}) {}

Async<> RuntimeTools::look_for_gpus() {
  if (!gpus_) gpus_ = co_await find_gpus(processes_.get(), folders_.get(), env_);
  co_return Result<>();
}

local::Hardware RuntimeTools::hardware() const {
  return {.cpus = std::thread::hardware_concurrency(),
          .gpus = static_cast<int>(gpus().visible.size())};
}

Task<EngineMachine> RuntimeTools::measure(local::Device device) {
  const MachineProbes probes{processes_.get(), &files_, folders_.get()};
  EnginePlace place{.device = device, .gpus = gpus(), .variables = env_.all()};
  co_return co_await measure_engine_machine(probes, std::move(place));
}

Result<local::RuntimeSpec> RuntimeTools::choose(std::string_view name,
                                                std::optional<local::Device> fixed,
                                                UnusableGpus unusable) const {
  if (name == local::kDynamoRuntime) return local::runtime_spec(name, local::Device::kCpu);
  TRY(const DeviceChoice choice, choose_device(gpu_machine(gpus(), env_), fixed, unusable));
  note(choice.line);
  const local::RuntimeSpec spec = local::runtime_spec(name, choice.device);
  const std::string warning = glibc_warning(::gnu_get_libc_version());
  if (!warning.empty() && !has(spec)) note(warning);
  return spec;
}

Result<local::RuntimeSpec> RuntimeTools::choose(std::string_view name,
                                                UnusableGpus unusable) const {
  const auto installed = store_.find(name);
  return choose(name, installed ? std::optional(installed->device) : std::nullopt, unusable);
}

void RuntimeTools::note(std::string line) const {
  if (notes_ == nullptr) return print_line(line);
  notes_->push_back(std::move(line));
}

bool RuntimeTools::has(const local::RuntimeSpec& spec) const {
  const auto installed = store_.find(spec.name);
  return installed && installed->is_current && installed->device == spec.device;
}

std::uint64_t RuntimeTools::missing_bytes(const local::RuntimeSpec& spec) const {
  return has(spec) ? 0 : spec.size_bytes - std::min(spec.size_bytes, store_.downloaded_bytes());
}

std::string RuntimeTools::download_text(const local::RuntimeSpec& spec) const {
  return fmt::format("runtime {} ({}): {} of Python packages, into {}{}{}", spec.name,
                     spec.description, size_text(spec.size_bytes), store_.directory(spec.name),
                     spec.notice.empty() ? "" : "\n    ", spec.notice);
}

Async<> RuntimeTools::install(local::RuntimeSpec spec) {
  CO_TRY(const UniqueFd held, lock());
  Result<> installed = co_await store_.install(runner_, spec);
  end_line();
  if (installed) co_return installed;
  if (installed.error().kind == Error::Kind::kUnavailable)
    installed.error().message += "\nonce that is fixed, the same command resumes the download";
  co_return std::unexpected(
      std::move(installed).error().within(fmt::format("install runtime {}", spec.name)));
}

Result<bool> RuntimeTools::remove(std::string_view name) {
  if (!folders_->status(store_.root())) return false;
  TRY(const UniqueFd held, lock());
  return store_.remove(name);
}

Result<UniqueFd> RuntimeTools::lock() {
  constexpr const char* kElsewhere = "; DYNAMOD_RUNTIME_DIR names another directory for runtimes";
  if (const Result<> made = folders_->make(store_.root()); !made)
    return fail(made.error().kind, made.error().message + kElsewhere);
  UniqueFd directory(::open(store_.root().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.valid() && ::access(store_.root().c_str(), W_OK) == 0 &&
      ::flock(directory.get(), LOCK_EX | LOCK_NB) == 0)
    return directory;
  const std::string cause = errno == EWOULDBLOCK
                                ? "another dynamod is changing it; try again when that has finished"
                                : std::generic_category().message(errno) + kElsewhere;
  return fail(Error::Kind::kUnavailable, store_.root() + ": " + cause);
}

}  // namespace dynamod::cli
