// Asks nvidia-smi rather than loading the driver's library, whose calls can hang without a limit.
#include "local/up/gpus.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <ranges>
#include <set>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

// Without persistence mode, the driver takes about a second to wake each GPU.
constexpr std::chrono::seconds kNvidiaSmiLimit(20);
constexpr int kShellNotFound = 127;
constexpr int kNvidiaSmiBadArgument = 2;
constexpr std::size_t kListedGpusMax = 1024;  // It also limits one GPU's instances.
constexpr std::size_t kDriverTextBytesMax = 200;
constexpr std::string_view kGpuFields = "--query-gpu=index,uuid,driver_version,memory.total,name";

std::vector<std::string_view> trimmed_parts(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (const auto part : std::views::split(text, separator))
    parts.push_back(trimmed(std::string_view(part.begin(), part.end())));
  return parts;
}

std::optional<std::uint32_t> number_at_start(std::string_view text) {
  std::uint32_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc() ? std::optional(number) : std::nullopt;
}

std::string_view text_after(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == std::string_view::npos ? "" : trimmed(text.substr(at + mark.size()));
}

std::string driver_text(std::string_view text) {
  return ui::terminal_line(text.substr(0, std::min(text.find('\n'), kDriverTextBytesMax)));
}

int parse_capability(std::string_view text) {
  const std::uint32_t major = number_at_start(text).value_or(0);
  const std::uint32_t minor = number_at_start(text_after(text, ".")).value_or(0);
  return major < 100 && minor < 10 ? static_cast<int>(major * 10 + minor) : 0;
}

// A GPU in MIG mode computes only in its instances, of which CUDA takes the first.
Gpu whole_gpu(const ListedGpu& listed, std::string id) {
  Gpu gpu = listed.instances.empty() ? listed.gpu : listed.instances.front();
  gpu.id = std::move(id);
  return gpu;
}

// The GPUs and instances that a UUID or its prefix names, with the whole UUID, which vLLM needs.
std::vector<Gpu> match_uuid(const std::vector<ListedGpu>& gpus, std::string_view entry) {
  std::vector<Gpu> matches;
  for (const ListedGpu& listed : gpus) {
    // Without the driver's answer, the user's entry cannot be checked.
    if (listed.uuid.empty()) return {Gpu{.id = std::string(entry)}};
    if (listed.uuid == entry) return {whole_gpu(listed, listed.uuid)};
    if (listed.uuid.starts_with(entry)) matches.push_back(whole_gpu(listed, listed.uuid));
    for (const Gpu& instance : listed.instances) {
      if (instance.id == entry) return {instance};
      if (instance.id.starts_with(entry)) matches.push_back(instance);
    }
    // The older form MIG-GPU-UUID/GI/CI has numbers that `nvidia-smi -L` no longer shows.
    if (entry.starts_with("MIG-" + listed.uuid + "/") && listed.has_mig)
      matches = {Gpu{std::string(entry), listed.gpu.name + " MIG", 0, listed.gpu.capability}};
  }
  return matches;
}

std::optional<Gpu> find_entry(const std::vector<ListedGpu>& gpus, std::string_view entry) {
  if (entry.starts_with("GPU-") || entry.starts_with("MIG-")) {
    const std::vector<Gpu> matches = match_uuid(gpus, entry);
    return matches.size() == 1 ? std::optional(matches.front()) : std::nullopt;
  }
  const auto index = number_at_start(entry);
  if (!index) return std::nullopt;
  for (const ListedGpu& listed : gpus) {
    if (listed.gpu.id == std::to_string(*index)) return whole_gpu(listed, listed.gpu.id);
  }
  return std::nullopt;
}

// A process that waits inside the driver outlives SIGKILL. The shell in between does not, so the
// time limit holds.
Async<Exited> run_nvidia_smi(Processes* processes, Env env, std::string words) {
  Command command{.arguments = {"/bin/sh", "-c", "nvidia-smi " + words + " & wait $!"},
                  .environment = env.all(),
                  .limit = kNvidiaSmiLimit};
  command.environment["PATH"] = env.get("PATH", "/usr/bin:/bin") + ":/usr/lib/wsl/lib";
  co_return co_await processes->run(std::move(command));
}

