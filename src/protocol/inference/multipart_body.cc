// Finds the field `model` in a multipart/form-data body. It accepts what HTTP libraries write, and
// refuses a form whose parts or names another parser could read differently.
#include <algorithm>
#include <cstring>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "protocol/inference/body_formats.h"
#include "protocol/inference/byte_search.h"
#include "protocol/inference/header_parameters.h"

namespace dynamod::inference {

namespace {

constexpr std::string_view kCrlf = "\r\n";
constexpr std::size_t kBoundaryBytesMax = 256;   // some libraries exceed the 70 of RFC 2046
constexpr std::size_t kPartHeadBytesMax = 4096;  // a few headers, one with a file name

struct PartHead {
  std::string_view name;
  bool is_file = false;
};

std::unexpected<ApiError> invalid_form(std::string_view cause) {
  return std::unexpected(ApiError{
      .code = "invalid_form",
      .message = fmt::format("The request body is not plain multipart/form-data: {}.", cause)});
}

bool starts_ignoring_case(std::string_view text, std::string_view lower_case) {
  return equals_ignoring_case(text.substr(0, lower_case.size()), lower_case);
}

// Whether a parser with other rules for quotes could find the parameter `name` inside `value`.
bool hides_parameter(std::string_view value, std::string_view name) {
  value = value.substr(0, value.rfind('=') + 1);
  while (value.contains(';')) {
    value = trimmed(value.substr(value.find(';') + 1));
    if (starts_ignoring_case(value, name)) return true;
  }
  return false;
}

// The parameter `name` of a header of this type. Returns "" unless every parser finds the same
// value: it must occur once, without escapes, and not in the form `name*` of RFC 2231.
std::string_view sole_parameter(std::string_view header, std::string_view type,
                                std::string_view name) {
  HeaderParameters parameters(header);
  if (!equals_ignoring_case(parameters.type(), type)) return {};
  std::optional<std::string_view> value;
  while (const std::optional<HeaderParameter> parameter = parameters.next()) {
    if (hides_parameter(parameter->value, name)) return {};
    if (!starts_ignoring_case(parameter->name, name)) continue;
    if (value || parameter->name.size() != name.size()) return {};
    value = parameter->value;
  }
  if (!value || parameters.is_malformed() || *value != trimmed(*value)) return {};
  // Python's email package takes angle brackets for quotes.
  return value->find_first_of("\\;<") == std::string_view::npos ? *value : std::string_view();
}

bool has_file_name(std::string_view disposition) {
  HeaderParameters parameters(disposition);
  while (const std::optional<HeaderParameter> parameter = parameters.next()) {
    if (starts_ignoring_case(parameter->name, "filename")) return true;
  }
  return false;
}

bool is_identity_encoding(std::string_view encoding) {
  return equals_ignoring_case(encoding, "binary") || equals_ignoring_case(encoding, "8bit") ||
         equals_ignoring_case(encoding, "7bit");
}

// Each line of `lines` ends with CRLF.
std::expected<PartHead, ApiError> read_part_head(std::string_view lines) {
  PartHead head;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find(kCrlf));
    lines.remove_prefix(line.size() + kCrlf.size());
    if (line.find_first_of(kCrlf) != std::string_view::npos) {
      return invalid_form("lines must end with CRLF");
    }
    const std::string_view name = line.substr(0, line.find(':'));
    if (name == line || !is_header_token(name)) {
      return invalid_form("each header of a part must be one line, `Name: value`");
    }
    const std::string_view value = line.substr(name.size() + 1);
    if (equals_ignoring_case(name, "content-transfer-encoding") &&
        !is_identity_encoding(trimmed(value))) {
      return invalid_form("a Content-Transfer-Encoding may only be binary, 8bit or 7bit");
    }
    if (!equals_ignoring_case(name, "content-disposition")) continue;
    const bool is_repeated = !head.name.empty();
    head = {sole_parameter(value, "form-data", "name"), has_file_name(value)};
    if (is_repeated || head.name.empty()) {
      return invalid_form(
          R"(a part needs one Content-Disposition: form-data; name="..."[; filename="..."])");
    }
  }
  if (head.name.empty()) return invalid_form("a part has no Content-Disposition");
  return head;
}

