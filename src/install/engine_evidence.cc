// Looks at the program first, and at the image only if that says nothing.
#include "install/engine_evidence.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>

#include "base/document/json_fields.h"
#include "base/document/json_order.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "install/workload_layout.h"
#include "kinds/worker/container_reading.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/cpu_lora.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::install {

namespace {

namespace graph = controllers::graph;
using Names = std::initializer_list<std::string_view>;

bool is_one_of(std::string_view word, Names names) {
  return std::ranges::find(names, word) != names.end();
}

bool contains_one_of(std::string_view word, Names parts) {
  return std::ranges::any_of(parts, [word](std::string_view part) { return word.contains(part); });
}

std::string_view last_component(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

bool is_interpreter(std::string_view word) {
  const std::string_view name = last_component(word);
  return name.starts_with("python") || is_one_of(name, {"sh", "bash", "env", "exec", "tini"});
}

bool names_other_role(std::string_view name) {
  return contains_one_of(name, {"router", "gateway", "exporter", "operator", "controller", "bench",
                                "run_batch", "lmcache_server", "lmcache.", "mooncake", "mini_lb",
                                "dynamo.frontend", "dynamo.planner"});
}

bool is_tool(std::string_view name) {
  return is_one_of(name, {"sleep", "tail", "ray", "lmcache", "hf", "huggingface-cli", "jupyter"});
}

// Whether the first argument goes to the image's entrypoint, and is no program itself.
bool uses_entrypoint(const json::object& container) {
  if (!array_in(container, "command").empty()) return false;
  const std::vector<std::string> words = graph::words_of(container);
  if (words.empty()) return true;
  const std::string& first = words.front();
  return !is_interpreter(first) && !is_tool(first) && !first.ends_with(".sh") &&
         !first.ends_with(".py") && !first.starts_with("lmcache_");
}

// A shell may start the engine after another program.
bool has_several_commands(const json::object& container) {
  return std::ranges::any_of(Names{"command", "args"}, [&container](std::string_view list) {
    return std::ranges::any_of(texts_in(container, list), [](const std::string& text) {
      return text.find_first_of(";&\n") < text.find_last_not_of(" \n;");
    });
  });
}

bool has_accelerator(const json::object& container) {
  return std::ranges::any_of(object_at(container, "resources.limits"), [](const auto& limit) {
    return limit.key().contains('/');  // an extended resource, such as nvidia.com/gpu
  });
}

bool runs_other_program(const json::object& container, const engines::CommandLine& line) {
  const std::vector<std::string> words = graph::words_of(container);
  if (line.launcher == engines::Launcher::kServe) return false;
  if (line.launcher != engines::Launcher::kUnnamed) {
    const auto is_module = [](const std::string& word) {
      return word.starts_with("vllm.") || word.starts_with("sglang.") ||
             word.starts_with("dynamo.");
    };
    const auto module = std::ranges::find_if(words, is_module);
    return module != words.end() && names_other_role(*module);
  }
  if (uses_entrypoint(container)) {
    if (has_accelerator(container) && line.options.has(engines::Option::kModel)) return false;
    const std::string_view image = last_component(text_in(container, "image"));
    return names_other_role(image.substr(0, image.find(':')));
  }
  const auto program = std::ranges::find_if(words, [](const std::string& word) {
    return !is_interpreter(word) && !word.starts_with('-');
  });
  if (program == words.end() || has_several_commands(container)) return false;
  const std::string_view name = last_component(*program);
  if (name == "vllm" && program + 1 != words.end())
    return is_one_of(*(program + 1), {"bench", "chat", "complete", "run-batch", "collect-env"});
  return is_tool(name) || (names_other_role(name) && !name.ends_with(".sh"));
}

// The reader takes the first argument of an entrypoint for the model, which may be a program.
const engines::OptionValue* model_option(const json::object& container,
                                         const engines::CommandLine& line) {
  const engines::OptionValue* model = line.options.find(engines::Option::kModel);
  if (model == nullptr || model->position != 0) return model;
  return uses_entrypoint(container) && !model->word.is("serve") ? model : nullptr;
}

// vLLM takes a list, of which the reader keeps the first element.
std::vector<std::string> served_names(const json::object& container,
                                      const engines::CommandLine& line) {
  const engines::OptionValue* first = line.options.find(engines::Option::kServedName);
  if (first == nullptr || !first->word.is_known) return {};
  std::vector<std::string> names{first->word.text};
  if (line.form != engines::CommandForm::kDirect) return names;
  std::vector<std::string> words = texts_in(container, "command");
  for (const std::string& word : texts_in(container, "args")) words.push_back(word);
  for (std::size_t i = first->position + 1; i < words.size() && !words[i].starts_with('-'); ++i)
    names.push_back(words[i]);
  return names;
}

std::string engine_warning(const json::object& container) {
  const auto is_grpc = [](const std::string& word) {
    return is_one_of(word, {"vllm.entrypoints.grpc_server", "--grpc", "--grpc-mode"});
  };
  if (std::ranges::any_of(graph::words_of(container), is_grpc)) {
    return "its engine serves gRPC, and the agent loads adapters through HTTP, so the pod will not "
           "become ready: start the engine's HTTP server instead";
  }
  return has_accelerator(container) ? "" : engines::cpu_image_warning(text_in(container, "image"));
}

Evidence evidence_of(const json::object& container, const engines::CommandLine& line,
                     std::string_view stated_engine) {
  const bool is_named = graph::runs_plain_engine(container) || graph::runs_dynamo(container);
  if (!is_named && stated_engine.empty()) return Evidence::kNone;
  if (runs_other_program(container, line)) return Evidence::kOtherProgram;
  const engines::OptionValue* model = model_option(container, line);
  const bool has_model_flag = model != nullptr && model->position != 0;
  if (line.launcher != engines::Launcher::kUnnamed || has_model_flag ||
      (is_named && uses_entrypoint(container)))
    return Evidence::kEngine;
  return is_named || has_accelerator(container) ? Evidence::kLikely : Evidence::kAssumed;
}

}  // namespace

EngineFacts read_engine_facts(const json::object& container, std::string_view stated_engine) {
  const engines::CommandLine line = kinds::read_engine_line(container, stated_engine);
  const engines::OptionValue* model = model_option(container, line);
  return {.evidence = evidence_of(container, line, stated_engine),
          .model = model != nullptr && model->word.is_known ? model->word.text : "",
          .served_names = served_names(container, line),
          .startup_conflict = engines::startup_conflict(line),
          .warning = engine_warning(container)};
}

std::string model_source(const json::object& workload, const json::object& container,
                         std::string_view path) {
  const json::object* mount = nullptr;
  for (const json::value& entry : array_in(container, "volumeMounts")) {
    const std::string_view place = text_in(graph::fields_of(entry), "mountPath");
    if ((std::string(path) + "/")
            .starts_with(place.ends_with('/') ? std::string(place) : std::string(place) + "/") &&
        (mount == nullptr || place.size() > text_in(*mount, "mountPath").size()))
      mount = &graph::fields_of(entry);
  }
  if (mount == nullptr) return "";
  const json::object& pod = object_in(pod_template_of(workload), "spec");
  const json::object* volume = graph::named(array_in(pod, "volumes"), text_in(*mount, "name"));
  // Without a volume it is a StatefulSet's own claim.
  if (volume == nullptr) return std::string(text_at(workload, "metadata.name"));
  json::object source = *volume;
  source["name"] = text_in(*mount, "subPath");
  if (source.contains("emptyDir")) {
    for (const json::value& downloader : array_in(pod, "initContainers")) {
      for (const std::string& word : graph::words_of(graph::fields_of(downloader)))
        make_array(source, "filledBy").emplace_back(word);
    }
  }
  return encode_json(in_key_order(source));
}

}  // namespace dynamod::install
