#include "kinds/worker/pod_storage.h"

#include <string_view>
#include <tuple>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dynamod::kinds {
namespace {

TEST(PodStorage, ACacheOutlivesItsPodOnlyOnALastingVolume) {
  constexpr std::string_view kClaim = R"(,"persistentVolumeClaim":{"claimName":"c"})";
  constexpr std::string_view kFlag = R"("args":["--cache-dir=/data/cache"])";
  using Row = std::tuple<std::string_view, std::string_view, std::string_view, bool>;
  for (const auto& [agent, mount, volume, is_lost] : {
           Row(kFlag, "", kClaim, false),
           Row(kFlag, "", R"(,"hostPath":{"path":"/var/cache"})", false),
           Row(kFlag, "", R"(,"nfs":{"server":"s","path":"/"})", false),
           Row(R"("args":["--cache-dir","/data"])", "", kClaim, false),
           Row(R"("env":[{"name":"DYNAMOD_CACHE_DIR","value":"/data"}])", "", kClaim, false),
           Row(kFlag, "", R"(,"emptyDir":{})", true),
           Row(kFlag, "", "", true),
           Row(kFlag, "", R"(,"ephemeral":{})", true),
           Row(kFlag, "", R"(,"csi":{})", true),
           Row(kFlag, R"x(,"subPathExpr":"$(POD)")x", kClaim, true),
           Row(R"("args":["--cache-dir=/database"])", "", kClaim, true),
           Row(R"("args":[])", "", kClaim, true),
       }) {
    const std::string pod = fmt::format(
        R"({{"containers":[{{"name":"main"}}],"volumes":[{{"name":"v"{}}}],
             "initContainers":[{{"name":"dynamod-agent",{},
                                 "volumeMounts":[{{"name":"v","mountPath":"/data"{}}}]}}]}})",
        volume, agent, mount);
    EXPECT_EQ(loses_cache_with_pod(decode_json(pod).value().as_object()), is_lost) << pod;
  }
}

}  // namespace
}  // namespace dynamod::kinds
