// The table of images.
#include "local/runtimes/runtime_images.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dynamod::local {

namespace {

using Variables = std::map<std::string, std::string>;

// How this machine reaches the hub and where it keeps models. Tokens are not passed on: pods get
// theirs from Secrets, as on a cluster.
constexpr const char* kInherited[] = {"HF_HOME",        "HF_HUB_CACHE",       "HF_ENDPOINT",
                                      "HF_HUB_OFFLINE", "HF_HUB_DISABLE_XET", "XDG_CACHE_HOME",
                                      "SSL_CERT_FILE",  "SSL_CERT_DIR",       "REQUESTS_CA_BUNDLE"};

// Where engines keep compiled kernels. The defaults are in the machine's HOME and /tmp,
// which pods share, so only a user's choice has to be passed on.
constexpr const char* kCompileCaches[] = {
    "VLLM_CACHE_ROOT",           "TRITON_HOME",     "TRITON_CACHE_DIR",   "TORCHINDUCTOR_CACHE_DIR",
    "FLASHINFER_WORKSPACE_BASE", "CUDA_CACHE_PATH", "CUDA_CACHE_MAXSIZE", "DG_JIT_CACHE_DIR"};

Variables engine_variables(const Env& env, Device device, unsigned cpus) {
  // It is relative to each pod's working directory.
  Variables variables{
      {"DYN_LORA_PATH", "adapters"}, {"VLLM_HOST_IP", "127.0.0.1"}, {"VLLM_NO_USAGE_STATS", "1"}};
  variables.merge(inherited_hub_variables(env));
  for (const char* name : kCompileCaches) {
    if (const auto value = env.find(name)) variables[name] = *value;
  }
  if (device == Device::kCuda) {
    // These are the compilers, vLLM's way to run on an older driver, and the switches that dynamod
    // would otherwise set.
    for (const char* name :
         {"CC", "CUDA_HOME", "CUDA_PATH", "VLLM_ENABLE_CUDA_COMPATIBILITY",
          "VLLM_CUDA_COMPATIBILITY_PATH", "VLLM_USE_FLASHINFER_SAMPLER", "VLLM_USE_DEEP_GEMM"}) {
      if (const auto value = env.find(name)) variables[name] = *value;
    }
    return variables;
  }
  if (const auto value = env.find("VLLM_ENABLE_V1_MULTIPROCESSING"))
    variables["VLLM_ENABLE_V1_MULTIPROCESSING"] = *value;
  // By default each vLLM takes most of the memory, binds to every core, and needs a C++ compiler.
  variables.merge(Variables{{"VLLM_CPU_KVCACHE_SPACE", "1"},
                            {"VLLM_CPU_OMP_THREADS_BIND", "nobind"},
                            {"OMP_NUM_THREADS", std::to_string(std::clamp(cpus / 2, 1U, 8U))},
                            {"TORCH_COMPILE_DISABLE", "1"}});
  return variables;
}

}  // namespace

Variables inherited_hub_variables(const Env& env) {
  Variables variables;
  for (const char* name : kInherited) {
    if (const auto value = env.find(name)) variables[name] = *value;
  }
  return variables;
}

std::vector<node::ImageMapping> runtime_images(const RuntimeStore& store, const Env& env,
                                               Hardware hardware) {
  const auto vllm = store.find(kVllmRuntime);
  const Variables variables =
      engine_variables(env, vllm ? vllm->device : hardware.device(), hardware.cpus);
  const auto mapping = [&](const char* pattern, std::string_view runtime) {
    return node::ImageMapping{
        .pattern = pattern,
        .virtualenv = store.directory(runtime),
        .variables = variables,
        .required_file = store.marker(runtime),
        .install_command = fmt::format("dynamod runtime install {}", runtime)};
  };
  std::vector<node::ImageMapping> images{mapping("*vllm/vllm-openai*", kVllmRuntime),
                                         mapping("*/vllm-runtime*", kVllmRuntime)};
  // Pods share this machine's ports, so each engine listens on its pod's address only.
  // `serve` uses a socket in the pod's directory instead. Its path may be too long for a socket, so
  // the directory is open as descriptor 9. vLLM does not replace the socket of its predecessor.
  images.front().entrypoint = {
      "sh", "-c",
      R"(rm -f "$DYNAMOD_POD_DIR/engine.sock"; )"
      R"(exec vllm serve "$@" --host "$DYN_SYSTEM_HOST" 9<"$DYNAMOD_POD_DIR")",
      "vllm"};
  // vLLM's /server_info fails unless it can run pip or uv.
  images.front().path = {store.own_uv() + "/bin"};
  if (store.vllm_device().value_or(hardware.device()) == Device::kCuda) {
    node::ImageMapping newest = mapping("", kServeRuntime);
    newest.pattern = fmt::format("*vllm/vllm-openai:v{}", kServeVllmVersion);
    newest.variables = engine_variables(env, Device::kCuda, hardware.cpus);
    newest.entrypoint = images.front().entrypoint;
    newest.path = images.front().path;
    images.insert(images.begin(), std::move(newest));
  }
  // The vLLM runtime contains all of the Dynamo runtime.
  for (const char* pattern : {"*/dynamo-frontend*", "*/dynamo-planner*", "*/mocker-runtime*"}) {
    images.push_back(mapping(pattern, kDynamoRuntime));
    images.push_back(mapping(pattern, kVllmRuntime));
  }
  return images;
}

}  // namespace dynamod::local
