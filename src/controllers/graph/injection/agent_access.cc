// Copies references to variables and volumes from the engine's container to the agent's.
#include "controllers/graph/injection/agent_access.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/worker/pod_storage.h"
#include "protocol/engines/engine_environment.h"

namespace dynamod::controllers::graph {

namespace {

// A mount that covers one of these would hide files of the agent's image.
constexpr std::string_view kAgentPaths[] = {
    "/dev/null",    "/dynamod/adapters", "/etc/ssl/certs",   "/lib/ld.so",
    "/lib64/ld.so", "/proc/self",        "/usr/bin/dynamod", "/usr/lib/ld.so"};

// If a variable has several definitions, the kubelet uses the last.
const json::object* last_definition(const json::object& container, std::string_view name) {
  const json::object* found = nullptr;
  for (const json::value& entry : array_in(container, "env")) {
    if (text_in(fields_of(entry), "name") == name) found = entry.if_object();
  }
  return found;
}

std::string prefixed(std::string_view name) {
  return fmt::format("{}{}", engines::kEngineVariablePrefix, name);
}

// False if the engine computes the variable from others, whose values the agent does not have.
bool can_share_setting(const json::object& engine, const engines::CommandLine& line,
                       std::string_view name) {
  const engines::Word* value = line.variables.find(name);
  return value == nullptr || value->is_known ||
         (value->comes_from(engines::Origin::Kind::kVariable) &&
          is_shareable_variable(engine, value->origin.name));
}

// Gives the agent the engine's variable under the prefix, as a literal or by reference.
void share_setting(json::object& agent, const json::object& engine,
                   const engines::CommandLine& line, std::string_view name) {
  const engines::Word* value = line.variables.find(name);
  if (value == nullptr || !can_share_setting(engine, line, name)) return;
  if (value->is_known) return default_variable(agent, prefixed(name), value->text);
  share_variable(agent, prefixed(name), engine, value->origin.name);
}

}  // namespace

std::string hub_cache_path(const json::object& engine, const engines::CommandLine& line) {
  if (const auto* directory = line.options.find(engines::Option::kDownloadDir))
    return directory->word.is_known ? directory->word.text : "";
  constexpr std::pair<std::string_view, std::string_view> kSettings[] = {
      {"HF_HUB_CACHE", ""},
      {"HUGGINGFACE_HUB_CACHE", ""},
      {"HF_HOME", "/hub"},
      {"XDG_CACHE_HOME", "/huggingface/hub"},
      {"HOME", "/.cache/huggingface/hub"}};
  for (const auto& [name, below] : kSettings) {
    if (const engines::Word* value = line.variables.find(name))
      return value->is_known ? value->text + std::string(below) : "";
  }
  // The image decides the home directory, but a mount of the default cache shows it.
  constexpr std::string_view kDefault = "/.cache/huggingface/hub";
  for (const json::value& mount : array_in(engine, "volumeMounts")) {
    const std::string_view path = text_in(fields_of(mount), "mountPath");
    const std::size_t home_size = path.find("/.cache");
    if (home_size != std::string_view::npos &&
        kinds::is_within_directory(kDefault, path.substr(home_size)))
      return fmt::format("{}{}", path.substr(0, home_size), kDefault);
  }
  return "";
}

// HF_HUB_OFFLINE is not shared: an offline engine is no reason to refuse hf:// adapters.
void share_hub_access(json::object& agent, const json::object& engine,
                      const engines::CommandLine& line) {
  const auto share = [&](std::string_view name) {
    const engines::Word* value = line.variables.find(name);
    if (value == nullptr) return true;
    if (!value->comes_from(engines::Origin::Kind::kVariable) ||
        !is_shareable_variable(engine, value->origin.name))
      return false;
    share_variable(agent, prefixed(name), engine, value->origin.name);
    return true;
  };
  if (!share(engines::kHubEndpointVariable)) {
    const engines::Word& endpoint = *line.variables.find(engines::kHubEndpointVariable);
    // The token is for that hub alone. A URL with a user name may hold a password.
    if (!endpoint.is_known || endpoint.text.contains('@')) {
      for (const std::string_view name : engines::kHubTokenVariables)
        default_variable(agent, prefixed(name), "");
      return;
    }
    default_variable(agent, prefixed(engines::kHubEndpointVariable), endpoint.text);
  }
  for (const std::string_view name : engines::kHubTokenVariables) (void)share(name);
}

void default_variable(json::object& container, std::string_view name, std::string_view value) {
  if (has_env(array_in(container, "env"), name)) return;
  make_array(container, "env").push_back(json::object{{"name", name}, {"value", value}});
}

void default_field_variable(json::object& container, std::string_view name, std::string_view path) {
  if (has_env(array_in(container, "env"), name)) return;
  json::object variable{{"name", name}};
  make_object(variable, "valueFrom")["fieldRef"] =
      json::object{{"apiVersion", "v1"}, {"fieldPath", path}};
  make_array(container, "env").push_back(std::move(variable));
}

bool is_shareable_variable(const json::object& engine, std::string_view name) {
  const json::object* definition = last_definition(engine, name);
  if (definition == nullptr) return !array_in(engine, "envFrom").empty();
  const json::object& source = object_in(*definition, "valueFrom");
  return source.contains("secretKeyRef") || source.contains("configMapKeyRef") ||
         source.contains("fieldRef");
}

void share_variable(json::object& agent, std::string_view agent_name, const json::object& engine,
                    std::string_view name) {
  const json::object* definition = last_definition(engine, name);
  if (definition == nullptr)
    return default_variable(agent, agent_name, fmt::format("$({})", prefixed(name)));
  if (has_env(array_in(agent, "env"), agent_name)) return;
  make_array(agent, "env")
      .push_back(
          json::object{{"name", agent_name}, {"valueFrom", object_in(*definition, "valueFrom")}});
}

void share_variable_sources(json::object& agent, const json::object& engine) {
  for (const json::value& source : array_in(agent, "envFrom")) {
    if (text_in(fields_of(source), "prefix").starts_with(engines::kEngineVariablePrefix)) return;
  }
  for (const json::value& source : array_in(engine, "envFrom")) {
    json::object copy = fields_of(source);
    const std::string prefix = prefixed(text_in(copy, "prefix"));
    copy["prefix"] = prefix;
    make_array(agent, "envFrom").push_back(std::move(copy));
  }
}

const json::object* shareable_mount(const json::object& engine, std::string_view path) {
  const json::object* found = kinds::mount_holding(engine, path);
  if (found == nullptr || !text_in(*found, "subPathExpr").empty()) return nullptr;
  const std::string_view directory = text_in(*found, "mountPath");
  const auto is_hidden = [directory](std::string_view own) {
    return kinds::is_within_directory(own, directory);
  };
  return std::ranges::any_of(kAgentPaths, is_hidden) ? nullptr : found;
}

bool share_path(json::object& agent, const json::object& engine, std::string_view path) {
  const json::object* mount = shareable_mount(engine, path);
  if (mount == nullptr) return false;
  const std::string_view directory = text_in(*mount, "mountPath");
  // A mount point cannot be created inside a read-only volume.
  for (const json::value& own : array_in(agent, "volumeMounts")) {
    const std::string_view own_directory = text_in(fields_of(own), "mountPath");
    if (kinds::is_within_directory(own_directory, directory))
      return text_in(fields_of(own), "name") == text_in(*mount, "name");
  }
  json::object copy{
      {"name", text_in(*mount, "name")}, {"mountPath", directory}, {"readOnly", true}};
  if (const auto sub_path = text_in(*mount, "subPath"); !sub_path.empty())
    copy["subPath"] = sub_path;
  make_array(agent, "volumeMounts").push_back(std::move(copy));
  return true;
}

void share_base_model(json::object& agent, const json::object& engine,
                      const engines::CommandLine& line) {
  if (const auto* model = line.options.find(engines::Option::kModel))
    share_path(agent, engine, model->word.text);
  share_hub_access(agent, engine, line);
  const std::string cache = hub_cache_path(engine, line);
  if (share_path(agent, engine, cache))
    default_variable(agent, prefixed(engines::kHubCacheVariable), cache);
}

void share_proxy(json::object& agent, const json::object& engine,
                 const engines::CommandLine& line) {
  for (const std::string_view name : engines::kProxyVariables)
    share_setting(agent, engine, line, name);
}

void share_adapter_sources(json::object& agent, const json::object& engine,
                           const engines::CommandLine& line) {
  for (const std::string_view name : engines::kHubTokenVariables)
    share_setting(agent, engine, line, name);
  // Keys without their server's address would go to AWS. An empty value also hides one of
  // `envFrom`.
  const auto can_share = [&](std::string_view name) {
    return can_share_setting(engine, line, name);
  };
  const bool is_complete = std::ranges::all_of(engines::kS3Variables, can_share);
  for (const std::string_view name : engines::kS3Variables) {
    if (is_complete) {
      share_setting(agent, engine, line, name);
    } else {
      default_variable(agent, prefixed(name), "");
    }
  }
}

}  // namespace dynamod::controllers::graph
