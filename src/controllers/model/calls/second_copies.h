// Sends the calls that planning/second_copy.h plans, and remembers which workers have each serving
// version on their disks. Each worker makes one such copy at a time, from a peer if it can. The
// memory is lost with the process.
//
// A cache may evict a copy while the source still has it. Such a copy is not made again, or caches
// that are smaller than the catalogue would never stop copying.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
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
  // It is called when a model needs another review().
  using OnChange = std::function<void(const kube::ObjectKey& model)>;

  // `client` and the context's services must outlive the object. Call stop() before destroying it.
  SecondCopies(const Context& context, worker::WorkerClient& client, OnChange on_change);

  // If a worker has come or is leaving, this reports the fleet's models that lack a copy.
  void set_workers(const std::string& fleet, const std::vector<WorkerView>& workers);

  // Starts the calls that the model needs, and sets world.disk_copies and world.searches_disks.
  // It never waits.
  void review(const std::string& fleet, ModelWorld& world);

  // Returns whether a review() would learn something from a copy that a request has loaded.
  [[nodiscard]] bool lacks_holder(const kinds::DynamoModel& model) const;

  void forget(const kube::ObjectKey& model) { models_.erase(model); }

  void forget_fleet(const std::string& fleet) { fleets_.erase(fleet); }

  Task<> stop() { return tasks_.stop(); }

 private:
  enum class Purpose : std::uint8_t { kProbe, kCopy };

  struct Files {
    kube::ObjectKey model = {};
    std::string fleet = {};
    std::string digest = {};
    KnownDisks disks = {};
    std::size_t probes = 0;   // They are queued or in flight.
    bool is_copying = false;  // A copy is queued or in flight.
    bool is_paused = false;   // A call has failed, and its back-off has not ended.
  };

  using FilesPtr = std::shared_ptr<Files>;

  struct Call {
    std::weak_ptr<Files> files = {};  // It expires when the version no longer serves.
    worker::WorkerAddress address;
    std::string uri = {};
    lora::SourceTerms terms = {};
    worker::ResolveHints hints = {};
  };

  // Probes have their own queue on each pod, so that they do not wait for downloads.
  using QueueKey = std::pair<Text, Purpose>;

  void start_calls(const ModelWorld& world, const ServingVersion& serving,
                   const SecondCopyPlan& plan, const FilesPtr& files);
  void submit(QueueKey key, Call call);
  Async<> drain(QueueKey key);
  void record(const QueueKey& key, const FilesPtr& files, const worker::ResolveOutcome& outcome);
  Async<> resume(std::weak_ptr<Files> files, Duration pause);

  Context context_;
  worker::WorkerClient& client_;
  OnChange on_change_;
  std::map<kube::ObjectKey, std::vector<FilesPtr>> models_;
  // For each fleet, it has the pods that keep their disks, and whether each of them answers.
  std::map<std::string, std::map<Text, bool>> fleets_;
  std::map<QueueKey, std::deque<Call>> queues_;  // A queue exists only while it has calls.
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
