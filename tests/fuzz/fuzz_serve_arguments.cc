// Lines as the arguments of `dynamod serve`: adapters, the engine's flags, and an engine's version.
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

#include "local/serve/adapter_search.h"
#include "local/serve/engine_flags.h"
#include "protocol/engines/engine_version.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  std::vector<std::string> words;
  for (const auto line :
       std::views::split(std::string_view(reinterpret_cast<const char*>(data), size), '\n')) {
    const std::string& word = words.emplace_back(line.begin(), line.end());
    const serve::AdapterArgument argument = serve::parse_adapter_argument(word, "/home");
    DYN_ASSERT(argument.path.empty() || argument.path.starts_with('/'));
    DYN_ASSERT(!serve::default_adapter_name(argument.uri).contains('/'));
    (void)engines::parse_engine_version(word);
  }
  if (const auto flags = serve::read_engine_flags(words))
    DYN_ASSERT(serve::rank_limit_for(flags->rank_limit) <= serve::kRankMax);
  return 0;
}
