// OTEL_EXPORTER_OTLP_TRACES_* takes precedence over the general OTEL_EXPORTER_OTLP_* variable.
#include "protocol/telemetry/trace_settings.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::telemetry {

namespace {

constexpr std::uint16_t kGrpcPort = 4317;
constexpr double kMillisecondsMax = 3'600'000;
constexpr double kQueuedSpansMax = 65'536;

std::unexpected<Error> bad_variable(const std::string& name, std::string_view problem) {
  return fail(Error::Kind::kInvalid, fmt::format("{}: {}", name, problem));
}

std::string exporter_variable(const Env& env, std::string_view setting) {
  const std::string own = fmt::format("OTEL_EXPORTER_OTLP_TRACES_{}", setting);
  return env.get(own).empty() ? fmt::format("OTEL_EXPORTER_OTLP_{}", setting) : own;
}

// Leaves `number` as it is if the variable is not set.
Result<> read_number(const Env& env, const std::string& name, double least, double most,
                     double& number) {
  const std::string text(trimmed(env.get(name)));
  if (text.empty()) return {};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && end == text.data() + text.size() && number >= least && number <= most)
    return {};
  return bad_variable(name, fmt::format("write a number from {} to {}", least, most));
}

Result<> read_milliseconds(const Env& env, const std::string& name, Duration& time) {
  using Milliseconds = std::chrono::duration<double, std::milli>;
  double count = Milliseconds(time).count();
  CHECK_OK(read_number(env, name, 1, kMillisecondsMax, count));
  time = std::chrono::duration_cast<Duration>(Milliseconds(count));
  return {};
}

// "a=1,b=x%20y"
Result<std::map<std::string, std::string>> read_pairs(const Env& env, const std::string& name) {
  const std::string text = env.get(name);
  std::map<std::string, std::string> pairs;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view pair = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), pair.size() + 1));
    if (trimmed(pair).empty()) continue;
    const std::size_t sign = pair.find('=');
    const std::string key(trimmed(pair.substr(0, sign)));
    Result<std::string> value = percent_decode(trimmed(pair.substr(sign + 1)));
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    if (sign == std::string_view::npos || key.empty() || !value ||
        std::ranges::any_of(key + *value, is_control)) {
      return bad_variable(name, "write NAME=VALUE pairs, separated by commas");
    }
    pairs[key] = *std::move(value);
  }
  return pairs;
}

Result<> read_endpoint(const Env& env, TraceSettings& settings) {
  const std::string name = exporter_variable(env, "ENDPOINT");
  Result<Url> url = parse_url(trimmed(env.get(name)));
  if (!url) return bad_variable(name, "write an http or https URL without a user name");
  if (!name.contains("_TRACES_"))
    url->target += url->target.ends_with('/') ? "v1/traces" : "/v1/traces";
  const std::string protocol_name = exporter_variable(env, "PROTOCOL");
  const std::string protocol = lower(trimmed(env.get(protocol_name)));
  if (protocol.empty() && url->port == kGrpcPort)
    return bad_variable(name, "port 4317 is for gRPC; use the collector's HTTP port, usually 4318");
  if (!protocol.empty() && protocol != "http/protobuf" && protocol != "http/json")
    return bad_variable(protocol_name, "only http/protobuf and http/json are supported");
  if (protocol == "http/json") settings.encoding = OtlpEncoding::kJson;
  settings.endpoint = *std::move(url);
  return {};
}

Result<> read_sampler(const Env& env, TraceSettings& settings) {
  constexpr std::string_view kParentBased = "parentbased_";
  const std::string name = "OTEL_TRACES_SAMPLER";
  std::string sampler = lower(trimmed(env.get(name, "parentbased_always_on")));
  settings.follows_parent = sampler.starts_with(kParentBased);
  if (settings.follows_parent) sampler.erase(0, kParentBased.size());
  if (sampler == "traceidratio")
    return read_number(env, "OTEL_TRACES_SAMPLER_ARG", 0, 1, settings.sampled_share);
  if (sampler == "always_off") settings.sampled_share = 0;
  if (sampler == "always_off" || sampler == "always_on") return {};
  return bad_variable(name,
                      "use always_on, always_off or traceidratio, with or without parentbased_");
}

}  // namespace

Result<TraceSettings> read_trace_settings(const Env& env, std::string_view service) {
  TraceSettings settings;
  if (env.get(exporter_variable(env, "ENDPOINT")).empty() ||
      lower(trimmed(env.get("OTEL_SDK_DISABLED"))) == "true" ||
      !lower(env.get("OTEL_TRACES_EXPORTER", "otlp")).contains("otlp")) {
    return settings;
  }
  CHECK_OK(read_endpoint(env, settings));
  CHECK_OK(read_sampler(env, settings));
  TRY(const auto headers, read_pairs(env, exporter_variable(env, "HEADERS")));
  for (const auto& [name, value] : headers) settings.headers.add(name, value);
  settings.certificate_file = env.get(exporter_variable(env, "CERTIFICATE"));
  CHECK_OK(read_milliseconds(env, exporter_variable(env, "TIMEOUT"), settings.timeout));
  CHECK_OK(read_milliseconds(env, "OTEL_BSP_SCHEDULE_DELAY", settings.interval));
  auto queued = static_cast<double>(settings.queued_max);
  CHECK_OK(read_number(env, "OTEL_BSP_MAX_QUEUE_SIZE", 1, kQueuedSpansMax, queued));
  settings.queued_max = static_cast<std::size_t>(queued);

  TRY(auto resource, read_pairs(env, "OTEL_RESOURCE_ATTRIBUTES"));
  resource.try_emplace("service.name", service);
  if (std::string name = env.get("OTEL_SERVICE_NAME"); !name.empty())
    resource["service.name"] = std::move(name);
  if (const std::string host = env.get("HOSTNAME"); !host.empty())
    resource.try_emplace("service.instance.id", host);
  settings.resource.assign(resource.begin(), resource.end());
  return settings;
}

}  // namespace dynamod::telemetry
