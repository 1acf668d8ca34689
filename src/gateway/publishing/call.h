// Authorizes and parses a trainer's call, which is a request to one of vLLM's management routes,
// such as /v1/load_lora_adapter. The tenant that makes the call is its publisher. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "gateway/publishing/sources.h"
#include "gateway/tenants/client_keys.h"
#include "http/message.h"
#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

using inference::ApiError;

inline constexpr std::size_t kCallBytesMax = std::size_t{16} << 10;
// The publisher on a gateway without keys. No tenant can have this name.
inline constexpr std::string_view kKeylessPublisher = "(no key)";

// The port on which a request has arrived. kTrainer is --trainer-port, which needs no API key.
enum class Port : std::uint8_t { kClients, kTrainer };

enum class Action : std::uint8_t {
  kLoad,
  kUnload,
  kPause,
  kResume,
  kServerInfo,
  kVersion,
  kMetrics
};

struct TrainerRoute {
  std::string_view path;
  std::string_view method;
  Action action;
};

// Returns null if `path` is not one of the trainers' routes.
[[nodiscard]] const TrainerRoute* find_trainer_route(std::string_view path);

struct TrainerCall {
  Action action = Action::kLoad;
  TenantPtr tenant = nullptr;  // It is null if the gateway has no API keys.
  std::string name = {};       // The adapter to load or unload.
  // The remaining fields are used only by a load.
  std::string uri = {};
  // The URI prefixes that agents may read, also when they follow a link or a redirect.
  std::vector<std::string> within = {};
  std::string base = {};    // "" if the trainer names none
  std::string digest = {};  // "" if the trainer requires none

  [[nodiscard]] std::string publisher() const {
    return tenant ? tenant->identity : std::string(kKeylessPublisher);
  }
};

// Holds the JSON body of a successful answer, or the error for the trainer.
using CallResult = std::expected<json::object, ApiError>;

// Returns whether the request has Origin or Sec-Fetch-Site. Browsers add these headers, and a page
// cannot remove them.
[[nodiscard]] bool is_from_web_page(const http::Headers& headers);

// Fails with 403 unless the caller may publish. A tenant needs a `publish` entry. Without API keys
// `tenant` is null, and the call must come from this machine or through the trainers' port. Web
// pages are always refused.
[[nodiscard]] std::expected<void, ApiError> check_caller(const Tenant* tenant, Port port,
                                                         const http::Request& request);

// Parses the body, and checks that the publisher may use a load's name and source. The caller must
// have passed check_caller(). No error reveals which models exist.
[[nodiscard]] std::expected<TrainerCall, ApiError> read_call(const PublishOptions& options,
                                                             Action action, TenantPtr tenant,
                                                             std::string_view body);

// Returns the name of the DynamoModel for a published adapter. All gateways derive the same one, so
// the API server decides between two publishers that race for a name. Each `scope` gives
// another object.
[[nodiscard]] std::string published_object(std::string_view name, std::string_view scope = {});

}  // namespace dynamod::gateway
