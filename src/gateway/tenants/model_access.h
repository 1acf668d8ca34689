// Decides which models a tenant may use, by their names and labels. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kube/selector.h"

namespace dynamod::gateway {

// A model is allowed if any of the three matches it.
struct ModelAccess {
  std::set<std::string, std::less<>> names = {};
  std::vector<std::string> patterns = {};  // `*` stands for any text
  // It matches the labels of DynamoModels, so it never allows a base model.
  std::optional<kube::LabelSelector> selector = std::nullopt;

  [[nodiscard]] static ModelAccess everything() { return {.patterns = {"*"}}; }

  // Adds `text` as a pattern if it contains `*`, and otherwise as a name.
  void add(std::string_view text);

  // Checks only the names and patterns. Pass a base model's own name, not an alias.
  [[nodiscard]] bool allows_base(std::string_view name) const;
  // Checks the names, the patterns and the selector. `labels` must come from labels_text().
  [[nodiscard]] bool allows_adapter(std::string_view name, std::string_view labels) const;
  // Works like allows_adapter(), for an adapter that may stand for any other whose name starts with
  // the same `reach` bytes. If that is the whole name, it stands only for itself.
  [[nodiscard]] bool allows_reach(std::string_view name, std::string_view labels,
                                  std::size_t reach) const;

  friend bool operator==(const ModelAccess&, const ModelAccess&) = default;
};

// What a tenant may publish. It may also use the models that it has published.
struct PublishRights {
  ModelAccess models = {};
  std::vector<std::string> from = {};  // absolute paths and URI prefixes
  std::uint32_t models_max = 0;        // 0 means that the gateway's limit applies.

  friend bool operator==(const PublishRights&, const PublishRights&) = default;
};

// Encodes valid labels as "a=1,b=2,", so that models with the same labels can share one string.
[[nodiscard]] std::string labels_text(const kube::Labels& labels);

}  // namespace dynamod::gateway
