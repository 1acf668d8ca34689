#include "adapter/cache/copy_use.h"

#include <algorithm>
#include <utility>

#include "adapter/cache/digest.h"

namespace dynamod::adapter {

namespace {

using RolesByDigest = std::map<std::string, CopyRole>;

// Without names, what was loaded last serves. If an agent of 0.5.0 has loaded it, it is kept only
// like a previous version, because that agent has left the records of deleted models.
RolesByDigest roles_in(const ModelRecord& record) {
  using enum CopyRole;
  RolesByDigest roles;
  const auto assign = [&roles](const std::vector<std::string>& digests, CopyRole role) {
    for (const std::string& digest : digests) roles[hex_of_digest(digest)] = role;
  };
  for (const ContentRead& read : record.reads) roles[read.digest] = record.names ? kRead : kUnknown;
  if (!record.names) {
    assign(record.served, kPrevious);
    if (!record.loaded_for.empty() && !record.served.empty())
      roles[record.served.front()] = kServing;
    return roles;
  }
  assign(record.retired, kRetired);
  assign(record.served, kPrevious);
  assign(record.names->history, kHistory);
  assign(record.names->previous, kPrevious);
  assign(record.names->serving, kServing);
  return roles;
}

EvictionRank rank_of_use(const CopyUse& use, const CopyOrigin& origin) {
  using enum EvictionRank;
  if (use.role < CopyRole::kUnknown) return kUnnamed;
  if (use.role < CopyRole::kPrevious) return kHistory;
  // Another model's directory is of no use to this one.
  const bool is_in_directory =
      origin.has_content && std::ranges::count(use.sources, origin.directory) > 0;
  const bool is_only_copy = use.is_only_copy || (!origin.directory.empty() && !is_in_directory);
  if (use.role == CopyRole::kPrevious) return is_only_copy ? kOnlyPrevious : kPrevious;
  if (is_only_copy) return kNever;
  return use.is_evicted_last ? kServingLast : kServing;
}

}  // namespace

void add_uses(const ModelRecord& record, CopyUses& uses) {
  for (const auto& [digest, role] : roles_in(record)) {
    CopyUse use{.role = role};
    for (const ContentRead& read : record.reads) {
      if (read.digest == digest) use.sources.push_back(read.source);
    }
    if (const auto& names = record.names) {
      // A previous version from the present URI has been overwritten.
      use.is_only_copy =
          names->is_only_copy ||
          (role == CopyRole::kPrevious && std::ranges::count(use.sources, names->source) > 0);
      use.sources.push_back(names->source);
      use.uid = names->uid;
      use.is_evicted_last = names->is_evicted_last;
    } else {
      use.uid = record.loaded_for;
      use.is_only_copy = role == CopyRole::kPrevious;
    }
    uses[digest].push_back(std::move(use));
  }
}

void add_uses_of_deleted(const ModelRecord& record, CopyUses& uses) {
  for (const std::string& digest : digests_in_record(record))
    uses[digest].push_back({.role = CopyRole::kDeleted});
}

std::span<const CopyUse> uses_of(const CopyUses& uses, const std::string& digest) {
  const auto found = uses.find(digest);
  if (found == uses.end()) return {};
  return found->second;
}

CopyRole strongest_role(std::span<const CopyUse> uses) {
  CopyRole role = CopyRole::kNone;
  for (const CopyUse& use : uses) role = std::max(role, use.role);
  return role;
}

std::optional<Duration> sweep_delay(CopyRole role, bool is_swept) {
  if (role == CopyRole::kDeleted) return Duration::zero();
  if (role == CopyRole::kRetired) return kRetiredCopyLasts;
  if (role == CopyRole::kRead || (role == CopyRole::kNone && is_swept)) return kUnnamedCopyLasts;
  return std::nullopt;
}

EvictionRank eviction_rank(std::span<const CopyUse> uses, const CopyOrigin& origin) {
  EvictionRank rank = EvictionRank::kUnnamed;
  for (const CopyUse& use : uses) rank = std::max(rank, rank_of_use(use, origin));
  return rank;
}

}  // namespace dynamod::adapter
