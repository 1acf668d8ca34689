// What a reconcile knows about a model's source: the terms under which it is read, and what agents
// have resolved it to.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/state/placement_view.h"
#include "controllers/model/state/version.h"
#include "protocol/lora/adapter_summary.h"

namespace dynamod::controllers::model {

// This process's attempts to resolve a source in the spec, under its current terms.
struct Resolution {
  std::string revision = {};  // The last success returned it; "" if there was none.
  std::string digest = {};    // The last success returned it, if the terms have a digest or trust.
  std::optional<Failure> failure = {};   // it stays while the next attempt runs
  std::optional<SteadyTime> since = {};  // The time of the first attempt.
  SteadyTime next_at = {};      // The next attempt is due then, after a back-off or the interval.
  std::int64_t generation = 0;  // The spec had this generation at the last attempt.
  std::string asked_request = {};  // SourceView::request at the last attempt
  // It copies asked_request once a revision or a failure is known.
  std::string answered_request = {};
  bool is_running = false;            // an attempt is queued or in flight
  lora::AdapterSummary summary = {};  // The last success returned it.
};

// A request that an agent find the revision to which a source currently points.
struct ResolveCall {
  Track track = Track::kWanted;
  ModelVersion version = {};
  std::optional<Duration> interval = {};  // It also limits the wait after a failure.
  std::string request = {};               // the SourceView::request that this call answers
  bool is_fresh = false;     // earlier results are discarded, and so is a call in flight
  bool takes_cache = false;  // an agent may answer from its cache
  // The agents at these addresses are asked in turn. With `takes_cache` they may have the files.
  // Otherwise it is one that will load them, so that checking a pin also fills its cache.
  std::vector<std::string> caches = {};
  bool asks_source_first = false;  // caches answer only if the source cannot be reached
};

// The model's spec.source after the source policy has been applied.
struct SourceView {
  ModelVersion version = {};               // It describes spec.source, and has no revision.
  std::optional<std::string> denial = {};  // why the policy forbids the source
  std::optional<Duration> interval = {};
  // A hash of the annotation dynamod.dev/reconcile, until it has been acted on.
  std::string request = {};
  // The digest in kinds::kExpectedDigestAnnotation. It is empty once this source is accepted.
  std::string expected_digest = {};
  bool permits_accepted = true;  // the policy allows further loads of the stored accepted version
  // A suitable agent answers. Known only while a request or a new Secret is pending, and for an
  // OnDemand model that needs the agent.
  bool has_resolver = false;
  Resolution resolution = {};

  // Returns the version to resolve, with the expected digest as its pin if there is one.
  [[nodiscard]] ModelVersion version_to_resolve() const {
    return expected_digest.empty() ? version : with_pin(version, expected_digest);
  }
};

struct CanaryView {
  ModelVersion version = {};  // It describes spec.canary.source, and has no revision.
  // Why spec.canary cannot be used: it is invalid or denied, or has the stable source.
  std::optional<Obstacle> rejection = {};
  Resolution resolution = {};
};

}  // namespace dynamod::controllers::model
