// Secrets are searched for in the unescaped text and replaced in the original, which stays valid
// JSON or XML.
#include "adapter/sources/quoted_secrets.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>
#include <unordered_set>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "base/text/utf8.h"

namespace dynamod::adapter {

namespace {

// Servers shorten long tokens. This many bytes of one do not occur in a sentence by chance.
constexpr std::size_t kSecretPartBytes = 12;
constexpr std::size_t kErrorBodyBytesMax = std::size_t{64} << 10;

bool names_a_secret(std::string_view name) {
  constexpr std::array kEnds{"token", "secret", "assertion", "password", "signature", "sig"};
  return std::ranges::any_of(kEnds,
                             [text = lower(name)](const char* end) { return text.ends_with(end); });
}

void add_authorization_secrets(const std::string& value, std::vector<std::string>& secrets) {
  const auto after = [](const std::string& text, char mark) {
    return text.substr(text.find(mark) + 1);
  };
  if (value.starts_with("Basic ")) {
    const std::string login = decode_base64(after(value, ' ')).value_or("");
    const std::string password = after(login, ':');
    secrets.push_back(after(value, ' '));
    secrets.push_back(password.empty() ? login.substr(0, login.find(':')) : password);
  } else if (value.starts_with("AWS4-")) {
    secrets.push_back(value.substr(value.rfind('=') + 1));
  } else if (value.starts_with("SharedKey ")) {
    secrets.push_back(after(value, ':'));
  } else {
    secrets.push_back(value.starts_with("Bearer ") ? after(value, ' ') : value);
  }
}

void add_form_secrets(std::string_view form, std::vector<std::string>& secrets) {
  while (!form.empty()) {
    const std::string_view field = form.substr(0, form.find('&'));
    form.remove_prefix(std::min(field.size() + 1, form.size()));
    const std::size_t mark = field.find('=');
    if (mark == std::string_view::npos || !names_a_secret(field.substr(0, mark))) continue;
    const std::string value(field.substr(mark + 1));
    secrets.push_back(percent_decode(value).value_or(value));
  }
}

struct NumericEscape {
  std::string_view start;
  std::size_t digits_max;
  int radix;
  std::string_view end;
};

constexpr auto kNumericEscapes = std::to_array<NumericEscape>(
    {{"%", 2, 16, ""}, {"\\u", 4, 16, ""}, {"&#x", 4, 16, ";"}, {"&#", 5, 10, ";"}});
constexpr auto kNamedEscapes = std::to_array<std::pair<std::string_view, char>>({{"\\/", '/'},
                                                                                 {"\\\\", '\\'},
                                                                                 {"\\\"", '"'},
                                                                                 {"\\n", '\n'},
                                                                                 {"\\r", '\r'},
                                                                                 {"\\t", '\t'},
                                                                                 {"&amp;", '&'},
                                                                                 {"&lt;", '<'},
                                                                                 {"&gt;", '>'},
                                                                                 {"&quot;", '"'},
                                                                                 {"&apos;", '\''}});

// Appends the first byte or escape of `text` to `plain`, and returns its length in `text`.
std::size_t unescape_first(std::string_view text, std::string& plain) {
  for (const auto& [escape, character] : kNamedEscapes) {
    if (!text.starts_with(escape)) continue;
    plain += character;
    return escape.size();
  }
  for (const NumericEscape& form : kNumericEscapes) {
    if (!text.starts_with(form.start)) continue;
    const std::string digits(text.substr(form.start.size(), form.digits_max));
    std::uint16_t code = 0;
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), code, form.radix);
    const std::size_t length = form.start.size() + static_cast<std::size_t>(end - digits.data());
    if (error != std::errc{} || !text.substr(length).starts_with(form.end)) continue;
    if (form.start == "%") {
      plain += static_cast<char>(code);
    } else {
      base::append_utf8(plain, code);
    }
    return length + form.end.size();
  }
  plain += text.front();
  return 1;
}

struct UnescapedText {
  std::string plain;
  // Holds the offset in the original text of each byte of `plain`, and then that of the end.
  std::vector<std::size_t> offsets;

  explicit UnescapedText(std::string_view text) {
    for (std::size_t at = 0; at < text.size();) {
      const std::size_t length = unescape_first(text.substr(at), plain);
      offsets.resize(plain.size(), at);
      at += length;
    }
    offsets.push_back(text.size());
  }
};

class SecretParts {
 public:
  void add(const std::string& secret) {
    const std::size_t size = std::min(secret.size(), kSecretPartBytes);
    if (size == 0) return;
    sizes_.insert(size);
    for (std::size_t at = 0; at + size <= secret.size(); ++at)
      parts_.insert(secret.substr(at, size));
  }

  // The length of the longest part that starts there; 0 for none.
  [[nodiscard]] std::size_t length_at(const std::string& text, std::size_t at) const {
    for (const std::size_t size : sizes_) {
      if (at + size > text.size() || !parts_.contains(text.substr(at, size))) continue;
      const bool is_in_word =
          (at > 0 && is_alphanumeric(text[at - 1])) || is_alphanumeric(text[at + size]);
      if (size == kSecretPartBytes || !is_in_word) return size;
    }
    return 0;
  }

 private:
  std::unordered_set<std::string> parts_;
  std::set<std::size_t, std::greater<>> sizes_;
};

class RedactedBody final : public http::Body {
 public:
  RedactedBody(std::unique_ptr<http::Body> body, std::vector<std::string> secrets)
      : body_(std::move(body)), secrets_(std::move(secrets)) {}

  Async<std::optional<std::string>> next() override {
    CO_TRY(const std::string text, co_await http::read_all(std::move(body_), kErrorBodyBytesMax));
    if (text.empty()) co_return std::nullopt;
    co_return without_secrets(text, secrets_);
  }

 private:
  std::unique_ptr<http::Body> body_;  // null once it has been read
  std::vector<std::string> secrets_;
};

}  // namespace

std::vector<std::string> secrets_of(const WebRequest& request) {
  std::vector<std::string> secrets;
  for (const auto& [name, value] : request.secret.fields()) {
    if (lower(name) == "authorization") add_authorization_secrets(value, secrets);
    if (names_a_secret(name)) secrets.push_back(value);
  }
  const std::string_view target = request.url.target;
  if (target.contains('?')) add_form_secrets(target.substr(target.find('?') + 1), secrets);
  add_form_secrets(request.body, secrets);
  return secrets;
}

std::string without_secrets(std::string_view text, std::span<const std::string> secrets) {
  SecretParts parts;
  for (const std::string& secret : secrets) {
    parts.add(secret);
    parts.add(UnescapedText(secret).plain);  // a password may contain what looks like an escape
  }
  const UnescapedText unescaped(text);
  const std::vector<std::size_t>& offsets = unescaped.offsets;
  std::string shown;
  std::size_t hidden_end = 0;
  for (std::size_t at = 0; at < unescaped.plain.size(); ++at) {
    const std::size_t length = parts.length_at(unescaped.plain, at);
    if (at >= hidden_end)
      shown += length > 0 ? "***" : text.substr(offsets[at], offsets[at + 1] - offsets[at]);
    hidden_end = std::max(hidden_end, at + length);
  }
  return shown;
}

void hide_quoted_secrets(const WebRequest& request, http::Response& response) {
  if (response.status < 300) return;
  response.body = std::make_unique<RedactedBody>(std::move(response.body), secrets_of(request));
}

}  // namespace dynamod::adapter
