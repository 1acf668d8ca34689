// tests/engine_rules/dynamo gives these functions the answers of the real frontends.
#include "protocol/worker/frontend_api.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/text/url.h"
#include "protocol/placement/version.h"

namespace dynamod::worker {

std::optional<ServedNames> parse_served_names(std::string_view body) {
  const Result<json::value> list = decode_json(body);
  const json::value* data = list ? find_json(*list, "data") : nullptr;
  if (data == nullptr || !data->is_array()) return std::nullopt;
  ServedNames names;
  for (const json::value& model : data->get_array()) names.insert(string_at(model, "id"));
  return names;
}

bool lists_adapter(const ServedNames& served, std::string_view name) {
  const std::string without_digits = placement::versioned_name(name, "sha256:");
  const auto next = served.lower_bound(without_digits);
  return served.contains(name) || (next != served.end() && next->starts_with(without_digits));
}

std::string readiness_path(std::string_view name) {
  return fmt::format("{}/{}/ready", kServedModelsPath, percent_encode(name, "/"));
}

std::optional<CountedWorkers> parse_counted_workers(std::string_view body) {
  const Result<json::value> answer = decode_json(body);
  const json::value* namespaces = answer ? find_json(*answer, "namespaces") : nullptr;
  if (namespaces == nullptr || !namespaces->is_object()) return std::nullopt;
  constexpr std::int64_t kWorkersMax = 1'000'000;
  CountedWorkers counted;
  for (const auto& [name_space, state] : namespaces->get_object()) {
    RoleCounts& counts = counted[name_space];
    const json::value* ready = find_json(state, "ready");
    counts.is_ready = ready == nullptr || *ready != false;
    const auto& roles = object_in(object_in(namespaces->get_object(), name_space), "worker_types");
    for (const auto& [type, role] : roles) {
      std::int32_t& count = type == "prefill" ? counts.prefill : counts.others;
      const std::int64_t workers = integer_in(object_in(roles, type), "workers");
      count += static_cast<std::int32_t>(std::clamp<std::int64_t>(workers, 0, kWorkersMax - count));
    }
  }
  return counted;
}

bool says_unknown_model(std::string_view body) {
  return body.contains("Model not found");
}

bool says_not_ready(std::string_view body) {
  return body.contains(" is not ready") ||
         (body.contains("temporarily unavailable") && !body.contains("busy"));
}

// Quotes in generated text are escaped, so a key can only be the frontend's own.
std::vector<std::uint64_t> answering_instances(std::string_view start) {
  const std::size_t at = start.find(R"("worker_id":{)");
  const std::size_t end = start.find('}', at);
  if (end == std::string_view::npos) return {};
  const std::string_view workers = start.substr(at, end - at);
  std::vector<std::uint64_t> ids;
  for (const std::string_view key : {R"("prefill_worker_id":)", R"("decode_worker_id":)"}) {
    const std::size_t found = workers.find(key);
    if (found == std::string_view::npos) continue;
    const std::string_view digits = workers.substr(found + key.size());
    std::uint64_t id = 0;
    if (std::from_chars(digits.begin(), digits.end(), id).ec == std::errc()) ids.push_back(id);
  }
  return ids;
}

}  // namespace dynamod::worker