// Error kNotFound if there is no nvidia-smi.
Async<std::vector<ListedGpu>> ask_driver(Processes* processes, Env env) {
  Result<Exited> answer;
  // Drivers before 510 refuse the further fields.
  for (const char* further : {",compute_cap,mig.mode.current,memory.free", ""}) {
    const std::string words =
        fmt::format("{}{} --format=csv,noheader,nounits", kGpuFields, further);
    answer = co_await run_nvidia_smi(processes, env, words);
    if (!answer || answer->code != kNvidiaSmiBadArgument) break;
  }
  if (!answer && answer.error().kind == Error::Kind::kTimeout) {
    co_return fail(Error::Kind::kTimeout,
                   fmt::format("nvidia-smi did not answer within {} s", kNvidiaSmiLimit.count()));
  }
  if (!answer) co_return std::unexpected(std::move(answer).error().within("nvidia-smi"));
  if (answer->code == kShellNotFound) co_return fail(Error::Kind::kNotFound, "no nvidia-smi");
  // It lists the working GPUs also when another has failed.
  std::vector<ListedGpu> gpus = parse_gpu_table(answer->output);
  if (gpus.empty()) {
    co_return fail(Error::Kind::kUnavailable,
                   fmt::format("nvidia-smi lists no GPU, and says \"{}\"",
                               driver_text(trimmed(answer->output + answer->errors))));
  }
  if (std::ranges::any_of(gpus, &ListedGpu::has_mig) ||
      env.get("CUDA_VISIBLE_DEVICES").contains("MIG-")) {
    answer = co_await run_nvidia_smi(processes, env, "-L");
    if (answer) add_mig_instances(answer->output, gpus);
  }
  co_return gpus;
}

std::string short_file(const Folders& folders, const std::string& path) {
  return folders.read_at(path, 0, kDriverTextBytesMax).value_or("");
}

// Containers may have the devices without nvidia-smi.
std::vector<ListedGpu> list_devices(const Folders& folders) {
  ListedGpu listed;
  const std::string module = short_file(folders, "/proc/driver/nvidia/version");
  for (const std::string_view word : trimmed_parts(module, ' ')) {
    if (listed.driver_version.empty() && number_at_start(word))
      listed.driver_version = driver_text(word);
  }
  std::vector<ListedGpu> gpus;
  for (const std::string& name : folders.list("/dev").value_or(std::vector<std::string>())) {
    if (!name.starts_with("nvidia") || !number_at_start(text_after(name, "nvidia"))) continue;
    listed.gpu.id = std::to_string(gpus.size());
    gpus.push_back(listed);
  }
  return gpus;
}

// Signs of a GPU that NVIDIA's driver does not offer.
std::string unlisted_gpu(const Folders& folders) {
  if (folders.status("/dev/kfd")) {
    return "this machine has an AMD GPU, for which dynamod has no runtime (`dynamod serve "
           "--engine-url` uses a vLLM that you installed)";
  }
  if (folders.status("/dev/dxg")) return "WSL 2 has no NVIDIA driver from Windows";
  const std::string bus = "/sys/bus/pci/devices/";
  for (const std::string& slot : folders.list(bus).value_or(std::vector<std::string>())) {
    const bool is_nvidia = short_file(folders, bus + slot + "/vendor").starts_with("0x10de");
    if (is_nvidia && short_file(folders, bus + slot + "/class").starts_with("0x03"))
      return "this machine's NVIDIA GPU has no driver, or is not passed to this container";
  }
  return "";
}

}  // namespace

Task<Gpus> find_gpus(Processes* processes, const Folders* folders, Env env) {
  const Result<std::vector<ListedGpu>> answer = co_await ask_driver(processes, env);
  const std::vector<ListedGpu> listed = answer ? *answer : list_devices(*folders);
  const std::optional<std::string> variable = env.find("CUDA_VISIBLE_DEVICES");
  Gpus gpus{.visible = select_gpus(listed, variable), .installed = listed.size()};
  if (!answer && answer.error().kind != Error::Kind::kNotFound)
    gpus.driver_failure = answer.error().message;
  if (listed.empty()) {
    gpus.why_none = gpus.driver_failure.empty() ? unlisted_gpu(*folders) : gpus.driver_failure;
    co_return gpus;
  }
  gpus.driver_version = listed.front().driver_version;
  gpus.are_mixed = std::ranges::any_of(
      listed, [&](const ListedGpu& other) { return other.gpu.name != listed.front().gpu.name; });
  if (gpus.visible.empty()) {
    gpus.why_none = fmt::format("CUDA_VISIBLE_DEVICES=\"{}\" hides every GPU of this machine",
                                driver_text(variable.value_or("")));
  }
  co_return gpus;
}

