// tests/engine_rules/dynamo starts the real frontends in each router mode.
#include "protocol/engines/dynamo_runtime.h"

#include <algorithm>
#include <array>
#include <span>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "protocol/engines/shell_words.h"

namespace dynamod::engines {

namespace {

constexpr std::size_t kModeTextMax = 32;
constexpr EngineVersion kPolicyFileRoutes{1, 8};

// A mirror may keep only the last part of the repository's name.
constexpr auto kDynamoImages = std::to_array<std::string_view>(
    {"vllm-runtime", "sglang-runtime", "tensorrtllm-runtime", "dynamo-frontend"});

std::optional<EngineVersion> version_of_image(std::string_view image) {
  const std::string_view name = image.substr(0, image.find('@'));
  const std::string_view last = name.substr(name.rfind('/') + 1);
  const std::size_t colon = last.find(':');
  const bool is_dynamos =
      name.contains("ai-dynamo/") ||
      std::ranges::find(kDynamoImages, last.substr(0, colon)) != kDynamoImages.end();
  if (!is_dynamos || colon == std::string_view::npos) return std::nullopt;
  const std::optional<EngineVersion> version = parse_engine_version(last.substr(colon + 1));
  // Dynamo went from 0.9 to 1.0, so a tag in between is an engine's version.
  return version > EngineVersion{0, 9} && version < EngineVersion{1, 0} ? std::nullopt : version;
}

// An element with white space is taken for a shell's text, whose arguments are the later elements.
std::vector<Word> all_words(const json::object& container, Variables& variables) {
  std::vector<Word> words;
  for (const std::string_view list : {"command", "args"}) {
    for (const std::string& text : texts_in(container, list)) {
      if (text.find_first_of(" \t\n") == std::string::npos) {
        words.push_back(variables.expand(text));
        continue;
      }
      for (const ShellCommand& command : split_shell_script(text, {}, variables))
        words.insert(words.end(), command.words.begin(), command.words.end());
    }
  }
  return words;
}

// The last flag counts, as in Python's argparse.
std::optional<Word> setting(std::span<const Word> words, const std::string& flag,
                            const Word* variable) {
  std::optional<Word> value;
  if (variable != nullptr && !variable->is("")) value = *variable;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i].is(flag) && i + 1 < words.size()) value = words[i + 1];
    if (words[i].text.starts_with(flag + "=")) value = words[i].from(flag.size() + 1);
  }
  return value;
}

}  // namespace

std::optional<EngineVersion> dynamo_version(const json::object& container) {
  const Variables variables(container);
  const Word* stated = variables.find(kDynamoVersionVariable);
  return stated != nullptr && stated->is_known ? parse_engine_version(stated->text)
                                               : version_of_image(text_in(container, "image"));
}

bool dynamo_has(const json::object& container, Behavior behavior) {
  return has_behavior(EngineKind::kDynamo, dynamo_version(container), behavior);
}

bool dynamo_lacks(std::optional<EngineVersion> version, Behavior behavior) {
  return version && !has_behavior(EngineKind::kDynamo, version, behavior);
}

std::optional<Word> read_flag(const json::object& container,
                              std::initializer_list<std::string_view> flags) {
  Variables variables(container);
  const std::vector<Word> words = all_words(container, variables);
  for (const std::string_view flag : flags) {
    if (auto value = setting(words, std::string(flag), nullptr)) return value;
  }
  return std::nullopt;
}

bool RouterSettings::refuses_lora() const {
  if (!mode.is_known || mode.is("kv")) return false;
  return has_affinity || (!mode.is("round-robin") && !mode.is("random"));
}

std::string RouterSettings::text() const {
  return fmt::format("router mode {}{}", mode.text.substr(0, kModeTextMax),
                     has_affinity ? " with session affinity" : "");
}

RouterSettings read_router_settings(const json::object& frontend) {
  Variables variables(frontend);
  const std::vector<Word> words = all_words(frontend, variables);
  RouterSettings settings;
  // From 1.8, such a file decides how to route unless a mode is stated.
  if (setting(words, "--router-policy-config", variables.find("DYN_ROUTER_POLICY_CONFIG")) &&
      dynamo_version(frontend).value_or(kPolicyFileRoutes) >= kPolicyFileRoutes)
    settings.mode = Word::unknown();
  settings.mode =
      setting(words, "--router-mode", variables.find("DYN_ROUTER_MODE")).value_or(settings.mode);
  settings.has_affinity = setting(words, "--router-session-affinity-ttl-secs",
                                  variables.find("DYN_ROUTER_SESSION_AFFINITY_TTL_SECS"))
                              .has_value();
  return settings;
}

}  // namespace dynamod::engines
