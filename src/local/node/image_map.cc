// Patterns of images and what they mean here.
#include "local/node/image_map.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"

namespace dynamod::node {

namespace {

bool matches(std::string_view pattern, std::string_view text) {
  const auto star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == text;
  if (!text.starts_with(pattern.substr(0, star))) return false;
  const std::string_view rest = pattern.substr(star + 1);
  for (std::size_t skipped = star; skipped <= text.size(); ++skipped) {
    if (matches(rest, text.substr(skipped))) return true;
  }
  return false;
}

constexpr std::string_view kDefaultPath =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

constexpr std::string_view kFields[] = {"pattern", "virtualenv", "path",
                                        "env",     "folders",    "entrypoint"};

Result<std::map<std::string, std::string>> read_texts(const json::object& object,
                                                      const std::string& place) {
  std::map<std::string, std::string> texts;
  for (const auto& [name, text] : object) {
    if (!text.is_string()) {
      return fail(Error::Kind::kInvalid, fmt::format("{}.{}: must be a string; put it in quotes",
                                                     place, std::string_view(name)));
    }
    texts[std::string(name)] = text.get_string();
  }
  return texts;
}

Result<ImageMapping> read_mapping(const json::value& value, std::size_t index) {
  const std::string place = fmt::format("images[{}]", index);
  if (!value.is_object()) return fail(Error::Kind::kInvalid, place + ": must be an object");
  const json::object& object = value.get_object();
  for (const auto& [name, ignored] : object) {
    if (std::ranges::find(kFields, std::string_view(name)) == std::end(kFields)) {
      return fail(Error::Kind::kInvalid,
                  fmt::format("{}.{}: unknown; there are {}", place, std::string_view(name),
                              fmt::join(kFields, " ")));
    }
  }
  ImageMapping mapping{.pattern = std::string(text_in(object, "pattern")),
                       .virtualenv = std::string(text_in(object, "virtualenv")),
                       .path = texts_in(object, "path"),
                       .entrypoint = texts_in(object, "entrypoint")};
  if (mapping.pattern.empty())
    return fail(Error::Kind::kInvalid, place + ".pattern: required, e.g. \"*/vllm-runtime:*\"");
  TRY(mapping.variables, read_texts(object_in(object, "env"), place + ".env"));
  TRY(mapping.folders, read_texts(object_in(object, "folders"), place + ".folders"));
  for (const auto& [path, folder] : mapping.folders) {
    if (!path.starts_with('/') || path == "/")
      return fail(Error::Kind::kInvalid,
                  fmt::format("{}.folders.{}: must be a path of the image, such as /workspace",
                              place, path));
  }
  return mapping;
}

}  // namespace

Result<std::vector<ImageMapping>> read_image_map(std::string_view text) {
  TRY(const json::value document, decode_yaml(text));
  const json::value* images =
      document.is_object() ? value_in(document.get_object(), "images") : nullptr;
  if (images == nullptr || !images->is_array()) {
    return fail(Error::Kind::kInvalid,
                "an image map is a document with a list `images`, each with a `pattern`");
  }
  std::vector<ImageMapping> mappings;
  for (const json::value& value : images->get_array()) {
    TRY(ImageMapping mapping, read_mapping(value, mappings.size()));
    mappings.push_back(std::move(mapping));
  }
  return mappings;
}

const ImageMapping* find_mapping(const std::vector<ImageMapping>& mappings,
                                 std::string_view image) {
  for (const ImageMapping& mapping : mappings) {
    if (matches(mapping.pattern, image)) return &mapping;
  }
  return nullptr;
}

const ImageMapping* find_mapping(const std::vector<ImageMapping>& mappings, std::string_view image,
                                 const Files& files) {
  for (const ImageMapping& mapping : mappings) {
    if (!matches(mapping.pattern, image)) continue;
    if (mapping.required_file.empty() || files.exists(mapping.required_file)) return &mapping;
  }
  return nullptr;
}

std::map<std::string, std::string> image_variables(
    const ImageMapping* mapping, const std::map<std::string, std::string>& machine) {
  std::map<std::string, std::string> variables{{"PATH", std::string(kDefaultPath)}};
  for (const auto* name :
       {"PATH", "HOME", "LANG", "LD_LIBRARY_PATH", "CUDA_VISIBLE_DEVICES", "CUDA_DEVICE_ORDER"}) {
    if (const auto found = machine.find(name); found != machine.end())
      variables.insert_or_assign(name, found->second);
  }
  if (mapping == nullptr) return variables;
  std::string path;
  if (!mapping->virtualenv.empty()) {
    path = mapping->virtualenv + "/bin:";
    variables["VIRTUAL_ENV"] = mapping->virtualenv;
  }
  for (const std::string& folder : mapping->path) path += folder + ":";
  variables["PATH"].insert(0, path);
  for (const auto& [name, value] : mapping->variables) variables[name] = value;
  return variables;
}

}  // namespace dynamod::node
