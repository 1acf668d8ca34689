// Finds the source of each key, and chooses how it reaches the agent.
#include "controllers/graph/injection/engine_keys.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "protocol/engines/engine_environment.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kKeysVolume = "dynamod-keys";
constexpr std::string_view kKeysPath = "/dynamod/keys";

// Runs before SGLang's own command. The key travels in a variable because versions before 1.0
// ignore that, while a flag would stop those that do not know it. A key from envFrom or from the
// image is kept. This runs in the engine's image, as the agent's has no way to set the variable.
constexpr std::string_view kGenerateAdminKey =
    R"sh(set -e; : "${SGLANG_ADMIN_API_KEY:=`od -An -N32 -v -tx1 /dev/urandom | tr -d ' \n'`}"; )sh"
    R"sh(export SGLANG_ADMIN_API_KEY; )sh"
    R"sh((umask 022; printenv SGLANG_ADMIN_API_KEY >/dynamod/keys/admin-api-key); exec "$@")sh";

// A postStart hook, which has the container's environment. Its arguments are pairs of a variable
// and a file.
constexpr std::string_view kWriteKeys =
    R"sh(umask 022; while [ $# -gt 0 ]; do printenv "$1" >"$2"; shift 2; done)sh";

struct EngineKey {
  engines::Option option;
  std::string_view flag;
  std::string_view variable;  // read by the engine or by its users' scripts, and by the agent
  // It sets the agent's flag. With _FILE appended, it sets the flag for a file.
  std::string_view agent_variable;
  std::string_view agent_flag;
  std::string_view file;
};

constexpr EngineKey kVllmKeys[] = {{engines::Option::kApiKey, "--api-key",
                                    engines::kVllmApiKeyVariable, "DYNAMOD_ENGINE_API_KEY",
                                    "--engine-api-key", "/dynamod/keys/api-key"}};
constexpr EngineKey kSglangKeys[] = {
    {engines::Option::kApiKey, "--api-key", engines::kSglangApiKeyVariable,
     "DYNAMOD_ENGINE_API_KEY", "--engine-api-key", "/dynamod/keys/api-key"},
    {engines::Option::kAdminKey, "--admin-api-key", engines::kSglangAdminKeyVariable,
     "DYNAMOD_ENGINE_ADMIN_KEY", "--engine-admin-key", "/dynamod/keys/admin-api-key"}};

std::span<const EngineKey> keys_of(engines::EngineKind kind) {
  switch (kind) {
    case engines::EngineKind::kVllm:
      return kVllmKeys;
    case engines::EngineKind::kSglang:
      return kSglangKeys;
    case engines::EngineKind::kDynamo:
    case engines::EngineKind::kMock:
      return {};
  }
  std::unreachable();
}

struct KeySource {
  enum class Kind : std::uint8_t {
    kNone,
    kGenerated,       // kGenerateAdminKey generates it.
    kSharedVariable,  // It comes from a Secret or a ConfigMap.
    kSharedFile,      // The file is on a volume.
    kUnlisted,        // it may come from a Secret in envFrom
    kLocalVariable,   // only the engine's container has its value
    kArgument,        // written out in command or args
    kUnreadable,
  };

  Kind kind = Kind::kNone;
  std::string name = {};  // Names the variable or the file.

  // Containers read a Secret when they start, so after a rotation only the engine knows its key.
  [[nodiscard]] bool is_variable() const {
    return kind == Kind::kSharedVariable || kind == Kind::kUnlisted || kind == Kind::kLocalVariable;
  }
};

bool generates_admin_key(const json::object& engine) {
  for (const std::string_view list : {"command", "args"}) {
    const std::vector<std::string> words = texts_in(engine, list);
    if (std::ranges::find(words, kGenerateAdminKey) != words.end()) return true;
  }
  return false;
}

bool writes_keys(const json::object& engine) {
  const auto command = texts_in(object_at(engine, "lifecycle.postStart.exec"), "command");
  return std::ranges::find(command, kWriteKeys) != command.end();
}

