// Tells every agent of a fleet which models are deleted. Each fleet has one log of UIDs, and each
// agent a position in it, so deletions are sent in batches and an agent that was away catches up.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/state/worker_view.h"
#include "kube/metadata.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

class Revoker {
 public:
  // Called when every recipient has confirmed the model's revocation.
  using OnDelivered = std::function<void(const kube::ObjectKey& model)>;

  // `client` and the context's services outlive the revoker. stop() it before it is destroyed.
  Revoker(const Context& context, worker::WorkerClient& client, OnDelivered on_delivered);

  // A new agent, or a restarted one, gets the whole log.
  void set_workers(const std::string& fleet, const std::vector<WorkerView>& workers);
  // Appends the UID to the fleet's log unless it is already there. Delivery runs in the background.
  void revoke(const std::string& fleet, const kube::ObjectKey& model, const std::string& uid);
  // Returns nothing once every agent has confirmed the revocation. Until then it returns the first
  // few pods whose agents fail or do not answer, which may be an empty list.
  [[nodiscard]] std::optional<std::vector<Text>> unconfirmed(const std::string& fleet,
                                                             const std::string& uid) const;
  // Forgets the fleet if its log has expired, and returns whether it did.
  bool forget_if_idle(const std::string& fleet);

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Revocation {
    std::string uid;
    kube::ObjectKey model;
    SteadyTime at;
  };

  struct Cursor {
    WorkerIdentity identity;
    bool answers = true;     // false: it is not called, but deletions wait for it
    std::uint64_t next = 0;  // the first position that it has not confirmed
    bool is_sending = false;
    bool has_failed = false;  // its last call has failed
  };

  struct Journal {
    std::deque<Revocation> log;
    std::uint64_t first = 0;                          // the position of log.front()
    std::uint64_t delivered = 0;                      // everything before it is confirmed by all
    std::map<std::string, std::uint64_t> positions;   // The key is the model's UID.
    std::map<Text, std::shared_ptr<Cursor>> cursors;  // The key is the pod's name.

    [[nodiscard]] std::uint64_t end() const { return first + log.size(); }
  };

  using JournalPtr = std::shared_ptr<Journal>;

  JournalPtr journal_of(const std::string& fleet);
  void trim(Journal& journal) const;
  void advance(const JournalPtr& journal);
  Async<> send(JournalPtr journal, std::shared_ptr<Cursor> cursor);

  Context context_;
  worker::WorkerClient& client_;
  OnDelivered on_delivered_;
  std::map<std::string, JournalPtr> fleets_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
