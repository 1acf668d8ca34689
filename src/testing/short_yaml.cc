// Flow style as long as it fits, else block style.
#include "testing/short_yaml.h"

#include "base/document/yaml.h"

namespace dynamod::testing {

namespace {

constexpr std::size_t kWidth = 110;

// Between braces and brackets, more characters have a meaning.
std::string scalar(const json::value& value) {
  std::string text = encode_yaml(value);
  text.pop_back();
  const bool quoted = text.starts_with('"') || text.starts_with('\'');
  const bool plain = text.find_first_of(",[]{}:\n") == std::string::npos;
  return quoted || plain || !value.is_string() ? text : encode_json(value);
}

std::string on_one_line(const json::value& value) {
  std::string inner;
  if (const json::object* object = value.if_object()) {
    for (const auto& [key, member] : *object) {
      if (!inner.empty()) inner += ", ";
      inner += scalar(json::string(key)) + ": " + on_one_line(member);
    }
    return "{" + inner + "}";
  }
  if (const json::array* array = value.if_array()) {
    for (const json::value& element : *array) {
      if (!inner.empty()) inner += ", ";
      inner += on_one_line(element);
    }
    return "[" + inner + "]";
  }
  return scalar(value);
}

// The cursor stands at column `indent`, or behind a key when `after_key`.
void write(std::string& out, const json::value& value, std::size_t indent, bool after_key) {
  const std::string line = on_one_line(value);
  const bool is_list = value.is_array();
  if (indent + line.size() <= kWidth || !value.is_structured()) {
    out.append(after_key ? " " : "").append(line).append("\n");
    return;
  }
  if (after_key) out += '\n';
  const std::size_t column = after_key && is_list ? indent - 2 : indent;
  bool first = !after_key;
  const auto begin_line = [&] {
    if (!first) out.append(column, ' ');
    first = false;
  };
  if (is_list) {
    for (const json::value& element : value.get_array()) {
      begin_line();
      out += "- ";
      write(out, element, column + 2, false);
    }
    return;
  }
  for (const auto& [key, member] : value.get_object()) {
    begin_line();
    out += scalar(json::string(key)) + ":";
    write(out, member, column + 2, true);
  }
}

}  // namespace

std::string short_yaml(const json::value& value) {
  std::string out;
  write(out, value, 0, false);
  return out;
}

}  // namespace dynamod::testing
