// Each edit is made twice, on the text and on the parsed file, and the two must agree.
#include "ui/keys/keys_edit.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "ui/keys/key_list.h"
#include "ui/keys/keys_text.h"

namespace dynamod::keys {

namespace {

using gateway::KeyEntry;
using gateway::KeysFile;
using gateway::TenantEntry;

constexpr std::size_t kKeyIdDigits = 12;
constexpr std::size_t kDigestDigits = 64;

KeysFile without_lines(KeysFile file) {
  for (KeyEntry& key : file.unnamed) key.line = 0;
  for (TenantEntry& tenant : file.tenants) {
    tenant.line = 0;
    for (KeyEntry& key : tenant.keys) key.line = 0;
  }
  return file;
}

bool means(std::string_view text, const KeysFile& intended) {
  Result<KeysFile> file = gateway::parse_keys_file(text);
  return file && without_lines(*std::move(file)) == without_lines(intended);
}

// The flags that ask for something else than the tenant has.
std::vector<std::string_view> differing_flags(const NewKey& key, TenantEntry wanted,
                                              TenantEntry tenant) {
  std::vector<std::string_view> flags;
  std::ranges::sort(wanted.access.patterns);
  std::ranges::sort(tenant.access.patterns);
  if (wanted.access != tenant.access) {
    if (!key.models.empty()) flags.emplace_back("--model");
    if (key.selector) flags.emplace_back("--selector");
  }
  const auto compare = [&flags](std::string_view flag, std::uint64_t given, std::uint64_t has) {
    if (given != 0 && given != has) flags.push_back(flag);
  };
  compare("--weight", key.weight, tenant.weight);
  compare("--parallel-requests", key.limits.parallel_requests, tenant.limits.parallel_requests);
  compare("--requests-per-minute", key.limits.requests_per_minute,
          tenant.limits.requests_per_minute);
  compare("--tokens-per-minute", key.limits.tokens_per_minute, tenant.limits.tokens_per_minute);
  if (key.allows_shared_cache && !tenant.allows_shared_cache)
    flags.emplace_back("--allow-shared-cache");
  if (wanted.publish && (!tenant.publish || wanted.publish->models != tenant.publish->models ||
                         wanted.publish->from != tenant.publish->from))
    flags.emplace_back("--publish-model and --publish-from");
  return flags;
}

// The key of a failed command is never shown, so its digest would be of no use here.
std::unexpected<Error> add_by_hand(std::string_view where, const std::string& lines,
                                   const NewKey& key) {
  std::string shown = lines;
  const std::string digest = to_hex(key.digest);
  shown.replace(shown.find(digest), digest.size(), "DIGEST");
  return fail(Error::Kind::kInvalid,
              fmt::format("its layout cannot be edited safely, so nothing was changed. Make a key "
                          "and its DIGEST:\n  KEY=sk-$(openssl rand -hex 32); printf %s \"$KEY\" | "
                          "openssl dgst -sha256\nand add this {}:\n{}",
                          where, shown.substr(0, shown.size() - 1)));
}

Result<EditedKeys> add_tenant(std::string_view text, KeysFile file, const NewKey& key,
                              const TenantEntry& tenant) {
  const auto restricted = std::ranges::find_if(file.tenants, [](const TenantEntry& other) {
    return std::ranges::count(other.access.patterns, "*") == 0;
  });
  if (key.models.empty() && !key.selector && restricted != file.tenants.end()) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the tenant {} has its own models, which this key could use too. Name "
                            "its models with --model, or allow all with --model '*'",
                            restricted->name));
  }
  EditedKeys edited{.summary = fmt::format("Created the tenant {} ({}). Its key has the ID {}.",
                                           key.tenant, settings_text(tenant),
                                           gateway::key_id(key.digest))};
  const bool converts = file.form == KeysFile::Form::kLines;
  edited.text = converts ? with_tenant(as_yaml(text, file), key) : with_tenant(text, key);
  if (converts) {
    std::set<std::string> seen;
    std::erase_if(file.unnamed,
                  [&](const KeyEntry& old) { return !seen.insert(old.digest).second; });
    file.form = KeysFile::Form::kYaml;
  }
  file.tenants.push_back(tenant);
  if (means(edited.text, file)) return edited;
  return add_by_hand(
      converts ? "under `tenants:`, after converting the file to YAML" : "under `tenants:`",
      tenant_lines(key, 2), key);
}

struct Revoked {
  std::set<std::string> digests = {};
  std::set<int> lines = {};
  std::string owner = {};  // "" for an unnamed key
  bool is_owners_last = false;
  std::size_t remaining = 0;
};

