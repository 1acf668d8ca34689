// Keeps the links and the record of evictions in step with the engine.
#include "agent/engine/sglang/sglang_engine.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "agent/engine/keyed_transport.h"

namespace dynamod::engine {

Async<> SglangEngine::load(std::string name, std::string folder) {
  changing_.insert(name);
  ++changes_;
  const Result<> loaded = co_await OpenAiEngine::load(name, folder);
  if (loaded) remember({name, folder});
  const bool refused =
      !loaded && (loaded.error().kind == Error::Kind::kInvalid || is_denied(loaded.error()));
  if (refused && !evictions_.directories().contains(name)) (void)links_.remove(name);
  end_change(name, loaded);
  co_return loaded;
}

// Where it refuses the name, a request for the adapter may have been faster.
Async<> SglangEngine::add(std::string name, std::string folder) {
  if (links_.is_cached(folder)) {
    CO_TRY(folder, links_.add({name, folder}));
  }
  // With data-parallel attention it takes only pinned adapters, and says so before it reads any
  // weights. Other engines must not get them, because a pinned adapter keeps its GPU slot.
  json::object fields;
  if (!needs_pinning_) {
    const Result<> added = co_await request_load(name, folder, fields);
    if (added || !added.error().message.contains("requires pinned")) co_return added;
    needs_pinning_ = true;
  }
  fields["pinned"] = true;
  co_return co_await request_load(std::move(name), std::move(folder), std::move(fields));
}

Async<> SglangEngine::unload(std::string name) {
  const auto known = evictions_.directories().find(name);
  const std::string folder = known == evictions_.directories().end() ? "" : known->second;
  CO_CHECK(links_.remove(name));
  evictions_.unloading(name);
  const bool is_part_of_load = !changing_.insert(name).second;
  ++changes_;
  const Result<> unloaded = co_await OpenAiEngine::unload(name);
  // Without an answer, the next list shows whether the adapter is still there.
  const bool is_kept = !unloaded && !unloaded.error().is_timeout() &&
                       unloaded.error().kind != Error::Kind::kMayHaveArrived;
  if (is_kept && link_state_ == LinkState::kCurrent) remember({name, folder});
  if (!is_part_of_load) end_change(name, unloaded);
  co_return unloaded;
}

void SglangEngine::end_change(const std::string& name, const Result<>& result) {
  changing_.erase(name);
  ++changes_;
  if (!result && is_denied(result.error())) is_admin_ = false;
}

// If the disk fails here, the adapter is loaded again after its next eviction.
void SglangEngine::remember(const HeldAdapter& adapter) {
  if (!links_.is_cached(adapter.folder) || !links_.add(adapter)) return;
  (void)links_.confirm(adapter);
  evictions_.loaded(adapter);
}

void SglangEngine::restarted() {
  evictions_.restarted();
  link_state_ = LinkState::kOutdated;
  has_limit_.reset();
  needs_pinning_ = false;
  is_admin_ = false;
}

Async<std::vector<HeldAdapter>> SglangEngine::resident() {
  CO_TRY(std::vector<HeldAdapter> listed, co_await OpenAiEngine::resident());
  for (HeldAdapter& adapter : listed) adapter.folder = links_.resolve(adapter.folder);
  co_return listed;
}

Async<std::vector<HeldAdapter>> SglangEngine::list() {
  const std::uint64_t changes_before = changes_;
  CO_TRY(std::vector<HeldAdapter> listed, co_await resident());
  bool is_explained = evictions_.explains(listed);
  if (is_explained && !evictions_.evicted(listed).empty()) is_explained = co_await may_evict();
  if (changes_ == changes_before) {  // else the list may be out of date
    if (!is_explained) restarted();
    reconcile(listed);
  }
  std::ranges::move(evictions_.evicted(listed), std::back_inserter(listed));
  co_return listed;
}

void SglangEngine::reconcile(const std::vector<HeldAdapter>& listed) {
  // Only the agent gives the engine paths in the cache, so it has not restarted if it lists one.
  const auto is_ours = [this](const HeldAdapter& held) { return links_.is_cached(held.folder); };
  if (link_state_ == LinkState::kInherited && std::ranges::any_of(listed, is_ours)) {
    for (const HeldAdapter& adapter : links_.confirmed()) evictions_.loaded(adapter);
  }
  for (const HeldAdapter& adapter : listed) {
    if (!evictions_.directories().contains(adapter.name) && !changing_.contains(adapter.name))
      remember(adapter);
  }
  evictions_.observed(listed, changing_);
  if (link_state_ == LinkState::kCurrent) return;
  std::set<std::string> names = changing_;
  for (const auto& [name, directory] : evictions_.directories()) names.insert(name);
  link_state_ = links_.keep_only(names) ? LinkState::kCurrent : LinkState::kOutdated;
}

// True unless the engine says that it has no limit.
Task<bool> SglangEngine::may_evict() {
  if (has_limit_) co_return *has_limit_;
  const auto answer = co_await http_.get("/server_info", limits_.look);
  if (!answer) co_return true;
  const json::value settings = decode_json(answer->body).value_or(json::value());
  const auto is_unset = [&settings](std::string_view name) {
    const auto* limit = settings.is_object() ? settings.get_object().if_contains(name) : nullptr;
    return limit != nullptr && limit->is_null();
  };
  has_limit_ = !is_unset("max_host_loras") && !is_unset("max_loaded_loras");
  co_return *has_limit_;
}

Task<EngineHealth> SglangEngine::health() {
  EngineHealth health = co_await OpenAiEngine::health();
  if (health.cause == HealthCause::kNotListening) restarted();
  if (health.state != EngineState::kReady || is_admin_) co_return health;
  json::object nothing{{"lora_name", ""}};  // no adapter has this name
  const auto probe = co_await http_.post(traits_.routes.unload, std::move(nothing), limits_.look);
  is_admin_ = probe || !is_denied(probe.error());
  if (is_admin_) co_return health;
  co_return EngineHealth{EngineState::kReady, probe.error().message, HealthCause::kDenied};
}

}  // namespace dynamod::engine
