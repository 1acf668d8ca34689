#include "kinds/worker/container_reading.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>

#include "base/document/json_fields.h"
#include "kinds/names.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/shell_words.h"

namespace dynamod::kinds {

namespace {

using engines::EngineKind;
using engines::EngineTraits;

constexpr std::string_view kEngineVariable = "DYNAMOD_ENGINE";
constexpr auto kBackendModules =
    std::to_array<std::string_view>({"dynamo.vllm", "dynamo.sglang", "dynamo.trtllm"});

std::string_view backend_of_module(std::string_view module) {
  return module.substr(module.find('.') + 1);
}

void append_words(std::span<const std::string> texts, std::vector<std::string>& words) {
  constexpr std::string_view kSeparators = " \n\t'\";";
  for (const std::string& text : texts) {
    for (std::size_t at = text.find_first_not_of(kSeparators); at != std::string::npos;) {
      const std::size_t end = text.find_first_of(kSeparators, at);
      words.push_back(text.substr(at, end - at));
      at = text.find_first_not_of(kSeparators, end);
    }
  }
}

// Returns the engine that the image is named after, or else `framework`, or else null.
const EngineTraits* assumed_engine(const json::object& container, std::string_view framework) {
  const std::string_view image = text_in(container, "image");
  const std::string_view repository = image.substr(image.rfind('/') + 1);
  for (const EngineTraits& engine : engines::all_engines()) {
    if (engine.is_standalone && repository.contains(engine.name)) return &engine;
  }
  const EngineTraits* named = engines::find_engine(framework);
  return named != nullptr && named->is_standalone ? named : nullptr;
}

bool calls_agent(std::span<const engines::Word> words) {
  if (words.empty() || words.front().is("echo") || words.front().is("printf")) return false;
  const auto is_call = [](const engines::Word& program, const engines::Word& command) {
    return program.text.contains("dynamod") && command.is("agent");
  };
  return std::ranges::adjacent_find(words, is_call) != words.end();
}

bool has_own_variable(const json::object& container) {
  return std::ranges::any_of(array_in(container, "env"), [](const json::value& variable) {
    return variable.is_object() && text_in(variable.get_object(), "name").starts_with("DYNAMOD_");
  });
}

// A shell's text is parsed, because its messages and comments may speak of the agent.
bool runs_agent_command(const json::object& container) {
  engines::Variables variables(container);
  std::vector<engines::Word> words;
  for (const std::string_view list : {"command", "args"}) {
    for (const std::string& text : texts_in(container, list)) {
      words.push_back({.text = text});
      if (!text.contains("agent")) continue;
      for (const auto& command : engines::split_shell_script(text, {}, variables)) {
        if (calls_agent(command.words)) return true;
      }
    }
  }
  if (!array_in(container, "command").empty() || words.empty() || !words.front().is("agent"))
    return calls_agent(words);
  const std::string_view image = text_in(container, "image");
  return image.substr(image.rfind('/') + 1).contains("dynamod") || has_own_variable(container);
}

}  // namespace

json::object container_fields(const kube::Container& container) {
  json::array env;
  for (const kube::EnvVar& variable : container.env) {
    json::object fields{{"name", variable.name.str()}};
    // An empty value may come from a valueFrom, which kube::EnvVar does not keep.
    if (variable.value.empty()) fields["valueFrom"] = json::object{{"unknown", true}};
    if (!variable.value.empty()) fields["value"] = variable.value.str();
    env.push_back(std::move(fields));
  }
  return {{"image", container.image},
          {"env", std::move(env)},
          {"command", json::array(container.command.begin(), container.command.end())},
          {"args", json::array(container.args.begin(), container.args.end())}};
}

std::vector<std::string> words_of(const json::object& container) {
  std::vector<std::string> words;
  append_words(texts_in(container, "command"), words);
  append_words(texts_in(container, "args"), words);
  return words;
}

bool mentions(const kube::Container& container, std::string_view text) {
  const auto has_text = [&](const std::string& word) { return word.contains(text); };
  return std::ranges::any_of(container.command, has_text) ||
         std::ranges::any_of(container.args, has_text);
}

bool is_agent(const kube::Container& container) {
  if (container.name == kAgentContainer) return true;
  if (container.command.empty() && !container.args.empty() && container.args.front() == "agent")
    return true;
  // Controllers ask this of every pod, so most containers are settled without a conversion.
  return mentions(container, "agent") && is_agent_container(container_fields(container));
}

bool is_agent_container(const json::object& container) {
  return is_agent_by_name_or_flag(container) || runs_agent_command(container);
}

bool is_agent_by_name_or_flag(const json::object& container) {
  if (text_in(container, "name") == kAgentContainer) return true;
  const std::vector<std::string> words = words_of(container);
  return std::ranges::any_of(
      std::ranges::find(words, "agent"), words.end(),
      [](const std::string& word) { return word == "--engine" || word.starts_with("--engine="); });
}

const EngineTraits* driven_engine(const json::object& agent) {
  const engines::Word name = engines::read_flag(agent, {"--engine"})
                                 .value_or(engines::Variables(agent).substitute(kEngineVariable));
  return name.is_known ? engines::find_engine(name.text) : nullptr;
}

const EngineTraits* program_of(const json::object& container, std::string_view framework) {
  const engines::CommandLine line = engines::read_command_line(container, EngineKind::kVllm);
  if (line.launcher == engines::Launcher::kDynamo) return &engines::traits_of(EngineKind::kDynamo);
  if (line.launcher != engines::Launcher::kUnnamed) return &engines::traits_of(line.engine);
  for (const std::string& word : words_of(container)) {
    if (word.starts_with("--")) break;
    const std::string program = word.substr(word.rfind('/') + 1);
    const EngineTraits* engine = engines::find_engine(program.substr(0, program.find('.')));
    if (engine != nullptr && engine->kind != EngineKind::kMock) return engine;
  }
  return assumed_engine(container, framework);
}

bool runs_plain_engine(const json::object& container) {
  const EngineTraits* engine = program_of(container, "");
  return engine != nullptr && engine->is_standalone;
}

bool runs_dynamo(const json::object& container) {
  return program_of(container, "") == &engines::traits_of(EngineKind::kDynamo);
}

std::optional<EngineKind> engine_of(const json::object& container, std::string_view framework) {
  const engines::CommandLine line = engines::read_command_line(container, EngineKind::kVllm);
  if (line.launcher != engines::Launcher::kUnnamed) return line.engine;
  const EngineTraits* engine = program_of(container, framework);
  if (engine == nullptr || !engine->is_standalone || is_agent_container(container))
    return std::nullopt;
  return engine->kind;
}

engines::CommandLine read_engine_line(const json::object& container, std::string_view framework) {
  // Dynamo's other programs have no engine, but may take the options of their image's.
  const EngineTraits* assumed = assumed_engine(container, framework);
  const EngineKind otherwise = assumed == nullptr ? EngineKind::kVllm : assumed->kind;
  return engines::read_command_line(container, engine_of(container, framework).value_or(otherwise));
}

std::string_view started_backend(const json::object& container) {
  const std::vector<std::string> words = words_of(container);
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i - 1] != "-m") continue;
    for (const std::string_view module : kBackendModules) {
      // A submodule, such as dynamo.vllm.omni, runs the same backend.
      if ((words[i] + '.').starts_with(std::string(module) + '.')) return backend_of_module(module);
    }
  }
  return "";
}

std::string_view mentioned_backend(const kube::Container& container) {
  for (const std::string_view module : kBackendModules) {
    if (mentions(container, module)) return backend_of_module(module);
  }
  return "";
}

}  // namespace dynamod::kinds
