// Whether clients suffer, judged by their requests alone and whatever the cause. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/telemetry/activity.h"

namespace dynamod::view {

// The reasons of a model that has nothing but a symptom.
inline constexpr std::string_view kRequestErrors = "RequestErrors";
inline constexpr std::string_view kRequestsAbandoned = "RequestsAbandoned";
inline constexpr std::string_view kRequestsWait = "RequestsWait";

struct Symptom {
  bool is_severe = false;  // most requests are affected, and not by their clients' mistakes
  std::string_view reason = {};
  std::string summary = {};      // one sentence, with the counts
  std::string_view advice = {};  // what the most frequent result usually means
  // Most were refused because their model was unknown, or had no ready worker.
  bool lacked_model = false;
  bool has_ended = false;  // see as_ended()

  friend bool operator==(const Symptom&, const Symptom&) = default;
};

// A long answer that is not streamed looks like a hung one. Such requests count as waiting only
// with kStuck: their workers are sick, or the engines do not run most of what they were sent.
enum class Engines : std::uint8_t { kWorking, kStuck };

// Returns the symptom that the recent requests of one model show, if any.
[[nodiscard]] std::optional<Symptom> find_symptom(telemetry::RecentRequests recent,
                                                  Engines engines);

// What a model was before it became ready.
enum class Earlier : std::uint8_t { kMissing, kUnready };

// Rewrites a symptom with `lacked_model` for a model that has become ready since its requests.
[[nodiscard]] Symptom as_ended(Symptom symptom, Earlier earlier);

// Does the same as find_symptom() for a gateway's requests that ended without a model. `named`
// counts its other requests.
[[nodiscard]] std::optional<Symptom> find_unnamed_symptom(telemetry::RecentRequests unnamed,
                                                          std::uint64_t named);

}  // namespace dynamod::view
