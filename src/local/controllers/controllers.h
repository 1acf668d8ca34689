// All that a cluster has around its API server, for one machine: workloads, endpoints, garbage
// collection, namespaces, nodes, a scheduler. One object to start and to stop.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/broadcast.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"
#include "local/controllers/caches.h"
#include "local/controllers/cron_jobs.h"
#include "local/controllers/daemon_sets.h"
#include "local/controllers/deployments.h"
#include "local/controllers/disruption_budgets.h"
#include "local/controllers/endpoint_slices.h"
#include "local/controllers/garbage_collector.h"
#include "local/controllers/jobs.h"
#include "local/controllers/namespace_basics.h"
#include "local/controllers/namespaces.h"
#include "local/controllers/nodes.h"
#include "local/controllers/pod_control.h"
#include "local/controllers/replica_sets.h"
#include "local/controllers/scheduler.h"
#include "local/controllers/stateful_sets.h"

namespace dynamod::controllers::builtin {

struct ControllersOptions {
  // Who signed the API server's certificate: told to pods by the ConfigMap kube-root-ca.crt. Empty:
  // there is none.
  std::string authority_pem = {};
  std::string instance = {};  // the host's name, for events
};

class Controllers {
 public:
  // `services` outlive it. The client has the rights of an administrator.
  Controllers(runtime::InformerServices services, ControllersOptions options);

  // Works from then on, on what there is and what comes.
  void start();
  // Waits until the status of every workload, and the endpoints of every Service, say what this
  // process has seen of the pods; at most `limit` for each controller.
  Async<> wait_settled(Duration limit);
  // Ends what runs and writes the last events.
  Task<> stop();

 private:
  // A controller that has pods: its events, and its way to create and delete them.
  struct PodOwner {
    PodOwner(const runtime::InformerServices& services, Caches& caches,
             runtime::EventRecorderOptions options,
             PodControl::Words words = PodControl::Words::kUsual);

    runtime::EventRecorder events;
    PodControl pods;
  };

  void connect();
  void connect_workloads();
  Async<> begin();
  void pod_changed(const PodPtr& before, const PodPtr& now);
  void wake_holder(const Pod& pod);
  void wake_adopters(const std::string& name_space);
  void wake_services(const PodPtr& before, const PodPtr& now);
  void set_changed(const ReplicaSetPtr& before, const ReplicaSetPtr& now);
  void node_changed(const NodePtr& before, const NodePtr& now);
  void slice_changed(const SlicePtr& before, const SlicePtr& now);
  void wake_waiting_pods();

  runtime::InformerServices services_;
  Caches caches_;
  runtime::EventRecorder deployment_events_;
  runtime::EventRecorder scheduler_events_;
  PodOwner replica_owner_;
  PodOwner stateful_owner_;
  PodOwner daemon_owner_;
  PodOwner job_owner_;
  GarbageCollector collector_;

  Deployments deployments_;
  ReplicaSets replica_sets_;
  StatefulSets stateful_sets_;
  DaemonSets daemon_sets_;
  Jobs jobs_;
  CronJobs cron_jobs_;
  DisruptionBudgets budgets_;
  EndpointSlices slices_;
  Scheduler scheduler_;
  Nodes nodes_;
  Namespaces namespaces_;
  NamespaceBasics basics_;

  runtime::Controller deployment_loop_;
  runtime::Controller replica_set_loop_;
  runtime::Controller stateful_set_loop_;
  runtime::Controller daemon_set_loop_;
  runtime::Controller job_loop_;
  runtime::Controller slice_loop_;
  runtime::Controller scheduler_loop_;
  runtime::Controller node_loop_;
  runtime::Controller namespace_loop_;
  runtime::Controller basics_loop_;
  std::map<std::string_view, runtime::Controller*> holders_;  // of pods, by kind
  bool begun_ = false;                                        // decides
  Broadcast begins_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::builtin
