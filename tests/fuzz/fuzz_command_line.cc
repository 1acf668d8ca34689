// Any bytes as a container's arguments, one per line, and as a shell's text: reading them never
// crashes, and a flag inserted where the reader says never replaces the user's value.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/engines/command_edit.h"
#include "protocol/engines/cpu_lora.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::engines {
namespace {

// An edit that fails changes nothing, and an insertion only adds its own text.
void check_shell_edits(const json::object& container, EngineKind engine) {
  const CommandLine line = read_command_line(container, engine);
  json::object edited = container;
  if (!set_flag(edited, line, {"--host", "::"})) DYN_ASSERT(edited == container);
  edited = container;
  if (!wrap_engine(edited, line, "exec \"$@\"")) DYN_ASSERT(edited == container);
  edited = container;
  if (!insert_flags(edited, line, std::vector<std::string>{"--enable-lora"})) {
    DYN_ASSERT(edited == container);
    return;
  }
  if (!line.shell) return;
  const std::string before = shell_text(container);
  std::string after = shell_text(edited);
  const auto at = std::ranges::mismatch(before, after).in2 - after.begin();
  DYN_ASSERT(after.erase(static_cast<std::size_t>(at), after.size() - before.size()) == before);
  if (const auto rank = line.options.number(Option::kMaxLoraRank))
    DYN_ASSERT(read_command_line(edited, engine).options.number(Option::kMaxLoraRank) == rank);
}

}  // namespace
}  // namespace dynamod::engines

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::engines;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  DYN_ASSERT(cpu_image_warning(text).empty() || text.contains("-cpu"));
  json::array args;
  for (std::size_t start = 0; start < text.size();) {
    const std::string_view line = text.substr(start, text.find('\n', start) - start);
    args.emplace_back(line);
    start += line.size() + 1;
  }
  const json::array env{json::object{{"name", "A"}, {"value", text.substr(0, text.find('\n'))}},
                        json::object{{"name", "B"}, {"value", "$(A)$(A)"}},
                        json::object{{"name", "S"}, {"valueFrom", {{"secretKeyRef", "key"}}}}};
  for (const EngineKind engine : {EngineKind::kVllm, EngineKind::kSglang}) {
    check_shell_edits({{"command", json::array{"sh", "-c", text}}, {"args", args}, {"env", env}},
                      engine);
    const CommandLine line = read_command_line({{"args", args}, {"env", env}}, engine);
    (void)parse_slot_settings(text, engine);
    // The agent gets the targets that the engine has.
    const auto shared =
        parse_slot_settings(slot_settings_text(line.options, line.engine), line.engine);
    DYN_ASSERT(shared && shared->targets == read_slot_settings(line.options, line.engine).targets);
    if (line.form != CommandForm::kDirect) continue;
    DYN_ASSERT(line.options.insert_at <= args.size());
    json::array longer = args;
    longer.insert(longer.begin() + line.options.insert_at, json::value("--enable-lora"));
    const CommandLine again = read_command_line({{"args", longer}, {"env", env}}, engine);
    if (const auto rank = line.options.number(Option::kMaxLoraRank))
      DYN_ASSERT(again.options.number(Option::kMaxLoraRank) == rank);
  }
  return 0;
}
