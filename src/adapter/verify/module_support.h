// Applies the table of engines to an adapter's modules: which of them the engine skips or refuses
// because of their names. Pure.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/architectures.h"
#include "adapter/verify/findings.h"
#include "adapter/verify/tensor_names.h"
#include "protocol/engines/adapter_modules.h"

namespace dynamod::adapter {

// The arguments outlive the object. `model` is null if the base model is not known.
class ModuleSupport {
 public:
  ModuleSupport(const SortedTensors& tensors, const Architecture* model,
                const AdapterConfig& config, Findings& findings);

  // Returns false if the engine is known to skip or refuse the module. Each module that a rule
  // covers is counted for the reports below, even if it is admitted because the rule is uncertain
  // or the module applies only to the prompt.
  [[nodiscard]] bool admit(std::string_view path);

  // Each adds at most one finding per rule. Skipped modules cause a note, or a refusal if the
  // number of `applied` modules is 0.
  void report_refusals();
  void report_skips(std::size_t applied);

 private:
  struct Hits {
    std::size_t count = 0;
    std::set<std::string> names;
  };

  [[nodiscard]] const engines::ModuleRule* rule_for(std::string_view path) const;
  [[nodiscard]] bool has_all(std::string_view parent, std::string_view names) const;
  [[nodiscard]] engines::Handling handling_of(const engines::ModuleRule& rule) const;
  [[nodiscard]] bool is_certain(const engines::ModuleRule& rule) const;
  [[nodiscard]] std::string describe(const engines::ModuleRule& rule, const Hits& hits) const;

  const SortedTensors& tensors_;
  const Architecture* model_;
  const AdapterConfig& config_;
  Findings& findings_;
  std::vector<const engines::ModuleRule*> rules_;
  std::vector<std::string_view> targets_;
  std::set<std::string_view> listed_targets_;
  std::vector<std::pair<const engines::ModuleRule*, Hits>> hits_;
};

[[nodiscard]] engines::ModelTypes types_of(const Architecture* model);

}  // namespace dynamod::adapter
