#include "controllers/graph/generations/compatibility.h"

#include <algorithm>

#include <fmt/format.h>

#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/weights/weights_rollout.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::graph {
namespace {

// Holds one setting before and after the edit. A value is empty if no flag states it.
struct EditedSetting {
  std::string before;
  std::string after;

  [[nodiscard]] bool differs() const { return before != after; }
};

// A path may hold the same weights as a repository, so only two repositories surely differ.
bool is_repository(std::string_view model) {
  return std::ranges::count(model, '/') == 1 && !model.starts_with('/') && !model.starts_with('.');
}

}  // namespace

std::string Incompatibility::text() const {
  return fmt::format("its {} changes, so {}", setting,
                     effect == Effect::kIgnoresNewWorkers
                         ? "a frontend would ignore the new workers until the last old one is gone"
                         : "new workers must not decode requests that old ones have prefilled");
}

std::optional<Incompatibility> find_incompatibility(const kinds::Component& before,
                                                    const kinds::Component& after,
                                                    bool has_prefill) {
  using enum Incompatibility::Effect;
  const auto read = [&](std::initializer_list<std::string_view> flags) {
    const auto value_in_worker = [&](const kinds::Component& worker) {
      return engines::read_flag(kinds::main_container(worker.pod_template), flags)
          .value_or(engines::Word())
          .text;
    };
    return EditedSetting{value_in_worker(before), value_in_worker(after)};
  };
  if (has_prefill && managed_models(before) != managed_models(after))
    return {{kAnswersWrongly, fmt::format("annotation {}", weights::kAnnotation)}};
  const EditedSetting model = read({"--model", "--model-path"});
  // A frontend keeps the workers of differently named models apart.
  if (read({"--served-model-name", "--model", "--model-path"}).differs() && model.differs())
    return std::nullopt;
  const EditedSetting revision = read({"--revision"});
  const EditedSetting block_size = read({"--block-size", "--page-size", "--kv-block-size"});
  if (has_prefill) {
    if (model.differs()) {
      const bool is_sure = is_repository(model.before) && is_repository(model.after);
      return {{is_sure ? kAnswersWrongly : kMayPairWrongly, "model"}};
    }
    if (revision.differs()) return {{kMayPairWrongly, "revision"}};
    if (read({"--kv-cache-dtype"}).differs() || read({"--dtype"}).differs())
      return {{kMayPairWrongly, "KV cache's type"}};
    if (block_size.differs()) return {{kMayPairWrongly, "block size"}};
  }
  if (engines::dynamo_lacks(runtime_version(after), engines::Behavior::kRejectsOtherCards))
    return std::nullopt;
  if (block_size.differs()) return {{kIgnoresNewWorkers, "block size"}};
  if (read({"--max-model-len", "--context-length", "--max-seq-len"}).differs())
    return {{kIgnoresNewWorkers, "context length"}};
  if (model.differs()) return {{kIgnoresNewWorkers, "model"}};
  return std::nullopt;
}

}  // namespace dynamod::controllers::graph
