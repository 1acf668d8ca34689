// Each change of a worker is reported at once, and its slices follow later.
#include "sim/played_nodes.h"

#include <algorithm>

#include <fmt/format.h>

#include "kinds/names.h"

namespace dynamod::sim {

namespace {

constexpr std::uint64_t kKubeletLagMaxMs = 100;

}  // namespace

Task<> PlayedNodes::stop() {
  std::vector<WatchedWorker*> workers;
  for (const auto& [name, pod] : pods_) workers.push_back(pod->worker.get());
  for (const auto& pod : buried_) workers.push_back(pod->worker.get());
  for (WatchedWorker* worker : workers) co_await worker->fake().stop();
}

std::string PlayedNodes::free_address() const {
  for (unsigned last = 1;; ++last) {
    std::string ip = fmt::format("10.0.1.{}", last);
    const bool taken =
        std::ranges::any_of(pods_, [&](const auto& entry) { return entry.second->ip == ip; });
    if (!taken) return ip;
  }
}

PlayedPod& PlayedNodes::add_pod(const std::string& name, PodOptions options) {
  json::object labels;
  for (const auto& [key, value] : options.labels) labels[key] = value;
  const json::object port{{"containerPort", 9090}};
  const json::object container{
      {"name", "main"},
      {"image", options.image},
      {"command", json::array(options.command.begin(), options.command.end())},
      {"ports", json::array(1, json::value(port))}};
  json::array gates;
  if (options.has_adapter_gate)
    gates.emplace_back(json::object{{"conditionType", kinds::kAdaptersLoadedCondition}});
  const json::object spec{{"containers", json::array(1, json::value(container))},
                          {"readinessGates", gates}};
  auto pod = std::make_unique<PlayedPod>();
  pod->name = name;
  pod->uid = reporter_.create(name, options.base, labels, spec);
  pod->base = options.base;
  pod->ip = free_address();
  pod->readiness = options.readiness;
  pod->disturbed_at = loop_.now();
  const WorkerFlavour flavour =
      options.flavour.value_or(flavours_[pods_made_++ % flavours_.size()]);
  options.worker.version = flavour.version;
  options.worker.abandoned = flavour.abandoned;
  options.worker.repeated = flavour.repeated;
  auto* raw = pod.get();
  auto on_ask = [this, raw](const WorkerAsk& ask) { on_ask_(*raw, ask); };
  pod->worker = std::make_unique<WatchedWorker>(loop_.executor(), loop_, std::move(options.worker),
                                                std::move(on_ask));
  net_.listen(pod->address(), *pod->worker);
  write_status(*pod);
  pods_[name] = std::move(pod);
  return *raw;
}

bool PlayedNodes::is_ready(const PlayedPod& pod) const {
  const auto stored = api_.find("pods", kNamespace, pod.name);
  if (pod.readiness != Readiness::kReady || !stored) return false;
  return find_json(*stored, "spec.readinessGates[0]") == nullptr ||
         has_true_condition(*stored, kinds::kAdaptersLoadedCondition);
}

void PlayedNodes::conditions_changed(const std::string& name) {
  const Duration lag = std::chrono::milliseconds(loop_.rng().between(0, kKubeletLagMaxMs));
  (void)loop_.at(loop_.now() + lag, [this, name] {
    const auto place = pods_.find(name);
    if (place != pods_.end()) write_status(*place->second);
  });
}

void PlayedNodes::write_status(const PlayedPod& pod) {
  reporter_.report(pod.name, {.ip = pod.ip,
                              .restarts = {{"main", pod.restarts}},
                              .are_containers_ready = pod.readiness != Readiness::kNotReady,
                              .is_ready = is_ready(pod)});
}

void PlayedNodes::set_readiness(const std::string& name, Readiness readiness) {
  PlayedPod& changed = pod(name);
  changed.readiness = readiness;
  changed.disturbed_at = loop_.now();
  write_status(changed);
}

void PlayedNodes::restart_container(const std::string& name) {
  PlayedPod& changed = pod(name);
  ++changed.restarts;
  forget_adapters(name);
  write_status(changed);
}

void PlayedNodes::forget_adapters(const std::string& name) {
  PlayedPod& changed = pod(name);
  changed.disturbed_at = loop_.now();
  net_.break_connections(changed.address());
  changed.worker->fake().restart();
}

void PlayedNodes::delete_pod(const std::string& name, Duration grace) {
  PlayedPod& going = pod(name);
  going.terminating = true;
  going.disturbed_at = loop_.now();
  reporter_.terminate(name);
  (void)loop_.at(loop_.now() + grace, [this, name, uid = going.uid] {
    const auto place = pods_.find(name);
    if (place != pods_.end() && place->second->uid == uid) bury(name);
  });
}

void PlayedNodes::bury(const std::string& name) {
  const auto node = pods_.extract(name);
  net_.close(node.mapped()->address());
  buried_.push_back(std::move(node.mapped()));
  reporter_.remove(name);
}

PlayedPod& PlayedNodes::swap_pod(const std::string& old_name, const std::string& name,
                                 PodOptions options) {
  const std::string address = pod(old_name).ip;
  bury(old_name);
  PlayedPod& made = add_pod(name, std::move(options));
  DYN_ASSERT(made.ip == address);  // the lowest that is free
  return made;
}

void PlayedNodes::drop_adapter(const std::string& name, const std::string& adapter) {
  pod(name).disturbed_at = loop_.now();
  pod(name).worker->fake().drop(adapter);
}

void PlayedNodes::put_adapter(const std::string& name, const std::string& adapter,
                              const std::string& uri) {
  pod(name).disturbed_at = loop_.now();
  pod(name).worker->fake().put(adapter, uri);
}

const PlayedPod* PlayedNodes::find_uid(const std::string& uid) const {
  for (const auto& [name, pod] : pods_) {
    if (pod->uid == uid) return pod.get();
  }
  return nullptr;
}

std::vector<PlayedPod*> PlayedNodes::living() const {
  std::vector<PlayedPod*> result;
  for (const auto& [name, pod] : pods_) {
    if (!pod->terminating) result.push_back(pod.get());
  }
  return result;
}

}  // namespace dynamod::sim
