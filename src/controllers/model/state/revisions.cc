#include "controllers/model/state/revisions.h"

#include <algorithm>
#include <limits>
#include <string>

#include <fmt/format.h>

#include "base/text/hash.h"

namespace dynamod::controllers::model {

namespace {

using kinds::SourceRevision;

constexpr std::size_t kNamePrefixMax = 200;  // a name has at most 253 characters
constexpr std::size_t kNameHashLength = 8;
// Others may have created any number of revisions, and the update waits for the deletions.
constexpr std::size_t kRemovalsMax = 16;
constexpr std::size_t kProtectedMax = 2;

// The hash separates it from the revisions of an earlier model or a StatefulSet of the same name.
std::string revision_name(const kube::ObjectMeta& model, std::int64_t number) {
  std::string prefix = model.name.substr(0, kNamePrefixMax);
  if (prefix.ends_with('.')) prefix.pop_back();
  return fmt::format("{}-{}-{}", prefix, sha256_hex(model.uid).substr(0, kNameHashLength), number);
}

SourceRevision new_revision(const kube::ObjectMeta& model, const kinds::PastSource& replaced,
                            std::int64_t number) {
  SourceRevision revision{.data = replaced, .revision = number};
  revision.metadata.name = revision_name(model, number);
  revision.metadata.ns = model.ns;
  revision.metadata.labels.emplace(kinds::kModelUidLabel, model.uid);
  revision.metadata.owner_references.push_back(
      {.api_version = kinds::DynamoModel::kType.api_version(),
       .kind = std::string(kinds::DynamoModel::kType.kind),
       .name = model.name,
       .uid = model.uid,
       .controller = true});
  return revision;
}

}  // namespace

std::vector<std::string> served_digests(std::vector<SourceRevision> existing,
                                        const RevisionChanges& changes) {
  std::erase_if(existing, [&](const SourceRevision& one) {
    return std::ranges::count(changes.remove, one.metadata.key()) > 0;
  });
  existing.insert(existing.end(), changes.create.begin(), changes.create.end());
  std::ranges::sort(existing, std::greater(), &SourceRevision::revision);
  std::vector<std::string> digests;
  for (const SourceRevision& one : existing) {
    const std::string& digest = one.data.digest;
    if (one.data.served && lora::is_content_digest(digest) &&
        digests.size() < kinds::kSourceRevisionsMax && std::ranges::count(digests, digest) == 0)
      digests.push_back(digest);
  }
  return digests;
}

RevisionChanges plan_restore(const kube::ObjectMeta& model,
                             const std::vector<SourceRevision>& existing) {
  RevisionChanges changes;
  for (const SourceRevision& one : existing) {
    const std::string uid(one.metadata.label(kinds::kModelUidLabel));
    if (one.metadata.controller_owner() != nullptr || changes.remove.size() == kRemovalsMax ||
        one.metadata.name != revision_name({.name = model.name, .uid = uid}, one.revision))
      continue;
    changes.create.push_back(new_revision(model, one.data, one.revision));
    changes.remove.push_back(one.metadata.key());
  }
  return changes;
}

RevisionChanges plan_revisions(const kinds::DynamoModel& model, const kinds::PastSource& replaced,
                               std::vector<SourceRevision> existing) {
  std::erase_if(existing, [&](const SourceRevision& revision) {
    const kube::OwnerReference* owner = revision.metadata.controller_owner();
    return owner == nullptr || owner->uid != model.metadata.uid ||
           revision.revision == std::numeric_limits<std::int64_t>::max();
  });
  std::ranges::sort(existing, std::greater(), &SourceRevision::revision);
  RevisionChanges changes;
  if (existing.empty() || existing.front().data != replaced) {
    const auto latest = std::max<std::int64_t>(existing.empty() ? 0 : existing.front().revision, 0);
    changes.create.push_back(new_revision(model.metadata, replaced, latest + 1));
  } else {
    existing.erase(existing.begin());
  }
  const auto is_repeated = [&](const SourceRevision& one) {
    return one.data.source.has_content_of(replaced.source) &&
           (one.data.digest.empty() || one.data.digest == replaced.digest);
  };
  // While an update fails, the newest served entry is the serving version, and the second newest is
  // the one before it. Failed attempts push out neither.
  std::size_t served = replaced.served ? 1 : 0;
  std::erase_if(existing, [&](const SourceRevision& one) {
    if (served == kProtectedMax || !one.data.served || is_repeated(one)) return false;
    ++served;
    return true;
  });
  std::size_t kept = served + (replaced.served ? 0 : 1);
  for (const SourceRevision& revision : existing) {
    if (!is_repeated(revision) && kept < kinds::kSourceRevisionsMax) {
      ++kept;
    } else if (changes.remove.size() < kRemovalsMax) {
      changes.remove.push_back(revision.metadata.key());
    }
  }
  return changes;
}

}  // namespace dynamod::controllers::model
