// From where trainers may publish, and what a trainer's path is called on the workers. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "gateway/tenants/model_access.h"

namespace dynamod::gateway {

// One value of --publish-from.
struct PublishSource {
  std::string path = {};    // a trainer's directory; "" if trainers name URIs
  std::string prefix = {};  // the URI of that directory

  // As parse_publish_source() reads it.
  [[nodiscard]] std::string text() const;

  friend bool operator==(const PublishSource&, const PublishSource&) = default;
};

inline constexpr std::uint32_t kUsualPublishLimit = 16;
inline constexpr Duration kPublishExpiryMin = std::chrono::seconds(10);

struct PublishOptions {
  std::vector<PublishSource> sources = {};        // without any, the trainers' routes are closed
  std::uint32_t models_max = kUsualPublishLimit;  // for each publisher
  Duration expiry = {};                           // zero: never
  std::uint16_t trainer_port = 0;                 // 0: none
  std::string trainer_tenant = {};                // for whom that port stands, if there are keys
};

// "/PATH", "URI" or "/PATH=URI". Error kInvalid.
[[nodiscard]] Result<PublishSource> parse_publish_source(std::string_view text);

// The URI for an absolute path, once "." and ".." are resolved. Any other text stays as it is.
[[nodiscard]] std::string source_uri(std::span<const PublishSource> sources, std::string_view text);

// The prefixes that both the gateway and `rights`, which may be null, allow.
[[nodiscard]] std::vector<std::string> allowed_prefixes(std::span<const PublishSource> sources,
                                                        const PublishRights* rights);

}  // namespace dynamod::gateway
