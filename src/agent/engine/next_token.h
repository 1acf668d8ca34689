// What an engine says next after a fixed text. Other weights give other probabilities, so two of
// these tell whether an adapter has any effect. Asked by OpenAI's /v1/completions.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/document/json.h"
#include "base/result.h"

namespace dynamod::engine {

struct NextToken {
  std::string token;
  std::map<std::string, double> likeliest;  // logarithms of probabilities; none if it tells none
  std::uint64_t worker = 0;                 // that answered; 0 when it is not told

  friend bool operator==(const NextToken&, const NextToken&) = default;
};

// Up to what the order of additions changes.
[[nodiscard]] bool is_same(const NextToken& one, const NextToken& other);

inline constexpr const char* kCompletionsPath = "/v1/completions";
[[nodiscard]] json::object next_token_request(std::string_view model);
[[nodiscard]] Result<NextToken> read_next_token(std::string_view body);

}  // namespace dynamod::engine
