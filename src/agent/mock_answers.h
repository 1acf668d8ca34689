// The mock engine's answers in the shape of each API, whole and as server-sent events.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "protocol/inference/routes.h"

namespace dynamod::agent {

struct MockAnswer {
  // Chat, completions, responses or messages.
  inference::Operation operation = inference::Operation::kChat;
  std::string id = {};
  std::int64_t created = 0;  // Unix time
  std::string model = {};
  std::size_t input_tokens = 0;
  std::vector<std::string> words = {};  // the tokens; each but the first starts with its space
  bool is_cut = false;                  // The request's token limit has ended it.
};

[[nodiscard]] json::object whole_answer(const MockAnswer& answer);

// The events that carry word `index`. The first word brings those that open the stream, and the
// last those that close it.
[[nodiscard]] std::string events_of_word(const MockAnswer& answer, std::size_t index);

// Each vector depends on its input and on `weights`, the text that names them, which the answer
// repeats as `mock`.
[[nodiscard]] json::object embeddings_answer(const json::object& request, std::string_view weights);

// Words in the request's texts; a token ID counts as one.
[[nodiscard]] std::size_t count_input_tokens(const json::object& request);

}  // namespace dynamod::agent
