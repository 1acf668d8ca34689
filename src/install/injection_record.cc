// Takes a container apart into settings, and puts it together again.
#include "install/injection_record.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/json_order.h"
#include "base/text/hash.h"
#include "controllers/graph/render/pod_parts.h"
#include "protocol/engines/engine_environment.h"
#include "protocol/engines/engine_slots.h"

namespace dynamod::install {

namespace {

namespace graph = controllers::graph;

constexpr std::int64_t kRecordVersion = 1;
constexpr std::size_t kHashDigits = 8;

bool is_list(std::string_view field, const json::value& value) {
  return value.is_array() &&
         (field == "args" || field == "env" || field == "envFrom" || field == "volumeMounts");
}

// What identifies a setting while its value changes.
std::string setting_name(std::string_view field, const json::value& value) {
  if (field == "env") return string_at(value, "name");
  if (field == "volumeMounts") return string_at(value, "mountPath");
  if (field != "args" || !value.is_string()) return std::string(field);
  const std::string_view word = value.get_string();
  return std::string(word.substr(0, word.find('=')));
}

std::string content_hash(std::string_view field, const json::value& value) {
  const json::value sorted = in_key_order(value);  // the API server reorders members
  return sha256_hex(fmt::format("{}={}", field, encode_json(sorted))).substr(0, kHashDigits);
}

std::string setting_hash(std::string_view field, const json::value& value) {
  const std::string name = setting_name(field, value);
  const bool is_account = field == "env" && graph::fields_of(value).contains("value") &&
                          (name == kOperatorAccountVariable || name == kGatewayAccountVariable);
  return content_hash(field, field == "image" || is_account ? json::value(name) : value);
}

template <class Visit>
void for_each_setting(const json::object& container, Visit visit) {
  for (const auto& [field, value] : container) {
    if (!is_list(field, value)) {
      visit(field, value);
      continue;
    }
    for (const json::value& element : value.get_array()) visit(field, element);
  }
}

bool has_generated_arguments(const json::object& agent) {
  const std::vector<std::string> args = texts_in(agent, "args");
  const auto has = [&args](std::string_view flag) {
    return std::ranges::any_of(args,
                               [flag](std::string_view word) { return word.starts_with(flag); });
  };
  return args.size() > 1 && args[0] == "agent" && args[1].starts_with("--engine=") &&
         has("--base-model=") && has("--cache-dir=");
}

// Otherwise the user may have had to tell the agent.
bool states_slots(const json::object& engine) {
  bool states = false;
  for (const engines::EngineTraits& assumed : engines::all_engines()) {
    if (!assumed.is_standalone) continue;
    const engines::Options options = engines::read_command_line(engine, assumed.kind).options;
    for (const auto option : {engines::Option::kHostSlots, engines::Option::kBatchSlots}) {
      if (options.has(option) && !options.number(option)) return false;
      states = states || options.has(option);
    }
  }
  return states;
}

// Whether all amounts are those that released versions gave every agent.
bool has_released_resources(const json::object& agent) {
  const std::set<std::string> released{"requests cpu 10m", "requests cpu 250m",
                                       "requests memory 64Mi", "limits cpu 2",
                                       "limits memory 512Mi"};
  for (const auto& [kind, amounts] : object_in(agent, "resources")) {
    for (const auto& member : graph::fields_of(amounts)) {
      const std::string name(member.key());
      if (!released.contains(fmt::format("{} {} {}", std::string(kind), name,
                                         text_in(graph::fields_of(amounts), name))))
        return false;
    }
  }
  return true;
}

}  // namespace

Result<std::optional<InjectionRecord>> read_record(const json::object& workload) {
  const std::string_view text =
      text_in(object_at(workload, "metadata.annotations"), kInjectedAnnotation);
  if (text.empty()) return std::nullopt;
  const json::value value = decode_json(text).value_or(json::value());
  const json::object& fields = graph::fields_of(value);
  if (integer_in(fields, "version") != kRecordVersion) {
    return fail(Error::Kind::kInvalid,
                fmt::format("its annotation {} is damaged or from a newer dynamod: remove it, or "
                            "use that version",
                            kInjectedAnnotation));
  }
  InjectionRecord record{.model = std::string(text_in(fields, "model"))};
  for (const auto hash : std::views::split(text_in(fields, "added"), ' '))
    record.added.emplace(hash.begin(), hash.end());
  for (const auto hash : std::views::split(text_in(fields, "followers"), ' '))
    record.added_to_followers.emplace(hash.begin(), hash.end());
  return record;
}

void write_record(json::object& workload, const InjectionRecord& record) {
  json::object fields{{"version", kRecordVersion},
                      {"model", record.model},
                      {"added", fmt::format("{}", fmt::join(record.added, " "))}};
  if (!record.added_to_followers.empty())
    fields["followers"] = fmt::format("{}", fmt::join(record.added_to_followers, " "));
  make_object(make_object(workload, "metadata"), "annotations")[kInjectedAnnotation] =
      encode_json(fields);
}

SettingHashes setting_hashes(const json::object& agent) {
  SettingHashes hashes;
  for_each_setting(agent, [&hashes](std::string_view field, const json::value& value) {
    if (field != "name") hashes.insert(setting_hash(field, value));
  });
  return hashes;
}

SettingHashes infer_added(const json::object& agent, const json::object& engine) {
  if (!has_generated_arguments(agent)) return {};
  std::set<std::string_view> names{"image",        "agent",           "--engine",   "--engine-port",
                                   "--base-model", "--max-lora-rank", "--cache-dir"};
  if (has_released_resources(agent)) names.insert("resources");
  if (states_slots(engine)) names.insert({"DYNAMOD_HOST_SLOTS", "DYNAMOD_BATCH_SLOTS"});
  if (graph::named(array_in(agent, "volumeMounts"), "dynamod-api-access") != nullptr)
    names.insert({kOperatorAccountVariable, kGatewayAccountVariable});
  if (graph::named(array_in(agent, "env"), "DYNAMOD_CLIENT_PORT") != nullptr)
    names.insert({"DYNAMOD_CLIENT_PORT", "DYNAMOD_ENGINE_PORT"});
  SettingHashes added;
  for_each_setting(agent, [&](std::string_view field, const json::value& value) {
    const std::string name =
        field == "envFrom" ? string_at(value, "prefix") : setting_name(field, value);
    // Injection writes a flag and its value as one word.
    const bool is_split = name.starts_with("--") && value == json::value(name);
    if (!is_split && (names.contains(name) || name.starts_with(engines::kEngineVariablePrefix)))
      added.insert(setting_hash(field, value));
  });
  return added;
}

json::object without_settings(const json::object& agent, const SettingHashes& added) {
  json::object rest;
  for_each_setting(agent, [&](std::string_view field, const json::value& value) {
    if (added.contains(setting_hash(field, value))) return;
    if (is_list(field, agent.at(field))) {
      make_array(rest, field).push_back(value);
    } else {
      rest[field] = value;
    }
  });
  return rest;
}

json::array merge_arguments(const json::array& earlier, const SettingHashes& added,
                            const json::array& generated) {
  const auto name_of = [](const json::value& word) { return setting_name("args", word); };
  const auto is_added = [&added](const json::value& word) {
    return added.contains(setting_hash("args", word));
  };
  std::set<std::string> taken;
  for (const json::value& word : earlier) {
    if (!is_added(word)) taken.insert(name_of(word));
  }
  json::array merged;
  for (const json::value& word : earlier) {
    const auto* successor = std::ranges::find(generated, name_of(word), name_of);
    if (!is_added(word)) {
      merged.push_back(word);
    } else if (successor != generated.end() && taken.insert(name_of(word)).second) {
      merged.push_back(*successor);
    }
  }
  for (const json::value& word : generated) {
    if (!taken.contains(name_of(word))) merged.push_back(word);
  }
  return merged;
}

void restore_order(json::object& agent, const json::object& earlier) {
  json::object ordered;
  for (const auto& member : earlier) {
    if (const json::value* value = agent.if_contains(member.key())) ordered[member.key()] = *value;
  }
  for (const auto& member : agent) ordered.emplace(member.key(), member.value());
  for (const std::string_view field : {"env", "envFrom", "volumeMounts"}) {
    if (array_in(ordered, field).empty()) continue;
    const auto identity = [field](const json::value& value) {
      return field == "envFrom" ? content_hash(field, value) : setting_name(field, value);
    };
    std::map<std::string, std::size_t> positions;
    for (const json::value& element : array_in(earlier, field))
      positions.emplace(identity(element), positions.size());
    std::multimap<std::size_t, json::value> sorted;
    for (const json::value& element : array_in(ordered, field)) {
      const auto found = positions.find(identity(element));
      sorted.emplace(found == positions.end() ? positions.size() : found->second, element);
    }
    const auto elements = std::views::values(sorted);
    ordered[field] = json::array(elements.begin(), elements.end());
  }
  agent = std::move(ordered);
}

std::vector<std::string> changed_settings(const json::object& earlier, const json::object& agent) {
  const auto hashes_by_name = [](const json::object& container) {
    std::map<std::string, std::string> hashes;
    for_each_setting(container, [&hashes](std::string_view field, const json::value& value) {
      hashes[setting_name(field, value)] += content_hash(field, value);
    });
    return hashes;
  };
  std::map<std::string, std::string> before = hashes_by_name(earlier);
  std::vector<std::string> changed;
  for (const auto& [name, hash] : hashes_by_name(agent)) {
    if (before[name] != hash) changed.push_back(name);
    before.erase(name);
  }
  for (const auto& [name, hash] : before) changed.push_back(name);
  return changed;
}

}  // namespace dynamod::install
