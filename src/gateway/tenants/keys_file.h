// Parses the file of --api-keys-file, which has either one key on each line, or YAML with named
// tenants. docs/reference/tenants.md describes both forms. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "gateway/tenants/model_access.h"
#include "gateway/tenants/rate_limiter.h"

namespace dynamod::gateway {

inline constexpr std::size_t kKeysFileBytesMax = std::size_t{8} << 20;
inline constexpr std::size_t kListedModelsMax = 200'000;  // It limits all tenants together.
inline constexpr std::size_t kTenantPatternsMax = 64;
inline constexpr std::uint64_t kTenantWeightMax = 1000;
inline constexpr std::uint64_t kTenantLimitMax = 1'000'000'000'000;
inline constexpr std::size_t kPublishPrefixesMax = 16;  // It limits each tenant and each gateway.
inline constexpr std::uint32_t kPublishedModelsMax = 10'000;
// Instead of a key, the file may have this prefix followed by the key's SHA-256 in hexadecimal.
inline constexpr std::string_view kKeyDigestPrefix = "sha256:";

struct KeyEntry {
  std::string digest = {};  // sha256() of the key
  int line = 0;

  friend bool operator==(const KeyEntry&, const KeyEntry&) = default;
};

struct TenantEntry {
  std::string name = {};
  std::string id = {};  // It tells the tenant from earlier ones of its name, and may be "".
  std::vector<KeyEntry> keys = {};
  ModelAccess access = ModelAccess::everything();
  std::uint32_t weight = 1;
  TenantLimits limits = {};
  bool allows_shared_cache = false;
  std::optional<PublishRights> publish = std::nullopt;
  int line = 0;

  friend bool operator==(const TenantEntry&, const TenantEntry&) = default;
};

struct KeysFile {
  enum class Form : std::uint8_t { kLines, kYaml };

  Form form = Form::kLines;
  std::vector<KeyEntry> unnamed = {};  // they may use every model, and are not isolated
  std::vector<TenantEntry> tenants = {};
  // Each names a line of the plain form that was probably not meant as one key, and never quotes
  // it.
  std::vector<std::string> warnings = {};

  friend bool operator==(const KeysFile&, const KeysFile&) = default;
};

// Accepts the encodings and line endings of decode_text_file(). Error kInvalid names the line, and
// never quotes a value. Only the YAML form refuses a repeated key.
[[nodiscard]] Result<KeysFile> parse_keys_file(std::string_view bytes);

// Returns those of the key digests for which `is_wanted` holds that stand in the text outside a
// comment, as a key or as its digest. The text may be invalid.
[[nodiscard]] std::set<std::string> keys_standing_in(
    std::string_view bytes, const std::function<bool(const std::string& digest)>& is_wanted);

// Returns whether `text` has 1 to 63 letters, digits and ".-_@", and starts with a letter or a
// digit.
[[nodiscard]] bool is_tenant_name(std::string_view text);

// Returns the first 12 hexadecimal digits of a KeyEntry's digest. They identify a key to people and
// in metrics without revealing it.
[[nodiscard]] std::string key_id(std::string_view digest);

}  // namespace dynamod::gateway
