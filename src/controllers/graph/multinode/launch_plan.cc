// One method for each kind of parallelism. The ports are those that Dynamo's operator uses.
#include "controllers/graph/multinode/launch_plan.h"

#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "controllers/graph/multinode/group_pod.h"

namespace dynamod::controllers::graph {

namespace {

using engines::Option;

constexpr std::string_view kRendezvousPort = "29500";
constexpr std::string_view kDataParallelRpcPort = "13445";
constexpr std::string_view kRayPort = "6379";

// The leader's startup probe limits the wait: its failure recreates the whole group. Engines'
// images have Python, but need not have curl.
std::string wait_until(std::string_view python, std::string_view subject) {
  return fmt::format(
      R"(echo "waiting for {}"; until python3 -c "{}" 2>/dev/null; do sleep 2; done)", subject,
      python);
}

class LaunchPlanner {
 public:
  LaunchPlanner(const json::object& container, const engines::CommandLine& line,
                const LaunchSettings& settings)
      : container_(container),
        line_(line),
        settings_(settings),
        sizes_(parallel_sizes(container, line)) {}

  Result<LaunchPlan> plan() {
    plan_.parallelism = choose_parallelism(container_, line_, settings_.nodes, settings_.executor);
    plan_.followers_serve = has_server_on_each_node(container_, line_);
    switch (plan_.parallelism) {
      case Parallelism::kSeparate:
        plan_.followers_serve = true;
        plan_.warnings.emplace_back(
            "the engine fits into one pod, so each pod of a group runs its own: raise its parallel "
            "sizes, write --nnodes, or use replicas instead of multinode");
        break;
      case Parallelism::kSglang:
        add_to_all("--dist-init-addr", fmt::format("{}:{}", kLwsLeader, kRendezvousPort));
        add_to_all("--nnodes", std::to_string(settings_.nodes));
        add_rank("--node-rank");
        break;
      case Parallelism::kMultiprocessing:
        CHECK_OK(plan_multiprocessing());
        break;
      case Parallelism::kDataParallel:
        CHECK_OK(plan_data_parallel());
        break;
      case Parallelism::kRay:
        plan_ray();
        break;
      case Parallelism::kOwnRay:
        if (command_mentions(container_, "LWS_WORKER_INDEX")) break;
        plan_.warnings.emplace_back(
            "its command starts Ray, and runs unchanged in every pod: remove `ray start`, or start "
            "the head and the engine only where LWS_WORKER_INDEX is 0");
        break;
    }
    check_written_flags();
    return std::move(plan_);
  }

 private:
  [[nodiscard]] bool is_written(std::string_view flag) const {
    const auto option = engines::option_named(flag, line_.engine);
    return option && line_.options.has(*option);
  }

  void add(RankLaunch& rank, std::string_view flag, std::string_view value = "") const {
    if (is_written(flag)) return;
    rank.flags.emplace_back(flag);
    if (!value.empty()) rank.flags.emplace_back(value);
  }

  void add_to_all(std::string_view flag, std::string_view value = "") {
    add(plan_.leader, flag, value);
    add(plan_.follower, flag, value);
  }

  void add_rank(std::string_view flag) {
    add(plan_.leader, flag, "0");
    add(plan_.follower, flag, kLwsRank);
  }

  Result<> make_followers_headless() {
    if (plan_.followers_serve) return {};
    if (line_.launcher == engines::Launcher::kModule &&
        line_.form != engines::CommandForm::kScript) {
      return fail(Error::Kind::kInvalid,
                  "followers need --headless, which vLLM's api_server module ignores: start the "
                  "engine with `vllm serve`");
    }
    add(plan_.follower, "--headless");
    return {};
  }

  Result<> plan_multiprocessing() {
    if (plan_.followers_serve && line_.is_complete() &&
        sizes_.data.value_or(settings_.nodes) < settings_.nodes) {
      return fail(
          Error::Kind::kInvalid,
          "a data-parallel rank spans pods, so not every pod can have an API server: remove "
          "the flags for hybrid or external balancing");
    }
    add_to_all("--distributed-executor-backend", "mp");
    add_to_all("--nnodes", std::to_string(settings_.nodes));
    add_to_all("--master-addr", kLwsLeader);
    add_to_all("--master-port", kRendezvousPort);
    add_rank("--node-rank");
    if (line_.is_complete() && sizes_.model && sizes_.data &&
        *sizes_.model * *sizes_.data % settings_.nodes != 0) {
      plan_.warnings.push_back(fmt::format(
          "vLLM cannot divide {} ranks among {} nodes: change its parallel sizes or nodeCount",
          *sizes_.model * *sizes_.data, settings_.nodes));
    }
    return make_followers_headless();
  }

  // The data-parallel ranks in each pod.
  [[nodiscard]] std::optional<std::int64_t> local_ranks() const {
    const engines::OptionValue* written = line_.options.find(Option::kDataParallelSizeLocal);
    if (written != nullptr && written->word.number()) return written->word.number();
    if (sizes_.data && *sizes_.data % settings_.nodes == 0) return *sizes_.data / settings_.nodes;
    if (sizes_.model && sizes_.gpus >= *sizes_.model) return sizes_.gpus / *sizes_.model;
    return std::nullopt;
  }

