// Decides from where trainers may publish, and translates a trainer's path into the URI under which
// workers read the same files. Pure.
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

  // Returns the form that parse_publish_source() accepts.
  [[nodiscard]] std::string text() const;

  friend bool operator==(const PublishSource&, const PublishSource&) = default;
};

inline constexpr std::uint32_t kUsualPublishLimit = 16;
inline constexpr Duration kPublishExpiryMin = std::chrono::seconds(10);

struct PublishOptions {
  std::vector<PublishSource> sources = {};  // If it is empty, the trainers' routes are closed.
  std::uint32_t models_max = kUsualPublishLimit;  // The limit applies to each publisher.
  Duration expiry = {};                          // Zero means that unused models are never deleted.
  std::uint16_t trainer_port = 0;                // 0 means that there is no such port.
  std::optional<std::string> trainer_host = {};  // It is absent unless the user has named it.
  std::string trainer_tenant = {};               // With API keys, that port acts as this tenant.
  bool requires_lasting_cache = false;           // See cache_check.h.
};

// Parses "/PATH", "URI" or "/PATH=URI". Fails with kInvalid.
[[nodiscard]] Result<PublishSource> parse_publish_source(std::string_view text);

// Translates an absolute path or a file:// URI by the deepest source that contains it, after
// resolving "." and "..". Outside all sources it becomes a file:// URI. Other text is unchanged.
[[nodiscard]] std::string source_uri(std::span<const PublishSource> sources, std::string_view text);

// Returns the URI prefixes that both `sources` and `rights` allow. Null `rights` restrict nothing.
[[nodiscard]] std::vector<std::string> allowed_prefixes(std::span<const PublishSource> sources,
                                                        const PublishRights* rights);

}  // namespace dynamod::gateway
