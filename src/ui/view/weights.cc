// A status is input: its numbers may be negative, and its texts may have several lines.
#include "ui/view/weights.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/size.h"
#include "kinds/weights_pod.h"
#include "ui/view/model_health.h"

namespace dynamod::view {

namespace {

template <class Number>
auto at_least_zero(Number number) {
  return static_cast<std::make_unsigned_t<Number>>(std::max<Number>(number, 0));
}

bool has_crashed(const kube::ContainerStatus& container) {
  const auto& end =
      container.state.terminated ? container.state.terminated : container.last_state.terminated;
  return !container.ready && end && end->exit_code != 0 && end->reason != "OOMKilled";
}

}  // namespace

std::uint32_t Weights::unlisted_workers() const {
  const std::uint64_t known = std::uint64_t{ready_workers} + workers.size();
  return known < total_workers ? static_cast<std::uint32_t>(total_workers - known) : 0;
}

Weights weights_of(const kinds::WeightsStatus& status) {
  Weights weights{.revision = message_text(status.revision),
                  .digest = message_text(status.digest),
                  .files = at_least_zero(status.files),
                  .size_bytes = at_least_zero(status.size_bytes),
                  .code_files = at_least_zero(status.code_files),
                  .reason = message_text(status.reason),
                  .ready_workers = at_least_zero(status.ready_workers),
                  .total_workers = at_least_zero(status.total_workers)};
  for (const kinds::WeightsWorker& worker : status.workers) {
    weights.workers.push_back({.name = message_text(worker.pod_name),
                               .reason = message_text(worker.reason),
                               .message = message_text(worker.message),
                               .has_failed = kinds::is_weights_failure(worker.reason),
                               .done_bytes = at_least_zero(worker.done_bytes),
                               .source_bytes = at_least_zero(worker.source_bytes),
                               .peer_bytes = at_least_zero(worker.peer_bytes)});
  }
  std::ranges::sort(weights.workers, {}, [](const StartingWorker& worker) {
    return std::pair(!worker.has_failed, std::string_view(worker.name));
  });
  return weights;
}

std::string progress_text(const StartingWorker& worker, const Weights& weights) {
  if (weights.size_bytes == 0) return "";
  return fmt::format("{} of {}", size_text(std::min(worker.done_bytes, weights.size_bytes)),
                     size_text(weights.size_bytes));
}

std::string origin_text(const StartingWorker& worker) {
  std::vector<std::string> parts;
  if (worker.source_bytes > 0) parts.push_back(size_text(worker.source_bytes) + " from the source");
  if (worker.peer_bytes > 0) parts.push_back(size_text(worker.peer_bytes) + " from peers");
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::optional<std::string> withheld_code_advice(const kube::Pod& pod, const std::string& name,
                                                const Weights& weights) {
  const auto reference = kinds::weights_reference(pod, name);
  if (weights.code_files == 0 || weights.digest.empty() || !reference ||
      !reference->digest.empty() || kube::terminating(pod) ||
      std::ranges::none_of(pod.status.container_statuses, has_crashed))
    return std::nullopt;
  return fmt::format(
      "The model has {} Python file{}, which an engine gets only if they are approved or signed. "
      "If the engine needs them, review them, and write {}@{} in the workload's annotation {}.",
      weights.code_files, weights.code_files == 1 ? "" : "s", name, weights.digest,
      weights::kAnnotation);
}

}  // namespace dynamod::view
