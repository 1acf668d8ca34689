// Any bytes as a keys file: a released gateway refuses every file that is read as YAML, and reads
// the same keys from every other one that it accepts. An edit changes one key, or fails. In any
// text, a key stands if it is outside a comment, and only then.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "gateway/tenants/isolation.h"
#include "gateway/tenants/keys_file.h"
#include "ui/keys/keys_edit.h"

namespace dynamod::gateway {
namespace {

// The digests that c286421 reads, or nothing if it refuses the file.
std::optional<std::set<std::string>> released_keys(std::string_view text) {
  std::set<std::string> digests;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view key = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (key.empty() || key.starts_with('#')) continue;
    if (!std::ranges::all_of(key, [](char c) { return c > ' ' && c <= '~'; })) return std::nullopt;
    digests.insert(sha256(key));
  }
  return digests;
}

std::set<std::string> digests_in(std::string_view text) {
  const Result<KeysFile> file = parse_keys_file(text);
  DYN_ASSERT(file.has_value());
  std::set<std::string> digests;
  for (const KeyEntry& key : file->unnamed) digests.insert(key.digest);
  for (const TenantEntry& tenant : file->tenants) {
    for (const KeyEntry& key : tenant.keys) digests.insert(key.digest);
  }
  return digests;
}

void check_edits(std::string_view text, const KeysFile& file) {
  const std::set<std::string> before = digests_in(text);
  const std::string digest = sha256(std::string(text) + " is no key");
  const std::string known = file.tenants.empty() ? "a" : file.tenants.back().name;
  for (const std::string& tenant : {known, std::string("new")}) {
    const auto added = keys::add_key(text, {.tenant = tenant, .digest = digest});
    if (!added) continue;
    std::set<std::string> after = digests_in(added->text);
    DYN_ASSERT(after.erase(digest) == 1 && after == before && !released_keys(added->text));
  }
  (void)keys::revoke_keys(text, {.tenant = known});
  if (before.empty()) return;
  const auto revoked = keys::revoke_keys(text, {.key_id = to_hex(*before.begin())});
  if (!revoked) return;
  std::set<std::string> after = digests_in(revoked->text);
  DYN_ASSERT(after.insert(*before.begin()).second && after == before);
}

void check_standing(std::string_view text) {
  const auto any = [](const std::string&) { return true; };
  const std::set<std::string> standing = keys_standing_in(text, any);
  DYN_ASSERT(keys_standing_in(text, [](const std::string&) { return false; }).empty());
  // Text in another encoding would change the meaning of what is appended to it.
  if (!std::ranges::all_of(text, [](char c) { return c > 0 && c <= '~'; })) return;
  for (const std::string& digest : released_keys(text).value_or(std::set<std::string>()))
    DYN_ASSERT(standing.contains(digest));

  // The text cannot contain its own hash.
  const std::string key = "sk-" + sha256_hex(text);
  const auto stands = [&](const char* before, const std::string& word, const char* after) {
    const std::string longer = std::string(text).append(before).append(word).append(after);
    return keys_standing_in(longer, any).contains(sha256(key));
  };
  for (const std::string& word : {key, "sha256:" + sha256_hex(key)}) {
    DYN_ASSERT(stands("\n- ", word, "") && stands("\nkeys: [a,", word, ",#b]"));
    DYN_ASSERT(!stands(" # ", word, "") && !stands("\nkeys: [a,#", word, "]"));
  }
}

void check_file(std::string_view text) {
  const Result<KeysFile> file = parse_keys_file(text);
  if (!file) return;
  check_edits(text, *file);
  std::set<std::string> digests;
  for (const KeyEntry& key : file->unnamed) digests.insert(key.digest);
  // A released gateway takes a file whose lines end with CR for one comment, if it starts with one.
  if (const auto released = released_keys(text);
      released && !(released->empty() && text.contains('\r')))
    DYN_ASSERT(file->form == KeysFile::Form::kLines && digests == *released);
  for (const TenantEntry& tenant : file->tenants) {
    DYN_ASSERT(is_tenant_name(tenant.name) && tenant.weight >= 1);
    for (const KeyEntry& key : tenant.keys) DYN_ASSERT(digests.insert(key.digest).second);
    for (const std::string& pattern : tenant.access.patterns)
      DYN_ASSERT(tenant.access.allows_adapter(pattern, text));
  }
}

}  // namespace
}  // namespace dynamod::gateway

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::gateway;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  check_file(text);
  check_standing(text);
  DYN_ASSERT(without_seal(seal_response_id(text, {"a", "uid"})) == text);
  DYN_ASSERT(!has_valid_seal(text, {"a", "uid"}));
  return 0;
}
