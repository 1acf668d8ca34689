// Finds a template where transformers looks for it.
#include "adapter/chat_template.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "adapter/cache/disk.h"
#include "adapter/verify/python_json.h"
#include "base/document/json_fields.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

// A tokenizer_config.json that lists thousands of added tokens has about 1 MiB.
constexpr std::size_t kTemplateFileSizeMax = std::size_t{8} << 20;

// The value is a template, or a list of named ones.
std::string template_in_config(const std::string& path) {
  const auto config = parse_python_object(read_small(path, kTemplateFileSizeMax).value_or(""),
                                          kTemplateFileSizeMax);
  if (!config) return "";
  for (const json::value& entry : array_in(*config, "chat_template")) {
    if (string_at(entry, "name") == "default") return string_at(entry, "template");
  }
  return std::string(text_in(*config, "chat_template"));
}

// Returns "" if there is none. Line ends and surrounding space depend on the tool that saved it.
std::string read_chat_template(const std::string& directory) {
  std::string text =
      read_small(directory + "/chat_template.jinja", kTemplateFileSizeMax).value_or("");
  if (text.empty()) text = template_in_config(directory + "/chat_template.json");
  if (text.empty()) text = template_in_config(directory + "/tokenizer_config.json");
  std::erase(text, '\r');
  return std::string(trimmed(text));
}

}  // namespace

std::optional<std::string> chat_template_note(const std::string& adapter, const std::string& base) {
  std::error_code ignored;
  std::filesystem::path directory = std::filesystem::absolute(base, ignored);
  if (!std::filesystem::is_directory(directory, ignored)) directory = directory.parent_path();
  const std::string own = read_chat_template(adapter);
  if (own.empty()) return std::nullopt;
  const std::string served = read_chat_template(directory.string());
  if (served.empty() || served == own) return std::nullopt;
  return "its chat template differs from the base model's, which the engine uses for all adapters: "
         "train with that one, start the engine with --chat-template, or send rendered prompts to "
         "/v1/completions";
}

}  // namespace dynamod::adapter
