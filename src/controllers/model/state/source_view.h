// What a reconcile knows about a model's source: the terms under which it is read, and what agents
// have resolved it to.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/state/placement_view.h"
#include "controllers/model/state/source_look.h"
#include "controllers/model/state/version.h"
#include "kinds/model/proposal.h"
#include "protocol/lora/adapter_summary.h"

namespace dynamod::controllers::model {

// This process's attempts to resolve a source in the spec, under its current terms.
struct Resolution {
  std::string revision = {};  // The last success returned it; "" if there was none.
  std::string digest = {};    // The last success returned it, if it read or checked the files.
  std::optional<Failure> failure = {};   // it stays while the next attempt runs
  std::optional<SteadyTime> since = {};  // The time of the first attempt.
  SteadyTime next_at = {};               // The next attempt is due then.
  std::int64_t generation = 0;           // The spec had this generation at the last attempt.
  std::string asked_request = {};        // ResolveCall::request at the last attempt
  // It copies asked_request once a revision or a failure is known.
  std::string answered_request = {};
  bool is_running = false;            // an attempt is queued or in flight
  lora::AdapterSummary summary = {};  // The last success returned it.
  std::string agent = {};             // The agent at this address has had the last success.

  [[nodiscard]] bool has_found(const std::string& request) const {
    return answered_request == request && !revision.empty() && !failure;
  }
};

// A request that an agent find a source's present revision, or the content with a certain digest.
struct ResolveCall {
  Track track = Track::kWanted;
  ModelVersion version = {};
  std::optional<Duration> interval = {};  // It limits the wait until the next attempt.
  std::string request = {};               // It identifies the reason for the call.
  bool is_fresh = false;     // earlier results are discarded, and so is a call in flight
  bool takes_cache = false;  // an agent may answer from its cache
  // The agents at these addresses are asked in turn. With `takes_cache` they may have the files.
  // Otherwise it is one that will load them, so that reading them also fills its cache.
  std::vector<std::string> caches = {};
  bool reads_files = false;    // The agent fetches and checks all files, and answers their digest.
  std::string digest = {};     // Only this content is wanted.
  bool is_unattended = false;  // No user waits for the call, so others go first.
};

// The model's spec.source after the source policy has been applied.
struct SourceView {
  ModelVersion version = {};               // It describes spec.source, and names no content.
  std::optional<std::string> denial = {};  // why the policy forbids the source
  std::optional<Duration> interval = {};
  // These are hashes of the annotations dynamod.dev/reconcile and dynamod.dev/retry, until they
  // have been acted on.
  std::string request = {};
  std::string retry = {};
  kinds::Proposal proposal = {};  // This is what `request` asks for.
  bool permits_accepted = true;   // the policy allows further loads of the stored accepted version
  bool has_resolver = false;      // An agent answers.
  bool lacks_agents = false;      // Workers have answered, and no pod has an agent.
  Resolution resolution = {};     // It gives a version that loads on demand its revision.
  Resolution read = {};           // It reads the present files, for an update.
  Resolution lookup = {};         // It finds the content that a proposal has named by its digest.
  SourceLook look = {};           // It is set with an interval.
};

struct CanaryView {
  ModelVersion version = {};  // It describes spec.canary.source, and has no revision.
  // Why spec.canary cannot be used: it is invalid or denied, or has the stable source.
  std::optional<Obstacle> rejection = {};
  Resolution resolution = {};
  // This identifies a proposal of the canary's present files, until the status reports its outcome.
  std::string request = {};
};

}  // namespace dynamod::controllers::model
