// A trainer's call: who may make it, and what its body asks for. Pure.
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

// Where a request has arrived.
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

// Null for any other path.
[[nodiscard]] const TrainerRoute* find_trainer_route(std::string_view path);

struct TrainerCall {
  Action action = Action::kLoad;
  TenantPtr tenant = nullptr;  // null without keys
  std::string name = {};       // to load or unload
  // Only for a load.
  std::string uri = {};
  std::vector<std::string> within = {};
  std::string base = {};    // "" if the trainer names none
  std::string digest = {};  // likewise

  [[nodiscard]] std::string publisher() const {
    return tenant ? tenant->name : std::string(kKeylessPublisher);
  }
};

// The body of a successful answer.
using CallResult = std::expected<json::object, ApiError>;

// Browsers add these headers, and a page cannot remove them.
[[nodiscard]] bool is_from_web_page(const http::Headers& headers);

// `tenant` is null without keys.
[[nodiscard]] std::expected<void, ApiError> check_caller(const Tenant* tenant, Port port,
                                                         const http::Request& request);

// For a caller that has passed check_caller(). No error depends on the models that exist.
[[nodiscard]] std::expected<TrainerCall, ApiError> read_call(const PublishOptions& options,
                                                             Action action, TenantPtr tenant,
                                                             std::string_view body);

// The DynamoModel's name. All gateways derive the same, so the API server decides who gets a name.
[[nodiscard]] std::string published_object(std::string_view name);

}  // namespace dynamod::gateway
