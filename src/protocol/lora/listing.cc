#include "protocol/lora/listing.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/document/json_fields.h"

namespace dynamod::lora {

namespace {

constexpr std::size_t kListedWeightsBytesMax = 64;

std::optional<Duration> age_in(const json::object& listing, std::string_view name) {
  constexpr std::int64_t kMillisecondsMax = kListedAgeMax / std::chrono::milliseconds(1);
  const std::int64_t count = integer_in(listing, name, -1);
  if (count < 0) return std::nullopt;
  return std::chrono::milliseconds(std::min(count, kMillisecondsMax));
}

}  // namespace

void put_listing(const Listing& listing, json::object& answer) {
  json::object members;
  if (!listing.weights.empty()) members["weights"] = listing.weights;
  if (listing.age) members["ageMs"] = *listing.age / std::chrono::milliseconds(1);
  if (listing.weights_age)
    members["weightsAgeMs"] = *listing.weights_age / std::chrono::milliseconds(1);
  if (!members.empty()) answer["listing"] = std::move(members);
}

Listing read_listing(const json::object& answer) {
  const json::object& members = object_in(answer, "listing");
  return {.weights = std::string(text_in(members, "weights").substr(0, kListedWeightsBytesMax)),
          .age = age_in(members, "ageMs"),
          .weights_age = age_in(members, "weightsAgeMs")};
}

}  // namespace dynamod::lora
