// Sends the calls that planning/second_copy.h plans, remembers which workers have each version on
// their disks, and says how long a terminating pod should stay. Each worker makes one copy at a
// time, from a peer if it can. The memory is lost with the process.
//
// A reconcile only says which versions its model has. A change of the workers is planned for at
// once, so no pod is released merely because a model's reconcile has not run yet.
//
// A cache may evict a copy while the source still has it. Such a copy is made again only when the
// other holder stops, or caches that are smaller than the catalogue would never stop copying.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/planning/second_copy.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

class SecondCopies {
 public:
  using Workers = std::shared_ptr<const std::vector<WorkerView>>;

  struct Listeners {
    std::function<void(const kube::ObjectKey& model)> on_model;  // It needs another review().
    // What stop_delay() returns for a terminating pod may have changed.
    std::function<void(const std::string& fleet)> on_stops;
  };

  // `client` and the context's services must outlive the object. Call stop() before destroying it.
  SecondCopies(const Context& context, worker::WorkerClient& client, Listeners listeners);

  void set_workers(const std::string& fleet, Workers workers);

  // Call when a model is first seen. If it has versions, terminating pods wait for its review().
  void expect(const std::string& fleet, const kinds::DynamoModel& model);

  // Takes the model's versions, starts the calls that they need, and sets world.disk_copies and
  // world.searches_disks. It never waits.
  void review(const std::string& fleet, ModelWorld& world);

  // Returns whether a review() would learn something from a copy that a request has loaded.
  [[nodiscard]] bool lacks_holder(const std::string& fleet, const kinds::DynamoModel& model) const;

  // Returns for how much longer the pod should stay at most. For one that is not terminating, it
  // is long if the pod may have files, because only the operator can tell that it may go.
  [[nodiscard]] Duration stop_delay(const std::string& fleet, const Text& pod_uid) const;

  void forget(const std::string& fleet, const kube::ObjectKey& model);

  void forget_fleet(const std::string& fleet) { fleets_.erase(fleet); }

  Task<> stop() { return tasks_.stop(); }

 private:
  enum class Purpose : std::uint8_t { kProbe, kCopy };

  using StopWait = std::pair<Text, Duration>;  // This pod waits for so long in all.
  struct FleetFiles;

  struct Files {
    FleetFiles* fleet = nullptr;
    kube::ObjectKey model = {};
    std::string uid = {};
    ProtectedVersion wanted = {};
    KnownDisks disks = {};
    std::vector<StopWait> waits = {};
    std::size_t calls = 0;   // They are queued or in flight.
    bool is_paused = false;  // A call has failed, and its back-off has not ended.
  };

  using FilesPtr = std::shared_ptr<Files>;

  struct FleetFiles {
    std::string id = {};
    Workers workers = std::make_shared<const std::vector<WorkerView>>();
    std::map<kube::ObjectKey, std::vector<FilesPtr>> models = {};
    std::set<kube::ObjectKey> unreviewed = {};
    std::multiset<StopWait> waits = {};  // those of all its files
  };

  // Probes have their own queue on each pod, so that they do not wait for downloads.
  using QueueKey = std::pair<Text, Purpose>;

  FleetFiles& fleet_of(const std::string& id);
  void set_versions(FleetFiles& fleet, const kube::ObjectKey& model,
                    std::vector<FilesPtr> versions);
  void set_waits(Files& files, std::vector<StopWait> waits);
  // Plans, and starts the calls. Returns whether caches remain to be probed.
  bool advance(const FilesPtr& files);
  Async<> drain(QueueKey key);
  void record(const QueueKey& key, const FilesPtr& files, const worker::ResolveOutcome& outcome);
  Async<> resume(std::weak_ptr<Files> files, Duration pause);

  Context context_;
  worker::WorkerClient& client_;
  Listeners listeners_;
  std::map<std::string, FleetFiles> fleets_;
  // A queue exists only while it has calls. An entry expires with its version.
  std::map<QueueKey, std::deque<std::weak_ptr<Files>>> queues_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
