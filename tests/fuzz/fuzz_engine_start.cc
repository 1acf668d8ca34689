// Any bytes as an engine's config file (after the first NUL) and as its words (the lines before):
// a plan never sets a variable of the user's, and its flags are the only change to the command.
// The same bytes are also read as the engine's log and as a quantization config.
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/verify/quantized_cache.h"
#include "base/result.h"
#include "local/runtimes/catalog.h"
#include "local/up/engine_command.h"
#include "local/up/engine_outcome.h"
#include "local/up/engine_start.h"
#include "local/up/gpus.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  DYN_ASSERT(!cli::short_context_line(text).contains('\n'));
  DYN_ASSERT(adapter::cache_bits_in_file(text) <= 8);
  std::vector<std::string> words;
  for (const auto line : std::views::split(text.substr(0, text.find('\0')), '\n'))
    words.emplace_back(line.begin(), line.end());
  const cli::EngineCommand command =
      cli::read_engine_command(words, {}, [text](const std::string& /*path*/) {
        return Result<std::string>(text.substr(text.find('\0') + 1));
      });
  const cli::EngineMachine machine{.device = local::Device::kCuda,
                                   .gpus = {{"0", "A", 24'000'000'000, 100, 9'000'000'000},
                                            {"1", "A", 24'000'000'000, 100, 20'000'000'000}}};
  const auto start = cli::plan_engine_start(machine, command, {.weight_bytes = 1'000'000'000});
  if (!start) return 0;
  for (const auto& [name, value] : start->variables) DYN_ASSERT(!command.variable(name));
  DYN_ASSERT(command.takes_flags || start->flags.empty());
  DYN_ASSERT(cli::add_engine_flags(words, {}, {}) == words);
  (void)cli::add_engine_flags(words, {}, start->flags);
  return 0;
}
