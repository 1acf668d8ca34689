// Manages the links through which SGLang reads adapters. SGLang loads an unloaded adapter again,
// from the same path, when a request names it. To prevent that, each name gets a link that exists
// only while it is loaded.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "agent/engine/engine.h"
#include "base/system/folders.h"

namespace dynamod::engine {

// links/<SHA-256 of a name>/<digest> leads to adapters/<digest>.
struct SglangPaths {
  Folders& folders;  // outlives the engine
  std::string links;
  std::string adapters;
};

class SglangLinks {
 public:
  explicit SglangLinks(SglangPaths paths) : paths_(std::move(paths)) {}

  [[nodiscard]] bool is_cached(const std::string& directory) const {
    return directory.starts_with(paths_.adapters + "/");
  }

  // Returns the cache directory that `path` leads to, or `path` itself if it is not one of the
  // links.
  [[nodiscard]] std::string resolve(const std::string& path) const;

  // Creates the adapter's link, and returns its path for the engine. The adapter's directory must
  // be in the cache.
  [[nodiscard]] Result<std::string> add(const HeldAdapter& adapter);
  // Records that the engine has accepted the link, for the agent's next run.
  [[nodiscard]] Result<> confirm(const HeldAdapter& adapter);
  [[nodiscard]] std::vector<HeldAdapter> confirmed() const;

  [[nodiscard]] Result<> remove(const std::string& name);
  [[nodiscard]] Result<> keep_only(const std::set<std::string>& names);

  // An entry is a link's path below `links`. With entries, another node mirrors the links.
  [[nodiscard]] static std::string entry_of(const HeldAdapter& adapter);
  [[nodiscard]] std::set<std::string> entries() const;
  [[nodiscard]] Result<std::string> add_entry(const std::string& entry);
  [[nodiscard]] Result<> remove_entry(const std::string& entry);

 private:
  [[nodiscard]] std::string directory_of(const std::string& name) const;

  SglangPaths paths_;
};

}  // namespace dynamod::engine
