// The Hugging Face cache that a pod's engine reads offline. Blocking.
//
//   models--ORG--NAME/refs/main               a commit
//   models--ORG--NAME/snapshots/COMMIT/FILE   a link to each file in the store's cache
//   .dynamod-1/HASH                           a HubEntry, by the SHA-256 of the object's name
#pragma once

#include <optional>
#include <string>

#include "adapter/cache/cache.h"

namespace dynamod::agent {

// What the agent needs after a restart, so that it needs neither the operator nor the source.
struct HubEntry {
  std::string model_name;
  std::string digest;  // in hexadecimal
  std::string revision;
  std::string source;  // a hash of what has chosen the files
  std::string branch;  // that the source's URI names; "" for none
  bool is_served = false;
  bool allows_code = false;
  std::string stamp = {};  // of the files when they were verified

  friend bool operator==(const HubEntry&, const HubEntry&) = default;
};

// A hash of the files' adapter::file_stamp() and of the machine's boot ID, since a power cut may
// have taken data.
[[nodiscard]] std::string stamp_of(const std::string& file_stamps);
// The same, of the files as they are now.
[[nodiscard]] std::string stamp_of(const adapter::CachedAdapter& content);

class HubCache {
 public:
  // `object` is the name of the DynamoModel.
  HubCache(std::string root, const std::string& object);

  // Nothing if there is none, or if it is damaged.
  [[nodiscard]] std::optional<HubEntry> read_entry() const;
  // Lets engines find the content, and then writes the entry. Links that are right stay in place.
  [[nodiscard]] Result<> expose(const HubEntry& entry, const adapter::CachedAdapter& content) const;
  // An engine that starts after this finds no model. The entry stays.
  [[nodiscard]] Result<> hide(const HubEntry& entry) const;

 private:
  std::string root_;
  std::string entry_path_;
};

}  // namespace dynamod::agent
