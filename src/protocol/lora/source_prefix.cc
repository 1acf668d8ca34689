// Segments are compared byte for byte, as they are sent. Servers differ in how they decode and
// normalise a path, so a path that any of them could read as having ".." is under no prefix.
#include "protocol/lora/source_prefix.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "base/text/url.h"
#include "base/text/utf8.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::lora {

namespace {

constexpr auto kSchemes =
    std::to_array<std::string_view>({"s3", "hf", "file", "http", "https", "oci", "gs", "az"});
constexpr std::size_t kPrefixesShown = 5;  // a refusal is repeated for each endpoint of a status
constexpr auto kNone = std::string_view::npos;

// The views point into the parsed text.
struct Location {
  std::string_view scheme = {};
  std::string authority = {};  // "" for file://, and for a scheme alone
  std::vector<std::string_view> segments = {};
  std::string_view revision = {};
};

std::unexpected<Error> invalid(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

bool is_web(std::string_view scheme) {
  return scheme == "http" || scheme == "https";
}

// Removes the first `mark` and what follows it from `text`, and returns the latter.
std::string_view cut_at(std::string_view& text, char mark) {
  const std::size_t place = std::min(text.find(mark), text.size());
  const std::string_view after = text.substr(std::min(place + 1, text.size()));
  text = text.substr(0, place);
  return after;
}

std::vector<std::string_view> split_at_any(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    parts.push_back(text.substr(0, text.find_first_of(separators)));
    text.remove_prefix(std::min(parts.back().size() + 1, text.size()));
  }
  return parts;
}

// Decodes percent escapes repeatedly, until none is left. A "%" that starts no escape stays.
std::string fully_decoded(std::string_view text) {
  std::string decoded;
  for (const char c : text) {
    decoded += c;
    while (decoded.size() >= 3 && decoded[decoded.size() - 3] == '%') {
      const char* const end = decoded.data() + decoded.size();
      unsigned char byte = 0;
      if (std::from_chars(end - 2, end, byte, 16).ptr != end) break;
      decoded.replace(decoded.size() - 3, 3, 1, static_cast<char>(byte));
    }
  }
  return decoded;
}

// Servlet containers drop ";parameters", and Windows drops trailing spaces and dots.
bool is_dot_segment(std::string_view segment) {
  segment = segment.substr(0, segment.find_first_of(";?#"));
  return segment.contains('.') && segment.find_first_not_of(". ") == kNone;
}

// Overlong UTF-8 and "%u002e" are further spellings of a dot, and URL parsers drop tabs.
bool may_leave_its_directory(std::string_view path) {
  const std::string decoded = lower(fully_decoded(path));
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7F; };
  return std::ranges::any_of(decoded, is_control) || find_invalid_utf8(decoded) != kNone ||
         decoded.contains("%u00") ||
         std::ranges::any_of(split_at_any(decoded, "/\\"), is_dot_segment);
}

// A trailing dot stays: with DNS search domains, "minio.storage." and "minio.storage" differ.
Result<std::string> canonical_authority(std::string_view scheme, std::string_view authority) {
  if (scheme == "file" && !authority.empty()) return invalid("must start with \"file:///\"");
  if (authority.contains('\\')) return invalid("must not have a backslash in its host");
  if (authority.empty() || (!is_web(scheme) && scheme != "oci")) return std::string(authority);
  if (is_web(scheme)) authority.remove_prefix(authority.rfind('@') + 1);
  const auto url =
      parse_url(fmt::format("{}://{}/", scheme == "http" ? "http" : "https", authority));
  if (!url || url->target != "/") return invalid("must have a valid host and port");
  return url->origin().substr(url->scheme.size() + 3);
}

