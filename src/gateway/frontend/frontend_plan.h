// Decides what must happen before a request may go to Dynamo's frontend, which knows adapters only
// by name. The balancer places copies and chooses a name. The frontend then chooses among that
// name's holders, unless the request is pinned, which means that a header names its worker.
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
  bool repeats_load = false;  // The load that failed before has waited for its turn already.
  std::uint64_t draw = 0;     // This random number chooses the generation of the pins.
};

struct FrontendPlan {
  // Another base model that has the name, or an adapter of that name; or "". The frontend could
  // choose either. If there is one, nothing else is planned.
  std::string rival_base;
  // Workers of any base model with other weights under the name. If there are any, nothing else is
  // planned.
  std::vector<WorkerPtr> conflicts;
  std::optional<Shortage> shortage;  // kWorkers: some role has no holder and cannot get one now
  // There is one holder for each role, decode first, or none if the frontend needs no help.
  std::vector<Assignment> holders;
  Pins pins = Pins::kNone;
  bool has_generations = false;  // The frontend may draw among several.
  // The copies have changed so recently that the frontend may not know it yet.
  bool has_changed = false;
  // The adapter's name may include its digest, because some worker has versioned names.
  bool may_be_versioned = false;
  std::string digest;  // Identifies the holders' copies, if they have a versioned name.
  // A hot adapter gets these further copies. The request does not wait for them.
  std::vector<Assignment> extra_copies;
  std::vector<WorkerPtr> use_reports;
  FrontendFleet fleet;
};

// Makes the plan, and counts the request on the chosen holders. It does no I/O. `clock` must
// outlive the plan's assignments.
[[nodiscard]] FrontendPlan plan_for_frontend(const Router& router, const Target& target,
                                             const FrontendQuery& query, const Clock& clock);

// Returns the workers on which the frontend would find other weights under `name`. These hold
// another model's copy, or another version that was loaded on demand.
[[nodiscard]] std::vector<WorkerId> find_conflicts(const FleetView& fleet,
                                                   const placement::Version& version,
                                                   std::string_view name);
// Returns the holders to tell that the version is in use: their agents see no requests, and might
// evict it. It returns them at most once a second, and otherwise none.
[[nodiscard]] std::vector<WorkerId> take_use_reports(const FleetView& fleet, HeldVersion& held,
                                                     SteadyTime now);

}  // namespace dynamod::gateway
