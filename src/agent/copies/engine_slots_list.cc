// Compares the table with the engine's list. They differ after a restart of either process, after a
// call without an answer, and when another client has called the engine.
#include <utility>

#include "agent/copies/engine_slots.h"

namespace dynamod::agent {

Async<std::vector<engine::HeldAdapter>> EngineSlots::list() {
  const std::uint64_t calls_before = calls_;
  ++running_lists_;
  const auto adapters = co_await list_with_directories();
  Listed listed;
  if (adapters) {
    for (const engine::HeldAdapter& adapter : *adapters) listed[adapter.name] = adapter.folder;
    reconcile(listed, calls_before);
  }
  if (--running_lists_ == 0) last_calls_.clear();
  if (!adapters) co_return adapters;

  std::vector<engine::HeldAdapter> kept_adapters;
  for (const auto& [name, kept] : table_.kept_names()) {
    const auto found = kept.staged ? listed.find(kept.staged->engine_name) : listed.end();
    if (found != listed.end()) kept_adapters.push_back({name, found->second});
  }
  const auto in_engine = [this, &listed](const std::string& name) {
    return listed.contains(name) || table_.find(name) != nullptr;
  };
  (void)co_await demand_names_.prune(in_engine);  // the next list tries again
  co_return kept_adapters;
}

// Dynamo's worker lists only names. A versioned one identifies its directory among the agent's
// holds.
Async<std::vector<engine::HeldAdapter>> EngineSlots::list_with_directories() {
  CO_TRY(std::vector<engine::HeldAdapter> adapters, co_await services_.engine.list());
  if (naming_ != Naming::kVersioned) co_return adapters;
  std::optional<std::set<std::string>> holds;
  for (engine::HeldAdapter& adapter : adapters) {
    const std::size_t mark = adapter.name.find('@');
    if (!adapter.folder.empty() || mark == std::string::npos) continue;
    if (const ResidentPtr known = table_.find(adapter.name)) {
      adapter.folder = known->weights.directory;
      continue;
    }
    if (!holds) {
      CO_TRY(holds, co_await services_.storage.holds());
    }
    const auto digest = holds->lower_bound(adapter.name.substr(mark + 1));
    if (digest != holds->end() && parse_versioned_name(adapter.name, *digest))
      adapter.folder = services_.storage.folder_of(*digest);
  }
  co_return adapters;
}

void EngineSlots::note_engine_ended() {
  if (!traits_.has_frontend) return;
  std::vector<ResidentPtr> settled;
  for (const auto& [engine_name, spare] : table_.spares()) {
    if (!spare->has_call()) settled.push_back(spare);
  }
  for (const ResidentPtr& spare : settled) forget(spare);
}

void EngineSlots::note_call(const std::string& engine_name) {
  ++calls_;
  if (running_lists_ > 0) last_calls_[engine_name] = calls_;
}

void EngineSlots::reconcile(const Listed& listed, std::uint64_t calls_before) {
  const auto is_current = [&](const std::string& engine_name) {
    const auto call = last_calls_.find(engine_name);
    return call == last_calls_.end() || call->second <= calls_before;
  };
  std::vector<ResidentPtr> settled;
  for (const auto& [engine_name, resident] : table_.all()) {
    if (!resident->has_call() && is_current(engine_name)) settled.push_back(resident);
  }
  for (const ResidentPtr& resident : settled) {
    const auto found = listed.find(resident->engine_name);
    const bool is_other = found != listed.end() && !found->second.empty() &&
                          weights_in(found->second) != resident->weights;
    if (found == listed.end() || is_other) {
      forget(resident);
    } else if (resident->state == ResidentState::kUnknown && resident->role == Role::kKept) {
      resident->weights = weights_in(found->second);  // if it is "", the record decides
      table_.apply(resident, ResidentEvent::kConfirmed);
    }
  }
  for (const auto& [engine_name, directory] : listed) {
    if (!table_.find(engine_name) && is_current(engine_name)) discover(engine_name, directory);
  }
  if (!std::exchange(has_listed_, true)) table_.notify();
  if (naming_ != Naming::kVersioned) return;
  std::vector<std::string> unstaged;
  for (const auto& [name, kept] : table_.kept_names()) {
    if (!kept.staged && !kept.claim.is_changing) unstaged.push_back(name);
  }
  for (const std::string& name : unstaged) restage(name);
}

// The agent never serves an adapter that demand loaded and the table has lost. With a versioned
// name it saves a later load of the same weights. Otherwise it has to go, and until then a frontend
// can reach it.
void EngineSlots::discover(const std::string& engine_name, const std::string& directory) {
  const Weights weights = weights_in(directory);
  const std::optional<std::string> client_name = parse_versioned_name(engine_name, weights.digest);
  Resident found = describe(client_name.value_or(engine_name), weights);
  found.engine_name = engine_name;
  found.state = ResidentState::kLoaded;
  found.role = client_name && naming_ == Naming::kVersioned ? Role::kOutdated : Role::kUnwanted;
  const ResidentPtr resident = table_.add(std::move(found));
  services_.holds.note_change();
  const auto demanded = demand_names_.all().find(engine_name);
  if (demanded == demand_names_.all().end()) {
    if (!client_name && !staged(engine_name)) table_.stage(engine_name, resident);
  } else if (is_routed_by_name()) {
    table_.copies().bind(demanded->second, resident);
  }
}

// After an update that was interrupted, the last good version comes first.
void EngineSlots::restage(const std::string& name) {
  const Claim claim = table_.find_kept(name)->claim;
  for (const std::optional<Weights>* weights : {&claim.held, &claim.next}) {
    if (!*weights) continue;
    const ResidentPtr resident = table_.find(engine_name_of(naming_, name, (*weights)->digest));
    if (resident && resident->state == ResidentState::kLoaded && resident->weights == **weights) {
      return table_.stage(name, resident);
    }
  }
}

}  // namespace dynamod::agent
