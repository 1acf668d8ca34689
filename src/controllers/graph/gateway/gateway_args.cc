// Splits the text into words, joins each flag with its value, and reads the known ones.
#include "controllers/graph/gateway/gateway_args.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/text/duration.h"
#include "base/text/edit_distance.h"
#include "base/text/host_names.h"
#include "kinds/model/folder.h"
#include "kube/validation.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::int64_t kGatewayPortMax = 65'535;
constexpr std::int64_t kBodyMemoryMibMax = 1 << 20;

constexpr std::string_view kGatewayFlagNames[] = {"--access-log",
                                                  "--adapters-from",
                                                  "--agent-token-file",
                                                  "--answer-limit",
                                                  "--api-keys-file",
                                                  "--await-models",
                                                  "--base-model",
                                                  "--body-limit-mib",
                                                  "--body-memory-mib",
                                                  "--context",
                                                  "--cors-origin",
                                                  "--drain-delay",
                                                  "--drain-limit",
                                                  "--extra-address",
                                                  "--forward-header",
                                                  "--frontend-router-mode",
                                                  "--frontend-url",
                                                  "--frontend-version",
                                                  "--graph",
                                                  "--hold-limit",
                                                  "--host",
                                                  "--idle-limit",
                                                  "--kubeconfig",
                                                  "--log-level",
                                                  "--metrics-port",
                                                  "--namespace",
                                                  "--no-fair-queue",
                                                  "--no-stream-usage",
                                                  "--port",
                                                  "--publish-expiry",
                                                  "--publish-from",
                                                  "--publish-limit",
                                                  "--require-lasting-cache",
                                                  "--stream-keep-alive",
                                                  "--threads",
                                                  "--tls-cert-file",
                                                  "--tls-key-file",
                                                  "--trainer-port",
                                                  "--trainer-tenant",
                                                  "--watch-idling"};

std::string_view flag_name(std::string_view flag) {
  return flag.substr(0, flag.find('='));
}

Result<std::vector<std::string>> split_gateway_args(std::string_view text) {
  std::vector<std::string> words;
  std::istringstream stream{std::string(text)};
  for (std::string word; stream >> word;) words.push_back(word);
  if (text.find_first_of("\"'") == std::string_view::npos &&
      (words.empty() || !words.front().starts_with('[')))
    return words;
  const auto list = decode_json(text);
  if (!list || !list->is_array() ||
      !std::ranges::all_of(list->get_array(), &json::value::is_string)) {
    return fail(Error::Kind::kInvalid,
                R"(write flags without quotes, or a JSON list such as ["--hold-limit=30s"])");
  }
  words.clear();
  for (const json::value& word : list->get_array()) words.emplace_back(word.get_string());
  return words;
}

Result<> read_flag_number(const std::string& value, std::int64_t max, std::int64_t& number) {
  const char* last = value.data() + value.size();
  const auto [end, error] = std::from_chars(value.data(), last, number);
  // The gateway would read a leading zero as octal.
  if (error == std::errc() && end == last && value.front() != '0' && number >= 1 && number <= max)
    return {};
  return fail(Error::Kind::kInvalid,
              fmt::format("write a number from 1 to {}, not {}", max, kube::quote(value)));
}

Result<> read_gateway_flag(std::string_view name, const std::string& value, GatewayArgs& args) {
  if (name == "--port") return read_flag_number(value, kGatewayPortMax, args.port);
  if (name == "--metrics-port") return read_flag_number(value, kGatewayPortMax, args.metrics_port);
  if (name == "--body-memory-mib")
    return read_flag_number(value, kBodyMemoryMibMax, args.body_memory_mib);
  if (name == "--namespace")
    return fail(Error::Kind::kInvalid, "the gateway serves its graph's namespace: remove the flag");
  if (name == "--host" && is_loopback_host(value))
    return fail(Error::Kind::kInvalid,
                "probes and the Service cannot reach loopback: remove the flag");
  if (name == "--drain-limit") {
    TRY(args.drain_limit, base::parse_duration(value));
  } else if (name == "--drain-delay") {
    TRY(args.drain_delay,
        value == "0" || value == "0s" ? Duration::zero() : base::parse_duration(value));
  }
  return {};
}

}  // namespace

bool GatewayArgs::has(std::string_view flag) const {
  return std::ranges::find(flags, flag_name(flag), flag_name) != flags.end();
}

Result<GatewayArgs> parse_gateway_args(std::string_view text) {
  if (text.size() > kGatewayArgsBytesMax)
    return fail(Error::Kind::kInvalid, fmt::format("write at most {} bytes", kGatewayArgsBytesMax));
  TRY(const std::vector<std::string> words, split_gateway_args(text));
  GatewayArgs args;
  for (const std::string& word : words) {
    if (word.starts_with("--") && flag_name(word) != "--" && !flag_name(word).contains(' ')) {
      args.flags.push_back(word);
    } else if (!word.starts_with("--") && !args.flags.empty() && !args.flags.back().contains('=')) {
      args.flags.back() += "=" + word;
    } else {
      return fail(
          Error::Kind::kInvalid,
          fmt::format("{} is not a flag: write --name=value for each value", kube::quote(word)));
    }
  }
  for (const std::string& flag : args.flags) {
    const std::string name(flag_name(flag));
    Result<> read =
        read_gateway_flag(name, flag.substr(std::min(name.size() + 1, flag.size())), args);
    if (!read) return std::unexpected(std::move(read).error().within(name));
  }
  if (args.port == args.metrics_port) {
    return fail(Error::Kind::kInvalid,
                fmt::format("--port and --metrics-port are both {}: change one", args.port));
  }
  return args;
}

std::span<const std::string_view> gateway_flag_names() {
  return kGatewayFlagNames;
}

std::vector<std::string> unknown_flag_warnings(const GatewayArgs& args) {
  constexpr std::size_t kWarningsMax = 5;
  constexpr std::size_t kNameBytesMax = 64;
  constexpr std::size_t kTypoDistanceMax = 3;
  std::vector<std::string> warnings;
  for (const std::string& flag : args.flags) {
    const std::string_view name = flag_name(flag).substr(0, kNameBytesMax);
    if (std::ranges::count(kGatewayFlagNames, name) > 0) continue;
    const auto distance = [name](std::string_view known) {
      return base::edit_distance(name, known);
    };
    const std::string_view nearest = std::ranges::min(kGatewayFlagNames, {}, distance);
    warnings.push_back(fmt::format(
        "the gateway has no flag {}, so its new pods will not start: {}", kube::quote(name),
        distance(nearest) <= kTypoDistanceMax ? fmt::format("did you mean {}?", nearest)
                                              : "`dynamod gateway --help` lists the flags"));
    if (warnings.size() == kWarningsMax) break;
  }
  return warnings;
}

std::optional<std::string> folder_warning(const GatewayArgs& args) {
  constexpr std::string_view kFlag = "--adapters-from";
  std::vector<kinds::Folder> folders;
  for (const std::string_view flag : args.flags) {
    if (flag_name(flag) != kFlag) continue;
    const Result<> added =
        kinds::add_folder(folders, flag.substr(std::min(kFlag.size() + 1, flag.size())));
    // The value is left out, because a refused URI may contain a password.
    if (!added) {
      return fmt::format("the gateway refuses a value of {}, so its new pods will not start: {}",
                         kFlag, added.error().message);
    }
  }
  return std::nullopt;
}

}  // namespace dynamod::controllers::graph
