// Creates, lists and removes the links.
#include "agent/engine/sglang_links.h"

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/system/files.h"
#include "base/text/hash.h"

namespace dynamod::engine {

namespace {

constexpr const char* kConfirmation = "/loaded.json";
constexpr std::int64_t kConfirmationFormat = 1;

std::string last_part(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace

std::string SglangLinks::directory_of(const std::string& name) const {
  return paths_.links + "/" + sha256_hex(name);  // a name may have any characters
}

std::string SglangLinks::resolve(const std::string& path) const {
  return path.starts_with(paths_.links + "/") ? paths_.adapters + "/" + last_part(path) : path;
}

Result<std::string> SglangLinks::add(const HeldAdapter& adapter) {
  const std::string directory = directory_of(adapter.name);
  std::string path = directory + "/" + last_part(adapter.folder);
  CHECK_OK(paths_.folders.make(directory));
  CHECK_OK(paths_.folders.link(adapter.folder, path));
  return path;
}

// It need not survive a crash of the machine, because the engine does not.
Result<> SglangLinks::confirm(const HeldAdapter& adapter) {
  const json::object record{{"format", kConfirmationFormat},
                            {"name", adapter.name},
                            {"digest", last_part(adapter.folder)}};
  return paths_.folders.fill(directory_of(adapter.name) + kConfirmation, encode_json(record));
}

std::vector<HeldAdapter> SglangLinks::confirmed() const {
  std::vector<HeldAdapter> adapters;
  for (const std::string& entry :
       paths_.folders.list(paths_.links).value_or(std::vector<std::string>())) {
    const std::string path = paths_.links + "/" + entry + kConfirmation;
    const auto record = decode_json(paths_.folders.read_at(path, 0, kSmallFileMax).value_or(""));
    if (!record || !record->is_object()) continue;
    const json::object& fields = record->get_object();
    if (integer_in(fields, "format") != kConfirmationFormat) continue;
    adapters.push_back({std::string(text_in(fields, "name")),
                        paths_.adapters + "/" + std::string(text_in(fields, "digest"))});
  }
  return adapters;
}

Result<> SglangLinks::remove(const std::string& name) {
  return paths_.folders.remove(directory_of(name));
}

Result<> SglangLinks::keep_only(const std::set<std::string>& names) {
  std::set<std::string> kept;
  for (const std::string& name : names) kept.insert(sha256_hex(name));
  for (const std::string& entry :
       paths_.folders.list(paths_.links).value_or(std::vector<std::string>())) {
    if (!kept.contains(entry)) CHECK_OK(paths_.folders.remove(paths_.links + "/" + entry));
  }
  return {};
}

}  // namespace dynamod::engine
