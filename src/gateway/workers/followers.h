// Follows the holdings stream of each worker's agent, and passes its updates to the router. The
// stream reports the worker's readiness, its copies of adapters and its load.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/context.h"
#include "base/interruptible.h"
#include "base/task_group.h"
#include "gateway/agent_token.h"
#include "gateway/router.h"
#include "http/transport.h"

namespace dynamod::gateway {

// An agent counts as lost after three missed heartbeats.
inline constexpr Duration kAgentSilenceLimit = 3 * placement::kHeartbeatInterval;
// How long requests keep waiting for an engine that is not ready, if its agent does not judge its
// progress. A busy engine may miss a probe and still answer.
inline constexpr Duration kEngineUnreadyLimit = std::chrono::seconds(30);

// Runs one task for each worker, which reconnects with a backoff. A worker whose stream has failed
// gets no new requests until its next snapshot.
class Followers {
 public:
  // `transport`, `router` and `token` outlive it.
  Followers(Context context, http::Transport& transport, Router& router, const AgentToken& token,
            Upstream upstream);

  // Adds, updates or, without `pod`, removes the worker with this pod name.
  void set(const std::string& name, std::optional<WorkerPod> pod);

  // Returns the number of workers whose first connection has neither succeeded nor failed.
  [[nodiscard]] std::size_t untried() const;

  Task<> stop() { return tasks_.stop(); }

 private:
  enum class Contact : std::uint8_t {
    kUntried,
    kConnected,
    kFailing,
    kNoAgent,
    kOtherBase,
    kDenied,
  };

  struct Follower {
    std::shared_ptr<Worker> worker;
    std::shared_ptr<Interruption> removal = std::make_shared<Interruption>();
    Contact contact = Contact::kUntried;
    SteadyTime trusted_at = {};               // when the engine last counted as working
    std::vector<std::string> unmanaged = {};  // adapters, as last reported
    // The first snapshot named this base model.
    std::optional<std::string> agent_base = std::nullopt;
  };

  using FollowerPtr = std::shared_ptr<Follower>;

  Async<> run(FollowerPtr follower);
  Async<> reconnect_forever(FollowerPtr follower);
  Async<> follow(FollowerPtr follower);
  Async<> tell_of_termination(Url agent);
  [[nodiscard]] Result<> apply(Follower& follower, std::string_view line);
  void warn_of_unmanaged(Follower& follower, const std::vector<std::string>& adapters);
  void note_failure(Follower& follower, const Error& error);

  Context context_;
  http::Transport& transport_;
  Router& router_;
  const AgentToken& token_;
  Upstream upstream_;
  CounterMetric reconnects_;
  std::map<std::string, FollowerPtr> followers_;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