// `part` lies in `body`, between the line of a boundary and the CRLF before the next.
std::expected<void, ApiError> read_part(std::string_view body, std::string_view part,
                                        RequestFacts& facts) {
  const std::size_t head_end = part.substr(0, kPartHeadBytesMax).find("\r\n\r\n");
  if (head_end == std::string_view::npos) {
    return invalid_form(
        fmt::format("the headers of a part do not end within {} bytes", kPartHeadBytesMax));
  }
  TRY(const PartHead head, read_part_head(part.substr(0, head_end + kCrlf.size())));
  const std::string_view value = part.substr(head_end + (2 * kCrlf.size()));
  if (head.name == kUserKey && !head.is_file) facts.user = value;
  if (head.is_file && value.size() > facts.prompt.sound.size()) facts.prompt.sound = value;
  if (equals_ignoring_case(head.name, kLoraPathKey) && !value.empty()) {
    return unsupported_selector(kLoraPathKey);
  }
  if (!equals_ignoring_case(head.name, kModelKey)) return {};
  CHECK_OK(check_model_key(head.name, kModelKey, facts.model));
  if (head.is_file) return invalid_model("`model` must be a text field, without a file name.");
  CHECK_OK(check_model_name(value));
  facts.model = BodyField{std::string(value), static_cast<std::size_t>(value.data() - body.data()),
                          value.size()};
  return {};
}

// The offset of the first `delimiter` at the start of a line, with any line ending, or npos.
std::size_t find_delimiter(std::string_view text, std::string_view delimiter) {
  for (std::size_t at = 0; at < text.size(); at += delimiter.size()) {
    // memmem is linear for any needle, which string_view::find is not.
    const auto* found = static_cast<const char*>(
        ::memmem(text.data() + at, text.size() - at, delimiter.data(), delimiter.size()));
    if (found == nullptr) break;
    at = static_cast<std::size_t>(found - text.data());
    if (at == 0 || kCrlf.contains(text[at - 1])) return at;
  }
  return std::string_view::npos;
}

}  // namespace

ScanResult scan_multipart(std::string_view content_type, std::string_view body) {
  constexpr std::string_view kNotAlone = "a boundary must be alone on its line";
  const std::string_view boundary = sole_parameter(content_type, "multipart/form-data", "boundary");
  if (boundary.empty() || boundary.size() > kBoundaryBytesMax) {
    return unsupported_media_type(
        "This path takes a form. Send Content-Type: multipart/form-data; boundary=...");
  }
  const std::string delimiter = fmt::format("--{}", boundary);
  // Some parsers find the first boundary anywhere in a line, so a preamble must not resemble one.
  std::string_view rest = body.substr(std::min(body.find("--"), body.size()));
  const std::string_view preamble = body.substr(0, body.size() - rest.size());
  if (!rest.starts_with(delimiter) || (!preamble.empty() && !preamble.ends_with(kCrlf))) {
    return invalid_form("it must start with its boundary");
  }
  rest.remove_prefix(delimiter.size());
  RequestFacts facts;
  while (!rest.starts_with("--")) {
    if (!rest.starts_with(kCrlf)) return invalid_form(kNotAlone);
    rest.remove_prefix(kCrlf.size());
    const std::size_t end = find_delimiter(rest, delimiter);
    if (end == std::string_view::npos) return invalid_form("it ends before its closing boundary");
    if (!rest.substr(0, end).ends_with(kCrlf)) return invalid_form(kNotAlone);
    CHECK_OK(read_part(body, rest.substr(0, end - kCrlf.size()), facts));
    rest.remove_prefix(end + delimiter.size());
  }
  if (find_delimiter(rest, delimiter) != std::string_view::npos) {
    return invalid_form("the closing boundary must be the last, and alone on its line");
  }
  return facts;
}

}  // namespace dynamod::inference
