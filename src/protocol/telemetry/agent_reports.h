// What an agent says in response headers about a request's waits, and about its engine.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/telemetry/counts.h"
#include "protocol/telemetry/slot_facts.h"

namespace dynamod::telemetry {

// The answer to a gateway's request has this header if the request had to wait.
inline constexpr std::string_view kWaitsHeader = "x-dynamod-waits";

enum class Wait : std::uint8_t { kDownload, kLoad, kQueue };
inline constexpr auto kWaitNames = std::to_array<std::string_view>({"download", "load", "queue"});
using WaitMicroseconds = Counts<Wait, kWaitNames>;

[[nodiscard]] std::string encode_waits(const WaitMicroseconds& waits);
// What is malformed reads as 0.
[[nodiscard]] WaitMicroseconds parse_waits(std::string_view header);

// A GET /v1/loras with this header gets an EngineReport in it, also with an error status.
inline constexpr std::string_view kEngineReportHeader = "x-dynamod-engine";

struct EngineReport {
  std::string address = {};  // the origin of its URL; "" for the mock engine
  // It does not answer, and is not merely starting: it has served, or runs outside the pod.
  bool is_down = false;
  bool refuses_connections = false;
  std::uint32_t waiting = 0;  // Counts the requests in the engine's own queue.
  // Counts the requests in the engine's and the agent's queues that wait only for a slot.
  std::uint32_t without_batch_slot = 0;
  std::optional<std::uint32_t> kv_cache_percent = {};
  std::optional<std::uint32_t> running = {};  // absent if the engine does not say
  // A stop would wait for these requests, and for these kept copies to move.
  std::optional<std::uint32_t> open_requests = {};
  std::uint32_t moving_copies = 0;
  // Absent without the base model's config or the size of the KV cache, and up to 0.4.0.
  std::optional<SlotFacts> slots = {};

  friend bool operator==(const EngineReport&, const EngineReport&) = default;
};

[[nodiscard]] std::string encode_engine_report(const EngineReport& report);
// Nothing unless it is a JSON object.
[[nodiscard]] std::optional<EngineReport> parse_engine_report(std::string_view header);

}  // namespace dynamod::telemetry
