#include "gateway/tenants/isolation.h"

#include <algorithm>
#include <array>
#include <vector>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "protocol/inference/byte_search.h"

namespace dynamod::gateway {

namespace {

constexpr std::string_view kSealMark = "_t";
constexpr std::size_t kSealDigits = 12;
constexpr std::size_t kSaltBytes = 16;

// Each is the start of a name.
constexpr auto kControlHeaders =
    std::to_array<std::string_view>({"x-vllm-priority", "x-data-parallel-rank",
                                     // SGLang
                                     "x-override-",
                                     // Dynamo's frontend
                                     "x-dynamo-", "x-worker-instance-id", "x-prefill-instance-id",
                                     "x-dp-rank", "x-prefill-dp-rank", "x-tenant-id"});

}  // namespace

// A name has no slash, so no name equals another tenant's identity.
std::string tenant_identity(std::string_view name, std::string_view id) {
  return id.empty() ? std::string(name) : fmt::format("{}/{}", name, id);
}

std::string_view name_in_identity(std::string_view identity) {
  return identity.substr(0, identity.find('/'));
}

// An identity has no line feed, so the parts of the hashed text cannot be confused.
std::string tenant_salt(std::string_view identity, std::string_view client_salt) {
  return to_hex(sha256(fmt::format("{}\n{}", identity, client_salt)).substr(0, kSaltBytes));
}

void remove_control_headers(http::Headers& headers) {
  const auto is_control = [](const auto& field) {
    return std::ranges::any_of(kControlHeaders, [&field](std::string_view start) {
      return inference::equals_ignoring_case(std::string_view(field.first).substr(0, start.size()),
                                             start);
    });
  };
  if (std::ranges::none_of(headers.fields(), is_control)) return;
  http::Headers kept;
  for (const auto& field : headers.fields()) {
    if (!is_control(field)) kept.add(field.first, field.second);
  }
  headers = std::move(kept);
}

std::string seal_response_id(std::string_view id, const ResponseOwner& owner) {
  const std::string digest = sha256_hex(fmt::format("{}\n{}\n{}", owner.pod_uid, owner.tenant, id));
  return fmt::format("{}{}{}", id, kSealMark, digest.substr(0, kSealDigits));
}

std::string_view without_seal(std::string_view sealed) {
  const std::size_t size = sealed.size() - std::min(sealed.size(), kSealMark.size() + kSealDigits);
  return sealed.substr(size).starts_with(kSealMark) ? sealed.substr(0, size) : std::string_view();
}

// Digests are compared, so that the time reveals nothing about the right seal.
bool has_valid_seal(std::string_view sealed, const ResponseOwner& owner) {
  const std::string_view id = without_seal(sealed);
  return !id.empty() && sha256(seal_response_id(id, owner)) == sha256(sealed);
}

}  // namespace dynamod::gateway
