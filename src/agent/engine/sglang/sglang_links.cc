// Creates, lists and removes the links.
#include "agent/engine/sglang/sglang_links.h"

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
  return add_entry(entry_of(adapter));
}

std::string SglangLinks::entry_of(const HeldAdapter& adapter) {
  return sha256_hex(adapter.name) + "/" + last_part(adapter.folder);
}

std::set<std::string> SglangLinks::entries() const {
  const auto hashes_in = [this](const std::string& directory) {
    auto names = paths_.folders.list(directory).value_or(std::vector<std::string>());
    std::erase_if(names, [](const std::string& name) {
      return name.find_first_not_of("0123456789abcdef") != std::string::npos;
    });
    return names;
  };
  std::set<std::string> entries;
  for (const std::string& name : hashes_in(paths_.links)) {
    for (const std::string& digest : hashes_in(paths_.links + "/" + name))
      entries.insert(std::string(name).append("/").append(digest));
  }
  return entries;
}

Result<std::string> SglangLinks::add_entry(const std::string& entry) {
  std::string path = paths_.links + "/" + entry;
  CHECK_OK(paths_.folders.make(path.substr(0, path.rfind('/'))));
  CHECK_OK(paths_.folders.link(resolve(path), path));
  return path;
}

Result<> SglangLinks::remove_entry(const std::string& entry) {
  const std::string path = paths_.links + "/" + entry;
  const std::string directory = path.substr(0, path.rfind('/'));
  CHECK_OK(paths_.folders.remove(path));
  TRY(const auto left, paths_.folders.list(directory));
  return left.empty() ? paths_.folders.remove(directory) : Result<>();
}

// The record need not survive a crash of the machine, because the engine does not.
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
