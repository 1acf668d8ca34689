// A completion of one token, without chance.
#include "agent/engine/next_token.h"

#include <algorithm>
#include <cmath>

#include "base/document/json_fields.h"

namespace dynamod::engine {

namespace {

// Some words for the adapter's layers to work on; any will do.
constexpr const char* kText = "Once upon a time there was a small dog, and its name was";
constexpr int kLikeliest = 5;       // what every engine allows
constexpr double kRounding = 1e-4;  // an adapter that was trained changes far more

double number_in(const json::value& value) {
  return value.is_number() ? value.to_number<double>() : 0;
}

// As Dynamo's frontend tells it on request.
std::uint64_t worker_in(const json::object& answer) {
  const json::value* worker = find_in(answer, "nvext.worker_id.decode_worker_id");
  if (worker == nullptr) return 0;
  if (worker->is_uint64()) return worker->get_uint64();
  return worker->is_int64() ? static_cast<std::uint64_t>(worker->get_int64()) : 0;
}

}  // namespace

bool is_same(const NextToken& one, const NextToken& other) {
  const auto agree = [](const auto& a, const auto& b) {
    return a.first == b.first && std::abs(a.second - b.second) <= kRounding;
  };
  return one.token == other.token && std::ranges::equal(one.likeliest, other.likeliest, agree);
}

json::object next_token_request(std::string_view model) {
  return {{"model", model},
          {"prompt", kText},
          {"max_tokens", 1},
          {"temperature", 0},
          {"logprobs", kLikeliest}};
}

Result<NextToken> read_next_token(std::string_view body) {
  TRY(const json::value value, decode_json(body));
  const json::object* answer = value.if_object();
  const json::value* choices = answer == nullptr ? nullptr : value_in(*answer, "choices");
  const bool has_choice = choices != nullptr && choices->is_array() &&
                          !choices->get_array().empty() && choices->get_array().front().is_object();
  if (!has_choice) return fail(Error::Kind::kInvalid, "the engine answers with no completion");
  const json::object& choice = choices->get_array().front().get_object();
  NextToken next{std::string(text_in(choice, "text")), {}, worker_in(*answer)};
  const json::array& tokens = array_at(choice, "logprobs.top_logprobs");
  if (tokens.empty() || !tokens.front().is_object()) return next;
  for (const auto& [token, probability] : tokens.front().get_object())
    next.likeliest[token] = number_in(probability);
  return next;
}

}  // namespace dynamod::engine
