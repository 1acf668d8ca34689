// Differences, and putting them back part by part.
#include "kinds/conversion/conversion_stash.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "base/document/json_fields.h"

namespace dynamod::kinds {

namespace {

// The one list whose elements differ between the versions; all others are equal or replaced.
constexpr std::string_view kNamedList = "containers";

// Each try converts the object once. An edited object that was made by the other version needs a
// dozen; an annotation that somebody filled with junk must not cost more than a moment.
constexpr int kTriesMax = 256;

std::vector<std::string> names_in(const json::array& list) {
  std::vector<std::string> names;
  for (const json::value& value : list)
    names.emplace_back(value.is_object() ? text_in(value.get_object(), "name") : "");
  return names;
}

// Both name the same elements, each once.
bool have_same_names(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  const std::set<std::string> names(a.begin(), a.end());
  return a.size() == b.size() && names.size() == a.size() && !names.contains("") &&
         names == std::set<std::string>(b.begin(), b.end());
}

json::value list_difference(const json::array& from, const json::array& to) {
  const auto names = names_in(to);
  const auto names_before = names_in(from);
  if (!have_same_names(names_before, names)) return to;
  const bool moved = names_before != names;
  json::array out;
  for (const json::value& value : to) {
    const json::object& element = value.get_object();
    json::array before = from;
    json::object changed{{"name", text_in(element, "name")}};
    const auto difference =
        stash_difference(*find_named(before, text_in(element, "name")), element);
    for (const auto& [name, part] : difference) changed[name] = part;
    if (moved || changed.size() > 1) out.push_back(std::move(changed));
  }
  return out;
}

void merge(json::object& target, const json::object& stash);

void merge_list(json::array& target, const json::array& stash) {
  const std::size_t known = target.size();
  std::size_t found = 0;
  for (const json::value& value : stash) {
    const json::object* part = value.if_object();
    if (!part) continue;
    if (json::object* element = find_named(target, text_in(*part, "name"))) {
      ++found;
      merge(*element, *part);
    } else {
      target.push_back(value);
    }
  }
  if (found < known) return;
  // All are named, so their order is meant.
  json::array ordered;
  for (const std::string& name : names_in(stash))
    if (json::object* element = find_named(target, name)) ordered.push_back(*element);
  target = std::move(ordered);
}

void merge(json::object& target, const json::object& stash) {
  for (const auto& [name, part] : stash) {
    json::value* field = target.if_contains(name);
    if (part.is_null())
      target.stable_erase(name);
    else if (field && field->is_object() && part.is_object())
      merge(field->get_object(), part.get_object());
    else if (field && field->is_array() && part.is_array() && name == kNamedList)
      merge_list(field->get_array(), part.get_array());
    else
      target[name] = part;
  }
}

// Puts back one part after the other. What a version can say in two places is there twice for a
// moment: parts are added before others are removed.
class PartByPart {
 public:
  PartByPart(json::object& root, const Accept& accept) : root_(root), accept_(accept) {}

  void add(json::object& target, const json::object& stash) { visit(target, stash, Step::kAdd); }

  void remove(json::object& target, const json::object& stash) {
    visit(target, stash, Step::kRemove);
  }

 private:
  enum class Step : std::uint8_t { kAdd, kRemove };

  void visit(json::object& target, const json::object& stash, Step step) {
    for (const auto& [name, part] : stash) {
      json::value* field = target.if_contains(name);
      if (field && field->is_object() && part.is_object())
        visit(field->get_object(), part.get_object(), step);
      else if (field && field->is_array() && part.is_array() && name == kNamedList)
        visit_list(field->get_array(), part.get_array(), step);
      else if (part.is_null() == (step == Step::kRemove))
        try_part(target, name, part);
    }
  }

  void visit_list(json::array& target, const json::array& stash, Step step) {
    for (const json::value& value : stash) {
      const json::object* part = value.if_object();
      json::object* element = part ? find_named(target, text_in(*part, "name")) : nullptr;
      if (element) visit(*element, *part, step);
    }
  }

  void try_part(json::object& target, std::string_view name, const json::value& part) {
    if (++tries_ > kTriesMax) return;
    const json::value* field = target.if_contains(name);
    if (!field && part.is_null()) return;
    const json::value before = field ? *field : json::value();
    if (part.is_null())
      target.stable_erase(name);
    else
      target[name] = part;
    if (accept_(root_)) return;
    if (before.is_null())
      target.stable_erase(name);
    else
      target[name] = before;
  }

  json::object& root_;
  const Accept& accept_;
  int tries_ = 0;
};

}  // namespace

json::object* find_named(json::array& list, std::string_view name) {
  for (json::value& value : list)
    if (json::object* element = value.if_object(); element && text_in(*element, "name") == name)
      return element;
  return nullptr;
}

json::object stash_difference(const json::object& from, const json::object& to) {
  json::object stash;
  for (const auto& field : from)
    if (!to.contains(field.key())) stash[field.key()] = nullptr;
  for (const auto& [name, value] : to) {
    const json::value* before = from.if_contains(name);
    if (!before) {
      stash[name] = value;
    } else if (before->is_object() && value.is_object()) {
      json::object inner = stash_difference(before->get_object(), value.get_object());
      if (!inner.empty()) stash[name] = std::move(inner);
    } else if (!equal_json(*before, value)) {
      const bool named = name == kNamedList && before->is_array() && value.is_array();
      stash[name] = named ? list_difference(before->get_array(), value.get_array()) : value;
    }
  }
  return stash;
}

void restore_stash(json::object& object, const json::object& stash, const Accept& accept) {
  json::object whole = object;
  merge(whole, stash);
  if (accept(whole)) {
    object = std::move(whole);
    return;
  }
  PartByPart parts(object, accept);
  parts.add(object, stash);
  parts.remove(object, stash);
}

}  // namespace dynamod::kinds
