// The right to send one request to the engine. While a lease exists, its copy is neither evicted
// nor replaced, and the request counts as in flight.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async.h"
#include "base/system/clock.h"
#include "http/message.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/lora/source_terms.h"
#include "protocol/placement/refusal.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

inline constexpr Duration kHoldDefault = std::chrono::seconds(30);
inline constexpr Duration kHoldMax = std::chrono::minutes(10);
// A dead engine fails its poll at once; a busy SGLang may take 20 s to pass it.
inline constexpr Duration kRecheckAfterDeathLimit = std::chrono::milliseconds(250);
// Limits names, UIDs and revisions, which are stored for each copy and sent to every gateway.
inline constexpr std::size_t kIdentifierSizeMax = 1024;

class WaitingRequest;

// Describes which weights a request needs. With a UID, it asks for that version. Without one,
// `model` is the name of a kept copy or of the base model, and "" is the base model too.
struct CarriedRequest {
  std::string model = {};  // the client's name
  placement::Version version = {};
  std::string uri = {};                 // "" if the agent must not fetch
  Duration hold = kHoldDefault;         // how long it may wait for its own download and load
  lora::SourceTerms terms = {};         // their digest is that of `version`
  bool is_canary = false;               // `version` serves beside the model's stable one
  std::vector<std::string> peers = {};  // See worker::LoadRequest.
  std::string known_digest = {};        // See worker::LoadRequest.
  bool is_check = false;                // see placement::kCheckHeader
  std::string tenant = {};              // "" without an API key
  std::uint32_t weight = 1;
  bool is_trial = false;  // see placement::kTrialHeader
  // If it is set, the time behind other requests is counted there, and not against `hold`. It must
  // outlive the wait for the lease.
  WaitingRequest* waiting = nullptr;
  bool has_waited = false;      // It has lost an earlier lease in this agent's queue.
  std::int64_t generation = 0;  // See placement::kGenerationHeader.

  friend bool operator==(const CarriedRequest&, const CarriedRequest&) = default;
};

// Reads the headers of protocol/placement/version.h; absent ones leave their defaults. Fails with
// kBadRequest for a malformed value, a UID without a name or source, or a URI with another hash.
[[nodiscard]] Result<CarriedRequest> read_carried_request(const http::Headers& headers);

// Returns a refusal that tells the gateway to try another worker. `why` goes into its message.
[[nodiscard]] placement::Refusal elsewhere(
    const CarriedRequest& request, std::string_view why,
    placement::Refusal::Cause cause = placement::Refusal::Cause::kOther);

// Returns the refusal that confirms a recall.
[[nodiscard]] placement::Refusal recalled(const CarriedRequest& request);

// Says what the request waited for: nothing, a load from the disk, or a download and a load.
enum class LoadKind : std::uint8_t { kHit, kDisk, kFetch };
// The value of placement::kLoadHeader.
[[nodiscard]] std::string_view to_string(LoadKind kind);

class Lease {
 public:
  struct Terms {
    // The adapter's name in the engine, without SGLang's "base:". "" for the base model.
    std::string engine_name = {};
    std::string digest = {};  // "sha256:<hex>"; "" for the base model, and if it is unknown
    LoadKind load = LoadKind::kHit;
    std::uint64_t serial = 0;       // distinguishes this load of the adapter from a later one
    SteadyTime downloaded_at = {};  // if the request has waited for a download
  };

  // `release` runs once, when the lease is destroyed.
  Lease(Terms terms, std::function<void()> release)
      : terms_(std::move(terms)), release_(std::move(release)) {}

  Lease(Lease&& other) noexcept
      : terms_(std::move(other.terms_)), release_(std::exchange(other.release_, nullptr)) {}

  Lease& operator=(Lease&& other) noexcept {
    std::swap(terms_, other.terms_);
    std::swap(release_, other.release_);
    return *this;
  }

  ~Lease() {
    if (release_) release_();
  }

  [[nodiscard]] const std::string& engine_name() const { return terms_.engine_name; }

  [[nodiscard]] const std::string& digest() const { return terms_.digest; }

  [[nodiscard]] LoadKind load() const { return terms_.load; }

  [[nodiscard]] std::uint64_t serial() const { return terms_.serial; }

  [[nodiscard]] SteadyTime downloaded_at() const { return terms_.downloaded_at; }

  void set_downloaded_at(SteadyTime time) { terms_.downloaded_at = time; }

 private:
  Terms terms_;
  std::function<void()> release_;
};

using LeaseResult = std::expected<Lease, placement::Refusal>;

class WorkTracker;

// The interface through which the carrier gets leases. It must outlive them.
class LeaseSource {
 public:
  virtual ~LeaseSource() = default;

  // Returns a lease on a copy that serves the request's version, or a refusal. It waits for a load
  // for at most `request.hold`; see also `request.waiting`. After that, or after a cancellation,
  // the load continues only if it has begun, needs no busy slot and delays no other request.
  [[nodiscard]] virtual Task<LeaseResult> acquire(CarriedRequest request) = 0;

  // Returns true if a load on demand is still waiting for the version's files.
  [[nodiscard]] virtual bool is_downloading(const placement::Version& /*version*/) const {
    return false;
  }

  // Returns true if the pod is being deleted, so that the operator may have taken its adapters.
  [[nodiscard]] virtual bool is_terminating() const { return false; }

  // Checks a lease that has waited in the queue. Returns a refusal if the engine can no longer take
  // its request.
  [[nodiscard]] virtual std::optional<placement::Refusal> confirm(const Lease& /*lease*/) const {
    return std::nullopt;
  }

  // Returns true if a request that is still queued must end its lease and acquire another, because
  // a load needs the copy's slot.
  [[nodiscard]] virtual bool is_preempted(const CarriedRequest& /*request*/,
                                          const Lease& /*lease*/) const {
    return false;
  }

  // Call when the engine was unreachable, or answered that it does not know the adapter: it may
  // have restarted since the last poll. Ends the lease and polls the engine. Returns true if the
  // engine is not ready or has lost the copy; then acquire() loads it again or refuses.
  [[nodiscard]] virtual Task<bool> recheck(Lease lease) = 0;

  // The engine has answered a request with its model's output, or has failed it. `reason` is that
  // of worker::VersionFailure.
  virtual void note_success(const CarriedRequest& /*request*/) {}

  virtual void note_failure(const CarriedRequest& /*request*/, lora::EndpointReason /*reason*/,
                            const std::string& /*message*/) {}

  // The name under which the engine serves the base model: `name` itself if it is one of them, or
  // if the engine lists none.
  [[nodiscard]] virtual std::string base_name_for(const std::string& name) const { return name; }

  // Returns null if the engine's work is not reported.
  [[nodiscard]] virtual WorkTracker* work() { return nullptr; }
};

}  // namespace dynamod::agent