Result<Location> parse_location(std::string_view text) {
  Location location{.scheme = text.substr(0, text.find("://"))};
  if (location.scheme == text || std::ranges::count(kSchemes, location.scheme) == 0) {
    return invalid(fmt::format("must start with one of {}://", fmt::join(kSchemes, "://, ")));
  }
  text.remove_prefix(location.scheme.size() + 3);
  if (is_web(location.scheme) || location.scheme == "s3") cut_at(text, '?');
  if (location.scheme == "hf" || location.scheme == "oci") location.revision = cut_at(text, '@');
  std::string_view path = cut_at(text, '/');
  if (location.scheme == "oci") {
    const std::string_view tag = cut_at(path, ':');
    if (tag.contains('/')) return invalid("must have its tag at the end");
    if (location.revision.empty()) location.revision = tag;
  }
  if (is_web(location.scheme) && text.contains('#')) return invalid("must not have a fragment");
  TRY(location.authority, canonical_authority(location.scheme, text));
  if (std::ranges::any_of(
          std::array<std::string_view, 3>{location.authority, path, location.revision},
          may_leave_its_directory)) {
    return invalid(R"(must not have "." or ".." as a segment, or control characters)");
  }
  location.segments = split_at_any(path, "/");
  if (location.scheme == "file") std::erase(location.segments, "");
  return location;
}

Result<Location> parse_prefix(std::string_view text) {
  if (text.size() > kPrefixBytesMax) {
    return invalid(fmt::format("must have at most {} bytes", kPrefixBytesMax));
  }
  TRY(Location prefix, parse_location(text));
  if (text.find_first_of("*{}") != kNone) {
    return invalid(R"(must not have "*", "{" or "}": it covers everything below it)");
  }
  const std::string_view rest = text.substr(prefix.scheme.size() + 3);
  const bool has_user = prefix.scheme != "hf" && rest.substr(0, rest.find('/')).contains('@');
  if (has_user || rest.find_first_of("?#") != kNone) {
    return invalid("must not have user info, a query or a fragment");
  }
  if (rest != trimmed(rest)) return invalid("must not have white space around it");
  if (rest.contains("//") ||
      (prefix.scheme != "file" && prefix.authority.empty() && !rest.empty())) {
    return invalid("must not have an empty segment");
  }
  if (rest.ends_with('@') && (prefix.scheme == "hf" || prefix.scheme == "oci")) {
    return invalid("must have a revision after \"@\"");
  }
  return prefix;
}

bool covers(std::string_view prefix_text, const Location& uri) {
  if (!prefix_text.starts_with(uri.scheme)) return false;
  const auto prefix = parse_prefix(prefix_text);
  if (!prefix || prefix->scheme != uri.scheme) return false;
  if (!prefix->authority.empty() && prefix->authority != uri.authority) return false;
  if (!prefix->revision.empty()) {
    // Below an oci:// repository are other repositories, with tags of their own.
    const bool is_other_repository = uri.scheme == "oci" && prefix->segments != uri.segments;
    if (prefix->revision != uri.revision || is_other_repository) return false;
  }
  return std::ranges::mismatch(prefix->segments, uri.segments).in1 == prefix->segments.end();
}

}  // namespace

Result<> check_source_prefix(std::string_view prefix) {
  CHECK_OK(parse_prefix(prefix));
  return {};
}

bool is_under_prefix(std::string_view uri, std::string_view prefix) {
  const auto location = parse_location(uri);
  return location && covers(prefix, *location);
}

bool is_under_any_prefix(std::string_view uri, std::span<const std::string> prefixes) {
  const auto location = parse_location(uri);
  return location && std::ranges::any_of(prefixes, [&location](const std::string& prefix) {
           return covers(prefix, *location);
         });
}

std::string prefix_server(std::string_view prefix) {
  const auto location = parse_prefix(prefix);
  const bool has_server = location && (is_web(location->scheme) || location->scheme == "oci");
  return has_server ? location->authority : "";
}

std::string allowed_prefixes_text(std::span<const std::string> prefixes) {
  if (prefixes.empty()) return "allows nothing";
  const std::size_t shown = std::min(prefixes.size(), kPrefixesShown);
  std::string text = fmt::format("allows only {}", fmt::join(prefixes.first(shown), ", "));
  if (shown < prefixes.size()) text += fmt::format(" and {} more", prefixes.size() - shown);
  return text;
}

}  // namespace dynamod::lora
