// The base model of `dynamod serve`: a directory, or a repository on the hub.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapter/sources/hub_access.h"
#include "adapter/sources/source.h"
#include "adapter/verify/adapter_config.h"
#include "http/transport.h"
#include "local/serve/serve_manifests.h"
#include "local/up/runtime_tools.h"

namespace dynamod::cli {

// Sets the plan's base_name and base_path. Error kInvalid if `text` is neither kind.
[[nodiscard]] Result<> name_base_model(const std::string& text, serve::ServePlan& plan);

class ModelHub {
 public:
  // Both outlive the object.
  ModelHub(ProcessDoors& doors, const Env& env);

  [[nodiscard]] Result<adapter::BaseModel> cached_config(const std::string& model) const;

  // Reads the config from the cache, or else from the hub. The error says why the model cannot be
  // had.
  [[nodiscard]] Async<adapter::BaseModel> read_config(std::string model);

  // Downloads the model's missing files with the Python of `environment`, showing progress. It
  // leaves a model without safetensors, or one that the hub does not list, to the engine.
  [[nodiscard]] Async<> download(RuntimeTools* tools, std::string environment, std::string model);

  // The size of the model's safetensors on the hub, or else in the cache. Empty if neither has any.
  [[nodiscard]] Task<std::optional<std::uint64_t>> weight_bytes(std::string model);

  // Whether the cache has weights of the model, and the hub cannot be reached.
  [[nodiscard]] Task<bool> is_only_cached(std::string model);

 private:
  Async<std::string> download_config(std::string model);
  Async<std::vector<adapter::SourceFile>> list_engine_files(std::string model);
  [[nodiscard]] std::string cached_snapshot(const std::string& model) const;

  ProcessDoors& doors_;
  adapter::HubAccess access_;
  std::unique_ptr<http::Transport> transport_;
};

}  // namespace dynamod::cli
