// An unnamed key is listed as a tenant without a name.
#include "ui/keys/key_list.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "ui/plugin/output_text.h"

namespace dynamod::keys {

namespace {

using gateway::TenantEntry;

constexpr std::size_t kShownModelsMax = 3;

// `take` gets "" for a tenant without keys.
void for_each_key(const gateway::KeysFile& file, const auto& take) {
  const TenantEntry unnamed;
  std::set<std::string_view> seen;
  for (const gateway::KeyEntry& key : file.unnamed) {
    if (seen.insert(key.digest).second) take(unnamed, gateway::key_id(key.digest));
  }
  for (const TenantEntry& tenant : file.tenants) {
    if (tenant.keys.empty()) take(tenant, "");
    for (const gateway::KeyEntry& key : tenant.keys) take(tenant, gateway::key_id(key.digest));
  }
}

std::vector<std::string> models_of(const gateway::ModelAccess& access) {
  std::vector<std::string> models(access.names.begin(), access.names.end());
  models.insert(models.end(), access.patterns.begin(), access.patterns.end());
  return models;
}

std::string models_text(const gateway::ModelAccess& access, bool is_wide) {
  if (access == gateway::ModelAccess::everything()) return "all";
  std::vector<std::string> models = models_of(access);
  if (!is_wide && models.size() > kShownModelsMax) {
    models[kShownModelsMax] = fmt::format("+{} more", models.size() - kShownModelsMax);
    models.resize(kShownModelsMax + 1);
  }
  if (access.selector) models.push_back(fmt::format("selector({})", access.selector->text()));
  return models.empty() ? "none" : fmt::format("{}", fmt::join(models, ","));
}

std::string limits_text(const gateway::TenantLimits& limits) {
  std::vector<std::string> parts;
  for (const auto& [number, unit] : {std::pair(limits.parallel_requests, "parallel"),
                                     std::pair(limits.requests_per_minute, "requests/min"),
                                     std::pair(limits.tokens_per_minute, "tokens/min")}) {
    if (number > 0) parts.push_back(fmt::format("{} {}", number, unit));
  }
  return parts.empty() ? "none" : fmt::format("{}", fmt::join(parts, ", "));
}

json::value text_or_null(const std::string& text) {
  return text.empty() ? json::value() : json::value(text);
}

json::value limit_or_null(std::uint64_t limit) {
  return limit == 0 ? json::value() : json::value(static_cast<std::int64_t>(limit));
}

}  // namespace

std::string key_table(const gateway::KeysFile& file, bool is_wide) {
  std::vector<ui::TableRow> rows{{"TENANT", "KEY ID", "MODELS", "WEIGHT", "LIMITS"}};
  const bool has_waivers = std::ranges::any_of(file.tenants, &TenantEntry::allows_shared_cache);
  if (has_waivers) rows.back().emplace_back("SHARED CACHE");
  const bool has_publishers = std::ranges::any_of(
      file.tenants, [](const TenantEntry& tenant) { return tenant.publish.has_value(); });
  if (has_publishers) rows.back().emplace_back("PUBLISHES");
  for_each_key(file, [&](const TenantEntry& tenant, const std::string& id) {
    rows.push_back({ui::or_dash(tenant.name), ui::or_dash(id), models_text(tenant.access, is_wide),
                    std::to_string(tenant.weight), limits_text(tenant.limits)});
    const bool may_share = tenant.allows_shared_cache || tenant.name.empty();
    if (has_waivers) rows.back().emplace_back(may_share ? "allowed" : "no");
    if (has_publishers)
      rows.back().push_back(tenant.publish ? models_text(tenant.publish->models, is_wide) : "-");
  });
  return ui::aligned_table(std::move(rows));
}

json::object key_document(const gateway::KeysFile& file) {
  json::array keys;
  for_each_key(file, [&](const TenantEntry& tenant, const std::string& id) {
    json::object row;
    row["tenant"] = text_or_null(tenant.name);
    row["id"] = text_or_null(id);
    row["models"] = json::value_from(models_of(tenant.access));
    row["selector"] = text_or_null(tenant.access.selector ? tenant.access.selector->text() : "");
    row["weight"] = std::int64_t{tenant.weight};
    row["limits"] =
        json::object{{"parallelRequests", limit_or_null(tenant.limits.parallel_requests)},
                     {"requestsPerMinute", limit_or_null(tenant.limits.requests_per_minute)},
                     {"tokensPerMinute", limit_or_null(tenant.limits.tokens_per_minute)}};
    if (tenant.allows_shared_cache) row["allowSharedCache"] = true;
    if (const auto& publish = tenant.publish) {
      row["publish"] = json::object{{"models", json::value_from(models_of(publish->models))},
                                    {"from", json::value_from(publish->from)},
                                    {"maxModels", limit_or_null(publish->models_max)}};
    }
    keys.emplace_back(std::move(row));
  });
  json::object document;
  document["keys"] = std::move(keys);
  return document;
}

std::string settings_text(const TenantEntry& tenant) {
  return fmt::format(
      "models: {}; weight: {}; limits: {}{}{}", models_text(tenant.access, false), tenant.weight,
      limits_text(tenant.limits), tenant.allows_shared_cache ? "; may share a cache" : "",
      tenant.publish ? "; publishes: " + models_text(tenant.publish->models, false) : "");
}

}  // namespace dynamod::keys
