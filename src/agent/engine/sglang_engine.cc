// The paths around each call.
#include "agent/engine/sglang_engine.h"

#include <utility>

#include "base/text/hash.h"

namespace dynamod::engine {

namespace {

std::string last_part(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace

std::string SglangEngine::links_of(const std::string& name) const {
  return paths_.links + "/" + sha256_hex(name);  // a name may have any characters
}

Result<> SglangEngine::link(const std::string& name, const std::string& digest) {
  CHECK_OK(paths_.folders.make(links_of(name)));
  return paths_.folders.link(paths_.adapters + "/" + digest, links_of(name) + "/" + digest);
}

Async<> SglangEngine::load(std::string name, std::string folder) {
  const Result<> loaded = co_await OpenAiEngine::load(name, std::move(folder));
  const bool refused = !loaded && loaded.error().kind == Error::Kind::kInvalid;
  if (refused) (void)paths_.folders.remove(links_of(name));
  co_return loaded;
}

// Where it refuses the name, a request for the adapter may have been faster.
Async<> SglangEngine::add(std::string name, std::string folder) {
  const bool is_others = !folder.starts_with(paths_.adapters + "/");
  if (is_others) co_return co_await OpenAiEngine::add(std::move(name), std::move(folder));
  const std::string digest = last_part(folder);
  CO_CHECK(link(name, digest));
  std::string path = links_of(name) + "/" + digest;
  co_return co_await OpenAiEngine::add(std::move(name), std::move(path));
}

Async<> SglangEngine::unload(std::string name) {
  const auto links = paths_.folders.list(links_of(name));
  CO_CHECK(paths_.folders.remove(links_of(name)));
  const Result<> unloaded = co_await OpenAiEngine::unload(name);
  if (!unloaded && links) {
    for (const std::string& digest : *links) CO_CHECK(link(name, digest));
  }
  co_return unloaded;
}

Async<std::vector<HeldAdapter>> SglangEngine::list() {
  CO_TRY(std::vector<HeldAdapter> held, co_await OpenAiEngine::list());
  for (HeldAdapter& adapter : held) {
    const bool ours = adapter.folder.starts_with(paths_.links + "/");
    if (ours) adapter.folder = paths_.adapters + "/" + last_part(adapter.folder);
  }
  co_return held;
}

}  // namespace dynamod::engine
