// A plan is one JSON object.
#include "agent/group/sync_api.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "adapter/cache/digest.h"
#include "base/document/json_fields.h"

namespace dynamod::agent {

namespace {

constexpr std::int64_t kSyncPlanFormat = 1;

bool is_link_entry(std::string_view entry) {
  const std::size_t slash = entry.find('/');
  return slash != std::string_view::npos && adapter::is_digest(entry.substr(0, slash)) &&
         adapter::is_digest(entry.substr(slash + 1));
}

bool is_agent_name(std::string_view name) {
  return !name.empty() && !name.starts_with('.') && !name.contains('/') && !name.contains('\0');
}

}  // namespace

std::string encode_sync_plan(const SyncPlan& plan) {
  json::object object{
      {"format", kSyncPlanFormat}, {"cacheRoot", plan.cache_root}, {"leader", plan.leader}};
  object["needed"] = json::array(plan.needed.begin(), plan.needed.end());
  object["links"] = json::array(plan.links.begin(), plan.links.end());
  if (plan.held) object["held"] = json::array(plan.held->begin(), plan.held->end());
  if (plan.cached) object["cached"] = json::array(plan.cached->begin(), plan.cached->end());
  return encode_json(object);
}

Result<SyncPlan> parse_sync_plan(std::string_view text) {
  const Result<json::value> value = decode_json(text, {.size_bytes_max = kSyncPlanBytesMax});
  const json::object* object = value ? value->if_object() : nullptr;
  if (object == nullptr || integer_in(*object, "format") != kSyncPlanFormat) {
    return fail(Error::Kind::kBadRequest,
                "its plan has an unknown format; give a group's agents the same image");
  }
  const auto set_in = [object](std::string_view member) {
    const std::vector<std::string> texts = texts_in(*object, member);
    return std::set(texts.begin(), texts.end());
  };
  SyncPlan plan{std::string(text_in(*object, "cacheRoot")), std::string(text_in(*object, "leader")),
                set_in("needed"), set_in("links")};
  if (const json::value* held = value_in(*object, "held"); held != nullptr && held->is_array())
    plan.held = set_in("held");
  if (const json::value* cached = value_in(*object, "cached");
      cached != nullptr && cached->is_array())
    plan.cached = set_in("cached");
  if (!is_agent_name(plan.leader) || !std::ranges::all_of(plan.needed, adapter::is_digest) ||
      !std::ranges::all_of(plan.links, is_link_entry)) {
    return fail(Error::Kind::kBadRequest, "its plan has an invalid name, digest or link");
  }
  return plan;
}

}  // namespace dynamod::agent
