// Finds the config.json of the model that the engine serves, so that adapters can be compared with
// it. It looks in a directory, then in the Hugging Face cache, then on the hub. Without a result,
// adapters are loaded without that comparison.
//
// The search finds the wrong config if the engine has --hf-overrides, or if --base-model is the
// hub's name of another model. --base-dir and --no-base-search are for those cases.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/hf_source.h"
#include "adapter/verify/adapter_config.h"
#include "agent/engine/engine_http.h"
#include "base/async_mutex.h"
#include "base/context.h"
#include "base/system/offload.h"
#include "base/task_group.h"

namespace dynamod::agent {

// A load waits at most this long for a search, and not at all after one has failed.
inline constexpr Duration kBaseSearchWait = std::chrono::seconds(3);
// The least time between two searches. It doubles with each failure, up to an hour.
inline constexpr Duration kBaseSearchPause = std::chrono::seconds(30);

// A directory or a hub repository that may have the base model's config.json.
struct BasePlace {
  enum class Kind : std::uint8_t { kDirectory, kRepository };

  Kind kind = Kind::kDirectory;
  std::string name;  // an absolute path, or "org/model"
  std::string revision = "main";

  friend bool operator==(const BasePlace&, const BasePlace&) = default;
};

// Where to look, best first. `served` is the model path that the engine reports, or "". The agent's
// own `base_model` is a name that the user chose, so it is not used if `served` names a repository.
[[nodiscard]] std::vector<BasePlace> base_places(std::string_view served,
                                                 std::string_view base_model);

class BaseConfigFinder {
 public:
  struct Services : Context {
    Offload& offload;
    const Files& files;
    http::Transport& engine;
    http::Transport& hub;
  };

  enum class EngineApi : std::uint8_t {
    kNone,  // it does not say what it serves
    kVllm,
    kSglang,
    kMock,  // it serves no real model, so only directories are read
  };

  struct Options {
    EngineApi api = EngineApi::kNone;
    Url engine_url = {};
    std::string base_model = {};
    std::function<adapter::HubAccess()> hub_access;
    // Called with the config, again once its chat template is known, and with nothing when the
    // engine turns out to serve another model.
    std::function<void(std::optional<adapter::BaseModel>)> on_change;
  };

  BaseConfigFinder(Services services, Options options);

  // Searches once without a load, since an engine whose slots do not fit never gets one. A failure
  // does not count: the engine may not answer yet.
  void start();

  // Call before each load. Starts a search if one is due; the search outlives the call.
  Task<> refresh();

  Task<> stop() { return tasks_.stop(); }

 private:
  enum class State : std::uint8_t { kUnknown, kFound, kMissing };

  Async<> search(AsyncMutex::Lock lock);
  Async<> search_early(AsyncMutex::Lock lock);
  Async<> search_places();
  Async<> wait_for_search();
  Async<std::string> served_model();
  Async<std::string> read_config(BasePlace place);
  Task<> find_template(bool may_download);

  Services services_;
  Options options_;
  engine::EngineHttp engine_;
  State state_ = State::kUnknown;
  bool has_had_load_ = false;
  BasePlace found_place_;
  adapter::BaseModel found_;       // It is meaningful in State::kFound.
  std::vector<BasePlace> places_;  // The last search used these.
  SteadyTime search_started_{};
  SteadyTime next_search_{};
  Duration pause_ = kBaseSearchPause;
  AsyncMutex searching_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
