// A Deployment like that of `dynamod manifests`, but for what it runs.
#include "local/up/operator_mirror.h"

#include "install/install_names.h"

namespace dynamod::cli {

namespace {

constexpr const char* kWhy =
    "The operator runs inside `dynamod up`; this pod prints its log. Scaling or deleting it "
    "changes "
    "nothing else.";

}  // namespace

std::string log_file(const std::string& data_dir) {
  return data_dir + "/dynamod.log";
}

json::value operator_mirror(const Env& env, const std::string& path) {
  const json::object labels = {{"app.kubernetes.io/name", std::string(kOperatorName)},
                               {"control-plane", "controller-manager"}};
  // By name, since the log begins anew when it is full; nothing of it is said twice for long.
  const json::value container = {
      {"name", "manager"},
      {"image", "dynamod"},
      {"command", {"tail", "--follow=name", "--retry", "--lines=10000", path}},
      {"env",
       json::array{json::object{{"name", "PATH"}, {"value", env.get("PATH", "/usr/bin:/bin")}}}}};
  return {{"apiVersion", "apps/v1"},
          {"kind", "Deployment"},
          {"metadata",
           {{"name", std::string(kDeploymentName)},
            {"namespace", std::string(kDefaultNamespace)},
            {"labels", labels},
            {"annotations", {{"kubernetes.io/description", kWhy}}}}},
          {"spec",
           {{"replicas", 1},
            {"selector", {{"matchLabels", labels}}},
            {"template",
             {{"metadata", {{"labels", labels}}},
              {"spec",
               {{"terminationGracePeriodSeconds", 1}, {"containers", json::array{container}}}}}}}}};
}

}  // namespace dynamod::cli
