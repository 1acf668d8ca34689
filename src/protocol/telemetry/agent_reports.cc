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

// With these limits, bytes times tokens or slots fit 64 bits.
constexpr std::int64_t kFactTokensMax = 1'000'000'000;
constexpr std::int64_t kFactBytesMax = 10'000'000'000'000;

struct SlotFactField {
  std::string_view name;
  std::uint64_t SlotFacts::* member;
  std::int64_t max;
};

constexpr auto kSlotFactFields = std::to_array<SlotFactField>({
    {"batchSlotBytes", &SlotFacts::batch_slot_bytes, kFactBytesMax},
    {"hostSlotBytes", &SlotFacts::host_slot_bytes, kFactBytesMax},
    {"tokenBytes", &SlotFacts::token_bytes, kFactTokensMax},
    {"cacheTokens", &SlotFacts::cache_tokens, kFactTokensMax},
    {"engineContext", &SlotFacts::engine_context_tokens, kFactTokensMax},
    {"modelContext", &SlotFacts::model_context_tokens, kFactTokensMax},
    {"nodeRamBytes", &SlotFacts::node_ram_bytes, kFactBytesMax},
});

json::object slot_facts_json(const SlotFacts& facts) {
  json::object object{{"sglang", facts.is_sglang}, {"experts", facts.has_experts}};
  for (const SlotFactField& field : kSlotFactFields)
    object[field.name] = static_cast<std::int64_t>(facts.*field.member);
  return object;
}

SlotFacts slot_facts_in(const json::object& object) {
  SlotFacts facts{.is_sglang = true_in(object, "sglang"),
                  .has_experts = true_in(object, "experts")};
  for (const SlotFactField& field : kSlotFactFields) {
    facts.*field.member = static_cast<std::uint64_t>(
        std::clamp<std::int64_t>(integer_in(object, field.name), 0, field.max));
  }
  return facts;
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
  if (report.slots) object["slots"] = slot_facts_json(*report.slots);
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
  if (const json::object& slots = object_in(*object, "slots"); !slots.empty())
    report.slots = slot_facts_in(slots);
  return report;
}

}  // namespace dynamod::telemetry
