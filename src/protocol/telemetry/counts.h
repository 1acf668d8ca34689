// A number for each value of an enumeration, and their form in JSON.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/document/json_fields.h"

namespace dynamod::telemetry {

// `Names` is an array with the name of each value of `Key`.
template <class Key, const auto& Names>
class Counts {
 public:
  // Larger numbers in a peer's report are cut, so that sums cannot overflow.
  static constexpr std::int64_t kMax = std::int64_t{1} << 53;

  // Absent and malformed members are 0.
  [[nodiscard]] static Counts from_json(const json::object& object) {
    Counts counts;
    for (std::size_t index = 0; index < Names.size(); ++index) {
      counts.values_[index] = static_cast<std::uint64_t>(
          std::clamp<std::int64_t>(integer_in(object, Names[index]), 0, kMax));
    }
    return counts;
  }

  // Without the numbers that are 0.
  [[nodiscard]] json::object to_json() const {
    json::object object;
    for (std::size_t index = 0; index < Names.size(); ++index) {
      if (values_[index] > 0) object[Names[index]] = values_[index];
    }
    return object;
  }

  [[nodiscard]] std::uint64_t& operator[](Key key) { return values_[std::to_underlying(key)]; }

  [[nodiscard]] std::uint64_t operator[](Key key) const { return values_[std::to_underlying(key)]; }

  [[nodiscard]] std::uint64_t sum() const {
    std::uint64_t all = 0;
    for (const std::uint64_t value : values_) all += value;
    return all;
  }

  Counts& operator+=(const Counts& other) {
    for (std::size_t index = 0; index < Names.size(); ++index)
      values_[index] += other.values_[index];
    return *this;
  }

  friend bool operator==(const Counts&, const Counts&) = default;

 private:
  std::array<std::uint64_t, Names.size()> values_ = {};
};

}  // namespace dynamod::telemetry
