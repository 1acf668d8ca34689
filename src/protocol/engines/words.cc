// Builds words from literals and references.
#include "protocol/engines/words.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"

namespace dynamod::engines {

void Word::append(std::string_view literal) {
  if (literal.empty()) return;
  origin = {};
  if (is_known) text += literal;
}

void Word::append(const Word& value) {
  if (!is_known) {
    origin = {};
    return;
  }
  origin = value.origin;
  origin.offset += text.size();
  text += value.text;
  is_known = value.is_known;
}

Word Word::from(std::size_t offset) const {
  Word rest{.text = text.substr(offset), .is_known = is_known};
  if (origin.offset < offset) return rest;
  rest.origin = origin;
  rest.origin.offset -= offset;
  return rest;
}

std::optional<std::int64_t> Word::number() const {
  std::string_view written = trimmed(text);
  if (written.starts_with('+')) written.remove_prefix(1);
  if (!is_known || written.empty() || !is_digit(written.front()) || !is_digit(written.back()) ||
      written.contains("__"))
    return std::nullopt;
  std::string digits(written);
  std::erase(digits, '_');
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return value;
}

Variables::Variables(const json::object& container)
    : has_unlisted_(!array_in(container, "envFrom").empty()) {
  for (const json::value& entry : array_in(container, "env")) {
    const json::object* variable = entry.if_object();
    if (variable == nullptr) continue;
    const std::string_view name = text_in(*variable, "name");
    Word value = object_in(*variable, "valueFrom").empty() ? expand(text_in(*variable, "value"))
                                                           : Word::unknown();
    // A variable that only repeats another one keeps that one's origin, such as a Secret.
    if (!value.comes_from(Origin::Kind::kVariable))
      value.origin = {.kind = Origin::Kind::kVariable, .name = std::string(name)};
    assign(name, std::move(value));
  }
}

const Word* Variables::find(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? nullptr : &found->second;
}

Word Variables::substitute(std::string_view name) {
  const Word* value = find(name);
  if (value == nullptr) {
    return {.is_known = false,
            .origin = {.kind = Origin::Kind::kVariable, .name = std::string(name)}};
  }
  substituted_bytes_ += value->text.size() + value->origin.name.size();
  return substituted_bytes_ > kSubstitutedBytesMax ? Word::unknown() : *value;
}

Word Variables::expand(std::string_view text) {
  Word word;
  const std::size_t last_close = text.rfind(')');
  for (std::size_t at = 0; at < text.size();) {
    const std::string_view rest = text.substr(at);
    if (rest.starts_with("$$")) {
      word.append("$");
      at += 2;
    } else if (rest.starts_with("$(") && last_close != std::string_view::npos && last_close > at) {
      const std::string_view name = rest.substr(2, rest.find(')') - 2);
      // The kubelet leaves an undefined reference as it is, but it also defines variables itself.
      word.append(has_unlisted_ || find(name) != nullptr ? substitute(name) : Word::unknown());
      at += name.size() + 3;
    } else {
      const std::string_view literal = rest.substr(0, rest.find('$', 1));
      word.append(literal);
      at += literal.size();
    }
  }
  return word;
}

void Variables::assign(std::string_view name, Word value) {
  values_.insert_or_assign(std::string(name), std::move(value));
}

}  // namespace dynamod::engines
