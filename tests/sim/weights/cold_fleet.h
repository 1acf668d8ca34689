// A bucket with a base model, and pods whose real agents fetch it under the real operator.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "adapter/sources/sources_fixture.h"
#include "agent/weights/weights_server.h"
#include "sim/model_cluster.h"
#include "sim/seeds.h"

namespace dynamod::sim {

inline constexpr std::size_t kShards = 20;
inline constexpr const char* kModelName = "org/model";

// The bucket, which takes a random time for each request.
class SlowBucket final : public http::Transport {
 public:
  explicit SlowBucket(testing::SimLoop& loop);

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override;

  // Writes a model of kShards shards under the prefix, and returns its files.
  std::map<std::string, std::string> upload(const std::string& prefix, char content);

  [[nodiscard]] std::string& object(const std::string& key) {
    return web.files.at(std::string(adapter::kBucket) + "/" + key);
  }

  adapter::ScriptedWeb web;
  int status = 200;               // of every answer
  std::string damaged;            // the name of a file whose first bit is flipped on its way
  std::uint64_t shard_bytes = 0;  // that were asked for
  Duration latency_max = std::chrono::milliseconds(300);

 private:
  testing::SimLoop& loop_;
};

struct WeightsPod {
  std::string references = "model";
  std::string engine_model = kModelName;
  std::string account = "default";
  std::string volume = {};  // "" for one of its own
  std::uint64_t room_bytes = 0;
};

class ColdFleet : public ::testing::TestWithParam<std::uint64_t>, public http::Handler {
 protected:
  ColdFleet();
  ~ColdFleet() override;

  void create_model(const std::string& name, json::object source, json::object annotations = {});
  // Returns the pod's name.
  std::string add_pod(const WeightsPod& pod = {});
  void kill_agent(const std::string& pod);
  void start_agent(const std::string& pod);
  void delete_pod(const std::string& pod);

  [[nodiscard]] bool is_ready(const std::string& pod);
  // Runs until every pod is ready. Meanwhile no ready pod may have other files than `files`.
  [[nodiscard]] bool all_start(Duration limit = std::chrono::minutes(5));
  // Runs until status.weights has the reason.
  [[nodiscard]] bool reaches(std::string_view reason, const std::string& object = "model");
  [[nodiscard]] kinds::WeightsStatus weights(const std::string& object = "model") const;
  // "False NoSpace"
  [[nodiscard]] std::string pod_condition(const std::string& pod) const;
  // What the pod's engine would read.
  [[nodiscard]] std::map<std::string, std::string> engine_files(const std::string& pod) const;
  [[nodiscard]] std::string cached_path(const std::string& pod, const std::string& file) const;
  [[nodiscard]] std::vector<std::string> pod_names() const;
  [[nodiscard]] std::uint64_t all_shard_bytes() const;

  [[nodiscard]] std::string address_of(const std::string& pod) const {
    return pods_.at(pod).ip + ":9090";
  }

  Async<http::Response> handle(http::Request request) override;

  ModelCluster cluster{GetParam()};
  SlowBucket bucket{cluster.loop};
  std::map<std::string, std::string> files = bucket.upload("model", 'a');

 private:
  struct Agent;

  struct Pod {
    WeightsPod spec;
    std::string ip;
    int runs = 0;
    std::shared_ptr<Agent> agent = {};
  };

  adapter::TemporaryFolder directory_;
  Log log_;
  std::vector<std::string> agent_lines_;
  Metrics metrics_;
  Env env_{{{"AWS_ACCESS_KEY_ID", "AKIDEXAMPLE"}, {"AWS_SECRET_ACCESS_KEY", "secret"}}};
  std::unique_ptr<Files> real_files_ = make_real_files();
  adapter::ScriptedProcesses processes_;
  adapter::AwsIdentity identity_;
  std::map<std::string, Pod> pods_;
  int pods_made_ = 0;
};

}  // namespace dynamod::sim