// For both engines a flag takes precedence over the variable.
KeySource key_source(const EngineKey& key, const json::object& engine,
                     const engines::CommandLine& line) {
  using Kind = KeySource::Kind;
  const engines::OptionValue* flag = line.options.find(key.option);
  const engines::Word* value = flag != nullptr ? &flag->word : line.variables.find(key.variable);
  if (value == nullptr || value->is("")) {
    const bool is_admin = key.option == engines::Option::kAdminKey;
    if (is_admin) return {generates_admin_key(engine) ? Kind::kGenerated : Kind::kNone};
    const auto is_secret = [](const json::value& from) {
      return fields_of(from).contains("secretRef");
    };
    const bool may_be_set =
        value == nullptr && std::ranges::any_of(array_in(engine, "envFrom"), is_secret);
    return {may_be_set ? Kind::kUnlisted : Kind::kNone, std::string(key.variable)};
  }
  const std::string& name = value->origin.name;
  if (value->comes_from(engines::Origin::Kind::kVariable))
    return {is_shareable_variable(engine, name) ? Kind::kSharedVariable : Kind::kLocalVariable,
            name};
  if (value->comes_from(engines::Origin::Kind::kFile) && shareable_mount(engine, name) != nullptr)
    return {Kind::kSharedFile, name};
  const bool is_argument = flag != nullptr && line.form == engines::CommandForm::kDirect;
  return {is_argument ? Kind::kArgument : Kind::kUnreadable};
}

// A hook sees the container's variables but not its arguments. The key moves into a variable, and
// the kubelet puts it back, so the engine receives the same arguments as before.
void move_argument_to_variable(const EngineKey& key, json::object& engine, std::size_t position) {
  const std::size_t command_size = array_in(engine, "command").size();
  json::array& list = make_array(engine, position < command_size ? "command" : "args");
  const std::size_t index = position < command_size ? position : position - command_size;
  if (index >= list.size() || !list[index].is_string()) return;
  if (has_env(array_in(engine, "env"), key.agent_variable)) return;
  const std::string written(list[index].get_string());
  if (written.starts_with("$(") && written.find(')') == written.size() - 1) return;
  const std::size_t start = written.starts_with("--") ? written.find('=') + 1 : 0;
  list[index] = fmt::format("{}$({})", written.substr(0, start), key.agent_variable);
  default_variable(engine, key.agent_variable, written.substr(start));
}

// The list that starts with the program. Empty if the image's entrypoint is the program.
std::string_view list_with_program(const json::object& engine) {
  if (!array_in(engine, "command").empty()) return "command";
  const std::vector<std::string> args = texts_in(engine, "args");
  if (args.empty() || args.front().contains(' ')) return "";
  const std::string program = args.front().substr(args.front().rfind('/') + 1);
  const bool is_program =
      program.starts_with("python") || program == "sglang" || program == "sh" || program == "bash";
  return is_program ? "args" : "";
}

// SGLang refuses to start with both a key and its gRPC port.
bool has_grpc_port(const engines::CommandLine& line) {
  return line.options.has(engines::Option::kGrpcPort) ||
         line.variables.find("SGLANG_GRPC_PORT") != nullptr;
}

void generate_admin_key(json::object& engine, const engines::CommandLine& line) {
  const std::string_view list = list_with_program(engine);
  if (list.empty() || has_grpc_port(line)) return;
  json::array& words = make_array(engine, list);
  const json::array wrapper{"/bin/sh", "-c", kGenerateAdminKey, "sh"};
  words.insert(words.begin(), wrapper.begin(), wrapper.end());
}

bool agent_has_key(const json::object& agent, const EngineKey& key) {
  const json::array& env = array_in(agent, "env");
  const auto is_flag = [&key](const std::string& word) { return word.starts_with(key.agent_flag); };
  return has_env(env, key.variable) || has_env(env, key.agent_variable) ||
         has_env(env, fmt::format("{}_FILE", key.agent_variable)) ||
         std::ranges::any_of(texts_in(agent, "args"), is_flag);
}

}  // namespace

