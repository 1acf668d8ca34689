// Reads one machine and command from each line of JSON, and prints what the engine would get.
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include "adapter/verify/adapter_config.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"
#include "local/runtimes/catalog.h"
#include "local/up/engine_command.h"
#include "local/up/engine_facts.h"
#include "local/up/engine_start.h"
#include "local/up/gpus.h"

namespace dynamod::cli {
namespace {

std::uint64_t mebibytes_in(const json::object& question, const char* name) {
  return static_cast<std::uint64_t>(integer_in(question, name)) << 20U;
}

Result<json::object> planned_start(const json::object& question) {
  const Gpu gpu{.id = "0",
                .memory_bytes = mebibytes_in(question, "total"),
                .capability = static_cast<int>(integer_in(question, "capability")),
                .free_bytes = mebibytes_in(question, "free")};
  const bool is_newest = text_in(question, "version").starts_with(local::kServeVllmVersion);
  const EngineMachine machine{.device = local::Device::kCuda,
                              .runtime = is_newest ? local::kServeRuntime : local::kVllmRuntime,
                              .gpus = {gpu, gpu},
                              .free_shm_bytes = mebibytes_in(question, "shm")};
  const std::vector<std::string> words = texts_in(question, "words");
  const EngineCommand command = read_engine_command(words, {}, [&](const std::string& /*path*/) {
    return Result<std::string>(text_in(question, "config"));
  });
  TRY(const adapter::BaseModel base,
      adapter::parse_base_config(encode_json(object_in(question, "model"))));
  const EngineModel model = describe_engine_model(base, mebibytes_in(question, "weights"));
  TRY(const EngineStart start, plan_engine_start(machine, command, model));
  TRY(const std::vector<std::string> changed, add_engine_flags(words, {}, start.flags));
  json::object variables;
  for (const auto& [name, value] : start.variables) variables[name] = value;
  return json::object{{"words", json::array(changed.begin(), changed.end())},
                      {"variables", variables}};
}

std::string answer_to(const std::string& line) {
  const Result<json::object> start = planned_start(decode_json(line).value().as_object());
  return encode_json(start ? *start : json::object{{"refusal", start.error().message}});
}

}  // namespace
}  // namespace dynamod::cli

int main() {
  for (std::string line; std::getline(std::cin, line);)
    std::cout << dynamod::cli::answer_to(line) << '\n';
}
