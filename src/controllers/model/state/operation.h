// An Operation is a request to one worker to load, reload or unload one adapter. The planner
// creates it, the worker's queue holds it, and the worker pool sends it. A failure comes back to
// the next plan as a FailedOperation.
//
// A queued operation is not dropped when a later plan omits it. A later operation for the same name
// replaces it, and the controller cancels a queued load if the model is halted or its source's
// terms have changed. A stock worker gets one load of a URI at a time, except for file:// URIs,
// which it does not download.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/system/clock.h"
#include "base/text/text.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::controllers::model {

// The constraints on reading a source, shared by a model's operations. Null means there are none.
using TermsPtr = std::shared_ptr<const lora::SourceTerms>;

[[nodiscard]] inline TermsPtr share_terms(lora::SourceTerms terms) {
  if (terms == lora::SourceTerms()) return nullptr;
  return std::make_shared<const lora::SourceTerms>(std::move(terms));
}

[[nodiscard]] inline bool same_terms(const TermsPtr& a, const TermsPtr& b) {
  return a == b || (a && b && *a == *b);
}

// What a load tells an agent beside the name and the source; see worker::LoadRequest.
struct CopyTerms {
  Text uid = {};
  Text revision = {};
  // The operator releases the copy when its pod terminates, so the agent's drain waits for that.
  bool moves = false;
  TermsPtr source = {};
  // An agent must load this content. It is not in `source`, which would exclude stock workers.
  Text digest = {};

  friend bool operator==(const CopyTerms& a, const CopyTerms& b) {
    return a.uid == b.uid && a.revision == b.revision && a.moves == b.moves &&
           a.digest == b.digest && same_terms(a.source, b.source);
  }
};

// Where an agent can get a version's files without its source; see worker::LoadRequest.
struct PeerHints {
  std::string digest = {};
  std::vector<std::string> peers = {};
};

struct Operation {
  enum class Kind : std::uint8_t {
    kLoad,
    kReload,  // an unload followed by a load, or one replacing load on a worker with the agent
    kUnload,
  };

  Text pod_uid = {};
  Kind kind = Kind::kLoad;
  Text name = {};
  Text uri = {};       // "" for an unload
  Text source = {};    // source_hash(uri); "" for an unload
  Text model = {};     // "<namespace>/<object>" that wants it, for log lines
  bool probe = false;  // the adapter must change what the engine answers
  // Set when the call starts, so that the late answer to an abandoned call can be recognised.
  std::uint64_t call_id = 0;
  CopyTerms terms = {};
  // A load of what the agent already serves, sent only to change the terms.
  bool amends = false;
  // A load of the last good version during a failed update. Its result leaves the failure of the
  // update in place.
  bool falls_back = false;
  std::size_t update = 0;  // the update to which a load belongs; see update_id()
  std::shared_ptr<const PeerHints> hints = {};

  [[nodiscard]] bool loads() const { return kind != Kind::kUnload; }

  friend bool operator==(const Operation&, const Operation&) = default;
};

// Returns `first`, doubled for each earlier consecutive failure, but at most `longest`.
[[nodiscard]] inline Duration backoff(Duration first, unsigned earlier_failures, Duration longest) {
  return std::min(first * (1U << std::min(earlier_failures, 10U)), longest);
}

// Why a call did not succeed, as the status reports it.
struct Failure {
  lora::EndpointReason reason = lora::EndpointReason::kLoadFailed;
  std::string message;
  Text pod = {};  // set where a failure on one worker is reported for the model
  lora::Cause cause = lora::Cause::kUnknown;

  friend bool operator==(const Failure&, const Failure&) = default;
};

// The last operation on an adapter, if it failed.
struct FailedOperation {
  Operation operation;
  Failure failure;
  SteadyTime retry_at{};
  unsigned attempts = 1;  // counts consecutive failures
  SteadyTime at{};
  bool is_restored = false;  // the last good version was loaded afterwards
};

}  // namespace dynamod::controllers::model
