// Finding the container and its files or its supervisor; errors are kubelet's.
#include "local/node/node_streams.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "local/node/log_reader.h"

namespace dynamod::node {

namespace {

std::unexpected<Error> no_pod(const kube::ObjectKey& pod) {
  return fail(Error::Kind::kNotFound, fmt::format("pod \"{}\" is not on this node", pod.name));
}

std::unexpected<Error> no_container(const kube::ObjectKey& pod, const std::string& name) {
  return fail(Error::Kind::kNotFound,
              fmt::format("container {} not found in pod {}_{}", name, pod.name, pod.ns));
}

// `kubectl run -i` gives its container one input, and ends it.
bool takes_input_once(const PodSpec& spec, const std::string& container) {
  const auto found = std::ranges::find(spec.containers, container, &ContainerSpec::name);
  return found != spec.containers.end() && true_in(found->json, "stdinOnce");
}

}  // namespace

Async<std::unique_ptr<kube::LogReader>> NodeStreams::logs(kube::ObjectKey pod,
                                                          kube::LogQuery query) {
  const auto worker = find_(pod);
  if (!worker) co_return no_pod(pod);
  const ContainerState* const state = worker->find(query.container);
  if (state == nullptr) co_return no_container(pod, query.container);
  if (query.previous && !state->previous) {
    co_return fail(Error::Kind::kBadRequest,
                   fmt::format("previous terminated container \"{}\" in pod \"{}\" not found",
                               query.container, pod.name));
  }
  if (!state->run) {
    const std::string reason =
        state->waiting_reason.empty() ? "ContainerCreating" : state->waiting_reason;
    co_return fail(Error::Kind::kBadRequest,
                   fmt::format("container \"{}\" in pod \"{}\" is waiting to start: {}",
                               query.container, pod.name, reason));
  }
  const ContainerRun& run = query.previous ? *state->previous : *state->run;
  const auto ended = [weak = std::weak_ptr(worker), name = query.container, id = run.id] {
    const auto found = weak.lock();
    const ContainerState* const now = found ? found->find(name) : nullptr;
    return now == nullptr || !now->running() || now->run->id != id;
  };
  PodLogReader::Source source{worker->folder() + "/logs",
                              fmt::format("{}.{}", query.container, run.attempt), ended};
  co_return std::make_unique<PodLogReader>(services_.folders, services_.clock, std::move(source),
                                           query);
}

Async<std::unique_ptr<kube::ExecSession>> NodeStreams::exec(kube::ObjectKey pod,
                                                            kube::ExecQuery query) {
  const auto worker = find_(pod);
  if (!worker) co_return no_pod(pod);
  const ContainerState* const state = worker->find(query.container);
  if (state == nullptr) co_return no_container(pod, query.container);
  const auto supervisor = worker->supervisor();
  if (!state->running() || !supervisor) {
    co_return fail(Error::Kind::kBadRequest,
                   fmt::format("container not found (\"{}\"): it is not running", query.container));
  }
  const bool attaches = query.command.empty();
  const bool ends_input = !attaches || takes_input_once(worker->spec(), query.container);
  shim::ExecRequest request{.id = state->run->id,
                            .process = {.arguments = std::move(query.command),
                                        .stdin_open = query.stdin_open && ends_input,
                                        .tty = query.tty}};
  co_return co_await supervisor->exec(std::move(request));
}

Async<std::unique_ptr<Stream>> NodeStreams::connect(kube::ObjectKey pod, std::uint16_t port) {
  const auto worker = find_(pod);
  if (!worker) co_return no_pod(pod);
  std::string address = worker->pod_ip();
  co_return co_await services_.dialer.dial(std::move(address), port);
}

}  // namespace dynamod::node
