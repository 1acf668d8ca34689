// Walks the node's directory of pods.
#include "cli/machine/log_sources.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "install/install_names.h"
#include "kinds/graph/graph_component.h"
#include "kinds/names.h"
#include "local/node/leftover_pods.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kPlainLogBytesMax = std::size_t{16} << 20;

std::vector<std::string> names_in(const Folders& folders, const std::string& path) {
  return folders.list(path).value_or(std::vector<std::string>());
}

// The files are "CONTAINER.ATTEMPT.NUMBER", and a container's name has no dot.
void add_pod_logs(const Folders& folders, const std::string& pod_folder, const json::object& record,
                  std::vector<LogSource>& sources) {
  const std::string_view name = text_in(record, "name");
  const std::string pod(name.substr(name.find('/') + 1));
  if (pod.starts_with(kDeploymentName)) return;  // it only repeats the operator's log
  std::set<std::string> prefixes;
  bool is_worker =
      kinds::is_worker_type(text_in(object_in(record, "labels"), kinds::kComponentTypeLabel));
  for (const std::string& file : names_in(folders, pod_folder + "/logs")) {
    prefixes.insert(file.substr(0, file.rfind('.')));
    is_worker = is_worker || file.starts_with(kinds::kAgentContainer);
  }
  for (const std::string& prefix : prefixes) {
    const std::size_t dot = prefix.find('.');
    if (dot == std::string::npos) continue;
    LogSource source{prefix.substr(0, dot), pod, pod_folder + "/logs", prefix};
    std::from_chars(prefix.data() + dot + 1, prefix.data() + prefix.size(), source.attempt);
    if (is_worker) source.part = source.part == kinds::kAgentContainer ? "agent" : "engine";
    sources.push_back(std::move(source));
  }
}

}  // namespace

std::vector<LogSource> find_log_sources(const Files& files, const Folders& folders,
                                        const std::string& data_dir) {
  std::vector<LogSource> sources;
  for (const std::string& uid : names_in(folders, data_dir + "/node/pods")) {
    const std::string folder = fmt::format("{}/node/pods/{}", data_dir, uid);
    const auto record = decode_json(files.read(folder + node::kPodRecord).value_or(""));
    if (record && record->is_object()) add_pod_logs(folders, folder, record->get_object(), sources);
  }
  std::ranges::sort(sources, {}, [](const LogSource& source) {
    return std::tuple(source.part == "engine", source.part, source.pod, source.attempt);
  });
  return sources;
}

PlainLogReader::PlainLogReader(const Folders& folders, std::string path, std::int64_t tail_lines)
    : folders_(folders), path_(std::move(path)) {
  const std::uint64_t size = folders_.status(path_).value_or(FileStatus()).size_bytes;
  offset_ = size - std::min<std::uint64_t>(size, kPlainLogBytesMax);
  const std::string end = folders_.read_at(path_, offset_, size - offset_).value_or("");
  std::size_t start = end.size();
  while (start > 0 && (end[start - 1] != '\n' || tail_lines-- > 0)) --start;
  offset_ += start;
}

std::string PlainLogReader::rest() {
  const std::uint64_t size = folders_.status(path_).value_or(FileStatus()).size_bytes;
  if (size < offset_) offset_ = 0;
  const std::size_t wanted = std::min<std::uint64_t>(size - offset_, kPlainLogBytesMax);
  std::string text = folders_.read_at(path_, offset_, wanted).value_or("");
  text.resize(text.rfind('\n') + 1);
  offset_ += text.size();
  return text;
}

}  // namespace dynamod::cli
