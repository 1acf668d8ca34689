// How a gateway tells agents that a trainer has replaced a model's version. Each gateway learns of
// a new version from its own watch, so only the agents can stop one that lags from serving the old
// weights. Pure.
//
// A published model has its digest in its spec, so each change of its content has a new
// metadata.generation. A request carries the generation that its gateway knows. A later rollback to
// the old weights has a higher one, and is therefore not refused.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace dynamod::placement {

// POST {"uid":"...","generation":2,"digest":"sha256:..."}, from a gateway.
inline constexpr std::string_view kReplacementsPath = "/v1/replacements";
// A request for a published model has its status.observedGeneration in this header.
inline constexpr std::string_view kGenerationHeader = "x-dynamod-generation";

// Says that the model has accepted the digest which its spec had in this generation.
struct Replacement {
  std::string uid = {};
  std::int64_t generation = 0;
  std::string digest = {};

  // Returns whether a request for the same model asks for a version from before the replacement.
  // `known_generation` is 0 if the request has no kGenerationHeader.
  [[nodiscard]] bool outdates(std::string_view wanted_digest, std::int64_t known_generation) const {
    return known_generation > 0 && known_generation <= generation && wanted_digest != digest;
  }
};

}  // namespace dynamod::placement
