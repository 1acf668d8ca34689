// Control groups through their files.
#include "local/shim/memory_group.h"

#include <array>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace dynamod::shim {

namespace {

constexpr std::string_view kRoot = "/sys/fs/cgroup";

std::string read_file(const std::string& path) {
  const base::UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 4096> text;
  const ssize_t got = file.valid() ? ::read(file.get(), text.data(), text.size()) : 0;
  return got > 0 ? std::string(text.data(), static_cast<std::size_t>(got)) : "";
}

bool write_file(const std::string& path, const std::string& text) {
  const base::UniqueFd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return file.valid() && std::cmp_equal(::write(file.get(), text.data(), text.size()), text.size());
}

// What follows `mark` in /proc/self/cgroup: "4:memory:/a/b", "0::/a/b".
std::string own_group(std::string_view mark) {
  const std::string groups = read_file("/proc/self/cgroup");
  const auto place = groups.find(mark);
  if (place == std::string::npos) return "";
  const auto start = place + mark.size();
  return groups.substr(start, groups.find('\n', start) - start);
}

std::string above(const std::string& path) {
  const auto slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

}  // namespace

std::unique_ptr<MemoryGroup> MemoryGroup::make(const std::string& name, std::int64_t bytes_max) {
  const std::string first = own_group(":memory:");
  const bool second_version = first.empty();
  // A group with processes has no groups below it in version 2: ours stand beside our own.
  std::string path(kRoot);
  path += second_version ? above(own_group("0::")) : "/memory" + first;
  path += "/dynamod-" + name;
  if (::mkdir(path.c_str(), 0755) != 0) return nullptr;
  const std::string limit = std::to_string(bytes_max);
  const bool limited = second_version ? write_file(path + "/memory.max", limit)
                                      : write_file(path + "/memory.limit_in_bytes", limit);
  base::UniqueFd entrance(::open((path + "/cgroup.procs").c_str(), O_WRONLY | O_CLOEXEC));
  if (!limited || !entrance.valid()) {
    ::rmdir(path.c_str());
    return nullptr;
  }
  if (second_version) {
    write_file(path + "/memory.swap.max", "0");
    write_file(path + "/memory.oom.group", "1");  // all of the container or nothing
  } else {
    write_file(path + "/memory.memsw.limit_in_bytes", limit);
  }
  return std::unique_ptr<MemoryGroup>(
      new MemoryGroup(std::move(path), second_version, std::move(entrance)));
}

MemoryGroup::MemoryGroup(std::string path, bool second_version, base::UniqueFd entrance)
    : path_(std::move(path)), second_version_(second_version), entrance_(std::move(entrance)) {}

MemoryGroup::~MemoryGroup() {
  ::rmdir(path_.c_str());
}

bool MemoryGroup::has_killed() const {
  constexpr std::string_view kMark = "oom_kill ";
  const std::string events =
      read_file(path_ + (second_version_ ? "/memory.events" : "/memory.oom_control"));
  const auto place = events.find(kMark);
  return place != std::string::npos &&
         std::strtoll(events.c_str() + place + kMark.size(), nullptr, 10) > 0;
}

}  // namespace dynamod::shim
