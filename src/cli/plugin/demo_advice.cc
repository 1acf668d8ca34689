#include "cli/plugin/demo_advice.h"

#include <fmt/format.h>

#include "kinds/model/reasons.h"
#include "local/demo/on_demand.h"
#include "local/demo/scenario.h"
#include "local/up/directories.h"

namespace dynamod::plugin {

std::string demo_canary_advice(Session& session, const kinds::DynamoModel& model) {
  const kube::Condition* canary =
      kube::find_condition(model.status.conditions, kinds::kCanaryReadyCondition);
  return canary == nullptr ? "" : demo_canary_advice(session, canary->reason);
}

std::string demo_canary_advice(Session& session, std::string_view reason) {
  if (reason != kinds::Reason::kCanaryUnsupported && reason != kinds::Reason::kGatewayRequired)
    return "";
  const std::string directory = session.directory();
  const auto engine = session.files().read(directory + "/demo" + local::kCanaryEngineFile);
  if (!engine) return "";

  const Env& env = session.env();
  const ui::ShellCommands running = cli::commands_for(env, directory);
  ui::ShellCommands next{.plugin_name = running.plugin_name};
  // A variable, a cluster or another instance would lead the commands elsewhere.
  if (running.data_dir != "" || !env.get("DYNAMOD_DATA_DIR").empty() ||
      !env.get("DYNAMOD_KUBECONFIG", env.get("KUBECONFIG")).empty())
    next.data_dir = directory + "-on-demand";
  return fmt::format(
      "This demo cannot run canaries. To start one that can, and try a canary there:\n"
      "  {}\n  {}\n  {}",
      running.plugin({"down"}),
      next.plugin({"demo", "--engine", *engine, "--on-demand", "--detach"}),
      next.plugin({"canary", "set", local::on_demand_name(1), "s3://my-bucket/loras/robot",
                   "--weight", "10"}));
}

}  // namespace dynamod::plugin
