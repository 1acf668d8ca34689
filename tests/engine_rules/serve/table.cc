// Prints the model classes for which `serve` takes the older of its two releases of vLLM.
#include <span>
#include <string_view>

#include "base/document/json.h"
#include "local/serve/vllm_choice.h"
#include "print_table.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"

namespace dynamod::engines {
namespace {

base::json::value rules_of(EngineKind /*kind*/, EngineVersion /*version*/) {
  const std::span<const std::string_view> classes = serve::classes_of_older_vllm();
  return base::json::array(classes.begin(), classes.end());
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  return dynamod::engines::print_table(argc, argv, dynamod::engines::rules_of);
}
