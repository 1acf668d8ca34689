// Both are one line of JSON.
#include "protocol/telemetry/agent_reports.h"

#include <algorithm>
#include <utility>

#include "base/text/utf8.h"

namespace dynamod::telemetry {

namespace {

constexpr std::size_t kReportBytesMax = 1024;
constexpr std::size_t kAddressBytesMax = 260;

std::optional<json::object> report_object(std::string_view header) {
  Result<json::value> value = decode_json(header, {.size_bytes_max = kReportBytesMax});
  if (!value || !value->is_object()) return std::nullopt;
  return std::move(value->get_object());
}

std::uint32_t number_up_to(const json::object& object, std::string_view name, std::int64_t max) {
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(integer_in(object, name), 0, max));
}

}  // namespace

std::string encode_waits(const WaitMicroseconds& waits) {
  return encode_json(waits.to_json());
}

WaitMicroseconds parse_waits(std::string_view header) {
  return WaitMicroseconds::from_json(report_object(header).value_or(json::object()));
}

std::string encode_engine_report(const EngineReport& report) {
  json::object object{{"address", report.address},
                      {"down", report.is_down},
                      {"refusesConnections", report.refuses_connections},
                      {"waiting", report.waiting},
                      {"withoutBatchSlot", report.without_batch_slot}};
  if (report.kv_cache_percent) object["kvCachePercent"] = *report.kv_cache_percent;
  if (report.running) object["running"] = *report.running;
  if (report.open_requests) object["openRequests"] = *report.open_requests;
  if (report.moving_copies > 0) object["movingCopies"] = report.moving_copies;
  return encode_json(object);
}

std::optional<EngineReport> parse_engine_report(std::string_view header) {
  const std::optional<json::object> object = report_object(header);
  if (!object) return std::nullopt;
  EngineReport report{
      .address = std::string(cut_utf8(text_in(*object, "address"), kAddressBytesMax)),
      .is_down = true_in(*object, "down"),
      .refuses_connections = true_in(*object, "refusesConnections"),
      .waiting = number_up_to(*object, "waiting", INT32_MAX),
      .without_batch_slot = number_up_to(*object, "withoutBatchSlot", INT32_MAX)};
  if (object->contains("kvCachePercent"))
    report.kv_cache_percent = number_up_to(*object, "kvCachePercent", 100);
  if (object->contains("running")) report.running = number_up_to(*object, "running", INT32_MAX);
  if (object->contains("openRequests"))
    report.open_requests = number_up_to(*object, "openRequests", INT32_MAX);
  report.moving_copies = number_up_to(*object, "movingCopies", INT32_MAX);
  return report;
}

}  // namespace dynamod::telemetry
