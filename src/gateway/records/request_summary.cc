// Add new fields at the end of the log line, because users' scripts may read it by position.
#include "gateway/records/request_summary.h"

#include <utility>

#include <fmt/format.h>

#include "base/seconds.h"
#include "base/text/utf8.h"

namespace dynamod::gateway {

namespace {

std::string loggable(std::string_view text) {
  constexpr std::size_t kLoggedBytesMax = 256;
  return std::string(cut_utf8(text, kLoggedBytesMax));
}

std::string result_word(const RequestSummary& summary) {
  return std::string(telemetry::kOutcomeNames.at(std::to_underlying(summary.outcome)));
}

// Returns the operation's name in OpenTelemetry's conventions, or "" if they have none.
std::string_view operation_name(const inference::Route* route) {
  using enum inference::Operation;
  if (route == nullptr) return "";
  const inference::Operation operation = route->operation;
  if (operation == kChat || operation == kResponses || operation == kMessages) return "chat";
  if (operation == kCompletions) return "text_completion";
  return operation == kEmbeddings ? "embeddings" : "";
}

}  // namespace

void log_request(const Log& log, std::string_view message, const RequestSummary& summary,
                 const telemetry::OpenSpan* span) {
  const inference::Usage& usage = summary.usage;
  using enum RequestPhase;
  const auto time = [&summary](RequestPhase phase) {
    return milliseconds_text(summary.phases[phase]);
  };
  log.info(message, {{"client", summary.request.peer},
                     {"method", loggable(summary.request.method)},
                     {"path", loggable(summary.request.path())},
                     {"model", loggable(summary.model)},
                     {"status", std::to_string(summary.status)},
                     {"result", result_word(summary)},
                     {"worker", std::string(summary.worker)},
                     {"load", loggable(summary.load)},
                     {"version", std::string(summary.version)},
                     {"first_byte_ms", milliseconds_text(summary.first_byte)},
                     {"duration_ms", milliseconds_text(summary.phases.total())},
                     {"tenant", loggable(summary.tenant)},
                     {"digest", loggable(summary.digest)},
                     {"input_tokens", std::to_string(usage.input)},
                     {"cached_tokens", std::to_string(usage.cached)},
                     {"output_tokens", std::to_string(usage.output)},
                     {"estimated", usage.is_estimate ? "true" : "false"},
                     {"audio_seconds", std::to_string(usage.audio_seconds)},
                     {"request_id", std::string(summary.id)},
                     {"upload_ms", time(kUpload)},
                     {"worker_ms", time(kWorker)},
                     {"attempts_ms", time(kAttempts)},
                     {"download_ms", time(kDownload)},
                     {"load_ms", time(kLoad)},
                     {"queue_ms", time(kQueue)},
                     {"first_token_ms", time(kFirstToken)},
                     {"generation_ms", time(kGeneration)},
                     {"trace_id", span != nullptr ? span->context().trace.text() : ""}});
}

void describe_span(telemetry::OpenSpan& span, const RequestSummary& summary) {
  namespace attribute = telemetry::attribute;
  // Span names must come from a small set, so they contain nothing that a client has chosen.
  const inference::Route* route = summary.route;
  if (route != nullptr) span.rename(fmt::format("{} {}", route->method, route->path));
  for (const auto& [key, text] :
       {std::pair(attribute::kOperation, operation_name(route)),
        std::pair(attribute::kModel, summary.model),
        std::pair(attribute::kMethod, std::string_view(summary.request.method)),
        std::pair(attribute::kRoute, route != nullptr ? route->path : ""),
        std::pair(attribute::kRequestId, summary.id), std::pair(attribute::kTenant, summary.tenant),
        std::pair(attribute::kWorker, summary.worker), std::pair(attribute::kLoad, summary.load),
        std::pair(attribute::kVersion, summary.version),
        std::pair(attribute::kDigest, summary.digest)}) {
    span.set(key, loggable(text));
  }
  span.set(attribute::kResult, result_word(summary));
  if (summary.status != 0) span.set(attribute::kStatus, std::int64_t{summary.status});
  if (summary.usage.input > 0) {
    span.set(attribute::kInputTokens, static_cast<std::int64_t>(summary.usage.input));
    span.set(attribute::kOutputTokens, static_cast<std::int64_t>(summary.usage.output));
  }
  for (std::size_t index = 0; index < kPhaseNames.size(); ++index) {
    span.set(fmt::format("{}{}_ms", attribute::kOwnPrefix, kPhaseNames[index]),
             1000 * to_seconds(summary.phases.times[index]));
  }
  if (is_service_error(summary.outcome)) span.fail(result_word(summary));
}

}  // namespace dynamod::gateway
