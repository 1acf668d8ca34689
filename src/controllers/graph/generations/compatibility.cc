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

EditedSetting read_setting(const json::object& before, const json::object& after,
                           std::initializer_list<std::string_view> flags) {
  const auto value_in = [&](const json::object& main) {
    return engines::read_flag(main, flags).value_or(engines::Word()).text;
  };
  return {value_in(before), value_in(after)};
}

EditedSetting read_block_size(const json::object& before, const json::object& after) {
  return read_setting(before, after, {"--block-size", "--page-size", "--kv-block-size"});
}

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
  const json::object& old_main = kinds::main_container(before.pod_template);
  const json::object& new_main = kinds::main_container(after.pod_template);
  const auto read = [&](std::initializer_list<std::string_view> flags) {
    return read_setting(old_main, new_main, flags);
  };
  if (has_prefill && managed_models(before) != managed_models(after))
    return {{kAnswersWrongly, fmt::format("annotation {}", weights::kAnnotation)}};
  const EditedSetting model = read({"--model", "--model-path"});
  // A frontend keeps the workers of differently named models apart.
  if (read({"--served-model-name", "--model", "--model-path"}).differs() && model.differs())
    return std::nullopt;
  const EditedSetting revision = read({"--revision"});
  if (has_prefill) {
    if (model.differs()) {
      const bool is_sure = is_repository(model.before) && is_repository(model.after);
      return {{is_sure ? kAnswersWrongly : kMayPairWrongly, "model"}};
    }
    if (revision.differs()) return {{kMayPairWrongly, "revision"}};
    if (read({"--kv-cache-dtype"}).differs() || read({"--dtype"}).differs())
      return {{kMayPairWrongly, "KV cache's type"}};
    if (read_block_size(old_main, new_main).differs()) return {{kMayPairWrongly, "block size"}};
  }
  if (engines::dynamo_lacks(runtime_version(after), engines::Behavior::kRejectsOtherCards))
    return std::nullopt;
  if (const std::string_view setting = differing_card_setting(old_main, new_main); !setting.empty())
    return {{kIgnoresNewWorkers, std::string(setting)}};
  if (read({"--custom-jinja-template"}).differs()) return {{kIgnoresNewWorkers, "chat template"}};
  return std::nullopt;
}

std::optional<Incompatibility> incompatibility_of_edit(
    const kinds::Component& before, const kinds::Component& after,
    std::span<const kinds::Component> components) {
  return find_incompatibility(before, after, std::ranges::any_of(components, has_prefill_role));
}

std::string_view differing_card_setting(const json::object& before, const json::object& after) {
  if (read_block_size(before, after).differs()) return "block size";
  if (read_setting(before, after, {"--max-model-len", "--context-length", "--max-seq-len"})
          .differs())
    return "context length";
  return read_setting(before, after, {"--model", "--model-path"}).differs() ? "model" : "";
}

}  // namespace dynamod::controllers::graph
