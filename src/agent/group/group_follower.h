// The whole agent of a follower. It has no engine, sources or journal: it keeps in its cache what
// the leader's plans say (sync_api.h), and while the leader is silent it keeps everything.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "adapter/store.h"
#include "agent/group/sync_api.h"
#include "base/async_mutex.h"
#include "base/context.h"
#include "base/system/folders.h"
#include "http/handler.h"

namespace dynamod::agent {

class GroupFollower final : public http::Handler {
 public:
  // All outlive the follower, and are of the store's loop.
  struct Services : Context {
    adapter::Store& store;
    Offload& offload;
    Folders& folders;
    http::Transport& transport;
  };

  // `cache_root` is where the engine sees the store's cache. The follower opens the store, at each
  // sync until that succeeds, so that the leader learns of a bad disk.
  GroupFollower(Services services, Url leader, std::string cache_root);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<> sync(std::string ticket);
  Async<SyncPlan> read_plan(std::string ticket);
  Async<std::vector<std::string>> apply(SyncPlan plan, std::uint64_t asked_at);
  Async<> copy(std::string digest, std::string ticket);
  Task<> await_leader_drain(std::string query);

  Services services_;
  Url leader_;
  std::string cache_root_;
  bool is_open_ = false;
  // A plan may be older than a load that has overtaken it. These count the applied plans.
  std::uint64_t applied_ = 0;
  std::uint64_t pruned_at_ = 0;
  std::map<std::string, std::uint64_t> needed_at_;  // The key is a digest or a link.
  AsyncMutex applying_;
  std::size_t copying_ = 0;
  Broadcast turn_ended_;
};

}  // namespace dynamod::agent
