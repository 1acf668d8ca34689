#include "controllers/model/status/adapter_status.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "protocol/lora/adapter_summary.h"

namespace dynamod::controllers::model {

namespace {

using kinds::AcceptedVersion;
using kinds::AdapterStatus;

// A revision or a digest that only one of them has says nothing.
bool may_be_same_content(const ModelVersion& a, const ModelVersion& b) {
  const auto agree = [](const std::string& one, const std::string& other) {
    return one.empty() || other.empty() || one == other;
  };
  if (a.source != b.source) return false;
  if (!a.digest.empty() && !b.digest.empty()) return a.digest == b.digest;
  return agree(a.revision, b.revision);
}

// Agents may differ in their release, and in what they know of the base model, so the warnings of
// all count. Returns nothing if no agent reports a copy.
std::optional<lora::AdapterSummary> summary_of_copies(const ModelWorld& world,
                                                      const AcceptedVersion& accepted) {
  const ModelVersion version = from_status(accepted);
  std::optional<lora::AdapterSummary> all;
  for (const EndpointView& endpoint : world.endpoints) {
    const auto& told = endpoint.adapter(accepted.model_name).told;
    if (!told || !may_be_same_content(version, {told->source, "", told->revision, told->digest}))
      continue;
    if (!all) all.emplace();
    all->rank = std::max(all->rank, told->summary.rank);
    for (const lora::AnswerWarning& warning : told->summary.warnings) {
      if (std::ranges::count(all->warnings, warning) == 0)
        all->warn(warning.reason, warning.message);
    }
  }
  return all;
}

std::optional<AdapterStatus> description_of(const lora::AdapterSummary& summary) {
  if (summary == lora::AdapterSummary()) return std::nullopt;
  AdapterStatus status{.rank = static_cast<std::int32_t>(summary.rank)};
  for (const lora::AnswerWarning& warning : summary.warnings)
    status.warnings.push_back({warning.reason, warning.message});
  return status;
}

// Returns nothing if the last resolve found other content, or if its agent is older than 0.5.0.
std::optional<AdapterStatus> resolved_description(const AcceptedVersion& accepted,
                                                  const ModelVersion& asked,
                                                  const Resolution& resolution) {
  const ModelVersion found{asked.source, "", resolution.revision, resolution.digest};
  return may_be_same_content(from_status(accepted), found) ? description_of(resolution.summary)
                                                           : std::nullopt;
}

bool is_version(const std::optional<AcceptedVersion>& stored, const AcceptedVersion& accepted) {
  return stored && may_be_same_content(from_status(*stored), from_status(accepted));
}

std::optional<AdapterStatus> describe_accepted(const ModelWorld& world,
                                               const AcceptedVersion& accepted) {
  if (const auto summary = summary_of_copies(world, accepted)) return description_of(*summary);
  const SourceView& view = world.source;
  for (const Resolution* call : {&view.resolution, &view.read, &view.lookup}) {
    if (auto resolved = resolved_description(accepted, view.version, *call)) return resolved;
  }
  const kinds::DynamoModelStatus& stored = world.status();
  if (is_version(stored.accepted, accepted)) return stored.adapter;
  // A promoted canary takes its description along.
  if (stored.canary && is_version(stored.canary->accepted, accepted)) return stored.canary->adapter;
  return std::nullopt;
}

std::optional<AdapterStatus> describe_canary(const ModelWorld& world,
                                             const AcceptedVersion& accepted) {
  if (auto resolved = resolved_description(accepted, world.canary.version, world.canary.resolution))
    return resolved;
  const std::optional<kinds::CanaryStatus>& stored = world.status().canary;
  return stored && is_version(stored->accepted, accepted) ? stored->adapter : std::nullopt;
}

}  // namespace

void put_adapter_status(const ModelWorld& world, kinds::DynamoModelStatus& status) {
  if (status.accepted) status.adapter = describe_accepted(world, *status.accepted);
  if (!status.canary) return;
  const std::optional<AcceptedVersion>& canary = status.canary->accepted;
  status.canary->adapter = canary ? describe_canary(world, *canary) : std::nullopt;
}

}  // namespace dynamod::controllers::model
