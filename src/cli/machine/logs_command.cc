// Prints one log after the other, and then polls all of them.
#include "cli/machine/logs_command.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/framework/flags.h"
#include "cli/machine/log_sources.h"
#include "local/node/log_reader.h"
#include "local/up/directories.h"
#include "local/up/operator_mirror.h"
#include "ui/console.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr std::int64_t kLogTailLinesMax = 1'000'000;
constexpr Duration kLogPollPeriod = std::chrono::milliseconds(200);
constexpr const char* kOperatorPart = "operator";

// Reading changes nothing, so of several instances it takes the one whose log was written last.
std::string latest_directory(const Env& env) {
  ui::Targets targets = find_targets(env);
  targets.default_directory.clear();
  std::string chosen = ui::choose_target(targets, ui::Spelling::kMachine).value_or("");
  if (!chosen.empty()) return chosen;
  std::vector<std::string> directories =
      targets.running.empty() ? known_directories(env) : targets.running;
  if (directories.empty()) return default_data_dir(env);
  return std::ranges::max(directories, {}, [](const std::string& directory) {
    std::error_code error;  // gives the earliest time
    return std::filesystem::last_write_time(log_file(directory), error);
  });
}

class LogPrinter {
 public:
  LogPrinter(ProcessDoors& doors, LogsFlags flags)
      : doors_(doors),
        flags_(std::move(flags)),
        own_(*folders_, log_file(flags_.data_dir), flags_.tail_lines) {}

  Async<> run() {
    CO_CHECK(check_parts());
    CO_CHECK(print_new_lines(flags_.tail_lines));
    while (flags_.follow) {
      co_await doors_.clock->sleep_for(kLogPollPeriod);
      CO_CHECK(print_new_lines(std::nullopt));
    }
    co_return Result<>();
  }

 private:
  [[nodiscard]] bool is_wanted(const std::string& name) const {
    return flags_.parts.empty() || std::ranges::count(flags_.parts, name) > 0;
  }

  // With --follow, the usual parts may be yet to start.
  [[nodiscard]] Result<> check_parts() const {
    std::set<std::string> known{kOperatorPart};
    if (flags_.follow) known.insert({"agent", "engine", "gateway"});
    for (const LogSource& source : find_log_sources(*doors_.files, *folders_, flags_.data_dir))
      known.insert({source.part, source.pod});
    for (const std::string& part : flags_.parts) {
      if (known.contains(part)) continue;
      return fail(Error::Kind::kNotFound,
                  ui::terminal_line(fmt::format("there is no log of {}; there are: {}", part,
                                                fmt::join(known, ", "))));
    }
    return {};
  }

  Result<> print_new_lines(std::optional<std::int64_t> tail_lines) {
    if (is_wanted(kOperatorPart)) CHECK_OK(print(kOperatorPart, own_.rest()));
    const std::vector<LogSource> sources =
        find_log_sources(*doors_.files, *folders_, flags_.data_dir);
    std::map<std::string, std::set<std::string>> pods;  // The key is the part.
    for (const LogSource& source : sources) pods[source.part].insert(source.pod);
    auto previous = std::exchange(readers_, {});
    for (const LogSource& source : sources) {
      if (!is_wanted(source.part) && !is_wanted(source.pod)) continue;
      const std::string key = source.folder + "/" + source.prefix;
      readers_.insert(previous.extract(key));
      const auto reader =
          readers_
              .try_emplace(key, *folders_, *doors_.clock,
                           node::PodLogReader::Source{source.folder, source.prefix},
                           kube::LogQuery{.container = "", .tail_lines = tail_lines})
              .first;
      const bool is_alone = pods[source.part].size() == 1;
      CHECK_OK(
          print(is_alone ? source.part : source.pod + " " + source.part, reader->second.rest()));
    }
    return {};
  }

  // A progress bar ends its lines with a carriage return.
  static Result<> print(const std::string& label, std::string text) {
    std::ranges::replace(text, '\r', '\n');
    std::string lines;
    for (const auto line : std::views::split(text, '\n')) {
      if (!line.empty())
        lines += fmt::format("{:<8} | {}\n", label, std::string_view(line.begin(), line.end()));
    }
    return write_output(ui::terminal_text(lines));
  }

  ProcessDoors& doors_;
  LogsFlags flags_;
  std::unique_ptr<Folders> folders_ = make_real_folders();
  PlainLogReader own_;
  std::map<std::string, node::PodLogReader> readers_;  // The key identifies the reader's files.
};

}  // namespace

void add_logs_flags(Command& command, LogsFlags& flags) {
  command.examples = {"engine -f", "--data-dir ~/dynamod-serve --tail 20"};
  add_option(command, "PART", flags.parts,
             "engine, agent, gateway, operator, or the name of a pod or container; default: all");
  add_option(command, "-f,--follow", flags.follow, "keep printing new lines, until Ctrl-C");
  add_option(command, "--tail", flags.tail_lines, "how many of the last lines of each log")
      .between(0, kLogTailLinesMax);
  add_flag(
      command, "data-dir", flags.data_dir,
      "directory of a `dynamod serve`, `demo` or `up`; default: the one that runs, or ran last");
}

Result<> run_logs(const LogsFlags& flags, const Env& env) {
  ProcessDoors doors(LogLevel::kWarning);
  LogsFlags complete = flags;
  if (flags.data_dir.empty()) complete.data_dir = latest_directory(env);
  const std::string shown = ui::terminal_line(complete.data_dir);
  if (!doors.files->exists(log_file(complete.data_dir))) {
    return fail(Error::Kind::kNotFound,
                fmt::format("{} has no logs that you can read: name the directory of your `dynamod "
                            "serve`, `demo` or `up` with --data-dir",
                            shown));
  }
  if (flags.data_dir.empty()) std::fprintf(stderr, "Showing the logs in %s\n", shown.c_str());
  LogPrinter printer(doors, std::move(complete));
  const Result<> printed = run_until_signal(doors, printer.run());
  return !printed && printed.error().kind == Error::Kind::kCancelled ? Result<>() : printed;
}

}  // namespace dynamod::cli
