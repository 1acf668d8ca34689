#include "adapter/verify/template_files.h"

#include <fmt/format.h>

#include "adapter/verify/python_json.h"
#include "base/document/json_fields.h"

namespace dynamod::adapter {

std::optional<ChatTemplate> template_in_file(std::string_view name, std::string_view text) {
  if (name == kTemplateFile) return parse_chat_template(text);
  if (!text.contains("chat_template")) return std::nullopt;
  const auto config = parse_python_object(text, kTemplateFileSizeMax);
  if (!config) return std::nullopt;
  // The value is a template, or a list of named ones.
  for (const json::value& entry : array_in(*config, "chat_template")) {
    if (string_at(entry, "name") == "default")
      return parse_chat_template(string_at(entry, "template"));
  }
  return parse_chat_template(text_in(*config, "chat_template"));
}

std::optional<ChatTemplate> read_chat_template(const Files& files, const std::string& directory) {
  constexpr std::string_view kProcessorFile = "chat_template.json";
  for (const std::string_view name : {kTemplateFile, kProcessorFile, kTokenizerConfigFile}) {
    const auto text = files.read(fmt::format("{}/{}", directory, name), kTemplateFileSizeMax);
    if (auto found = text ? template_in_file(name, *text) : std::nullopt) return found;
  }
  return std::nullopt;
}

}  // namespace dynamod::adapter
