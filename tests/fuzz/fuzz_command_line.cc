// Any bytes as a container's arguments, one per line, and as a shell's text: reading them never
// crashes, and a flag inserted where the reader says never replaces the user's value.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "protocol/engines/command_line.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::engines;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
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
    (void)read_command_line(
        {{"command", json::array{"sh", "-c", text}}, {"args", args}, {"env", env}}, engine);
    const CommandLine line = read_command_line({{"args", args}, {"env", env}}, engine);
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
