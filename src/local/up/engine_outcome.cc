// The log is the one source that plain vLLM and Dynamo's worker share, and it needs no API key.
// tests/engine_rules/start checks its wording against the pinned vLLM.
#include "local/up/engine_outcome.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "local/up/engine_start.h"
#include "ui/object_watch.h"

namespace dynamod::cli {

namespace {

// Removes `prefix` and the number after it from `text`. Returns 0 if either is missing.
std::uint64_t take_tokens(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return 0;
  const char* const end = text.data() + text.size();
  std::uint64_t tokens = 0;
  text = {std::from_chars(text.data() + prefix.size(), end, tokens).ptr, end};
  return tokens;
}

}  // namespace

std::string engine_refusal_in(const ObjectWatch::Objects& objects) {
  for (auto pod = objects.lower_bound({"Pod", {}});
       pod != objects.end() && pod->first.first == "Pod"; ++pod) {
    const std::string& text = pod->second.state.text;
    if (const std::size_t at = text.find(kEngineRefusal); at != std::string::npos)
      return text.substr(at);
  }
  return "";
}

std::string short_context_line(std::string_view log) {
  std::uint64_t whole = 0;
  std::uint64_t fitted = 0;
  // The newer vLLM may fit the context twice, and has the second wording for the final length.
  for (const std::string_view mark : {"Auto-fit max_model_len: reduced from ",
                                      "--max-model-len auto reduced max_model_len from "}) {
    const std::size_t at = log.find(mark);
    if (at == std::string_view::npos) continue;
    std::string_view rest = log.substr(at);
    whole = std::max(whole, take_tokens(rest, mark));
    fitted = take_tokens(rest, " to ");
  }
  if (fitted == 0) return "";
  return fmt::format(
      "The context is {} tokens in place of the model's {}, because the KV cache holds no more. "
      "For a longer one, free GPU memory, or use fewer batch slots, a quantized model or more "
      "GPUs. On CPUs, raise VLLM_CPU_KVCACHE_SPACE.",
      fitted, whole);
}

}  // namespace dynamod::cli
