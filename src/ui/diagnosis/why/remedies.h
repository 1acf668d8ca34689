// What to do about each reason in a model's status. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "ui/diagnosis/why/scene.h"

namespace dynamod::diagnosis {

enum class Version : std::uint8_t { kStable, kCanary };

// An endpoint's or a condition's account of what is wrong.
struct Problem {
  std::string reason = {};
  std::string message = {};
  std::string pod = {};  // "" if it is about no particular worker
  Version version = Version::kStable;
};

// Returns the cause that the status states for the problem, or else what its message suggests.
[[nodiscard]] lora::Cause cause_of(const Scene& scene, const Problem& problem);

// If the reason has no remedy, the result says where to read more.
[[nodiscard]] Remedy remedy_for(const Scene& scene, const Problem& problem);

}  // namespace dynamod::diagnosis
