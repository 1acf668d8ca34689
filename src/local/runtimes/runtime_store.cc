// Installs with uv.
#include "local/runtimes/runtime_store.h"

#include <ranges>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/text/hash.h"
#include "local/bundle/bundle.h"
#include "local/runtimes/cpu_correction.h"

namespace dynamod::local {

namespace {

constexpr int kMarkerFormat = 1;
constexpr const char* kRequirementsFile = "/dynamod-requirements";
constexpr const char* kBytecodeFile = "/dynamod-bytecode";
constexpr const char* kDownloads = "/.downloads";
constexpr const char* kTrial = "/.trial";

using Words = std::vector<std::string>;

// Identifies a runtime by its versions. The hashes are left out, so that a runtime stays current
// between this release and those whose lists had none.
std::string versions_digest(std::string_view requirements) {
  std::string versions;
  for (const auto range : std::views::split(requirements, '\n')) {
    const std::string_view line(range.begin(), range.end());
    const std::string_view package = line.substr(0, line.find(' '));
    if (!package.empty()) versions.append(package).append("\n");
  }
  return sha256_hex(versions);
}

}  // namespace

std::string runtime_root(const Env& env) {
  const std::string data = env.get("XDG_DATA_HOME", env.get("HOME", "/root") + "/.local/share");
  return env.get("DYNAMOD_RUNTIME_DIR", data + "/dynamod/runtimes");
}

RuntimeStore::RuntimeStore(Files& files, Folders& folders, std::string root)
    : files_(files), folders_(folders), root_(std::move(root)) {}

std::string RuntimeStore::directory(std::string_view name) const {
  return fmt::format("{}/{}", root_, name);
}

std::string RuntimeStore::marker(std::string_view name) const {
  return directory(name) + "/dynamod-runtime.json";
}

std::optional<InstalledRuntime> RuntimeStore::find(std::string_view name) const {
  const auto record = decode_json(files_.read(marker(name)).value_or(""));
  if (!record) return std::nullopt;
  const Device device =
      string_at(*record, "device") == to_string(Device::kCuda) ? Device::kCuda : Device::kCpu;
  const std::string pins = versions_digest(runtime_spec(name, device).requirements);
  return InstalledRuntime{device, string_at(*record, "requirements") == pins};
}

std::optional<Device> RuntimeStore::vllm_device() const {
  auto installed = find(kVllmRuntime);
  if (!installed) installed = find(kServeRuntime);
  return installed ? std::optional(installed->device) : std::nullopt;
}

std::uint64_t RuntimeStore::downloaded_bytes() const {
  return folders_.size_bytes(root_ + kDownloads);
}

Async<> RuntimeStore::install(ToolRunner& tools, RuntimeSpec spec) {
  CO_CHECK(folders_.make(root_));
  CO_TRY(const std::string uv, co_await ensure_uv(tools));
  const std::string environment = directory(spec.name);
  const bool replaces = find(spec.name).has_value();
  if (replaces) {
    // A virtual environment cannot be renamed, so it is made twice, the second time from the cache.
    const std::string trial = root_ + kTrial;
    CO_CHECK(folders_.remove(trial));
    const Result<> tried = co_await fill_environment(tools, uv, spec, trial, Progress::kReported);
    CO_CHECK(folders_.remove(trial));
    CO_CHECK(tried);
  }
  CO_CHECK(remove_environment(spec.name));
  const Progress progress = replaces ? Progress::kSilent : Progress::kReported;
  CO_CHECK(co_await fill_environment(tools, uv, spec, environment, progress));
  const std::string python = environment + "/bin/python";
  const Words set_up{python, "-c", std::string(spec.setup_script)};
  if (!spec.setup_script.empty()) CO_CHECK(co_await tools.run(set_up));
  if (spec.needs_cpu_correction) CO_CHECK(add_cpu_correction(files_, folders_, environment));

  const json::object record{{"format", kMarkerFormat},
                            {"device", to_string(spec.device)},
                            {"requirements", versions_digest(spec.requirements)}};
  CO_CHECK(files_.write(marker(spec.name), encode_json(record) + "\n"));
  co_return folders_.remove(root_ + kDownloads);
}

// uv checks every download against its hash before it installs the first package.
Async<> RuntimeStore::fill_environment(ToolRunner& tools, std::string uv, RuntimeSpec spec,
                                       std::string environment, Progress progress) {
  const std::string requirements = environment + kRequirementsFile;
  const std::string python = environment + "/bin/python";
  // The cache is on the same file system, so uv links its files instead of copying them.
  const std::string cache = root_ + kDownloads;
  CO_CHECK(folders_.make(environment));
  CO_CHECK(files_.write(requirements, spec.requirements));

  const Words create{uv,         "venv",         "--quiet",     "--no-project", "--allow-existing",
                     "--python", kPythonVersion, "--cache-dir", cache,          environment};
  CO_CHECK(co_await tools.run(create));
  const Words check{python, "-c", std::string(spec.check_script)};
  if (!spec.check_script.empty()) CO_CHECK(co_await tools.run(check));
  const Words install{
      uv,         "pip",  "install",     "--quiet", "--no-deps",     "--require-hashes",
      "--python", python, "--cache-dir", cache,     "--requirement", requirements};
  if (progress == Progress::kSilent) co_return co_await tools.run(install);
  const Download packages{fmt::format("runtime {}", spec.name), cache, spec.size_bytes};
  co_return co_await tools.download(install, packages);
}

Task<> RuntimeStore::compile_bytecode(ToolRunner* tools, RuntimeSpec spec) {
  const std::string environment = directory(spec.name);
  const std::string record = environment + kBytecodeFile;
  if (spec.first_imports.empty() || files_.exists(record)) co_return;
  // This saves the imports in a runtime that cannot be written.
  if (!files_.write(record, "") || !folders_.remove(record)) co_return;
  // In isolated mode, Python ignores PYTHONDONTWRITEBYTECODE.
  const Words command{environment + "/bin/python", "-I", "-c", std::string(spec.first_imports)};
  const Result<> imported = co_await tools->run(command);
  if (imported) std::ignore = files_.write(record, "");
}

Result<bool> RuntimeStore::remove(std::string_view name) {
  TRY(const bool existed, remove_environment(name));
  CHECK_OK(folders_.remove(root_ + kTrial));
  CHECK_OK(folders_.remove(root_ + kDownloads));
  return existed;
}

// Deletes the marker first and the proof of ownership last, so that it is safe to interrupt.
Result<bool> RuntimeStore::remove_environment(std::string_view name) {
  const std::string environment = directory(name);
  if (!folders_.status(environment)) return false;
  TRY(const Words entries, folders_.list(environment));
  if (!entries.empty() && !files_.exists(environment + kRequirementsFile)) {
    return fail(Error::Kind::kInvalid, environment +
                                           " was not created by dynamod: move it away, or set "
                                           "DYNAMOD_RUNTIME_DIR to another directory");
  }
  CHECK_OK(folders_.remove(marker(name)));
  for (const std::string& entry : entries) {
    if ("/" + entry != kRequirementsFile) CHECK_OK(folders_.remove(environment + "/" + entry));
  }
  CHECK_OK(folders_.remove(environment));
  return true;
}

Async<std::string> RuntimeStore::ensure_uv(ToolRunner& tools) {
  const std::string own = own_uv();
  const Words programs{"uv", own + "/bin/uv"};
  for (const std::string& program : programs) {
    const Words probe{program, "--version"};
    const Result<> works = co_await tools.run(probe);
    if (works) co_return program;
  }
  const Words create{"python3", "-m", "venv", "--clear", own};
  const std::string requirements = own + kRequirementsFile;
  const Words install{own + "/bin/python", "-m",        "pip",
                      "install",           "--quiet",   "--require-hashes",
                      "--requirement",     requirements};
  Result<> made = co_await tools.run(create);
  if (made) made = files_.write(requirements, bundled_file("src/local/runtimes/pins/uv.txt"));
  if (made) made = co_await tools.run(install);
  if (made) co_return programs.back();
  co_return fail(Error::Kind::kUnavailable,
                 fmt::format("uv is not on PATH and could not be fetched ({}). Install uv, or "
                             "Python with its venv module (Debian: python3-venv)",
                             made.error().message));
}

}  // namespace dynamod::local
