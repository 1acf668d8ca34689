// Which models a tenant may use. Pure.
#pragma once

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
  std::vector<std::string> patterns = {};                      // `*` stands for any text
  std::optional<kube::LabelSelector> selector = std::nullopt;  // of DynamoModels

  [[nodiscard]] static ModelAccess everything() { return {.patterns = {"*"}}; }

  // A name, or a pattern if it has a star.
  void add(std::string_view text);

  // `name` is the base model's own, not an alias.
  [[nodiscard]] bool allows_base(std::string_view name) const;
  // `labels` is from labels_text().
  [[nodiscard]] bool allows_adapter(std::string_view name, std::string_view labels) const;

  friend bool operator==(const ModelAccess&, const ModelAccess&) = default;
};

// What a tenant may publish. It may also use the models that it has published.
struct PublishRights {
  ModelAccess models = {};
  std::vector<std::string> from = {};  // absolute paths and URI prefixes
  std::uint32_t models_max = 0;        // 0: the gateway's limit

  friend bool operator==(const PublishRights&, const PublishRights&) = default;
};

// A compact form of valid labels, which models that are labelled alike can share.
[[nodiscard]] std::string labels_text(const kube::Labels& labels);

}  // namespace dynamod::gateway
