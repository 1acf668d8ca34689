// The part of a DynamoModel that a gateway needs to route requests. It is kept small, because a
// gateway may know 100,000 models.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "base/text/text.h"
#include "base/text/text_pool.h"
#include "gateway/routing/candidate.h"
#include "protocol/placement/version.h"

namespace dynamod::gateway {

struct Canary;

// Says whether a model with kinds::kAwaitedAnnotation has loaded. Other models are always kDone.
enum class Startup : std::uint8_t { kDone, kLoading, kFailed };

// The version comes from status.accepted, so a changed source gets no requests before the operator
// has accepted it.
struct Model {
  std::string name = {};  // the clients' name
  Text base = {};
  Text object = {};     // metadata.name
  Text labels = {};     // labels_text() produces this form.
  Text publisher = {};  // "" unless a trainer has published it
  WallTime created = {};
  WallTime used_at = {};  // The stored last use is read only for a model from a folder.
  std::optional<WallTime> gone_at = {};  // It is set while its source is gone. Nothing is accepted.
  bool is_from_folder = false;           // See kinds/model/folder.h.
  bool is_accepted = false;              // if not, it is known only to explain why it is not served
  bool is_on_demand = false;             // Agents may load the accepted version for a request.
  bool has_ready_endpoint = false;
  bool has_interval = false;       // The operator accepts new files at its source by itself.
  bool is_scaled_to_zero = false;  // see kinds::Availability
  bool is_degraded = false;        // The status has the condition Degraded.
  bool is_down = false;            // That condition says that no worker can serve the version.
  Startup startup = Startup::kDone;
  std::uint32_t copies_max = UINT32_MAX;
  std::uint32_t reach = UINT32_MAX;  // Only a model from a folder has one; see folder_reach.h.
  std::int64_t observed_generation = 0;
  std::uint64_t rendezvous_key = 0;
  placement::Version version = {};
  // The source of an OnDemand model's accepted version. If it is empty, requests cause no load. It
  // may contain secrets.
  Text uri = {};
  Text terms = {};    // the value of placement::kTermsHeader; "" if there are none
  Text failure = {};  // the reason why no worker has loaded it, if waiting will not help
  // These five are read only for a model from a folder or with an interval. The first is the reason
  // why the operator cannot use the files that it saw last, or "". The second explains it.
  Text source_failure = {};
  Text failure_message = {};
  Text handled_request = {};  // This is status.lastHandledReconcileAt.
  Text declined_revision = {};
  Text followed_uri = {};  // It is "" unless the spec still has the accepted version's URI.
  // It is null unless the operator has accepted a canary. An intrusive_ptr takes half the space of
  // a shared_ptr.
  boost::intrusive_ptr<const Canary> canary = {};

  // Returns whether it stands for a name under a folder that has no DynamoModel yet.
  [[nodiscard]] bool is_placeholder() const { return is_from_folder && version.uid.empty(); }

  // Returns whether the operator has finished with the files of this revision. For "", it returns
  // whether the operator knows that the source cannot be read.
  [[nodiscard]] bool has_judged(std::string_view revision) const {
    if (revision.empty()) return !source_failure.empty();
    return revision == version.revision || revision == declined_revision.view();
  }

  [[nodiscard]] Demand demand() const {
    return {.key = rendezvous_key, .copies_max = uri.empty() ? 0 : copies_max};
  }
};

struct Canary : boost::intrusive_ref_counter<Canary> {
  Model model = {};  // It has the stable version's name, and a URI under every placement policy.
  std::uint32_t weight = 0;  // The weight is a percentage.
};

// Returns nothing for an object that is not a lora, is parked, or is being deleted.
[[nodiscard]] std::optional<Model> read_model(const json::object& object, TextPool& texts);

}  // namespace dynamod::gateway
