// Pid and start time, so that a pid used again is not taken for ours.
#include "local/up/running_file.h"

#include <cerrno>
#include <csignal>
#include <system_error>

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "base/document/json_fields.h"
#include "base/system/descriptors.h"
#include "base/system/unique_fd.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kStartTimeField = 20;  // of those after the command's name, counted from 1

// Empty when there is no such process, or it has ended and only its parent has not looked yet.
std::string start_time(const Files& files, pid_t pid) {
  const auto stat = files.read(fmt::format("/proc/{}/stat", pid));
  if (!stat) return "";
  std::size_t at = stat->rfind(')');  // the name may hold spaces and parentheses
  if (at == std::string::npos || stat->substr(at, 3) == ") Z") return "";
  for (std::size_t field = 0; at != std::string::npos && field < kStartTimeField; ++field)
    at = stat->find(' ', at + 1);
  if (at == std::string::npos) return "";
  return stat->substr(at + 1, stat->find(' ', at + 1) - at - 1);
}

Error system_error(const std::string& what) {
  return {Error::Kind::kUnavailable, what + ": " + std::generic_category().message(errno)};
}

}  // namespace

Result<> write_running_file(Files& files, const std::string& path) {
  const json::object process = {{"pid", ::getpid()}, {"started", start_time(files, ::getpid())}};
  return files.write(path, encode_json(process));
}

std::optional<RunningProcess> find_running(const Files& files, const std::string& path) {
  const auto text = files.read(path);
  if (!text) return std::nullopt;
  const auto document = decode_json(*text);
  if (!document || !document->is_object()) return std::nullopt;
  RunningProcess process{static_cast<pid_t>(integer_in(document->as_object(), "pid")),
                         std::string(text_in(document->as_object(), "started"))};
  const std::string started = process.pid > 0 ? start_time(files, process.pid) : "";
  if (started.empty() || started != process.started) return std::nullopt;
  return process;
}

Result<> end_process(const RunningProcess& process, Duration limit) {
  const UniqueFd handle = base::open_pidfd(process.pid);
  if (handle.get() < 0) {
    if (errno == ESRCH) return {};
    return std::unexpected(system_error(fmt::format("process {}", process.pid)));
  }
  if (::kill(process.pid, SIGTERM) != 0 && errno != ESRCH) {
    Error error = system_error(fmt::format("stop process {}", process.pid));
    error.message += ": run `dynamod down` as the user who started it";
    return std::unexpected(std::move(error));
  }
  ::kill(process.pid, SIGCONT);  // it may have been suspended with Ctrl-Z
  pollfd ended{.fd = handle.get(), .events = POLLIN, .revents = 0};
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(limit).count();
  if (::poll(&ended, 1, static_cast<int>(milliseconds)) > 0) return {};
  return fail(Error::Kind::kTimeout,
              fmt::format("process {} has not ended after {} s: see its log, or end it with "
                          "`kill -9 {}` and run `dynamod down` again, which stops its pods",
                          process.pid, milliseconds / 1000, process.pid));
}

}  // namespace dynamod::cli
