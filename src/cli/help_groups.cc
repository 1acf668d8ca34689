#include "cli/help_groups.h"

#include <algorithm>
#include <array>
#include <ranges>

namespace dynamod::cli {

void group_commands(Command& program) {
  constexpr auto kGroups = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"Start and stop", "demo serve up down"},
       {"Models", "list ask add apply set delete rollout canary slots"},
       {"See what happens", "status why top ui logs doctor"},
       {"Adapter files, keys and engines", "check push cache key runtime"},
       {"Clusters", "manifests inject uninstall kubectl operator agent gateway apiserver"}});
  for (Command& command : program.commands) command.heading = "Other";
  auto next = program.commands.begin();
  for (const auto& [heading, names] : kGroups) {
    for (const auto name : std::views::split(names, ' ')) {
      const auto found =
          std::ranges::find(next, program.commands.end(), std::string_view(name), &Command::name);
      DYN_ASSERT(found != program.commands.end());
      found->heading = heading;
      std::rotate(next++, found, found + 1);
    }
  }
}

}  // namespace dynamod::cli
