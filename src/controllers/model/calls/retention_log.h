// Tells every agent of a fleet which versions its cache must keep, and which models are deleted.
// Each fleet has one log with the latest entry of each model, and each agent a position in it, so
// changes are sent in batches and an agent that was away catches up.
//
// An agent that is up to date is still called now and then. That lets it trust the names that it
// has, ask for the whole log after a restart, and report the versions that it had to evict. Each
// call also says how long its pod should stay once it is deleted; see second_copies.h.
//
// The log is lost with the process. So an agent that has got all of it reports the other models of
// this fleet that its cache has, and those that do not exist an hour later enter the log as
// deleted.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/broadcast.h"
#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/state/worker_view.h"
#include "controllers/model/watch/caches.h"
#include "kube/runtime/event_recorder.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

// Applies a message to the cache that the workers of one machine share, also while none runs.
using LocalCache = std::function<Async<>(placement::RetentionUpdate)>;

class RetentionLog {
 public:
  // The services must outlive the log.
  struct Services : Context {
    Caches& caches;
    worker::WorkerClient& workers;
    runtime::EventRecorder& events;
    std::function<Duration(const std::string& fleet, const Text& pod_uid)> stop_delay;
    LocalCache local_cache = {};  // If it is set, it is one more recipient of every fleet's log.
    // It is part of each fleet's name in the caches, because two clusters may share a volume.
    std::string cluster = {};
  };

  // Called when every recipient has confirmed the model's deletion.
  using OnDelivered = std::function<void(const kube::ObjectKey& model)>;

  // stop() it before it is destroyed.
  RetentionLog(Services services, OnDelivered on_delivered);

  // A new agent, or a restarted one, gets the whole log.
  void set_workers(const std::string& fleet, const std::vector<WorkerView>& workers);
  // Tells the agents of terminating pods their delays again.
  void stops_changed(const std::string& fleet);
  // Call for every change of a LoRA model. Delivery runs in the background.
  void model_changed(const std::string& fleet, const kinds::DynamoModel& model);
  // Call when its object is gone. An event names the workers that could not be told.
  void model_removed(const std::string& fleet, const kinds::DynamoModel& model);
  // Returns nothing once every agent has confirmed the deletion. Until then it returns the first
  // few pods whose agents fail or do not answer, which may be an empty list.
  [[nodiscard]] std::optional<std::vector<Text>> unconfirmed(const std::string& fleet,
                                                             const std::string& uid) const;
  // Forgets the fleet if its log has expired, and returns whether it did.
  bool forget_if_idle(const std::string& fleet);

  Task<> stop() { return tasks_.stop(); }

 private:
  using Position = std::uint64_t;

  struct Entry {
    placement::NamedDigests names;  // A deleted model has only its UID there.
    std::optional<kube::ObjectKey> deleted = {};
  };

  struct Cursor {
    std::optional<WorkerIdentity> identity = {};  // It is empty for the local cache.
    bool answers = true;                          // If not, it is not called, but deletions wait.
    Position next = 0;                            // the first one that it has not confirmed
    bool knows_pods = false;   // It has been told of the pods, and of its own delay.
    bool is_surveyed = false;  // It has reported the models that the log has not named.
    bool is_sending = false;
    bool has_failed = false;  // Its last call has failed.
  };

  struct Journal {
    std::string fleet;
    std::map<Position, Entry> log = {};
    std::map<std::string, Position> positions = {};  // The key is the model's UID.
    std::deque<std::pair<Position, SteadyTime>> deletions = {};
    Position end = 0;
    Position delivered = 0;  // Every recipient has confirmed what comes before it.
    std::map<Text, std::shared_ptr<Cursor>> cursors = {};  // The key is the pod's name.
    std::vector<std::string> pods = {};                    // the UIDs of all its pods
    std::vector<Text> unready = {};  // These pods have had an agent, which cannot be called.
    bool has_workers = false;        // set_workers() has been called.
    Broadcast changed = {};
  };

  using JournalPtr = std::shared_ptr<Journal>;

  JournalPtr journal_of(const std::string& fleet);
  void append(const JournalPtr& journal, Entry entry);
  void note_deletion(const JournalPtr& journal, const kinds::DynamoModel& model);
  void trim(Journal& journal) const;
  void advance(const JournalPtr& journal);
  Async<> send(JournalPtr journal, std::shared_ptr<Cursor> cursor);
  Async<> send_batch(JournalPtr journal, std::shared_ptr<Cursor> cursor);
  Async<> note_missed_deletions(JournalPtr journal, std::vector<std::string> uids);
  void report(const placement::EvictedVersion& version, const Text& pod);

  Services services_;
  OnDelivered on_delivered_;
  std::map<std::string, JournalPtr> fleets_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