  void add_start_rank(std::int64_t local) {
    const std::string_view flag = "--data-parallel-start-rank";
    if (is_written(flag)) return;
    // On a node with an API server, this flag alone turns hybrid balancing on.
    if (plan_.followers_serve) add(plan_.leader, flag, "0");
    // The kubelet would not expand a $(NAME) inside $((...)), so the shell reads the variable.
    const std::string product = fmt::format("$(({} * LWS_WORKER_INDEX))", local);
    if (local == 1) {
      add(plan_.follower, flag, kLwsRank);
    } else if (line_.form == engines::CommandForm::kDirect) {
      plan_.follower.script = fmt::format(R"(exec "$@" {} {})", flag, product);
    } else {
      add(plan_.follower, flag, product);
    }
  }

  Result<> place_local_ranks() {
    // Dynamo's frontend routes to each pod. A plain engine's leader balances the ranks itself.
    if (line_.launcher == engines::Launcher::kDynamo && !line_.options.has(Option::kHybridBalancer))
      plan_.followers_serve = !command_mentions(container_, "--headless");
    if (plan_.followers_serve && !line_.options.is_on(Option::kPortPerRank))
      add_to_all("--data-parallel-hybrid-lb");
    if (line_.options.has(Option::kDataParallelSizeLocal) &&
        line_.options.has(Option::kDataParallelStartRank))
      return {};
    const auto local = local_ranks();
    if (!local) {
      return fail(Error::Kind::kInvalid,
                  "the number of data-parallel ranks in each pod is not known: write "
                  "--data-parallel-size-local as a number");
    }
    if (plan_.followers_serve && local == 1 && !line_.options.is_on(Option::kExpertParallel)) {
      plan_.warnings.emplace_back(
          "with hybrid balancing and one data-parallel rank in each pod, vLLM starts only "
          "mixture-of-experts models: for others, use replicas instead of multinode");
    }
    add_to_all("--data-parallel-size-local", std::to_string(*local));
    add_start_rank(*local);
    return {};
  }

  Result<> plan_data_parallel() {
    if (line_.options.is_on(Option::kExternalBalancer) ||
        line_.options.has(Option::kDataParallelRank)) {
      add_rank("--data-parallel-rank");
    } else {
      CHECK_OK(place_local_ranks());
    }
    add_to_all("--data-parallel-address", kLwsLeader);
    add_to_all("--data-parallel-rpc-port", kDataParallelRpcPort);
    return make_followers_headless();
  }

  void plan_ray() {
    plan_.followers_serve = false;
    std::string head = fmt::format("ray start --head --port={} || exit", kRayPort);
    std::string wait =
        wait_until(fmt::format(R"(import socket; socket.create_connection((\"{}\", {}), 5))",
                               kLwsLeader, kRayPort),
                   "Ray on the leader");
    if (line_.options.is_on(Option::kElasticExperts)) {
      // vLLM would place its first ranks on a node that joined earlier.
      add(plan_.leader, "--data-parallel-backend", "ray");
      wait =
          wait_until(fmt::format("import urllib.request as r; r.build_opener(r.ProxyHandler({{}}))"
                                 R"(.open(\"http://{}:{}\", timeout=5))",
                                 kLwsLeader, settings_.health_route),
                     "the engine on the leader");
    } else if (has_option_value(line_, Option::kDataParallelBackend, "ray")) {
      // vLLM places data-parallel ranks only on the nodes that Ray has at that moment.
      head += "; " + wait_until(fmt::format(R"(import ray; ray.init(\"auto\"); )"
                                            "raise SystemExit(len(ray.nodes()) < {})",
                                            settings_.nodes),
                                "the followers");
    } else {
      add(plan_.leader, "--distributed-executor-backend", "ray");
    }
    plan_.leader.script = head + R"(; exec "$@")";
    plan_.follower.script =
        fmt::format("{}; exec ray start --address={}:{} --block", wait, kLwsLeader, kRayPort);
  }

  void check_written_flags() {
    const auto nodes = line_.options.number(Option::kNodeCount);
    if (nodes && nodes != settings_.nodes) {
      plan_.warnings.push_back(fmt::format("--nnodes is {}, and nodeCount is {}: remove the flag",
                                           *nodes, settings_.nodes));
    }
    // A shell's text may choose by the rank.
    if (line_.form == engines::CommandForm::kScript) return;
    for (const std::string_view flag :
         {"--node-rank", "--data-parallel-start-rank", "--data-parallel-rank", "--headless"}) {
      const auto option = engines::option_named(flag, line_.engine);
      if (option && (line_.options.number(*option) || line_.options.is_on(*option))) {
        plan_.warnings.push_back(fmt::format(
            "the leader and its followers all get your {}: remove it, and each gets its own",
            flag));
      }
    }
  }

  const json::object& container_;
  const engines::CommandLine& line_;
  const LaunchSettings& settings_;
  ParallelSizes sizes_;
  LaunchPlan plan_;
};

}  // namespace

Result<LaunchPlan> plan_launch(const json::object& container, const engines::CommandLine& line,
                               const LaunchSettings& settings) {
  return LaunchPlanner(container, line, settings).plan();
}

}  // namespace dynamod::controllers::graph
