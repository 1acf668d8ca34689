// The operator's side of an agent's POST /v1/ensure, which loads a version as a request would.
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "http/message.h"
#include "protocol/lora/source_terms.h"
#include "protocol/placement/version.h"
#include "protocol/worker/meaning.h"

namespace dynamod::worker {

struct EnsureRequest {
  std::string name = {};  // the clients' name for the model
  std::string uid = {};
  std::string uri = {};
  std::string revision = {};
  // They have no `trust`, because a resolve turns that into a digest.
  lora::SourceTerms terms = {};
  Duration hold = {};                   // how long the agent waits for the load before it answers
  std::vector<std::string> peers = {};  // See LoadRequest.
  std::string known_digest = {};        // See LoadRequest.
  // The copy is loaded beside the model's accepted version, and does not replace it.
  bool is_canary = true;
  bool is_check = false;  // see placement::kCheckHeader
};

struct EnsureOutcome {
  enum class Kind : std::uint8_t {
    kLoaded,
    kLoading,   // the hold has ended, and the load goes on
    kRefused,   // this worker cannot load it now, or did not answer
    kFailed,    // the adapter cannot be loaded
    kNoOutput,  // The adapter is loaded, but the engine failed the check's request.
  };

  // What a worker that refuses is short of. Slots that are only busy are kNothing: that passes.
  enum class Lack : std::uint8_t { kNothing, kHostSlot, kDiskSpace, kFollower };

  Kind kind = Kind::kRefused;
  // It explains kRefused and kFailed.
  lora::EndpointReason reason = lora::EndpointReason::kLoadFailed;
  std::string message = {};  // It explains kRefused and kFailed, and is fit for a status.
  std::string digest = {};   // It is set with kLoaded, if the agent reported it.
  Lack lacks = Lack::kNothing;
  bool has_engine_died = false;  // during this load
};

[[nodiscard]] http::Headers ensure_headers(const EnsureRequest& request);

[[nodiscard]] EnsureOutcome read_ensure_answer(const EnsureRequest& request, const Answer& answer);

}  // namespace dynamod::worker
