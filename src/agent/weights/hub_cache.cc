#include "agent/weights/hub_cache.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "adapter/revision.h"
#include "adapter/sources/hub_layout.h"
#include "adapter/weights/file_choice.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::agent {

namespace {

constexpr std::size_t kHubEntryBytesMax = 8192;
constexpr std::size_t kHubCommitDigits = 40;

std::string parent_of(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

// Other sources have no commits, so the digest stands in.
std::string commit_of(const HubEntry& entry) {
  return adapter::is_commit(entry.revision) ? entry.revision
                                            : entry.digest.substr(0, kHubCommitDigits);
}

Result<> write_with_parents(const std::string& path, std::string_view text) {
  CHECK_OK(adapter::make_folder(parent_of(path)));
  return adapter::write_small(path, text);
}

}  // namespace

std::string stamp_of(const std::string& file_stamps) {
  const auto boot = adapter::read_small("/proc/sys/kernel/random/boot_id", kHubEntryBytesMax);
  return sha256_hex(boot.value_or("") + file_stamps);
}

std::string stamp_of(const adapter::CachedAdapter& content) {
  std::string stamps;
  for (const adapter::FileDigest& file : content.files)
    stamps += adapter::file_stamp(content.folder + "/" + adapter::stored_name(file.name));
  return stamp_of(stamps);
}

HubCache::HubCache(std::string root, const std::string& object)
    : root_(std::move(root)),
      entry_path_(fmt::format("{}/.dynamod-1/{}", root_, sha256_hex(object))) {}

std::optional<HubEntry> HubCache::read_entry() const {
  const auto value = decode_json(adapter::read_small(entry_path_, kHubEntryBytesMax).value_or(""));
  if (!value || !value->is_object()) return std::nullopt;
  HubEntry entry{string_at(*value, "modelName"),
                 string_at(*value, "digest"),
                 string_at(*value, "revision"),
                 string_at(*value, "source"),
                 string_at(*value, "branch"),
                 true_in(value->get_object(), "isServed"),
                 true_in(value->get_object(), "allowsCode"),
                 string_at(*value, "stamp")};
  if (!weights::is_repository_name(entry.model_name) || !adapter::is_digest(entry.digest))
    return std::nullopt;
  return entry;
}

Result<> HubCache::expose(const HubEntry& entry, const adapter::CachedAdapter& content) const {
  const adapter::HubLayout layout(root_, entry.model_name);
  const std::string commit = commit_of(entry);
  for (const adapter::FileDigest& file : content.files) {
    const std::string link = layout.snapshot(commit) + "/" + file.name;
    if (adapter::is_code_file(file.name) && !entry.allows_code) {
      CHECK_OK(adapter::remove_tree(link));
      continue;
    }
    CHECK_OK(adapter::make_folder(parent_of(link)));
    const std::string target = content.folder + "/" + adapter::stored_name(file.name);
    if (::symlink(target.c_str(), link.c_str()) != 0 && errno != EEXIST)
      return adapter::disk_error("link", link, errno);
  }
  // The refs are written after the links, because an engine finds the snapshot through them.
  CHECK_OK(write_with_parents(layout.ref("main"), commit));
  // A branch may have slashes. The check of a file's name keeps it inside the directory too.
  if (adapter::is_model_file_name(entry.branch) && !entry.branch.starts_with("main/"))
    CHECK_OK(write_with_parents(layout.ref(entry.branch), commit));
  const json::object object{{"modelName", entry.model_name},   {"digest", entry.digest},
                            {"revision", entry.revision},      {"source", entry.source},
                            {"branch", entry.branch},          {"isServed", entry.is_served},
                            {"allowsCode", entry.allows_code}, {"stamp", entry.stamp}};
  return write_with_parents(entry_path_, encode_json(object));
}

Result<> HubCache::hide(const HubEntry& entry) const {
  return adapter::remove_tree(adapter::HubLayout(root_, entry.model_name).directory());
}

}  // namespace dynamod::agent
