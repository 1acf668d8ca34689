// What a gateway keeps of a DynamoModel. There may be 100,000, so it is little.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "base/text/text.h"
#include "base/text/text_pool.h"
#include "gateway/routing/candidate.h"
#include "protocol/lora/source_terms.h"
#include "protocol/placement/version.h"

namespace dynamod::gateway {

struct Canary;

// Of a model with kinds::kAwaitedAnnotation, or of all of them. Other models are kDone.
enum class Startup : std::uint8_t { kDone, kLoading, kFailed };

struct Model {
  std::string name = {};  // the clients' name
  Text base = {};
  Text object = {};     // metadata.name
  Text labels = {};     // from labels_text()
  Text publisher = {};  // "" unless a gateway has created it
  WallTime created = {};
  bool is_accepted = false;   // if not, it is known only to explain why it is not served
  bool is_on_demand = false;  // and a revision is accepted
  bool has_ready_endpoint = false;
  lora::Enforcement needs = lora::Enforcement::kNone;  // of an agent, for `terms`
  bool is_scaled_to_zero = false;                      // see kinds::Availability
  Startup startup = Startup::kDone;
  std::uint32_t copies_max = UINT32_MAX;
  std::int64_t observed_generation = 0;
  std::uint64_t rendezvous_key = 0;
  placement::Version version = {};
  // Of the accepted version of an OnDemand model, if it is known. It may contain secrets.
  Text uri = {};
  Text terms = {};    // the value of placement::kTermsHeader; "" if there are none
  Text failure = {};  // the reason why no worker has loaded it, if waiting will not help
  // Null unless the operator has accepted one. Half the size of a shared_ptr.
  boost::intrusive_ptr<const Canary> canary = {};

  [[nodiscard]] Demand demand() const {
    return {.key = rendezvous_key, .copies_max = uri.empty() ? 0 : copies_max};
  }
};

struct Canary : boost::intrusive_ref_counter<Canary> {
  Model model = {};          // under the same name; it has a URI under every placement policy
  std::uint32_t weight = 0;  // in percent
};

// Returns nothing for an object that is not a lora or is being deleted.
[[nodiscard]] std::optional<Model> read_model(const json::object& object, TextPool& texts);

}  // namespace dynamod::gateway
