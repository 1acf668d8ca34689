// A list is a JSON array of [digest, path, stamp, is_evicted_last].
#include "adapter/cache/snapshot_list.h"

#include <algorithm>
#include <cstddef>
#include <functional>

#include <fmt/format.h>
#include <unistd.h>

#include "adapter/cache/disk.h"
#include "base/document/json.h"

namespace dynamod::adapter {

namespace {

// This holds three versions of 10,000 models with paths of 2,000 bytes.
constexpr std::size_t kSnapshotListBytesMax = std::size_t{64} << 20;

std::string snapshot_lists(const std::string& root) {
  return root + "/snapshots-1";
}

void read_snapshot_list(const std::string& path, SnapshotList& list) {
  const auto document = decode_json(read_small(path, kSnapshotListBytesMax).value_or(""));
  if (!document || !document->is_array()) return;
  for (const json::value& entry : document->get_array()) {
    const json::array* values = entry.if_array();
    if (values == nullptr || values->size() != 4 ||
        !std::all_of(values->begin(), values->end() - 1, std::mem_fn(&json::value::is_string)))
      continue;
    const auto text = [values](std::size_t i) { return std::string((*values)[i].get_string()); };
    list.insert({text(0), text(1), text(2), values->back() == json::value(true)});
  }
}

}  // namespace

Result<> write_snapshot_list(const std::string& root, std::string_view name,
                             const SnapshotList& list) {
  json::array entries;
  for (const ListedSnapshot& one : list)
    entries.emplace_back(json::array{one.digest, one.path, one.stamp, one.is_evicted_last});
  const std::string path = fmt::format("{}/{}", snapshot_lists(root), name);
  const std::string text = encode_json(entries);
  // A start on a full disk then needs no room for it.
  if (read_small(path, kSnapshotListBytesMax).value_or("") == text) return {};
  CHECK_OK(make_folder(snapshot_lists(root)));
  return write_small(path, text);
}

bool has_snapshot_lists(const std::string& root) {
  return ::access(snapshot_lists(root).c_str(), F_OK) == 0;
}

KeptSnapshots OnlyCopies::among(const std::string& root, const std::set<std::string>& cached) {
  const std::string directory = snapshot_lists(root);
  SnapshotList list;
  for (const std::string& name : list_folder(directory).value_or(std::vector<std::string>()))
    read_snapshot_list(fmt::format("{}/{}", directory, name), list);
  KeptSnapshots kept;
  std::set<std::string> paths;
  for (const ListedSnapshot& snapshot : list) {
    paths.insert(snapshot.path);
    const std::string digest = snapshot.digest.substr(snapshot.digest.find(':') + 1);
    if (!cached.contains(digest)) continue;
    if (!is_in_directory(snapshot)) kept.only_copies.insert(digest);
    if (snapshot.is_evicted_last) kept.evicted_last.insert(digest);
  }
  std::erase_if(directories_, [&paths](const auto& one) { return !paths.contains(one.first); });
  return kept;
}

bool OnlyCopies::is_in_directory(const ListedSnapshot& snapshot) {
  const std::string stamp = local_stamp(snapshot.path);
  if (stamp == snapshot.stamp) return true;
  LocalContent& known = directories_[snapshot.path];
  if (known.stamp != stamp) known = read_local_content(snapshot.path).value_or(LocalContent{stamp});
  return known.digest == snapshot.digest;
}

}  // namespace dynamod::adapter
