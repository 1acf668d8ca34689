// Copies adapters to the other nodes of a multinode engine, with the protocol of sync_api.h. The
// leader gives its followers the files of each load, and regularly tells them what its cache holds.
// That cache is its only state, so a restart loses nothing. Each follower has its own tasks, so a
// dead one delays no other.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "adapter/copies/file_server.h"
#include "adapter/store.h"
#include "agent/group/sync_api.h"
#include "base/context.h"
#include "base/interruptible.h"
#include "base/system/folders.h"

namespace dynamod::agent {

inline constexpr Duration kGroupSyncPeriod = std::chrono::seconds(10);
// How long a load waits for a follower's first answer. A restart of its agent fits into it.
inline constexpr Duration kFollowerAnswerLimit = std::chrono::seconds(5);
// The time limit of one sync. It is generous, because a follower abandons a slow copy by itself.
inline constexpr Duration kGroupSyncLimit = std::chrono::minutes(10);

class GroupLeader final : public http::Handler {
 public:
  // All outlive the leader.
  struct Services : Context {
    adapter::Store& store;
    Offload& offload;
    Folders& folders;
    http::Transport& transport;
  };

  // `name` is the name under which this agent keeps its holds in the cache.
  GroupLeader(Services services, std::string name, std::vector<Url> followers);

  // Blocking; call after the store is open and before the first request. `next` gets the requests
  // that are not a follower's, and outlives them.
  void start(http::Handler& next);
  Task<> stop();

  // Returns when every follower has this content, which the cache must hold, and the link unless it
  // is "". Cancelling leaves the copies running.
  [[nodiscard]] Task<Replication> replicate(std::string digest, std::string link);
  // Followers keep the link while the result exists, although the leader's disk may still lack it.
  [[nodiscard]] std::shared_ptr<const std::string> reserve_link(std::string link);
  // Starts the next periodic sync early.
  void sync_soon();

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  // kRelease is kEverything without copies.
  enum class Scope : std::uint8_t { kOneLoad, kRelease, kEverything };

  // What a ticket stands for. A plan for more than one load is completed when the follower asks for
  // it.
  struct Grant {
    Scope scope;
    SyncPlan plan;
  };

  struct Round;

  Async<> keep_in_step(Url follower);
  Async<> replicate_to(Url follower, std::shared_ptr<Round> round);
  Async<> await_answer(Url follower);
  Async<> interrupt_if_lost(Url follower, std::weak_ptr<Interruption> sync);
  Async<> sync(Url follower, Grant grant);
  Async<> call(Url follower, http::Request request);
  Async<http::Response> serve_plan(std::shared_ptr<Grant> grant);
  Async<adapter::FileOffer> offer(adapter::FileQuery query);

  Services services_;
  SyncPlan empty_plan_;
  std::vector<Url> followers_;
  http::Handler* next_ = nullptr;
  std::unique_ptr<adapter::FileServer> files_;
  std::map<std::string, std::shared_ptr<Grant>> grants_;  // The key is the ticket's SHA-256.
  // What the engine may read. The cache also holds content that was refused, or only resolved.
  std::set<std::string> replicated_;
  std::vector<std::weak_ptr<const std::string>> reserved_links_;
  std::uint64_t requested_syncs_ = 0;
  Broadcast sync_requested_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
