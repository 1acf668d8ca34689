// Maps each version of a model to the resident that answers for it, and counts its running loads
// and requests. Requests find their copy here, and the holdings stream reports the changes to
// gateways. Several versions share a resident if their names and weights are equal.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "agent/copies/resident.h"
#include "base/broadcast.h"
#include "protocol/placement/holdings.h"

namespace dynamod::agent {

struct CopyEntry {
  placement::Version version = {};
  std::string name = {};
  ResidentPtr resident = {};
  std::uint32_t loads = 0;     // Counts the loads in progress.
  std::uint32_t requests = 0;  // Counts the requests that are in flight or wait for a load.
  bool is_withdrawn = false;   // See CopyIndex::withdraw_others().
  bool is_unreported = false;  // take_changes() has not yet returned its last change
  bool is_canary = false;      // it was loaded as one, and has not become the stable version
  // The agent has had newer weights from the same source. The copy then serves only requests for
  // which placement::accepts_canary_copy() holds, and is reported as a canary.
  bool is_overwritten = false;
};

// A model's stable versions replace each other, and so do its canaries.
enum class Track : std::uint8_t { kStable, kCanary };

using CopyPtr = std::shared_ptr<CopyEntry>;

// Says how soon gateways must learn of a change. kHoldings is published at once, and kCounts may
// wait for placement::kCountsInterval.
enum class Urgency : std::uint8_t { kCounts, kHoldings };

// How a request finds its copy.
enum class RequestPath : std::uint8_t {
  kByVersion,  // The request comes through the agent, or through a frontend by a versioned name.
  // A frontend routes by the clients' name to whatever is in the engine. So that gateways know
  // which weights that is, a resident is reported under exactly one version, for as long as it may
  // be loaded.
  kByName,
};

class CopyIndex {
 public:
  explicit CopyIndex(RequestPath path) : path_(path) {}

  [[nodiscard]] RequestPath path() const { return path_; }

  // Returns a copy that can answer for `version` now, or null. It prefers the kept copy.
  [[nodiscard]] CopyPtr find_open(const placement::Version& version) const;
  // Returns a demand copy that could answer for `version` if it were not closed, or null.
  [[nodiscard]] CopyPtr find_closed(const placement::Version& version) const;
  // Returns the entry of `version`, and creates it if needed. An entry is removed when its last
  // resident, load or request has gone.
  [[nodiscard]] CopyPtr entry(const placement::Version& version, const std::string& name);
  [[nodiscard]] std::vector<CopyPtr> copies_of(const std::string& uid) const;

  // Makes `resident` answer for `version`, in place of any other resident. With kByName it replaces
  // the resident's previous version, or does nothing if the resident is kept for another.
  void bind(const placement::Version& version, const ResidentPtr& resident,
            Track track = Track::kStable);
  void unbind(const CopyPtr& copy);
  void unbind_all(Resident& resident);
  // Reports the model's copies with another digest as gone, unless they are kept or until they are
  // bound again. They stay in the engine, so that their requests can finish.
  void withdraw_others(const std::string& uid, const std::string& digest);

  // `call` gets each version that loses its resident. It must not call the index.
  void on_unbind(std::function<void(const placement::Version&)> call) {
    on_unbind_ = std::move(call);
  }

  // Reports the copies of a resident whose state or role has changed.
  void report(const Resident& resident);

  void begin_load(const CopyPtr& copy);
  void end_load(const CopyPtr& copy);
  // `copy` is null for the base model, and for a kept copy without a UID.
  void begin_request(const CopyPtr& copy);
  void end_request(const CopyPtr& copy);

  [[nodiscard]] std::uint32_t requests() const { return requests_; }

  // Notified when the last request ends.
  [[nodiscard]] Broadcast& idle() { return idle_; }

  // Changes are recorded only while there is a listener. It must not call the index.
  void set_listener(std::function<void(Urgency)> listener);
  // Notifies the listener of a change that concerns no single copy.
  void announce(Urgency urgency) const;
  [[nodiscard]] std::vector<placement::Copy> take_changes();
  [[nodiscard]] std::vector<placement::Copy> snapshot() const;

 private:
  [[nodiscard]] CopyPtr find(const placement::Version& version,
                             bool (*is_usable)(const Resident&)) const;
  void mark_overwritten(const CopyPtr& bound);
  void changed(const CopyPtr& copy, Urgency urgency);

  RequestPath path_;
  std::map<placement::Version, CopyPtr> copies_;
  std::vector<CopyPtr> unreported_;
  std::function<void(Urgency)> listener_;
  std::function<void(const placement::Version&)> on_unbind_;
  std::uint32_t requests_ = 0;
  Broadcast idle_;
};

}  // namespace dynamod::agent
