#include "gateway/catalogue/catalogue.h"

#include <algorithm>
#include <compare>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/edit_distance.h"

namespace dynamod::gateway {

namespace {

constexpr int kNeighboursPerSide = 4;
// Names that differ over more bytes than this are not compared, which bounds the cost.
constexpr std::size_t kDifferingBytesMax = 32;
constexpr std::size_t kTyposMax = 3;

std::strong_ordering compare_suffixes(std::string_view a, std::string_view b) {
  const auto fold = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : int{c}; };
  return std::lexicographical_compare_three_way(
      a.rbegin(), a.rend(), b.rbegin(), b.rend(),
      [fold](char x, char y) { return fold(x) <=> fold(y); });
}

template <class Index>
void add_neighbours(const Index& index, std::string_view name, std::vector<std::string>& names) {
  auto entry = index.lower_bound(name);
  int count = kNeighboursPerSide;
  for (; count < 2 * kNeighboursPerSide && entry != index.begin(); ++count) --entry;
  for (; count > 0 && entry != index.end(); --count, ++entry) {
    if ((*entry)->is_accepted) names.push_back((*entry)->name);
  }
}

std::optional<std::size_t> typos_between(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty() && a.front() == b.front()) {
    a.remove_prefix(1);
    b.remove_prefix(1);
  }
  while (!a.empty() && !b.empty() && a.back() == b.back()) {
    a.remove_suffix(1);
    b.remove_suffix(1);
  }
  if (std::max(a.size(), b.size()) > kDifferingBytesMax) return std::nullopt;
  return edit_distance(a, b);
}

// "support" for "acme/support", or the reverse.
bool differs_by_owner(std::string_view a, std::string_view b) {
  if (a.size() < b.size()) std::swap(a, b);
  return a.size() > b.size() && a.ends_with(b) && a[a.size() - b.size() - 1] == '/';
}

}  // namespace

bool Catalogue::ByName::operator()(const ModelPtr& a, const ModelPtr& b) const {
  return std::tie(a->name, a->is_from_folder, b->is_accepted, a->created, a->object) <
         std::tie(b->name, b->is_from_folder, a->is_accepted, b->created, b->object);
}

bool Catalogue::BySuffix::operator()(const Model* a, const Model* b) const {
  const std::strong_ordering order = compare_suffixes(a->name, b->name);
  return std::is_eq(order) ? a->object < b->object : std::is_lt(order);
}

bool Catalogue::BySuffix::operator()(const Model* a, std::string_view b) const {
  return std::is_lt(compare_suffixes(a->name, b));
}

void Catalogue::replace(const ModelPtr& before, ModelPtr now) {
  if (const auto known = before ? by_name_.find(before) : by_name_.end(); known != by_name_.end()) {
    const Model& old = **known;
    if (now && now->is_on_demand && now->uri.empty() && !old.uri.empty() &&
        now->version.uid == old.version.uid && now->version.source == old.version.source) {
      Model with_uri = *now;
      with_uri.uri = old.uri;
      now = std::make_shared<const Model>(std::move(with_uri));
    }
    if (old.is_accepted) by_suffix_.erase(&old);
    if (const auto own = by_publisher_.find(old.publisher.view()); own != by_publisher_.end()) {
      own->second.erase(*known);
      if (own->second.empty()) by_publisher_.erase(own);
    }
    from_folders_.erase(*known);
    by_name_.erase(known);
  }
  if (!now) return;
  const auto [added, is_new] = by_name_.insert(std::move(now));
  DYN_ASSERT(is_new);
  if ((*added)->is_accepted) by_suffix_.insert(added->get());
  if ((*added)->is_from_folder) from_folders_.insert(*added);
  if (!(*added)->publisher.empty()) by_publisher_[(*added)->publisher.str()].insert(*added);
}

std::vector<ModelPtr> Catalogue::published(std::string_view publisher) const {
  std::vector<ModelPtr> models;
  for (const auto& [name, own] : by_publisher_) {
    if (publisher.empty() || name == publisher) models.insert(models.end(), own.begin(), own.end());
  }
  return models;
}

ModelPtr Catalogue::find(std::string_view name) const {
  const auto found = by_name_.lower_bound(name);
  return found != by_name_.end() && (*found)->name == name ? *found : nullptr;
}

ModelPtr Catalogue::find_loaded_rival(const Model& model) const {
  for (auto entry = by_name_.lower_bound(std::string_view(model.name));
       entry != by_name_.end() && (*entry)->name == model.name && (*entry)->is_accepted; ++entry) {
    if ((*entry)->base != model.base && (*entry)->has_ready_endpoint) return *entry;
  }
  return nullptr;
}

std::vector<ModelPtr> Catalogue::page(std::string_view after, std::size_t count) const {
  std::vector<ModelPtr> models;
  for (auto entry = by_name_.upper_bound(after); entry != by_name_.end() && models.size() < count;
       ++entry) {
    const bool is_shadowed = !models.empty() && models.back()->name == (*entry)->name;
    if ((*entry)->is_accepted && !is_shadowed) models.push_back(*entry);
  }
  return models;
}

std::vector<std::string> Catalogue::neighbours(std::string_view name) const {
  std::vector<std::string> names;
  add_neighbours(by_name_, name, names);
  add_neighbours(by_suffix_, name, names);
  return names;
}

std::optional<std::string> near_match(std::string_view name,
                                      std::span<const std::string> candidates) {
  const std::string wanted = lower(name);
  std::size_t fewest = std::min(kTyposMax, name.size() / 3) + 1;
  std::optional<std::string> best;
  for (const std::string& candidate : candidates) {
    const std::string folded = lower(candidate);
    const std::optional<std::size_t> typos =
        differs_by_owner(wanted, folded) ? 0 : typos_between(wanted, folded);
    if (!typos || *typos >= fewest) continue;
    fewest = *typos;
    best = candidate;
  }
  return best;
}

}  // namespace dynamod::gateway
