#include "ui/diagnosis/why/idle_workers.h"

#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "kinds/graph/graph_deployment.h"
#include "kinds/model/reasons.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kube/condition.h"
#include "ui/diagnosis/report.h"
#include "ui/shell_command.h"
#include "ui/view/model_health.h"
#include "ui/view/view.h"

namespace dynamod::diagnosis {

namespace {

using kinds::IdleReason;

constexpr const char* kIdleCheck = "idling";

Finding waking(std::string message) {
  return {kIdleCheck,
          Verdict::kWaiting,
          std::string(to_string(IdleReason::kWaking)),
          std::move(message),
          {.advice = "Nothing is wrong. Requests wait for the workers."}};
}

Finding failed_wake(const std::string& graph, std::string message,
                    const ui::ShellCommands& commands) {
  const std::string pods =
      fmt::format("{}={},{}", kinds::kGraphDeploymentLabel, graph, kinds::kBaseModelHashLabel);
  return {kIdleCheck,
          Verdict::kBroken,
          std::string(view::kWakeFailed),
          std::move(message),
          {.advice = "Requests fail until the workers start. Correct what the message names.",
           .inspect = {commands.kubectl({"describe", "pods", "-l", pods}),
                       commands.kubectl({"describe", "dgd/" + graph})}}};
}

}  // namespace

std::optional<Finding> check_idle_base(const view::Base& base,
                                       const std::optional<Finding>& worst_pod,
                                       const ui::ShellCommands& commands) {
  if (base.idle_state == kinds::IdleState::kAwake) return std::nullopt;
  if (base.idle_state == kinds::IdleState::kIdle) return passed(kIdleCheck, base.idle_text);
  const bool has_broken_pod = worst_pod && worst_pod->verdict == Verdict::kBroken;
  if (base.idle_state != kinds::IdleState::kWakeFailed) {
    // A wake may wait for a GPU or for a slow engine, but a crash is a problem in any state.
    const bool has_failure = has_broken_pod && worst_pod->reason != "Unschedulable" &&
                             worst_pod->reason != kinds::Reason::kPodNotReady;
    return has_failure ? worst_pod : waking(base.idle_text);
  }
  Finding finding = failed_wake(base.idle_graph, base.idle_text, commands);
  if (has_broken_pod) {
    finding.message = "the workers cannot wake; " + worst_pod->message;
    finding.remedy = worst_pod->remedy;
  }
  return finding;
}

std::optional<Finding> check_idle_graph(const kinds::DynamoGraphDeployment& graph,
                                        const ui::ShellCommands& commands) {
  const auto* idle = kube::find_condition(graph.status.conditions, kinds::kIdleCondition);
  if (idle == nullptr) return std::nullopt;
  const auto is = [idle](auto... reasons) { return ((idle->reason == to_string(reasons)) || ...); };
  const std::string message = view::message_text(idle->message);
  if (is(IdleReason::kWakeFailed)) return failed_wake(graph.metadata.name, message, commands);
  if (is(IdleReason::kWaking)) return waking(message);
  if (is(IdleReason::kInvalidDuration, IdleReason::kNoGateway, IdleReason::kOnlyInCache,
         IdleReason::kGatewayUnreachable))
    return Finding{kIdleCheck, Verdict::kWarning, idle->reason, message};
  return passed(kIdleCheck, message);
}

}  // namespace dynamod::diagnosis
