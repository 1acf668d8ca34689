// DATA_DIR/flags.json, and how it combines with a command line.
#include "local/up/remembered_flags.h"

#include <filesystem>
#include <limits>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"

namespace dynamod::cli {

namespace {

constexpr std::int64_t kFlagsFormat = 1;

std::string flags_file(const std::string& data_dir) {
  return data_dir + "/flags.json";
}

template <class Number>
Result<std::optional<Number>> optional_number(const json::object& stored, std::string_view name,
                                              std::int64_t lowest) {
  if (!stored.contains(name)) return std::nullopt;
  const std::int64_t number = integer_in(stored, name, -1);
  if (number < lowest || number > std::numeric_limits<Number>::max())
    return fail(Error::Kind::kInvalid, fmt::format("{} is not a valid number", name));
  return static_cast<Number>(number);
}

Result<RememberedFlags> decode_flags(std::string_view text) {
  TRY(const json::value document, decode_json(text));
  const json::object stored = document.is_object() ? document.get_object() : json::object();
  const std::int64_t format = integer_in(stored, "format");
  if (format != kFlagsFormat) {
    return fail(Error::Kind::kInvalid,
                format > kFlagsFormat ? fmt::format("a newer dynamod wrote it (format {})", format)
                                      : "it has no format number");
  }
  RememberedFlags flags;
  TRY(flags.port, optional_number<std::uint16_t>(stored, "port", 1));
  TRY(flags.gpus, optional_number<int>(stored, "gpus", 0));
  TRY(const auto last_port, optional_number<std::uint16_t>(stored, "lastPort", 1));
  flags.last_port = last_port.value_or(kUsualApiPort);
  if (stored.contains("imageMap")) flags.image_map = text_in(stored, "imageMap");
  if (stored.contains("sourcePolicy")) flags.source_policy = text_in(stored, "sourcePolicy");
  if (stored.contains("logLevel")) {
    TRY(flags.log_level, parse_log_level(text_in(stored, "logLevel")));
  }
  return flags;
}

// A pipe, as from the shell's <(...), is gone by the next start.
std::optional<std::string> lasting_path(const std::string& path) {
  if (path.empty() || path.starts_with("/dev/fd/") || path == "/dev/stdin" ||
      path.starts_with("/proc/self/"))
    return std::nullopt;
  return std::filesystem::absolute(path).string();
}

}  // namespace

Result<RememberedFlags> read_remembered_flags(const Files& files, const std::string& data_dir) {
  const std::string path = flags_file(data_dir);
  if (!files.exists(path)) return RememberedFlags();
  TRY(const std::string text, files.read(path));
  auto flags = decode_flags(text);
  if (flags) return flags;
  return fail(Error::Kind::kInvalid,
              fmt::format("cannot read the remembered flags in {}: {}. Give the flags again, with "
                          "--forget-flags",
                          path, flags.error().message));
}

Result<> write_remembered_flags(Files& files, const std::string& data_dir,
                                const RememberedFlags& flags) {
  json::object stored{{"format", kFlagsFormat}, {"lastPort", flags.last_port}};
  if (flags.port) stored["port"] = *flags.port;
  if (flags.image_map) stored["imageMap"] = *flags.image_map;
  if (flags.source_policy) stored["sourcePolicy"] = *flags.source_policy;
  if (flags.gpus) stored["gpus"] = *flags.gpus;
  if (flags.log_level) stored["logLevel"] = to_string(*flags.log_level);
  return files.write(flags_file(data_dir), encode_json(stored) + "\n");
}

RememberedFlags with_given_flags(RememberedFlags flags, const UpOptions& options) {
  if (options.given.contains(RememberedFlag::kPort)) flags.port = options.port;
  if (options.given.contains(RememberedFlag::kLogLevel)) flags.log_level = options.log_level;
  if (options.given.contains(RememberedFlag::kGpus))
    flags.gpus = options.gpus < 0 ? std::nullopt : std::optional(options.gpus);
  if (options.given.contains(RememberedFlag::kImageMap))
    flags.image_map = lasting_path(options.image_map);
  if (options.given.contains(RememberedFlag::kSourcePolicy))
    flags.source_policy = lasting_path(options.source_policy);
  return flags;
}

std::string use_remembered_flags(const RememberedFlags& flags, UpOptions& options) {
  std::vector<std::string> used;
  const auto note = [&](RememberedFlag flag, std::string_view name, const auto& value) {
    if (value && !options.given.contains(flag))
      used.push_back(fmt::format("--{} {}", name, *value));
  };
  note(RememberedFlag::kPort, "port", flags.port);
  note(RememberedFlag::kImageMap, "image-map", flags.image_map);
  note(RememberedFlag::kSourcePolicy, "source-policy", flags.source_policy);
  note(RememberedFlag::kGpus, "gpus", flags.gpus);
  note(RememberedFlag::kLogLevel, "log-level",
       flags.log_level ? std::optional(to_string(*flags.log_level)) : std::nullopt);
  options.port = flags.port.value_or(flags.last_port);
  options.busy_port = flags.port ? BusyPort::kFail : BusyPort::kTakeAnother;
  options.image_map = flags.image_map.value_or(options.image_map);
  options.source_policy = flags.source_policy.value_or(options.source_policy);
  options.gpus = flags.gpus.value_or(options.gpus);
  options.log_level = flags.log_level.value_or(options.log_level);
  return fmt::format("{}", fmt::join(used, " "));
}

}  // namespace dynamod::cli
