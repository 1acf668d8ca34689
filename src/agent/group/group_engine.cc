#include "agent/group/group_engine.h"

#include <memory>
#include <utility>

#include "agent/engine/sglang/sglang_links.h"

namespace dynamod::agent {

Async<> GroupEngine::load(std::string name, std::string folder) {
  const std::string digest = cache_.digest_of(folder);
  std::shared_ptr<const std::string> reserved;
  if (!digest.empty()) {  // else the engine was started with it, from the user's own path
    const std::string link =
        traits().reads_links ? engine::SglangLinks::entry_of({name, folder}) : "";
    if (!link.empty()) reserved = leader_.reserve_link(link);
    const bool is_rollback = take_rollback(name, folder);
    // After a fetch the followers already have the files, so they only confirm them and add the
    // link.
    const Replication confirmed = co_await leader_.replicate(digest, link);
    if (!confirmed && !is_rollback)
      co_return fail(Error::Kind::kPeerFailed, confirmed.error().message());
  }
  CO_CHECK(co_await EngineWrapper::load(name, folder));
  if (!digest.empty()) last_loads_.put(std::move(name), {std::move(folder)});
  co_return Result<>();
}

// An update unloads the old version first. If a follower fails then, that version may return once
// without it: its files have been held throughout. Its link has not.
bool GroupEngine::take_rollback(const std::string& name, const std::string& folder) {
  LastLoad* last = last_loads_.find(name);
  return last != nullptr && last->folder == folder && std::exchange(last->is_unloaded, false) &&
         !traits().reads_links;
}

Async<> GroupEngine::unload(std::string name) {
  // The leader's own link goes before the call, and returns if the engine keeps the adapter.
  if (LastLoad* last = last_loads_.find(name); last != nullptr && traits().reads_links)
    last->link = leader_.reserve_link(engine::SglangLinks::entry_of({name, last->folder}));
  Result<> unloaded = co_await EngineWrapper::unload(name);
  if (LastLoad* last = last_loads_.find(name); last != nullptr && unloaded) {
    last->is_unloaded = true;
    last->link.reset();
  }
  if (traits().reads_links) leader_.sync_soon();
  co_return unloaded;
}

}  // namespace dynamod::agent
