// What the listing of a source says about a change that may still be going on: which weights it
// has, and how old its files are. An agent reports it beside the revision. Pure.
//
// Ages travel in place of times, so the clocks of the agent and the operator need not agree.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/document/json.h"
#include "base/system/clock.h"

namespace dynamod::lora {

// Greater ages are reported as this one.
inline constexpr Duration kListedAgeMax = std::chrono::hours(1);

struct Listing {
  // It changes whenever the file with the weights does. It is "" if the source cannot tell.
  std::string weights = {};
  // The time since the newest file and the weights were written, if the source states it. A source
  // that shows only whole versions has the first without the second.
  std::optional<Duration> age = {};
  std::optional<Duration> weights_age = {};

  friend bool operator==(const Listing&, const Listing&) = default;
};

// Adds the member "listing" to an agent's answer.
void put_listing(const Listing& listing, json::object& answer);

// Members that are missing or malformed count as unknown.
[[nodiscard]] Listing read_listing(const json::object& answer);

}  // namespace dynamod::lora
