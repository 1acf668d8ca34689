// Short blocking work in a process of its own: no loop.
#include "cli/adapters/cache_command.h"

#include <filesystem>
#include <system_error>

#include <fmt/format.h>

#include "adapter/cache/cache.h"
#include "adapter/cache/sharing.h"
#include "adapter/copies/record_files.h"
#include "base/text/timestamp.h"
#include "cli/adapters/adapter_argument.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/cache_add.h"
#include "cli/framework/flags.h"
#include "protocol/placement/cache_volume.h"
#include "ui/check_report.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kDigitsShown = 12;

std::string_view role_word(adapter::CopyRole role) {
  if (role == adapter::CopyRole::kServing) return "serving";
  if (role == adapter::CopyRole::kPrevious) return "previous";
  return role == adapter::CopyRole::kHistory ? "history" : "-";
}

Result<> list(const adapter::Cache& cache) {
  TRY(const auto adapters, cache.list());
  TRY(const adapter::RecordSurvey survey, adapter::survey_records(cache.root()));
  fmt::print("{:<14}{:>10}  {:<21}{:<6}{:<10}{}\n", "DIGEST", "SIZE", "USED", "HELD", "KEPT-AS",
             "SOURCE");
  for (const adapter::CachedAdapter& one : adapters) {
    const adapter::CopyRole role =
        adapter::strongest_role(adapter::uses_of(survey.uses, one.digest));
    fmt::print("{:<14}{:>10}  {:<21}{:<6}{:<10}{}\n", one.digest.substr(0, kDigitsShown),
               size_text(one.bytes), format_time(one.used), one.held ? "yes" : "no",
               role_word(role), report_line(one.uri));
  }
  return {};
}

std::vector<std::string> existing_caches(std::vector<std::string> roots) {
  std::erase_if(roots, [](const std::string& root) {
    std::error_code error;
    return !std::filesystem::is_directory(root + "/adapters", error) ||
           !std::filesystem::is_directory(root + "/holds", error);
  });
  return roots;
}

Result<> list_all(const std::vector<std::string>& roots) {
  for (const std::string& root : roots) {
    fmt::print("{}{}:\n", &root == &roots.front() ? "" : "\n", report_line(root));
    CHECK_OK(list(adapter::Cache({.root = root})));
  }
  return {};
}

Result<> remove_damaged(adapter::Cache& cache, const std::string& digest, const std::string& why) {
  TRY(const bool removed, cache.remove(digest));
  fmt::print("{}  {}  {}\n", digest.substr(0, kDigitsShown), report_line(why),
             removed ? "(removed: it is fetched again when it is asked for)"
                     : "(an engine holds it: unload it and load it again, which fetches it again)");
  return {};
}

Result<> verify(adapter::Cache& cache) {
  TRY(const auto adapters, cache.list());
  TRY(const auto broken, cache.broken());
  std::size_t damaged = broken.size();
  for (const std::string& digest : broken) {
    CHECK_OK(remove_damaged(cache, digest, "its files are not whole"));
  }
  for (const adapter::CachedAdapter& one : adapters) {
    const auto problem = cache.verify(one);
    const std::string text = problem ? *problem : problem.error().message;
    if (text.empty()) continue;
    ++damaged;
    CHECK_OK(remove_damaged(cache, one.digest, text));
  }
  const std::size_t all = adapters.size() + broken.size();
  fmt::print("{} adapters, {} damaged\n", all, damaged);
  if (damaged == 0) return {};
  return fail(Error::Kind::kInvalid,
              fmt::format("{} of {} adapters in {} were damaged: check the disk", damaged, all,
                          cache.root()));
}

Result<> collect(adapter::Cache& cache, bool all) {
  adapter::Cache::Removed removed;
  if (all) {
    TRY(removed, cache.clear());
  } else {
    TRY(removed, cache.make_room(0));
  }
  fmt::print("{} adapters removed, {}\n", removed.adapters, size_text(removed.bytes));
  return {};
}

}  // namespace

void add_cache_command_flags(Command& command, CacheCommandFlags& flags) {
  const auto add = [&](const char* name, const char* help) -> Command& {
    Command& action = command.commands.emplace_back(Command{.name = name, .help = help});
    add_cache_flags(action, flags.cache);
    return action;
  };
  add_option(add("ls", "list cached adapters, also those of `serve`, `up` and `demo`"), "--share",
             flags.shared_dir,
             "as root: list nothing, but make this directory a cache that group 65532 may write")
      .from(std::string(placement::kShareCacheVariable));
  add_option(add("add", "fetch adapters before an engine asks for them"), "uri", flags.uris,
             "adapter URIs or local paths; s3://bucket/path/* means all adapters below that path")
      .then([&flags] { flags.uris.back() = uri_of_argument(flags.uris.back()); })
      .require();
  add("verify", "check every file against its digest, and remove damaged adapters");
  add_option(add("gc", "remove incomplete downloads and stale holds, and shrink to --cache-size"),
             "--all", flags.all, "remove all that no engine holds, except the only copies of serving and previous versions");
}

Result<> run_cache(const CacheCommandFlags& flags, const Env& env) {
  if (flags.action == "add") return run_cache_add(flags, env);
  // Opening it would create directories as root, and a list would show other pods' sources.
  if (!flags.shared_dir.empty()) return adapter::share_cache(flags.shared_dir, placement::kSharedCacheGroup);
  if (flags.action == "ls" && flags.cache.dir.empty()) {
    std::vector<std::string> roots = existing_caches(flags.instance_caches);
    const bool has_instance = !roots.empty();
    roots.push_back(cache_root(flags.cache, env));
    if (has_instance) return list_all(existing_caches(std::move(roots)));
  }
  adapter::Cache cache(prepare_cache(flags.cache, env));
  CHECK_OK(cache.open());
  if (flags.action == "ls") return list(cache);
  if (flags.action == "verify") return verify(cache);
  return collect(cache, flags.all);
}

}  // namespace dynamod::cli
