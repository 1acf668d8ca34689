// Reads the answers of Dynamo's frontend. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace dynamod::worker {

inline constexpr std::string_view kServedModelsPath = "/v1/models";

// A frontend lists a name only while some generation has it on every role.
using ServedNames = std::set<std::string, std::less<>>;

// Returns nothing unless the body is a list of models.
[[nodiscard]] std::optional<ServedNames> parse_served_names(std::string_view body);

// Returns whether the adapter is listed under its own name or a versioned one.
[[nodiscard]] bool lists_adapter(const ServedNames& served, std::string_view name);

struct RoleCounts {
  std::int32_t prefill = 0;
  std::int32_t others = 0;
  bool is_ready = true;  // The namespace has every role that a request needs.

  friend bool operator==(const RoleCounts&, const RoleCounts&) = default;
};

// The workers that a frontend would use for one name, by their Dynamo namespace. It leaves out a
// worker whose model card it has rejected. For an adapter, a role with any holder has all its
// workers counted.
using CountedWorkers = std::map<std::string, RoleCounts>;

// Returns the path at which a frontend counts the workers of a name.
[[nodiscard]] std::string readiness_path(std::string_view name);

// Returns nothing unless the body is an answer from that path.
[[nodiscard]] std::optional<CountedWorkers> parse_counted_workers(std::string_view body);

// Returns whether a 404 from that path is about the name. A frontend without the route has no body.
[[nodiscard]] bool says_unknown_model(std::string_view body);

// Returns whether the body of a 503 says that the frontend is stopping, or lacks workers. A 503 can
// also mean overload, and only its message tells these apart.
[[nodiscard]] bool says_not_ready(std::string_view body);

// Returns the instance IDs of the workers that produced an answer, from its body or its first
// events. There are none unless the request asked for `worker_id` in `nvext.extra_fields`.
[[nodiscard]] std::vector<std::uint64_t> answering_instances(std::string_view start);

}  // namespace dynamod::worker
