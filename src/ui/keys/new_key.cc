// Text from the command line is quoted unless every YAML reader takes it for the same string.
#include "ui/keys/new_key.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <openssl/rand.h>

#include "base/document/json.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "base/text/utf8.h"
#include "protocol/inference/request_body.h"

namespace dynamod::keys {

namespace {

std::string yaml_string(const std::string& text) {
  constexpr auto kOtherTypes = std::to_array<std::string_view>(
      {"null", "true", "false", "yes", "no", "on", "off", "y", "n"});
  const auto is_plain = [](char c) {
    return is_alphanumeric(c) || std::string_view("./-_@").contains(c);
  };
  const std::string lowered = lower(text);
  const bool needs_no_quotes = !text.empty() && lowered[0] >= 'a' && lowered[0] <= 'z' &&
                               std::ranges::all_of(text, is_plain) &&
                               std::ranges::count(kOtherTypes, lowered) == 0;
  return needs_no_quotes ? text : encode_json(json::string(text));
}

Result<gateway::ModelAccess> access_of(const NewKey& key) {
  if (key.models.empty() && !key.selector) return gateway::ModelAccess::everything();
  gateway::ModelAccess access;
  for (const std::string& model : key.models) {
    if (model.empty() || model.size() > inference::kModelNameBytesMax ||
        find_invalid_utf8(model) != std::string::npos) {
      return fail(Error::Kind::kInvalid,
                  fmt::format("--model must be a name or a pattern of 1 to {} bytes of UTF-8",
                              inference::kModelNameBytesMax));
    }
    access.add(model);
  }
  if (access.patterns.size() > gateway::kTenantPatternsMax) {
    return fail(Error::Kind::kInvalid,
                fmt::format("--model may give at most {} patterns; use --selector",
                            gateway::kTenantPatternsMax));
  }
  if (!key.selector) return access;
  auto selector = kube::parse_label_selector(*key.selector);
  if (!selector || selector->empty()) {
    return fail(Error::Kind::kInvalid,
                "--selector must be a label selector, such as 'team=a,tier in (b,c)'");
  }
  access.selector = *std::move(selector);
  return access;
}

}  // namespace

Result<std::string> make_key() {
  std::array<unsigned char, 32> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    return fail(Error::Kind::kInternal, "OpenSSL has no random numbers for a key");
  return "sk-" + to_hex({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

Result<gateway::TenantEntry> tenant_of(const NewKey& key) {
  if (!gateway::is_tenant_name(key.tenant)) {
    return fail(Error::Kind::kInvalid,
                "TENANT must have 1 to 63 letters, digits and .-_@, and begin with a letter or a "
                "digit");
  }
  TRY(gateway::ModelAccess access, access_of(key));
  if (key.publish_models.empty() != key.publish_from.empty())
    return fail(Error::Kind::kInvalid, "--publish-model and --publish-from need each other");
  std::optional<gateway::PublishRights> publish;
  for (const std::string& from : key.publish_from) {
    if (!from.starts_with('/') && !from.contains("://"))
      return fail(Error::Kind::kInvalid, "--publish-from must be an absolute path or a URI prefix");
  }
  if (!key.publish_from.empty()) {
    publish = {.from = key.publish_from};
    for (const std::string& model : key.publish_models) publish->models.add(model);
  }
  // The gateway's parser has further limits.
  if (auto read = gateway::parse_keys_file("version: 1\ntenants:\n" + tenant_lines(key, 0)); !read)
    return std::unexpected(std::move(read).error().within("the tenant's entry would be invalid"));
  return gateway::TenantEntry{.name = key.tenant,
                              .id = key.tenant_id,
                              .keys = {{key.digest}},
                              .access = std::move(access),
                              .weight = std::max(key.weight, 1U),
                              .limits = key.limits,
                              .allows_shared_cache = key.allows_shared_cache,
                              .publish = std::move(publish)};
}

std::string tenant_lines(const NewKey& key, std::size_t indent) {
  std::string text;
  const auto add = [&](const std::string& line) { text.append(indent, ' ').append(line + "\n"); };
  const auto add_number = [&](std::string_view name, std::uint64_t number) {
    if (number > 0) add(fmt::format("{}: {}", name, number));
  };
  add("- name: " + yaml_string(key.tenant));
  if (!key.tenant_id.empty()) add("  id: " + yaml_string(key.tenant_id));
  add("  keys:");
  add("    - " + stored_form(key.digest));
  if (!key.models.empty()) add("  models:");
  for (const std::string& model : key.models) add("    - " + yaml_string(model));
  if (key.selector) add("  selector: " + yaml_string(*key.selector));
  add_number("  weight", key.weight);
  if (key.limits.any()) add("  limits:");
  add_number("    parallelRequests", key.limits.parallel_requests);
  add_number("    requestsPerMinute", key.limits.requests_per_minute);
  add_number("    tokensPerMinute", key.limits.tokens_per_minute);
  if (key.allows_shared_cache) add("  allowSharedCache: true");
  if (key.publish_from.empty()) return text;
  add("  publish:");
  add("    models:");
  for (const std::string& model : key.publish_models) add("      - " + yaml_string(model));
  add("    from:");
  for (const std::string& prefix : key.publish_from) add("      - " + yaml_string(prefix));
  return text;
}

std::string stored_form(std::string_view digest) {
  return std::string(gateway::kKeyDigestPrefix) + to_hex(digest);
}

}  // namespace dynamod::keys
