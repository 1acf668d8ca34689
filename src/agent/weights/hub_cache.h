// Presents a verified base model in the layout of the Hugging Face cache, so that the pod's engine
// finds it offline under its usual name. All calls block on the disk.
//
//   models--ORG--NAME/refs/main               a commit
//   models--ORG--NAME/snapshots/COMMIT/FILE   a link to each file in the store's cache
//   .dynamod-1/HASH                           a HubEntry, by the SHA-256 of the object's name
#pragma once

#include <optional>
#include <string>

#include "adapter/cache/cache.h"

namespace dynamod::agent {

// The record of an exposed model. With it, a restarted agent needs neither the operator nor the
// source.
struct HubEntry {
  std::string model_name;
  std::string digest;  // It is hexadecimal.
  std::string revision;
  std::string source;  // a hash of the URI and the include patterns
  std::string branch;  // the hub revision in the source's URI; "" if there is none
  bool is_served = false;
  bool allows_code = false;
  std::string stamp = {};  // stamp_of() the files when they were verified

  friend bool operator==(const HubEntry&, const HubEntry&) = default;
};

// Returns a hash of the files' adapter::file_stamp() values and the machine's boot ID. The boot ID
// forces a new verification after a reboot, since a power cut may have lost data.
[[nodiscard]] std::string stamp_of(const std::string& file_stamps);
// Returns the stamp of the files as they are on disk now.
[[nodiscard]] std::string stamp_of(const adapter::CachedAdapter& content);

class HubCache {
 public:
  // `object` is the name of the DynamoModel.
  HubCache(std::string root, const std::string& object);

  // Returns the entry that expose() wrote, or nothing if it is missing or damaged.
  [[nodiscard]] std::optional<HubEntry> read_entry() const;
  // Links the content into the cache, and then writes the entry. An engine finds the model by name
  // only once all links exist. Python files are left out unless entry.allows_code. Existing links
  // are kept, so call hide() before exposing other content.
  [[nodiscard]] Result<> expose(const HubEntry& entry, const adapter::CachedAdapter& content) const;
  // An engine that starts after this finds no model. The entry stays.
  [[nodiscard]] Result<> hide(const HubEntry& entry) const;

 private:
  std::string root_;
  std::string entry_path_;
};

}  // namespace dynamod::agent
