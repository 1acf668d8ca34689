// OTEL_EXPORTER_OTLP_TRACES_* takes precedence over the general OTEL_EXPORTER_OTLP_* variable.
#include "protocol/telemetry/trace_settings.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::telemetry {

namespace {

constexpr std::uint16_t kGrpcPort = 4317;
constexpr double kMillisecondsMax = 3'600'000;
constexpr double kTimeoutMillisecondsMax = 2'147'483'647;  // the standard's range
constexpr double kQueuedSpansMax = 65'536;

// The standard's other variables for traces, besides those of the exporter.
constexpr auto kUnsupportedVariables = std::to_array<const char*>(
    {"OTEL_BSP_EXPORT_TIMEOUT", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "OTEL_ATTRIBUTE_COUNT_LIMIT",
     "OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT", "OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT",
     "OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT", "OTEL_SPAN_EVENT_COUNT_LIMIT",
     "OTEL_SPAN_LINK_COUNT_LIMIT", "OTEL_EVENT_ATTRIBUTE_COUNT_LIMIT",
     "OTEL_LINK_ATTRIBUTE_COUNT_LIMIT", "OTEL_CONFIG_FILE", "OTEL_EXPERIMENTAL_CONFIG_FILE",
     "OTEL_ENTITIES", "OTEL_LOG_LEVEL"});

std::unexpected<Error> bad_variable(const std::string& name, std::string_view problem) {
  return fail(Error::Kind::kInvalid, fmt::format("{}: {}", name, problem));
}

std::string exporter_variable(const Env& env, std::string_view setting) {
  const std::string own = fmt::format("OTEL_EXPORTER_OTLP_TRACES_{}", setting);
  return env.get(own).empty() ? fmt::format("OTEL_EXPORTER_OTLP_{}", setting) : own;
}

void ignore_variable(TraceSettings& settings, std::string_view name, std::string_view problem) {
  settings.warnings.push_back(fmt::format("{}: {}", name, problem));
}

// Returns nothing if the variable is not set, or with a warning if it cannot be used.
std::optional<double> read_number(const Env& env, const std::string& name, double least,
                                  double most, TraceSettings& settings) {
  const std::string text(trimmed(env.get(name)));
  if (text.empty()) return std::nullopt;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && end == text.data() + text.size() && number >= least && number <= most)
    return number;
  ignore_variable(settings, name, fmt::format("write a number from {} to {}", least, most));
  return std::nullopt;
}

void read_limits(const Env& env, TraceSettings& settings) {
  const auto duration = [](double milliseconds) {
    return std::chrono::ceil<Duration>(std::chrono::duration<double, std::milli>(milliseconds));
  };
  const std::string timeout_name = exporter_variable(env, "TIMEOUT");
  if (const auto timeout = read_number(env, timeout_name, 0, kTimeoutMillisecondsMax, settings))
    settings.timeout = *timeout == 0 ? std::nullopt : std::optional(duration(*timeout));
  if (const auto delay = read_number(env, "OTEL_BSP_SCHEDULE_DELAY", 1, kMillisecondsMax, settings))
    settings.interval = duration(*delay);
  if (const auto size = read_number(env, "OTEL_BSP_MAX_QUEUE_SIZE", 1, kQueuedSpansMax, settings))
    settings.queued_max = static_cast<std::size_t>(*size);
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
  if (protocol == "grpc") return bad_variable(protocol_name, "use http/protobuf or http/json");
  if (protocol != "http/protobuf" && protocol != "http/json") {
    if (url->port == kGrpcPort) {
      return bad_variable(name,
                          "port 4317 is for gRPC; use the collector's HTTP port, usually 4318");
    }
    if (!protocol.empty())
      ignore_variable(settings, protocol_name, "use http/protobuf or http/json");
  }
  if (protocol == "http/json") settings.encoding = OtlpEncoding::kJson;
  settings.endpoint = *std::move(url);
  return {};
}

void read_sampler(const Env& env, TraceSettings& settings) {
  constexpr std::string_view kParentBased = "parentbased_";
  const std::string name = "OTEL_TRACES_SAMPLER";
  std::string sampler = lower(trimmed(env.get(name, "parentbased_always_on")));
  const bool follows_parent = sampler.starts_with(kParentBased);
  if (follows_parent) sampler.erase(0, kParentBased.size());
  if (sampler == "traceidratio") {
    settings.sampled_share = read_number(env, name + "_ARG", 0, 1, settings).value_or(1);
  } else if (sampler == "always_off") {
    settings.sampled_share = 0;
  } else if (sampler != "always_on") {
    ignore_variable(settings, name,
                    "use always_on, always_off or traceidratio, with or without parentbased_");
    return;
  }
  settings.follows_parent = follows_parent;
}

void warn_of_unsupported(const Env& env, TraceSettings& settings) {
  const auto check = [&](const std::string& name, std::string_view usual, std::string_view advice) {
    const std::string value = lower(trimmed(env.get(name)));
    if (!value.empty() && value != usual) ignore_variable(settings, name, advice);
  };
  for (const char* setting : {"CLIENT_CERTIFICATE", "CLIENT_KEY"}) {
    check(exporter_variable(env, setting), "",
          "client certificates are not supported; send through a collector that needs none");
  }
  check(exporter_variable(env, "COMPRESSION"), "none", "spans are sent without compression");
  check("OTEL_PROPAGATORS", "tracecontext", "only tracecontext is supported");
  check("OTEL_SDK_DISABLED", "false", "write true or false");
  for (const char* name : kUnsupportedVariables) check(name, "", "it is not supported");
}

}  // namespace

Result<TraceSettings> read_trace_settings(const Env& env, std::string_view service) {
  TraceSettings settings;
  const std::string exporters = lower(trimmed(env.get("OTEL_TRACES_EXPORTER", "otlp")));
  if (env.get(exporter_variable(env, "ENDPOINT")).empty() || exporters == "none" ||
      lower(trimmed(env.get("OTEL_SDK_DISABLED"))) == "true") {
    return settings;
  }
  if (exporters != "otlp")
    ignore_variable(settings, "OTEL_TRACES_EXPORTER", "only otlp and none are supported");
  if (!exporters.contains("otlp")) return settings;
  CHECK_OK(read_endpoint(env, settings));
  TRY(const auto headers, read_pairs(env, exporter_variable(env, "HEADERS")));
  for (const auto& [name, value] : headers) settings.headers.add(name, value);
  settings.certificate_file = env.get(exporter_variable(env, "CERTIFICATE"));
  read_sampler(env, settings);
  read_limits(env, settings);
  warn_of_unsupported(env, settings);

  auto attributes = read_pairs(env, "OTEL_RESOURCE_ATTRIBUTES");
  if (!attributes) settings.warnings.push_back(attributes.error().message);
  auto resource = std::move(attributes).value_or(std::map<std::string, std::string>());
  resource.try_emplace("service.name", service);
  if (std::string name = env.get("OTEL_SERVICE_NAME"); !name.empty())
    resource["service.name"] = std::move(name);
  if (const std::string host = env.get("HOSTNAME"); !host.empty())
    resource.try_emplace("service.instance.id", host);
  settings.resource.assign(resource.begin(), resource.end());
  return settings;
}

}  // namespace dynamod::telemetry