Revoked take_keys(KeysFile& file, const Revocation& revocation) {
  Revoked revoked;
  const auto take = [&](std::vector<KeyEntry>& keys, const std::string& owner) {
    const auto count = std::erase_if(keys, [&](const KeyEntry& key) {
      const bool matches = revocation.key_id.empty()
                               ? !owner.empty() && owner == revocation.tenant
                               : to_hex(key.digest).starts_with(revocation.key_id);
      if (matches) revoked.digests.insert(key.digest);
      if (matches) revoked.lines.insert(key.line);
      return matches;
    });
    revoked.remaining += keys.size();
    if (count == 0) return;
    revoked.owner = owner;
    revoked.is_owners_last = !owner.empty() && keys.empty();
  };
  take(file.unnamed, "");
  for (TenantEntry& tenant : file.tenants) take(tenant.keys, tenant.name);
  return revoked;
}

std::string revoked_text(const Revoked& revoked) {
  std::string text = revoked.digests.size() == 1
                         ? "Revoked the key " + gateway::key_id(*revoked.digests.begin())
                         : fmt::format("Revoked {} keys", revoked.digests.size());
  text += revoked.owner.empty() ? "." : fmt::format(" of the tenant {}.", revoked.owner);
  if (revoked.is_owners_last) text += " It has no key left; its settings stay for its next one.";
  return text;
}

}  // namespace

Result<EditedKeys> add_key(std::string_view text, const NewKey& key) {
  TRY(const TenantEntry wanted, tenant_of(key));
  TRY(KeysFile file, gateway::parse_keys_file(text));
  const auto tenant = std::ranges::find(file.tenants, key.tenant, &TenantEntry::name);
  if (tenant == file.tenants.end()) return add_tenant(text, std::move(file), key, wanted);

  if (const auto flags = differing_flags(key, wanted, *tenant); !flags.empty()) {
    return fail(
        Error::Kind::kInvalid,
        fmt::format("the tenant {} exists with other settings ({}), which all its keys "
                    "share. Leave out {} to add a key, or edit its entry on line {}",
                    key.tenant, settings_text(*tenant), fmt::join(flags, " and "), tenant->line));
  }
  tenant->keys.push_back({key.digest});
  const auto index = static_cast<std::size_t>(tenant - file.tenants.begin());
  EditedKeys edited{
      .text = with_key(text, index, key.digest),
      .summary = fmt::format("Added a key with the ID {} to the tenant {} ({}), which now has {}.",
                             gateway::key_id(key.digest), key.tenant, settings_text(*tenant),
                             tenant->keys.size())};
  if (means(edited.text, file)) return edited;
  return add_by_hand(fmt::format("to the `keys:` of the tenant on line {}", tenant->line),
                     fmt::format("  - {}\n", stored_form(key.digest)), key);
}

Result<std::string> parse_key_id(std::string_view text) {
  for (const std::string_view prefix : {std::string_view("key:"), gateway::kKeyDigestPrefix}) {
    if (text.starts_with(prefix)) text.remove_prefix(prefix.size());
  }
  std::string id = lower(text);
  if (id.size() >= kKeyIdDigits && id.size() <= kDigestDigits &&
      id.find_first_not_of("0123456789abcdef") == std::string::npos) {
    return id;
  }
  return fail(Error::Kind::kInvalid,
              "KEY_ID must be the 12 hexadecimal digits that `key list` shows. For a tenant, use "
              "--tenant. For a key, print its ID with: printf %s \"$KEY\" | sha256sum | cut -c-12");
}

Result<EditedKeys> revoke_keys(std::string_view text, const Revocation& revocation) {
  Result<KeysFile> parsed = gateway::parse_keys_file(text);
  if (!parsed) {
    parsed.error().message +=
        "\nNothing was revoked. Correct that, or remove the key by hand, which also works in an "
        "invalid file.";
  }
  TRY(const KeysFile before, std::move(parsed));
  KeysFile file = before;
  const Revoked revoked = take_keys(file, revocation);
  // The argument is not repeated, because it may be a key.
  if (revoked.digests.empty()) {
    return fail(Error::Kind::kNotFound, revocation.key_id.empty()
                                            ? "no key belongs to that tenant; see `key list`"
                                            : "no key has that ID; see `key list`");
  }
  if (!revocation.key_id.empty() && revoked.digests.size() > 1) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the keys on lines {} share that ID; give more digits of the digest",
                            fmt::join(revoked.lines, ", ")));
  }
  EditedKeys edited{without_keys(text, before, revoked.digests), revoked_text(revoked)};
  if (!means(edited.text, file)) {
    return fail(Error::Kind::kInvalid,
                fmt::format("its layout cannot be edited safely, so nothing was revoked. Remove "
                            "the key by hand from line {}",
                            fmt::join(revoked.lines, ", ")));
  }
  if (revoked.remaining == 0)
    edited.warnings.emplace_back("no key is left, so the gateways refuse every request.");
  return edited;
}

}  // namespace dynamod::keys
