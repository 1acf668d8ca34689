#include "controllers/graph/injection/data_mounts.h"

#include <gtest/gtest.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"

namespace dynamod::controllers::graph {
namespace {

TEST(DataMounts, TheAgentGetsDataButNoCredentials) {
  const json::value pod = decode_yaml(R"(
spec:
  volumes:
  - {name: runs, persistentVolumeClaim: {claimName: runs}}
  - {name: node, hostPath: {path: /loras}}
  - {name: keys, secret: {secretName: keys}}
  - {name: shm, emptyDir: {}}
  containers:
  - name: main
    volumeMounts:
    - {name: runs, mountPath: /mnt/runs}
    - {name: node, mountPath: /loras}
    - {name: keys, mountPath: /keys}
    - {name: shm, mountPath: /dev/shm}
    - {name: own, mountPath: /own, subPathExpr: $(POD)}
)")
                              .value();
  for (const auto& [role, expected] :
       {std::pair(AgentRole::kBesideDynamo, "/mnt/runs/loras"),
        std::pair(AgentRole::kCarrier, "/mnt/runs"), std::pair(AgentRole::kLoader, "")}) {
    json::object agent;
    share_data_mounts(agent, pod, role);
    std::string paths;
    for (const json::value& mount : array_in(agent, "volumeMounts")) {
      paths += string_at(mount, "mountPath");
      EXPECT_EQ(mount.at("readOnly"), true);
    }
    EXPECT_EQ(paths, expected);
  }
  EXPECT_TRUE(unshared_files_text(pod).contains("image or /keys or /own:"));
}

}  // namespace
}  // namespace dynamod::controllers::graph
