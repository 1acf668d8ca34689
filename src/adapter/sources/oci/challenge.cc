// A header is a list of words. A word followed by "=" is a parameter; any other starts a challenge.
#include "adapter/sources/oci/challenge.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kChallengeBytesMax = std::size_t{8} << 10;  // it is kept for each repository
constexpr std::size_t kRegistryTokenBytesMax = std::size_t{32} << 10;
constexpr std::int64_t kTokenSecondsDefault = 60;  // The token specification sets this default.
constexpr std::int64_t kTokenSecondsMax = 3600;

void skip_any_of(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

std::string take_until(std::string_view& text, std::string_view ends) {
  std::string word(text.substr(0, text.find_first_of(ends)));
  text.remove_prefix(word.size());
  return word;
}

std::string take_parameter_value(std::string_view& text) {
  skip_any_of(text, "= \t");
  if (!text.starts_with('"')) return take_until(text, ", \t");
  std::string value;
  std::size_t at = 1;
  for (; at < text.size() && text[at] != '"'; ++at) {
    if (text[at] == '\\' && at + 1 < text.size()) ++at;
    value += text[at];
  }
  text.remove_prefix(std::min(at + 1, text.size()));
  return value;
}

void add_challenges(std::string_view text, std::vector<RegistryChallenge>& found) {
  bool is_known_scheme = false;
  for (skip_any_of(text, ", \t"); !text.empty(); skip_any_of(text, ", \t")) {
    const std::string word = lower(take_until(text, "=, \t"));
    skip_any_of(text, " \t");
    if (!text.starts_with('=')) {
      is_known_scheme = word == "basic" || word == "bearer";
      if (is_known_scheme) found.emplace_back();
      if (word == "bearer") found.back().scheme = RegistryChallenge::Scheme::kBearer;
      continue;
    }
    const std::string value = take_parameter_value(text);
    if (!is_known_scheme) continue;
    if (word == "realm") found.back().realm = value;
    if (word == "service") found.back().service = value;
    if (word == "scope") found.back().scope = value;
  }
}

}  // namespace

std::optional<RegistryChallenge> parse_registry_challenge(const http::Headers& headers) {
  std::vector<RegistryChallenge> found;
  for (const auto& [name, value] : headers.fields()) {
    if (lower(name) == "www-authenticate" && value.size() <= kChallengeBytesMax) {
      add_challenges(value, found);
    }
  }
  if (found.empty()) return std::nullopt;
  return *std::ranges::max_element(found, {}, &RegistryChallenge::scheme);
}

Result<RegistryAuthorization> parse_registry_token(std::string_view text) {
  const json::value value = decode_json(text).value_or(json::value());
  std::string token = string_at(value, "token");
  if (token.empty()) token = string_at(value, "access_token");
  const bool is_printable = std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
  if (token.empty() || token.size() > kRegistryTokenBytesMax || !is_printable) {
    return fail(Error::Kind::kBadRequest, "the token server answers without a valid token");
  }
  const json::value* stated = value_in(value.get_object(), "expires_in");
  std::int64_t seconds = kTokenSecondsDefault;
  if (stated != nullptr && stated->is_int64() && stated->get_int64() > 0) {
    seconds = std::min(stated->get_int64(), kTokenSecondsMax);
  }
  return RegistryAuthorization{"Bearer " + token, std::chrono::seconds(seconds)};
}

}  // namespace dynamod::adapter
