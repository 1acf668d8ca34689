// The log has one JSON object on each line. When it is full, it replaces the older of two files.
#include "agent/fetch/first_load_log.h"

#include <cstddef>
#include <ranges>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "adapter/cache/disk.h"
#include "adapter/copies/record_files.h"
#include "base/document/json_fields.h"
#include "base/system/unique_fd.h"

namespace dynamod::agent {

namespace {

constexpr std::size_t kFirstLoadLogBytes = std::size_t{128} << 10;  // This is about 450 loads.

std::string first_load_log_path(const std::string& root) {
  return root + "/reads-1/first-loads";
}

bool is_unreported(const std::string& root, const placement::Version& version) {
  if (version.uid.empty() || version.digest.empty()) return false;
  const adapter::ModelRecord record = adapter::load_record(root, version.uid);
  return !record.reads.empty() && (!record.names || record.names->serving.empty());
}

}  // namespace

void log_first_load(const std::string& root, const placement::Version& version) {
  const std::string path = first_load_log_path(root);
  // The leading line break ends a line that a crash has cut short.
  const std::string line = "\n" + encode_json(json::object{{"uid", version.uid},
                                                           {"source", version.source},
                                                           {"revision", version.revision},
                                                           {"digest", version.digest}});
  const UniqueFd file(
      ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666));
  if (!file.valid() || ::write(file.get(), line.data(), line.size()) < 0) return;
  if (std::cmp_greater(::lseek(file.get(), 0, SEEK_CUR), kFirstLoadLogBytes))
    (void)adapter::rename_path(path, path + ".old");
}

std::vector<placement::Version> unreported_first_loads(const std::string& root) {
  const std::string path = first_load_log_path(root);
  const std::string text = adapter::read_small(path + ".old", 2 * kFirstLoadLogBytes).value_or("") +
                           adapter::read_small(path, 2 * kFirstLoadLogBytes).value_or("");
  std::vector<placement::Version> versions;
  for (const auto line : std::views::split(text, '\n')) {
    const json::value load =
        decode_json(std::string_view(line.begin(), line.end())).value_or(nullptr);
    placement::Version version{string_at(load, "uid"), string_at(load, "source"),
                               string_at(load, "revision"), string_at(load, "digest")};
    if (is_unreported(root, version)) versions.push_back(std::move(version));
  }
  return versions;
}

}  // namespace dynamod::agent
