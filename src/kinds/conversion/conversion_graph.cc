// `services` is a map and `components` a list: its order is kept when it is not that of the names.
#include "kinds/conversion/conversion_graph.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/conversion/conversion_component.h"
#include "kinds/conversion/conversion_specs.h"
#include "kinds/conversion/conversion_stash.h"

namespace dynamod::kinds {

namespace {

using Convert = json::object (*)(const json::object&);

// `natural` is what the conversion of `live` alone gives, `back` converts it back.
json::object restored(json::object natural, const json::object& stash, Convert back,
                      const json::object& live) {
  if (stash.empty()) return natural;
  const json::object same = back(natural);
  const Accept accept = [&](const json::object& candidate) {
    const json::value as_live = back(candidate);
    return equal_json(as_live, same) || equal_json(as_live, live);
  };
  restore_stash(natural, stash, accept);
  return natural;
}

json::object without(const json::object& object, std::string_view name) {
  json::object out = object;
  out.stable_erase(name);
  return out;
}

// By name; what has none is left out.
std::map<std::string, json::object> by_name(const json::array& components) {
  std::map<std::string, json::object> out;
  for (const json::value& value : components)
    if (const json::object* component = value.if_object())
      if (const auto name = text_in(*component, "name"); !name.empty())
        out.emplace(name, without(*component, "name"));
  return out;
}

json::object named(std::string_view name, const json::object& rest) {
  json::object out{{"name", name}};
  for (const auto& [key, value] : rest) out[key] = value;
  return out;
}

std::vector<std::string> names_in(const json::array& components) {
  std::vector<std::string> names;
  for (const json::value& value : components)
    if (value.is_object()) names.emplace_back(text_in(value.get_object(), "name"));
  return names;
}

// Sorted by name, unless the stash remembers another order: then that, and new ones at the end.
json::array in_order(std::map<std::string, json::object> components, const json::array& stash) {
  json::array out;
  const auto names = names_in(stash);
  if (!std::ranges::is_sorted(names)) {
    for (const auto& name : names)
      if (const auto found = components.extract(name)) out.push_back(named(name, found.mapped()));
  }
  for (const auto& [name, component] : components) out.push_back(named(name, component));
  return out;
}

// Null entries of `services` and their like in a stash count as empty.
const json::object& part_of(const std::map<std::string, json::object>& parts,
                            const std::string& name) {
  static const json::object kNone;
  const auto found = parts.find(name);
  return found == parts.end() ? kNone : found->second;
}

}  // namespace

json::object graph_spec_to_beta(const json::object& alpha, const json::object& stash) {
  json::object beta = restored(graph_frame_to_beta(alpha), without(stash, "components"),
                               graph_frame_to_alpha, without(alpha, "services"));
  if (!value_in(alpha, "services")) return beta;
  const json::array& kept = array_in(stash, "components");
  const auto parts = by_name(kept);
  std::map<std::string, json::object> components;
  for (const auto& [name, value] : object_in(alpha, "services")) {
    const json::object* service = value.if_object();
    if (!service) continue;
    const std::string key(name);
    components.emplace(key, restored(component_to_beta(*service), part_of(parts, key),
                                     component_to_alpha, *service));
  }
  beta["components"] = in_order(std::move(components), kept);
  return beta;
}

json::object alpha_graph_stash(const json::object& alpha, const json::object& beta) {
  json::object stash = stash_difference(graph_frame_to_alpha(beta), without(alpha, "services"));
  const auto components = by_name(array_in(beta, "components"));
  json::object services;
  for (const auto& [name, value] : object_in(alpha, "services")) {
    const json::object* service = value.if_object();
    if (!service) {
      services[name] = nullptr;
      continue;
    }
    json::object part =
        stash_difference(component_to_alpha(part_of(components, std::string(name))), *service);
    if (!part.empty()) services[name] = std::move(part);
  }
  if (!services.empty()) stash["services"] = std::move(services);
  return stash;
}

Result<json::object> graph_spec_to_alpha(const json::object& beta, const json::object& stash) {
  json::object alpha = restored(graph_frame_to_alpha(beta), without(stash, "services"),
                                graph_frame_to_beta, without(beta, "components"));
  const json::object& kept = object_in(stash, "services");
  json::object services;
  for (const json::value& value : array_in(beta, "components")) {
    const json::object* component = value.if_object();
    const std::string name(component ? text_in(*component, "name") : "");
    if (name.empty())
      return fail(Error::Kind::kInvalid, "a component in spec.components has no name");
    if (services.contains(name))
      return fail(Error::Kind::kInvalid,
                  fmt::format("duplicate component name \"{}\" in spec.components", name));
    services[name] = restored(component_to_alpha(*component), object_in(kept, name),
                              component_to_beta, without(*component, "name"));
  }
  if (!value_in(beta, "components")) return alpha;
  for (const auto& [name, value] : kept)
    if (value.is_null() && !services.contains(name)) services[name] = nullptr;
  alpha["services"] = std::move(services);
  return alpha;
}

json::object beta_graph_stash(const json::object& beta, const json::object& alpha) {
  json::object stash = stash_difference(graph_frame_to_beta(alpha), without(beta, "components"));
  const json::array& all = array_in(beta, "components");
  const bool sorted = std::ranges::is_sorted(names_in(all));
  json::array components;
  for (const json::value& value : all) {
    const json::object& component = value.get_object();
    const auto name = text_in(component, "name");
    const json::object& service = object_in(object_in(alpha, "services"), name);
    const json::object part =
        stash_difference(component_to_beta(service), without(component, "name"));
    if (!sorted || !part.empty()) components.push_back(named(name, part));
  }
  if (!components.empty()) stash["components"] = std::move(components);
  return stash;
}

}  // namespace dynamod::kinds
