// After a fetch the followers have the files already, and only confirm them and add the link.
#include "agent/group/group_engine.h"

#include <memory>
#include <utility>

#include "agent/engine/sglang_links.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::agent {

Async<> GroupEngine::load(std::string name, std::string folder) {
  const std::string digest = cache_.digest_of(folder);
  std::shared_ptr<const std::string> reserved;
  if (!digest.empty()) {  // else the engine was started with it, from the user's own path
    const std::string link = reads_links() ? engine::SglangLinks::entry_of({name, folder}) : "";
    if (!link.empty()) reserved = leader_.reserve_link(link);
    CO_CHECK(co_await leader_.replicate(digest, link));
  }
  co_return co_await EngineWrapper::load(std::move(name), std::move(folder));
}

Async<> GroupEngine::unload(std::string name) {
  Result<> unloaded = co_await EngineWrapper::unload(std::move(name));
  if (reads_links()) leader_.sync_soon();
  co_return unloaded;
}

bool GroupEngine::reads_links() const {
  return kind() == engines::traits_of(engines::EngineKind::kSglang).name;
}

}  // namespace dynamod::agent
