// Names are checked strictly, because they become host names and paths of requests.
#include "protocol/lora/store_uri.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/url.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::lora {

namespace {

constexpr std::size_t kOciTagMax = 128;  // these two are from the distribution specification
constexpr std::size_t kOciRepositoryMax = 255;
constexpr std::size_t kOciDigestSize = 71;
constexpr std::size_t kAzureNameMin = 3;
constexpr std::size_t kAzureAccountMax = 24;

constexpr std::string_view kOciForm = "oci://registry/repository[:tag][@digest]";
constexpr std::string_view kGsForm = "gs://bucket/path/to/adapter";
constexpr std::string_view kAzForm = "az://account/container/path/to/adapter";

std::unexpected<Error> wrong_form(std::string_view problem, std::string_view form) {
  return fail(Error::Kind::kInvalid, fmt::format("{}: {}", problem, form));
}

// Removes the first segment and its slash from `rest`.
std::string_view take_segment(std::string_view& rest) {
  const std::string_view segment = rest.substr(0, rest.find('/'));
  rest.remove_prefix(std::min(rest.size(), segment.size() + 1));
  return segment;
}

// Lower-case letters and digits, with `separators` only between them.
bool is_lower_case_name(std::string_view name, std::string_view separators) {
  const auto is_plain = [](char c) { return is_digit(c) || (c >= 'a' && c <= 'z'); };
  return !name.empty() && is_plain(name.front()) && is_plain(name.back()) &&
         std::ranges::all_of(name, [&](char c) { return is_plain(c) || separators.contains(c); });
}

bool is_registry_host(std::string_view authority) {
  const auto is_allowed = [](char c) {
    return is_alphanumeric(c) || std::string_view("-_.:[]").contains(c);
  };
  return !authority.empty() && !authority.starts_with('.') && !authority.ends_with(':') &&
         std::ranges::all_of(authority, is_allowed) &&
         parse_url("https://" + std::string(authority)).has_value();
}

bool is_oci_repository(std::string_view path) {
  return !path.empty() && path.size() <= kOciRepositoryMax &&
         std::ranges::all_of(std::views::split(path, '/'), [](auto segment) {
           return is_lower_case_name(std::string_view(segment), "._-");
         });
}

bool is_oci_tag(std::string_view tag) {
  const auto is_word = [](char c) { return is_alphanumeric(c) || c == '_'; };
  return !tag.empty() && tag.size() <= kOciTagMax && is_word(tag.front()) &&
         std::ranges::all_of(tag, [&](char c) { return is_word(c) || c == '.' || c == '-'; });
}

Result<> check_object_path(std::string_view path, std::string_view form) {
  if (path.find_first_not_of('/') == std::string_view::npos) {
    return wrong_form("must name a path", form);
  }
  if (path.find_first_of("?#") != std::string_view::npos) {
    return wrong_form(R"(must not have "?" or "#", and credentials belong in a Secret)", form);
  }
  const bool has_dots = std::ranges::any_of(std::views::split(path, '/'), [](auto part) {
    const std::string_view segment(part);
    return segment == "." || segment == "..";
  });
  if (has_dots) return wrong_form(R"(must not have "." or ".." as a part of its path)", form);
  return {};
}

SourceUri located(SourceScheme scheme, std::string_view authority, std::string_view path) {
  SourceUri uri;
  uri.scheme = scheme;
  uri.authority = authority;
  uri.path = path;
  return uri;
}

}  // namespace

Result<SourceUri> parse_oci_location(std::string_view rest) {
  const std::string_view authority = take_segment(rest);
  if (authority.contains('@')) {
    return wrong_form("must not have credentials, which belong in a docker config", kOciForm);
  }
  if (rest.empty() || !is_registry_host(authority)) {
    return wrong_form("must name a registry and a repository", kOciForm);
  }
  const std::string_view tagged = rest.substr(0, rest.find('@'));
  const std::string_view repository = tagged.substr(0, tagged.find(':'));
  if (!is_oci_repository(repository)) {
    return wrong_form(R"(must name a repository of a-z and 0-9, joined by ".", "_", "-" or "/")",
                      kOciForm);
  }
  SourceUri uri = located(SourceScheme::kOci, authority, repository);
  if (tagged != repository) {
    uri.revision = tagged.substr(repository.size() + 1);
    if (!is_oci_tag(uri.revision)) {
      return wrong_form(R"(must have a tag of up to 128 letters, digits, "_", "." and "-")",
                        kOciForm);
    }
  }
  if (rest != tagged) {
    uri.revision = rest.substr(tagged.size() + 1);
    if (!is_content_digest(uri.revision)) {
      return wrong_form(R"(must have "sha256:" and 64 hexadecimal digits after "@")", kOciForm);
    }
  }
  return uri;
}

Result<SourceUri> parse_gs_location(std::string_view rest) {
  const std::string_view bucket = take_segment(rest);
  if (!is_lower_case_name(bucket, "._-")) {
    return wrong_form(R"(must name a bucket of a-z, 0-9, "-", "_" and ".")", kGsForm);
  }
  CHECK_OK(check_object_path(rest, kGsForm));
  return located(SourceScheme::kGs, bucket, rest);
}

Result<SourceUri> parse_az_location(std::string_view rest) {
  const std::string_view account = take_segment(rest);
  if (!is_lower_case_name(account, "") || account.size() < kAzureNameMin ||
      account.size() > kAzureAccountMax) {
    return wrong_form("must start with a storage account, 3 to 24 of a-z and 0-9", kAzForm);
  }
  std::string_view blobs = rest;
  if (!is_lower_case_name(take_segment(blobs), "-")) {
    return wrong_form(R"(must name a container of a-z, 0-9 and "-")", kAzForm);
  }
  CHECK_OK(check_object_path(blobs, kAzForm));
  // Azure reads a backslash as a slash.
  if (blobs.contains('\\')) return wrong_form("must not have a backslash", kAzForm);
  return located(SourceScheme::kAz, account, rest);
}

std::string_view without_oci_digest(std::string_view rest) {
  const auto at = rest.rfind('@');
  const bool has_digest = at != std::string_view::npos && rest.find('/') < at &&
                          is_content_digest(rest.substr(at + 1, kOciDigestSize));
  return has_digest ? rest.substr(0, at) : rest;
}

}  // namespace dynamod::lora
