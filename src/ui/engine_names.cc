#include "ui/engine_names.h"

#include <string>
#include <vector>

#include "kinds/worker/dynamo_pod.h"
#include "kube/container.h"
#include "kube/pod.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/route_rules.h"
#include "protocol/engines/shell_words.h"

namespace dynamod::ui {

namespace {

// Returns 0 for a container that is no engine, and more for stronger evidence. A sidecar may have a
// --model flag, and the first argument of any entrypoint reads as a model.
int engine_evidence(const kube::Container& container, const engines::CommandLine& line) {
  if (line.launcher != engines::Launcher::kUnnamed) return 3;
  if (line.options.has(engines::Option::kServedName)) return 2;
  const bool has_engine_image = container.image.contains(engines::traits_of(line.engine).name);
  return has_engine_image && container.command.empty() ? 1 : 0;
}

std::vector<std::string> names_in_line(const engines::CommandLine& line) {
  const engines::OptionValue* option = line.options.find(engines::Option::kServedName);
  // A configuration file may set the served name.
  if (option == nullptr && line.is_complete()) option = line.options.find(engines::Option::kModel);
  if (option == nullptr || !option->word.is_known || option->word.text.empty()) return {};
  if (option->words.empty()) return {option->word.text};
  std::vector<std::string> names;
  for (const engines::Word& word : option->words) {
    if (word.is_known) names.push_back(word.text);
  }
  return names;
}

}  // namespace

std::vector<std::string> served_names_of(const kube::Pod& worker, engines::EngineKind engine) {
  std::vector<std::string> names;
  int best = 0;
  for (const kube::Container& container : worker.spec.containers) {
    const auto line = engines::read_command_line(kinds::container_fields(container), engine);
    const int evidence = engine_evidence(container, line);
    if (evidence <= best) continue;
    best = evidence;
    names = names_in_line(line);
  }
  return names;
}

std::string adapter_prefix_of(engines::EngineKind engine, const std::string& served_name) {
  if (engines::adapter_prefix(engine).empty()) return "";
  // SGLang splits at the first colon, and ignores what comes before it.
  return served_name.substr(0, served_name.find(':')) + ":";
}

}  // namespace dynamod::ui
