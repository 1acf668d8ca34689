// Indexes a gateway's adapters by the names that clients use. It takes no lock: Router guards it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/catalogue/model.h"

namespace dynamod::gateway {

using ModelPtr = std::shared_ptr<const Model>;

// Several models may have one name, on different base models. One from a folder loses. Otherwise an
// accepted one wins, then the oldest, then the one with the smaller object name, so all gateways
// agree. Lookups and changes are logarithmic in the number of models.
class Catalogue {
 public:
  // Replaces `before` with `now`, either of which may be null. While the spec of an OnDemand model
  // is ahead of its status, the model keeps the URI of the accepted version.
  void replace(const ModelPtr& before, ModelPtr now);

  // Returns null for an unknown name.
  [[nodiscard]] ModelPtr find(std::string_view name) const;
  // Returns an accepted model of the same name that is loaded on another base model, or null.
  [[nodiscard]] ModelPtr find_loaded_rival(const Model& model) const;
  // Returns up to `count` served models whose names follow `after`, in order.
  [[nodiscard]] std::vector<ModelPtr> page(std::string_view after, std::size_t count) const;
  // Returns a few served names that share the longest prefix or suffix with `name`. A single typo
  // leaves one of the two intact.
  [[nodiscard]] std::vector<std::string> neighbours(std::string_view name) const;

  // Returns the models that `publisher` has published, or with "" all published models.
  [[nodiscard]] std::vector<ModelPtr> published(std::string_view publisher) const;

  [[nodiscard]] std::vector<ModelPtr> from_folders() const {
    return {from_folders_.begin(), from_folders_.end()};
  }

  [[nodiscard]] std::size_t count_from_folders() const { return from_folders_.size(); }

  [[nodiscard]] std::size_t accepted() const { return by_suffix_.size(); }

 private:
  struct ByName {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard's name
    bool operator()(const ModelPtr& a, const ModelPtr& b) const;

    bool operator()(const ModelPtr& a, std::string_view b) const { return a->name < b; }

    bool operator()(std::string_view a, const ModelPtr& b) const { return a < b->name; }
  };

  // Compares names from the last byte to the first, ignoring case.
  struct BySuffix {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard's name
    bool operator()(const Model* a, const Model* b) const;
    bool operator()(const Model* a, std::string_view b) const;
  };

  std::set<ModelPtr, ByName> by_name_;
  std::set<const Model*, BySuffix> by_suffix_;  // the accepted ones of by_name_
  std::map<std::string, std::set<ModelPtr>, std::less<>> by_publisher_;
  std::set<ModelPtr, ByName> from_folders_;
};

// Returns the candidate that is most like `name`, ignoring case, or nothing if none is close.
[[nodiscard]] std::optional<std::string> near_match(std::string_view name,
                                                    std::span<const std::string> candidates);

}  // namespace dynamod::gateway
