// Events for `kubectl describe`: events.k8s.io/v1 or core/v1, one object for each (object, type,
// reason, note), repeats counted in its series. Recording never waits and never fails: what waits
// is bounded, and writing is best effort, with retries.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "base/context.h"
#include "base/task_group.h"
#include "kube/client/kube_client.h"
#include "kube/event.h"
#include "kube/runtime/work_queue.h"

namespace dynamod::runtime {

enum class EventType : std::uint8_t { kNormal, kWarning };

// Both are served as the same objects. `kubectl describe` puts those with a lastTimestamp in order,
// and says how often they came: kCore, as Kubernetes' own controllers and kubelets write.
enum class EventForm : std::uint8_t { kEvents, kCore };

struct EventRecorderOptions {
  std::string controller = {};  // reportingController: "dynamod.dev/operator"
  std::string instance = {};    // reportingInstance: the pod or host name
  // The least time between two writes of one series.
  Duration series_interval = std::chrono::seconds(30);
  // An event that did not repeat for this long after it was written starts a new object. The API
  // server forgets events after an hour.
  Duration series_end = std::chrono::minutes(10);
  // Events remembered. Beyond it the one written longest ago is forgotten, and its repeat starts a
  // new object; while so many wait to be written, new ones are dropped, and counted in
  // dynamod_events_dropped_total.
  std::size_t series_max = 8192;
  EventForm form = EventForm::kEvents;
};

class EventRecorder {
 public:
  // All outlive the recorder. `client` goes through the leader's gate.
  struct Services : Context {
    client::KubeClient& client;
  };

  EventRecorder(Services services, EventRecorderOptions options);
  ~EventRecorder();

  void start();
  // `action` is what was done or tried, in UpperCamelCase; the note is cut at kube::kEventNoteMax.
  // Events of cluster-scoped objects go to the namespace "default".
  void record(kube::ObjectReference regarding, EventType type, std::string reason, std::string note,
              std::string action = "Reconcile");
  // Waits until all that was recorded is written, at most `limit`.
  Task<> drain(Duration limit);
  Task<> stop();

 private:
  struct Series;
  using SeriesPtr = std::shared_ptr<Series>;

  Async<> work();
  Async<> write(SeriesPtr series);
  [[nodiscard]] json::value document_of(const Series& series) const;
  [[nodiscard]] json::value repeat_patch(const Series& series) const;
  Async<> wait_written();
  void name_anew(Series& series);
  void settle(const SeriesPtr& series, const Result<>& result);
  void forget(const SeriesPtr& series);
  bool make_room();

  Services services_;
  EventRecorderOptions options_;
  WorkQueue queue_;  // of names of event objects
  std::map<std::string, SeriesPtr> by_content_;
  std::map<kube::ObjectKey, SeriesPtr> by_name_;
  std::list<SeriesPtr> at_rest_;  // with nothing to write; the one written longest ago first
  CounterMetric dropped_;
  Broadcast written_;
  TaskGroup tasks_;
};

}  // namespace dynamod::runtime
