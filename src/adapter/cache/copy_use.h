// What a cached copy is to the models whose records mention it, and what follows from that: when it
// is swept, and when it is evicted for lack of room. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "adapter/copies/model_record.h"

namespace dynamod::adapter {

// The operator has named the copy before, so it only waits for a message that takes that back.
inline constexpr Duration kRetiredCopyLasts = std::chrono::seconds(20);
// The copy may belong to an update that is not accepted yet, or to a model that is being created.
inline constexpr Duration kUnnamedCopyLasts = std::chrono::minutes(10);

// A later role is a stronger claim.
enum class CopyRole : std::uint8_t {
  kNone,
  kDeleted,
  kRetired,  // It has been named, and is not any more.
  kRead,     // It was read for a model that has other versions.
  kUnknown,  // It was read for a model of which no operator has spoken.
  kHistory,
  kPrevious,
  kServing,
};

struct CopyUse {
  CopyRole role = CopyRole::kNone;
  std::string uid = {};                   // It is "" unless the model is named.
  std::vector<std::string> sources = {};  // SHA-256 of the URIs that the model has it from
  bool is_only_copy = false;              // No source is to be relied on for it.
  bool is_evicted_last = false;
};

// The key is a hexadecimal digest.
using CopyUses = std::map<std::string, std::vector<CopyUse>>;

void add_uses(const ModelRecord& record, CopyUses& uses);
void add_uses_of_deleted(const ModelRecord& record, CopyUses& uses);
[[nodiscard]] std::span<const CopyUse> uses_of(const CopyUses& uses, const std::string& digest);
[[nodiscard]] CopyRole strongest_role(std::span<const CopyUse> uses);

// Returns how long a copy stays without being used, or nothing if it is not swept. `is_swept` is
// that of CachedAdapter.
[[nodiscard]] std::optional<Duration> sweep_delay(CopyRole role, bool is_swept);

// Copies are evicted in this order.
enum class EvictionRank : std::uint8_t {
  kUnnamed,
  kHistory,
  kPrevious,
  kServing,
  kServingLast,  // See placement::NamedDigests::is_evicted_last.
  kOnlyPrevious,
  kUnaskedServing,  // This process cannot ask its remote source.
  kNever,
};

// What is known of the place where a copy was first read.
struct CopyOrigin {
  std::string directory = {};  // The SHA-256 of its file:// URI, or "" for a remote source.
  bool has_content = true;     // The directory still has these files.
};

// A remote source is assumed to have a version unless a use says otherwise.
[[nodiscard]] EvictionRank eviction_rank(std::span<const CopyUse> uses, const CopyOrigin& origin);

}  // namespace dynamod::adapter
