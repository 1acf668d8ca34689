// The wire form of a source's terms.
#include "protocol/lora/source_terms.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "base/text/host_names.h"

namespace dynamod::lora {

namespace {

constexpr std::string_view kDigestPrefix = "sha256:";
constexpr std::size_t kDigestDigits = 64;

std::unexpected<Error> invalid_term(std::string_view name, std::string_view expected) {
  return fail(Error::Kind::kInvalid, fmt::format("terms.{} must be {}", name, expected));
}

// The name becomes a segment of a path of the Kubernetes API.
bool is_secret_name(std::string_view name) {
  return has_subdomain_characters(lower(name)) && is_alphanumeric(name.front());
}

Result<std::vector<std::string>> read_texts(std::string_view name, const json::value& value,
                                            std::size_t count_max, std::size_t bytes_max) {
  const auto fits = [bytes_max](const json::value& item) {
    return item.is_string() && !item.get_string().empty() && item.get_string().size() <= bytes_max;
  };
  const json::array* items = value.if_array();
  if (items == nullptr || items->size() > count_max || !std::ranges::all_of(*items, fits)) {
    return invalid_term(
        name, fmt::format("a list of at most {} strings of 1 to {} bytes", count_max, bytes_max));
  }
  std::vector<std::string> texts;
  for (const json::value& item : *items) texts.emplace_back(item.get_string());
  return texts;
}

Result<> read_term(std::string_view name, const json::value& value, SourceTerms& terms) {
  const std::string_view text = value.is_string() ? std::string_view(value.get_string()) : "";
  if (name == "secret") {
    if (!is_secret_name(text)) return invalid_term(name, "the name of a Secret");
    terms.secret = text;
  } else if (name == "digest") {
    if (!is_content_digest(text))
      return invalid_term(name, "\"sha256:\" and 64 hexadecimal digits");
    terms.digest = text;
  } else if (name == "trust") {
    TRY(terms.trust, read_texts(name, value, kTrustBundlesMax, kTrustBytesMax));
  } else if (name == "allowed") {
    TRY(terms.allowed, read_texts(name, value, kPrefixesMax, kPrefixBytesMax));
  } else if (name == "within") {
    TRY(terms.within, read_texts(name, value, kPrefixesMax, kPrefixBytesMax));
  } else {
    return fail(Error::Kind::kInvalid,
                "terms has a member that this version cannot enforce: upgrade the agent");
  }
  return {};
}

}  // namespace

bool needs_agent(const SourceTerms& terms) {
  return !terms.secret.empty() || !terms.digest.empty() || !terms.trust.empty() ||
         !terms.within.empty();
}

json::object encode_source_terms(const SourceTerms& terms) {
  json::object object;
  if (!terms.secret.empty()) object["secret"] = terms.secret;
  if (!terms.digest.empty()) object["digest"] = terms.digest;
  if (!terms.trust.empty()) object["trust"] = json::array(terms.trust.begin(), terms.trust.end());
  if (!terms.allowed.empty())
    object["allowed"] = json::array(terms.allowed.begin(), terms.allowed.end());
  if (!terms.within.empty())
    object["within"] = json::array(terms.within.begin(), terms.within.end());
  return object;
}

Result<SourceTerms> parse_source_terms(const json::value& value) {
  if (!value.is_object()) return fail(Error::Kind::kInvalid, "terms must be an object");
  SourceTerms terms;
  for (const auto& member : value.get_object())
    CHECK_OK(read_term(member.key(), member.value(), terms));
  return terms;
}

std::string integrity_hash(const SourceTerms& terms) {
  if (terms.digest.empty() && terms.trust.empty()) return "";
  std::string text = terms.digest;
  for (const std::string& bundle : terms.trust) text += "\n" + base::sha256_hex(bundle);
  return base::sha256_hex(text);
}

bool is_content_digest(std::string_view text) {
  const auto is_hex = [](char c) { return base::is_digit(c) || (c >= 'a' && c <= 'f'); };
  return text.starts_with(kDigestPrefix) && text.size() == kDigestPrefix.size() + kDigestDigits &&
         std::ranges::all_of(text.substr(kDigestPrefix.size()), is_hex);
}

}  // namespace dynamod::lora
