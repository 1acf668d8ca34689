// A vLLM or SGLang that the user has started, for `dynamod serve --engine-url`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "agent/engine/cpu_lora_check.h"
#include "agent/engine/engine_http.h"
#include "agent/engine/keyed_transport.h"
#include "base/system/env.h"
#include "base/system/process_doors.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::cli {

// Accepts "localhost:8000" and a trailing /v1. The result has no path.
[[nodiscard]] Result<Url> parse_engine_url(const std::string& text);

struct EngineFacts {
  engines::EngineKind kind = engines::EngineKind::kVllm;
  std::vector<std::string> base_names = {};
  std::string version = {};  // "" if it does not say
  unsigned rank_limit = 0;   // 0 if it does not say
  std::string warning = {};  // Warns of a known fault in the engine's answers.
};

class RunningEngine {
 public:
  // `doors` outlive the object. The engine's keys come from its usual variables in `env`.
  RunningEngine(ProcessDoors& doors, const Env& env, Url url);

  // Error kInvalid names each flag and variable that it lacks for loading adapters.
  [[nodiscard]] Async<EngineFacts> describe();

  // Unloads the adapters whose files are in `directory`.
  [[nodiscard]] Async<> unload_from(engines::EngineKind kind, std::string directory);

 private:
  Async<std::vector<std::string>> missing_in_vllm(EngineFacts* facts);
  Async<std::vector<std::string>> missing_in_sglang(EngineFacts* facts);
  Task<json::object> get_object(std::string path);

  std::unique_ptr<http::Transport> direct_;
  engine::KeyedTransport keyed_;
  engine::EngineHttp http_;
  engine::CpuLoraCheck cpu_check_;
};

}  // namespace dynamod::cli
