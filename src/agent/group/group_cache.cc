// A link's path has the leader's name in it, so a follower keeps links under that name too.
#include "agent/group/group_cache.h"

#include <utility>

#include "adapter/cache/private_content.h"
#include "adapter/copies/record_files.h"

namespace dynamod::agent {

namespace {

Result<> mirror_links(const std::string& root, Folders& folders, const SyncPlan& plan,
                      const std::set<std::string>& spared) {
  adapter::Cache as_leader({.root = root, .agent = plan.leader});
  engine::SglangLinks links(sglang_paths_in(as_leader, folders));
  const std::set<std::string> present = plan.held ? links.entries() : std::set<std::string>();
  if (plan.links.empty() && present.empty()) return {};
  // This keeps the directory from expiring. If it is locked, another agent of the group shares this
  // cache and removes old links; a load still cannot rely on it for a new one.
  Result<> opened = as_leader.open();
  if (!opened && opened.error().kind != Error::Kind::kConflict) return opened;
  if (!opened && plan.held) return {};
  for (const std::string& entry : present) {
    if (!plan.links.contains(entry) && !spared.contains(entry)) CHECK_OK(links.remove_entry(entry));
  }
  for (const std::string& entry : plan.links) {
    if (present.contains(entry)) continue;
    // The second attempt is for a race with that other agent.
    if (!links.add_entry(entry)) CHECK_OK(links.add_entry(entry));
  }
  return {};
}

}  // namespace

engine::SglangPaths sglang_paths_in(const adapter::Cache& cache, Folders& folders) {
  return {folders, cache.agent_file("links"), cache.root() + "/adapters"};
}

Result<adapter::FileOffer> offer_to_follower(const adapter::Cache& cache,
                                             adapter::ContentRead like) {
  TRY(const auto cached, cache.read(like.digest));
  if (!cached) return fail(Error::Kind::kNotFound, "the cache has no such content");
  // The follower's cache becomes as private as this one.
  like.had_secret = !adapter::check_outside_private_cache(cache.root(), {cached->folder});
  return adapter::FileOffer{std::move(like), cached->files};
}

Result<std::vector<std::string>> apply_sync_plan(adapter::Cache& cache, Folders& folders,
                                                 const SyncPlan& plan,
                                                 const std::set<std::string>& spared) {
  std::set<std::string> held;
  if (plan.held) {
    CHECK_OK(cache.keep_alive());
    TRY(held, cache.holds());
    for (const std::string& digest : held) {
      if (!plan.held->contains(digest) && !spared.contains(digest)) CHECK_OK(cache.release(digest));
    }
  }
  CHECK_OK(mirror_links(cache.root(), folders, plan, spared));
  std::vector<std::string> missing;
  for (const std::string& digest : plan.needed) {
    // The periodic check of all adapters only reads.
    TRY(const auto cached, held.contains(digest) ? cache.read(digest) : cache.take(digest));
    if (!cached) missing.push_back(digest);
  }
  return missing;
}

Result<> erase_stale_copies(adapter::Cache& cache, const std::string& origin,
                            const std::set<std::string>& leaders) {
  TRY(const std::vector<std::string> digests, cache.digests());
  adapter::Cache::LastUses stale;
  for (const std::string& digest : digests) {
    const auto copy =
        leaders.contains(digest) ? std::nullopt : cache.read(digest).value_or(std::nullopt);
    if (copy && copy->uri.starts_with(origin + "/")) stale.emplace(digest, copy->used);
  }
  if (stale.empty()) return {};
  TRY(const adapter::RecordSurvey survey, adapter::survey_records(cache.root()));
  std::erase_if(stale, [&survey](const auto& copy) { return survey.uses.contains(copy.first); });
  CHECK_OK(cache.remove_unused(stale));
  return {};
}

}  // namespace dynamod::agent
