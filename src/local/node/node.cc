// Which pods have a worker, and the start and end of all of them.
#include "local/node/node.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "local/node/service_names.h"

namespace dynamod::node {

namespace {

runtime::InformerServices informer_services(NodeServices& services) {
  return {services.context(), services.client};
}

}  // namespace

Node::Node(NodeServices services, NodeOptions options)
    : services_(std::move(services)),
      options_(std::move(options)),
      prober_(services_.clock, services_.probes, services_.dialer),
      gpus_(options_.gpus),
      addresses_(options_.pod_network),
      shared_{services_,
              options_,
              prober_,
              gpus_,
              [this](const std::string& uid) { tasks_.spawn("forget a pod", retire(uid)); },
              [this](const std::string& ns) { return service_hosts(slices_.all(), ns); }},
      registration_(services_, options_),
      pods_(informer_services(services_), {.field_selector = "spec.nodeName=" + options_.name}),
      slices_(informer_services(services_), {}),
      streams_(services_, [this](const kube::ObjectKey& pod) { return find(pod); }),
      tasks_(services_.executor, [this](const std::string& task, const Error& error) {
        services_.log.warning("A task of the node has failed",
                              {{"task", task}, {"error", error.message}});
      }) {}

Node::~Node() = default;

void Node::start() {
  registration_.start();
  pods_.on_change([this](const PodPtr& before, const PodPtr& now) {
    if (begun_) on_change(before, now);
  });
  pods_.start();
  slices_.on_change([this](const auto& /*before*/, const auto& /*now*/) {
    for (const auto& [uid, worker] : workers_) worker->refresh_names();
  });
  slices_.start();
  tasks_.spawn("take over pods", begin());
}

// Once all pods are known: those that have an address keep it, whatever the order.
Async<> Node::begin() {
  co_await pods_.wait_synced();
  const auto known = pods_.all();
  for (const bool addressed : {true, false}) {
    for (const PodPtr& pod : known) {
      if (string_at(pod->status, "podIP").empty() != addressed) add(pod);
    }
  }
  begun_ = true;
  begins_.notify_all();
  co_return co_await end_strays();
}

Async<> Node::wait_settled() {
  while (!begun_) co_await begins_.wait();
  const auto workers = workers_;
  for (const auto& [uid, worker] : workers)
    while (!worker->told()) co_await worker->wait_change();
  co_return Result<>{};
}

void Node::on_change(const PodPtr& before, const PodPtr& now) {
  const bool another = before && now && before->metadata.uid != now->metadata.uid;
  if (before && (!now || another)) {
    const auto worker = workers_.find(before->metadata.uid);
    if (worker != workers_.end()) worker->second->update(nullptr);
  }
  if (!now) return;
  const auto worker = workers_.find(now->metadata.uid);
  if (worker == workers_.end()) {
    add(now);
  } else {
    worker->second->update(now);
  }
}

void Node::add(PodPtr pod) {
  const std::string uid = pod->metadata.uid;
  const bool host_network = pod->spec.is_object() && true_in(pod->spec.get_object(), "hostNetwork");
  std::string address =
      host_network ? options_.host_ip : addresses_.take(uid, string_at(pod->status, "podIP"));
  const auto worker = std::make_shared<PodWorker>(shared_, std::move(pod), std::move(address));
  workers_[uid] = worker;
  worker->start();
}

// The pod's object and all its processes are gone.
Async<> Node::retire(std::string uid) {
  const auto found = workers_.find(uid);
  if (found == workers_.end()) co_return Result<>{};
  const std::shared_ptr<PodWorker> worker = found->second;
  co_await worker->stop();
  workers_.erase(uid);
  addresses_.release(uid);
  co_return Result<>{};
}

// Pods whose objects were removed while no node ran.
Async<> Node::end_strays() {
  const std::string folder = options_.folder + "/pods";
  const auto uids = services_.folders.list(folder);
  if (!uids) co_return Result<>{};
  for (const std::string& uid : *uids) {
    if (workers_.contains(uid)) continue;
    const std::string pod_folder = fmt::format("{}/{}", folder, uid);
    auto supervisor = co_await services_.runtime.find(pod_folder);
    if (supervisor) {
      services_.log.info("Ending a pod whose object is gone", {{"uid", uid}});
      CO_CHECK(co_await (*supervisor)->end());
    }
    auto remove = [this, &pod_folder] { return services_.folders.remove(pod_folder); };
    CO_CHECK(co_await offload(services_.offload, std::move(remove)));
  }
  co_return Result<>{};
}

std::shared_ptr<PodWorker> Node::find(const kube::ObjectKey& pod) const {
  const PodPtr object = pods_.find(pod);
  if (!object) return nullptr;
  const auto worker = workers_.find(object->metadata.uid);
  return worker == workers_.end() ? nullptr : worker->second;
}

Async<> Node::end_pod(std::shared_ptr<PodWorker> worker) {
  co_await worker->end();
  co_return Result<>{};
}

Task<> Node::stop(PodsAfter pods) {
  co_await pods_.stop();
  co_await slices_.stop();
  if (pods == PodsAfter::kEnd) {
    TaskGroup ends(services_.executor);
    for (const auto& [uid, worker] : workers_) ends.spawn("end a pod", end_pod(worker));
    co_await ends.wait_idle();
    co_await ends.stop();
  }
  co_await tasks_.stop();
  const auto workers = std::exchange(workers_, {});
  for (const auto& [uid, worker] : workers) co_await worker->stop();
  co_await registration_.stop();
}

}  // namespace dynamod::node