void prepare_keys(json::object& engine, json::array& volumes, engines::EngineKind kind) {
  using Kind = KeySource::Kind;
  // The hook of an earlier call may be for other keys.
  if (writes_keys(engine)) {
    make_object(engine, "lifecycle").erase("postStart");
    if (object_in(engine, "lifecycle").empty()) engine.erase("lifecycle");
  }
  const bool can_add_hook = value_in(object_in(engine, "lifecycle"), "postStart") == nullptr;
  json::array hook{"/bin/sh", "-c", kWriteKeys, "sh"};
  bool needs_hook = false;
  for (const EngineKey& key : keys_of(kind)) {
    engines::CommandLine line = engines::read_command_line(engine, kind);
    if (can_add_hook && key_source(key, engine, line).kind == Kind::kArgument) {
      move_argument_to_variable(key, engine, line.options.find(key.option)->position);
      line = engines::read_command_line(engine, kind);
    }
    const KeySource source = key_source(key, engine, line);
    if (source.kind == Kind::kNone && key.option == engines::Option::kAdminKey)
      generate_admin_key(engine, line);
    if (!source.is_variable() || !can_add_hook) continue;
    hook.emplace_back(source.name);
    hook.emplace_back(key.file);
    needs_hook = true;
  }
  if (needs_hook) {
    make_object(make_object(make_object(engine, "lifecycle"), "postStart"), "exec")["command"] =
        std::move(hook);
  }
  if (!writes_keys(engine) && !generates_admin_key(engine)) return;
  if (named(volumes, kKeysVolume) == nullptr) {
    volumes.push_back(
        json::object{{"name", kKeysVolume},
                     {"emptyDir", json::object{{"medium", "Memory"}, {"sizeLimit", "1Mi"}}}});
  }
  json::array& mounts = make_array(engine, "volumeMounts");
  if (named(mounts, kKeysVolume) == nullptr)
    mounts.push_back(json::object{{"name", kKeysVolume}, {"mountPath", kKeysPath}});
}

void share_keys(json::object& agent, const json::object& engine, const engines::CommandLine& line) {
  using Kind = KeySource::Kind;
  for (const EngineKey& key : keys_of(line.engine)) {
    if (agent_has_key(agent, key)) continue;
    const KeySource source = key_source(key, engine, line);
    if (source.kind == Kind::kSharedVariable)
      share_variable(agent, key.variable, engine, source.name);
    const bool is_written =
        source.kind == Kind::kGenerated || (source.is_variable() && writes_keys(engine));
    if (!is_written && source.kind != Kind::kSharedFile) continue;
    const std::string_view file = is_written ? key.file : std::string_view(source.name);
    if (share_path(agent, engine, file))
      default_variable(agent, fmt::format("{}_FILE", key.agent_variable), file);
  }
}

std::vector<std::string> key_warnings(const json::object& engine,
                                      const engines::CommandLine& line) {
  using Kind = KeySource::Kind;
  std::vector<std::string> warnings;
  for (const EngineKey& key : keys_of(line.engine)) {
    const Kind kind = key_source(key, engine, line).kind;
    if (kind == Kind::kUnreadable || kind == Kind::kArgument ||
        (kind == Kind::kLocalVariable && !writes_keys(engine))) {
      warnings.push_back(fmt::format(
          "the value of {0} or {1} cannot be passed to the agent: take it from a Secret with "
          "valueFrom, or set {1} for the agent too",
          key.flag, key.variable));
    }
    if (kind == Kind::kSharedVariable && !writes_keys(engine)) {
      warnings.push_back(fmt::format(
          "beside a postStart hook, the agent cannot follow a rotation of {}: restart the pods "
          "after changing its Secret",
          key.variable));
    }
    if (kind != Kind::kNone || key.option != engines::Option::kAdminKey) continue;
    warnings.push_back(fmt::format(
        "SGLang 1.0 loads adapters only with an admin key, and none can be generated {}",
        has_grpc_port(line) ? "beside a gRPC port: remove --grpc-port"
                            : "for the image's entrypoint: write the container's command, or set "
                              "SGLANG_ADMIN_API_KEY from a Secret"));
  }
  return warnings;
}

}  // namespace dynamod::controllers::graph