std::string offered_devices(const Gpus& gpus, std::size_t count) {
  std::vector<std::string> ids;
  ids.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    ids.push_back(i < gpus.visible.size() ? gpus.visible[i].id
                                          : std::to_string(gpus.installed + i));
  return fmt::format("{}", fmt::join(ids, ","));
}

std::vector<ListedGpu> parse_gpu_table(std::string_view csv) {
  std::vector<ListedGpu> gpus;
  for (const std::string_view line : trimmed_parts(csv, '\n')) {
    std::vector<std::string_view> fields = trimmed_parts(line, ',');
    const auto index = number_at_start(line);
    if (fields.size() < 5 || !index || gpus.size() == kListedGpusMax) continue;
    fields.resize(8);
    const std::uint64_t mebibytes = number_at_start(fields[3]).value_or(0);
    const auto free = mebibytes == 0 ? std::nullopt : number_at_start(fields[7]);
    gpus.push_back({.gpu = {.id = std::to_string(*index),
                            .name = driver_text(fields[4]),
                            .memory_bytes = mebibytes << 20U,
                            .capability = parse_capability(fields[5])},
                    .uuid = fields[1].starts_with("GPU-") ? driver_text(fields[1]) : "",
                    .driver_version = number_at_start(fields[2]) ? driver_text(fields[2]) : "",
                    .has_mig = fields[6] == "Enabled"});
    if (free && !gpus.back().has_mig) gpus.back().gpu.free_bytes = std::uint64_t{*free} << 20U;
  }
  return gpus;
}

// GPU 0: NVIDIA A100-SXM4-40GB (UUID: GPU-5d5b...)
//   MIG 3g.20gb     Device  0: (UUID: MIG-c738...)
void add_mig_instances(std::string_view listing, std::vector<ListedGpu>& gpus) {
  auto parent = gpus.end();
  for (const std::string_view line : trimmed_parts(listing, '\n')) {
    std::string_view uuid = text_after(line, "(UUID:");
    uuid = uuid.substr(0, uuid.find_first_of("),"));
    if (line.starts_with("GPU ")) parent = std::ranges::find(gpus, uuid, &ListedGpu::uuid);
    if (!uuid.starts_with("MIG-") || parent == gpus.end()) continue;
    if (parent->instances.size() == kListedGpusMax) continue;
    std::string_view profile = text_after(line, "MIG ");
    profile = profile.substr(0, profile.find(' '));
    // A profile's name rounds its GiB up, so that number of GB is close and on the safe side.
    const std::uint64_t gigabytes = number_at_start(text_after(profile, "g.")).value_or(0);
    parent->has_mig = true;
    parent->instances.push_back({.id = driver_text(uuid),
                                 .name = parent->gpu.name + " MIG " + driver_text(profile),
                                 .memory_bytes = gigabytes * 1'000'000'000,
                                 .capability = parent->gpu.capability});
  }
}

std::vector<Gpu> select_gpus(const std::vector<ListedGpu>& gpus,
                             const std::optional<std::string>& variable) {
  std::vector<Gpu> selected;
  if (!variable) {
    for (const ListedGpu& listed : gpus) {
      if (listed.instances.empty()) selected.push_back(listed.gpu);
      selected.insert(selected.end(), listed.instances.begin(), listed.instances.end());
    }
    return selected;
  }
  std::set<std::string> ids;
  for (const std::string_view entry : trimmed_parts(*variable, ',')) {
    std::optional<Gpu> gpu = find_entry(gpus, entry);
    if (!gpu) break;
    if (!ids.insert(gpu->id).second) return {};
    selected.push_back(*std::move(gpu));
  }
  return selected;
}

}  // namespace dynamod::cli
