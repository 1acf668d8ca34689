#include "agent/copies/engine_slots.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/source.h"
#include "agent/adapter_record.h"
#include "agent/copies/eviction.h"
#include "base/wait_for.h"
#include "base/with_timeout.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/lora_id.h"

namespace dynamod::agent {

namespace {

// Each change costs Dynamo's frontend tens of milliseconds.
constexpr Duration kFrontendChangeInterval = std::chrono::milliseconds(200);
constexpr int kFrontendChangeBurst = 4;
// An agent that carries every request unloads only what has none. The engine may still be aborting
// one whose client has left.
constexpr Duration kCarriedLinger = std::chrono::minutes(1);

constexpr Duration kProbeWaitLimit = std::chrono::minutes(1);

Async<ProbeGate::Pass> enter_as_probe(ProbeGate* gate) {
  co_return co_await gate->enter(ProbeGate::Side::kProbe);
}

std::unexpected<Error> requests_still_running(const std::string& name) {
  return fail(Error::Kind::kConflict,
              fmt::format("requests for '{}', or for an adapter that conflicts with it, are still "
                          "running after {} minutes: try again",
                          name, kSlotWaitLimit / std::chrono::minutes(1)));
}

}  // namespace

EngineSlots::EngineSlots(Services services, placement::Slots slots, Naming naming)
    : services_(std::move(services)),
      slots_(slots),
      naming_(naming),
      table_(services_.clock, is_routed_by_name() ? RequestPath::kByName : RequestPath::kByVersion),
      demand_names_(services_.clock, services_.storage),
      budget_(traits_.has_frontend ? kFrontendChangeInterval : Duration(), kFrontendChangeBurst),
      resident_metric_(services_.metrics.gauge("dynamod_agent_resident_adapters",
                                               "Adapters in the engine that are not kept.")),
      evictions_metric_(services_.metrics.counter("dynamod_agent_evictions_total",
                                                  "Unloads of adapters that were not kept.")),
      tasks_(services_.executor) {
  for (const auto& [kind, count] :
       {std::pair("host", slots.host), std::pair("batch", slots.batch)}) {
    services_.metrics
        .gauge("dynamod_agent_slots", "Slots of the engine; 0 is no limit.", {{"kind", kind}})
        .set(count);
  }
}

Async<> EngineSlots::start() {
  CO_CHECK(co_await demand_names_.load());
  if (is_routed_by_name()) {  // gateways must know of them before the engine's first list
    for (const auto& [name, version] : demand_names_.all()) discover(name, "");
  }
  tasks_.spawn("evict adapters", sweep_forever());
  co_return Result<>();
}

Duration EngineSlots::lingers() const {
  const Duration own = services_.engine.lingers();
  const bool is_carried = naming_ == Naming::kVersioned && !traits_.has_frontend;
  return is_carried ? std::min(own, kCarriedLinger) : own;
}

Weights EngineSlots::weights_in(const std::string& directory) const {
  const std::string digest = services_.storage.digest_of(directory);
  if (digest.empty()) return {directory};
  return {services_.storage.folder_of(digest), digest};
}

Resident EngineSlots::describe(const std::string& name, Weights weights) const {
  Resident resident;
  resident.name = name;
  resident.engine_name = engine_name_of(naming_, name, weights.digest);
  resident.weights = std::move(weights);
  if (traits_.has_frontend) resident.slug = lora::discovery_slug(resident.engine_name);
  if (traits_.derives_ids) resident.lora_id = lora::lora_id(resident.engine_name);
  return resident;
}

ResidentPtr EngineSlots::staged(const std::string& name) const {
  const KeptName* kept = table_.find_kept(name);
  return kept == nullptr ? nullptr : kept->staged;
}

std::string EngineSlots::staged_name(const std::string& name) const {
  const ResidentPtr resident = staged(name);
  return resident ? resident->engine_name : name;
}

Async<engine::NextToken> EngineSlots::next_token(std::string adapter) {
  CO_TRY(const ProbeGate::Pass pass,
         co_await with_timeout(services_.clock, kProbeWaitLimit,
                               "requests for a prompt's log-probabilities keep the engine busy",
                               enter_as_probe(&probe_gate_)));
  co_return co_await services_.engine.next_token(staged_name(adapter));
}

std::string EngineSlots::warning(const std::string& name) const {
  return services_.engine.warning(staged_name(name));
}

Async<> EngineSlots::load(std::string name, std::string folder) {
  Clock& clock = services_.clock;
  const Resident wanted = describe(name, weights_in(folder));
  const auto is_clear = [this, &wanted] { return clear_way_for_kept(wanted); };
  const bool may_load = co_await wait_for(clock, table_.changed(), kSlotWaitLimit, is_clear);
  ResidentPtr resident = table_.find(wanted.engine_name);
  if (!may_load) {
    if (resident) table_.apply(resident, ResidentEvent::kOpened);
    co_return requests_still_running(name);
  }
  if (resident &&
      (resident->state != ResidentState::kLoaded || resident->weights != wanted.weights)) {
    forget(std::exchange(resident, nullptr));  // the engine's load takes its place
  }
  const bool is_new = !resident;
  if (is_new) resident = table_.add(wanted);
  table_.stage(name, resident);
  if (naming_ == Naming::kUnchanged) {
    const Result<> unmarked = co_await demand_names_.remove(name);
    if (!unmarked) {
      if (is_new) forget(resident);
      table_.stage(name, nullptr);
      // The cause tells this from an error of the engine.
      co_return std::unexpected(Error{Error::Kind::kInternal, unmarked.error().message,
                                      std::nullopt, adapter::source_cause(unmarked.error())});
    }
  }
  if (!is_new) co_return Result<>();
  const auto has_room = [this] {
    const auto can_leave = [](const auto& spare) {
      return spare.second->leases == 0 && spare.second->role != Role::kSuperseded;
    };
    return table_.all().size() <= capacity() || std::ranges::none_of(table_.spares(), can_leave);
  };
  (void)co_await wait_for(clock, table_.changed(), kUnloadPatience, has_room);
  co_return co_await load_into_engine(std::move(resident));
}

// Dismisses what conflicts with `wanted`, and returns whether it has gone.
bool EngineSlots::clear_way_for_kept(const Resident& wanted) {
  const std::vector<ResidentPtr> spare_rivals = rivals(wanted, table_.spares());
  for (const ResidentPtr& rival : spare_rivals) table_.apply(rival, ResidentEvent::kDismissed);
  if (!spare_rivals.empty()) return false;
  const ResidentPtr same = table_.find(wanted.engine_name);
  if (!same) return true;
  if (same->state == ResidentState::kLoaded && same->weights == wanted.weights) return true;
  if (same->role != Role::kKept) return false;  // a load or an eviction is about to settle it
  table_.apply(same, ResidentEvent::kClosed);
  return same->leases == 0;
}

Async<> EngineSlots::load_into_engine(ResidentPtr resident) {
  const Result<> loaded =
      co_await services_.engine.load(resident->engine_name, resident->weights.directory);
  note_call(resident->engine_name);
  if (loaded || is_unanswered(loaded.error())) {
    table_.apply(resident, loaded ? ResidentEvent::kConfirmed : ResidentEvent::kUnanswered);
  } else {
    forget(resident);
  }
  co_return loaded;
}

Async<> EngineSlots::unload(std::string name) {
  const bool is_versioned = naming_ == Naming::kVersioned;
  if (const ResidentPtr resident = staged(name)) {
    const bool is_ending = resident->is_revoked && resident->leases > 0;
    if (is_versioned && (is_ending || !resident->versions.empty()))
      co_return co_await release(resident);
    co_return co_await drain_and_unload(resident);
  }
  if (const ResidentPtr other = table_.find(name)) {
    if (is_versioned) co_return Result<>();  // `name` is not a client's name
    co_return co_await drop_spare(other);
  }
  const Result<> unloaded = co_await services_.engine.unload(name);
  note_call(name);
  if (const ResidentPtr listed_meanwhile = staged(name); listed_meanwhile && unloaded) {
    forget(listed_meanwhile);
  }
  co_return unloaded;
}

// It leaves the engine when it has been idle for a while, unless demand claims it.
Async<> EngineSlots::release(ResidentPtr resident) {
  table_.stage(resident->name, nullptr);
  if (resident->role == Role::kKept) co_return Result<>();  // a failed update: it is still serving
  table_.apply(resident,
               resident->versions.empty() ? ResidentEvent::kDismissed : ResidentEvent::kReleased);
  // The last requests of a deleted model must not hold up the next model of its name.
  const auto is_drained = [&resident] {
    return resident->leases == 0 || resident->role == Role::kDemand || resident->is_revoked;
  };
  (void)co_await wait_for(services_.clock, table_.changed(), kSlotWaitLimit, is_drained);
  co_return Result<>();
}

Async<> EngineSlots::drain_and_unload(ResidentPtr resident) {
  Clock& clock = services_.clock;
  table_.apply(resident, ResidentEvent::kClosed);
  if (clock.now() < resident->reserved_until) co_await clock.sleep_until(resident->reserved_until);
  const auto is_idle = [&resident] { return resident->leases == 0; };
  const bool is_drained = co_await wait_for(clock, table_.changed(), kSlotWaitLimit, is_idle);
  table_.apply(resident, ResidentEvent::kOpened);
  if (!is_drained) co_return requests_still_running(resident->name);
  if (resident->state == ResidentState::kGone) co_return Result<>();
  const bool was_loaded = resident->state == ResidentState::kLoaded;
  table_.apply(resident, ResidentEvent::kUnloadBegan);
  const Result<> unloaded = co_await services_.engine.unload(resident->engine_name);
  note_call(resident->engine_name);
  if (unloaded) {
    forget(resident);
  } else {
    const bool is_there = was_loaded && !is_unanswered(unloaded.error());
    table_.apply(resident, is_there ? ResidentEvent::kConfirmed : ResidentEvent::kUnanswered);
  }
  co_return unloaded;
}

Async<> EngineSlots::drop_spare(ResidentPtr resident) {
  table_.apply(resident, ResidentEvent::kDismissed);
  const auto is_gone = [&resident] { return resident->state == ResidentState::kGone; };
  const bool has_gone =
      co_await wait_for(services_.clock, table_.changed(), kSlotWaitLimit, is_gone);
  if (!has_gone) co_return requests_still_running(resident->name);
  co_return Result<>();
}

// The record of a kept name retains its files itself.
void EngineSlots::forget(const ResidentPtr& resident) {
  if (resident->role != Role::kKept && resident->state != ResidentState::kLoading) {
    services_.holds.retain(resident->weights.digest, lingers());
  }
  services_.holds.note_change();
  table_.apply(resident, ResidentEvent::kLeft);
}

}  // namespace dynamod::agent
