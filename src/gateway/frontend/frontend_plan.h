// What must happen before a request may go to Dynamo's frontend, which knows adapters only by name
// and sends its requests around the agents.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/frontend/frontend_answer.h"
#include "gateway/frontend/frontend_fleet.h"
#include "gateway/options.h"
#include "gateway/router.h"

namespace dynamod::gateway {

// When a request gets Pins::kAll, if the router mode honours them.
enum class Steering : std::uint8_t { kIfInDoubt, kAlways, kNever };

struct FrontendQuery {
  std::span<const WorkerPtr> tried = {};
  Holders holders = Holders::kAny;
  const placement::Prompt* prompt = &kNoPrompt;
  Caution caution = Caution::kNormal;  // kAfterFailure pins the request, if the mode allows that
  Charge charge = Charge::kNewRequest;
  RouterMode mode = RouterMode::kOther;
  TenantKey tenant = 0;
  Steering steering = Steering::kIfInDoubt;
  bool has_own_prefill_pin = false;
  std::uint64_t draw = 0;  // This random number chooses the generation of the pins.
};

struct FrontendPlan {
  // Another base model that has the name, or an adapter of that name; or "". The frontend could
  // choose either. If there is one, nothing else is planned.
  std::string rival_base;
  // Workers of any base model with other weights under the name. If there are any, nothing else is
  // planned.
  std::vector<WorkerPtr> conflicts;
  std::optional<Shortage> shortage;  // kWorkers: some role has no holder and cannot get one now
  // One for each role, the decode role first. There are none if the frontend needs no help.
  std::vector<Assignment> holders;
  Pins pins = Pins::kNone;
  bool has_generations = false;   // The frontend may draw among several.
  bool has_changed = false;       // the copies, so recently that the frontend may not know it
  bool may_be_versioned = false;  // the adapter's name, because some worker has versioned names
  std::string digest;             // of the holders' copies, if they have a versioned name
  std::vector<Assignment> extra_copies;  // for a hot adapter; the request does not wait for them
  std::vector<WorkerPtr> use_reports;
  FrontendFleet fleet;
};

// `clock` outlives the plan's assignments.
[[nodiscard]] FrontendPlan plan_for_frontend(const Router& router, const Target& target,
                                             const FrontendQuery& query, const Clock& clock);

// The workers on which the frontend would find other weights under `name`. These hold another
// model's copy, or another version that demand has loaded.
[[nodiscard]] std::vector<WorkerId> find_conflicts(const FleetView& fleet,
                                                   const placement::Version& version,
                                                   std::string_view name);
// The holders that could evict the version, once a second, and otherwise none.
[[nodiscard]] std::vector<WorkerId> take_use_reports(const FleetView& fleet, HeldVersion& held,
                                                     SteadyTime now);

}  // namespace dynamod::gateway
