// An inference engine as the agent sees it: something that can take and drop LoRA adapters from
// folders of this machine. One file per engine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/engine/next_token.h"
#include "base/async.h"
#include "protocol/placement/holdings.h"
#include "protocol/worker/prefix_cache.h"

namespace dynamod::engine {

struct HeldAdapter {
  std::string name;
  std::string folder;  // "" when the engine does not say it

  friend bool operator==(const HeldAdapter&, const HeldAdapter&) = default;
};

enum class EngineState : std::uint8_t {
  kStarting,  // nothing answers yet, or it says so itself
  kReady,
  kNoLora,  // it runs, and was started without LoRA
};

enum class HealthCause : std::uint8_t {
  kOther,
  kNotListening,  // the process has ended or not yet started, so it holds nothing
  kDenied,        // it answers with 401 or 403
  kBusy,          // no answer in time, which a long step of a healthy engine can cause
};

struct EngineHealth {
  EngineState state = EngineState::kStarting;
  std::string message;  // what to do, when it is known
  HealthCause cause = HealthCause::kOther;

  friend bool operator==(const EngineHealth&, const EngineHealth&) = default;
};

enum class ResetMode : std::uint8_t {
  kIfIdle,
  kPreempt,  // running requests are paused and computed again, if the engine can do that
};

// How an engine treats its adapters.
struct Traits {
  // It knows an adapter by lora::lora_id() of its name, so two names may be one adapter to it.
  bool derives_ids = false;
  // Requests reach it through Dynamo's frontend, which tracks each adapter by its discovery slug.
  bool has_frontend = false;
  // Its prefix cache is keyed by an ID that is new for each load.
  bool forgets_prompts_on_unload = false;
  // It is given a link to an adapter's directory (sglang_links.h), not the directory itself.
  bool reads_links = false;
};

[[nodiscard]] inline Error asleep_error() {
  return {Error::Kind::kUnavailable, "the engine is asleep, and gets no load until it wakes"};
}

// An Error's message is the engine's own text where it has one. kUnavailable: it was not reached;
// kPeerFailed: it was not called, because a follower lacks the files; timeouts, kMayHaveArrived:
// list() tells what happened; anything else: it refused.
class Engine {
 public:
  virtual ~Engine() = default;
  // "vllm"
  [[nodiscard]] virtual std::string_view kind() const = 0;

  [[nodiscard]] virtual Traits traits() const { return {}; }

  // The names of its base model in the last list(); none if it does not say.
  [[nodiscard]] virtual const std::vector<std::string>& base_names() const {
    static const std::vector<std::string> kNone;
    return kNone;
  }

  // The context length of its base model in the last list(); 0 if it does not say.
  [[nodiscard]] virtual std::uint32_t max_model_len() const { return 0; }

  // How long it may read an adapter's files after unload() has returned.
  [[nodiscard]] virtual Duration lingers() const { return Duration::zero(); }

  // Takes the place of what it has under this name: a load that was given up may have ended since.
  // The folder stays until the adapter is unloaded.
  [[nodiscard]] virtual Async<> load(std::string name, std::string folder) = 0;
  // Success when it has no such adapter.
  [[nodiscard]] virtual Async<> unload(std::string name) = 0;
  [[nodiscard]] virtual Async<std::vector<HeldAdapter>> list() = 0;
  // With `adapter`, or without one when it is "". kNotFound: it does not know the adapter yet.
  // kInternal: it failed the request with a 5xx that means neither "busy" nor "unsupported".
  [[nodiscard]] virtual Async<NextToken> next_token(std::string adapter) = 0;
  [[nodiscard]] virtual Task<EngineHealth> health() = 0;

  // Whether it has released the memory that a load writes to. Then load() fails with
  // asleep_error(), without reaching it.
  [[nodiscard]] virtual Task<bool> is_asleep() { co_return false; }

  // Returns how the frontend knows this worker. It applies only with Traits::has_frontend. The ID
  // is 0 if the worker has not stated it at or after `since`.
  [[nodiscard]] virtual Task<placement::DynamoInstance> find_instance(SteadyTime /*since*/) {
    co_return placement::DynamoInstance();
  }

  // Counts the requests that reach it without passing the agent, as with Traits::has_frontend.
  // Returns its latest count, or nothing if it has stated none at or after `since`.
  [[nodiscard]] virtual Task<std::optional<std::size_t>> open_requests(SteadyTime /*since*/) {
    co_return 0;
  }

  // Whether its prefix cache may take new weights under an old name for the old ones.
  [[nodiscard]] virtual Async<bool> caches_by_name() { co_return false; }

  [[nodiscard]] virtual Task<worker::CacheReset> reset_prefix_cache(ResetMode /*mode*/) {
    co_return worker::CacheReset{worker::CacheReset::Kind::kNotNeeded};
  }

  // What users should know about an adapter that it serves; "" for nothing.
  [[nodiscard]] virtual std::string warning(const std::string& /*name*/) const { return ""; }
};

}  // namespace dynamod::engine
