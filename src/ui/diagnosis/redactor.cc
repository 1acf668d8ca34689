// Objects are redacted by allow-lists. Free text has no structure, so it is searched, with RE2 and
// therefore in linear time.
#include "ui/diagnosis/redactor.h"

#include <algorithm>
#include <array>
#include <utility>

#include <re2/re2.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/url.h"
#include "base/text/utf8.h"
#include "protocol/lora/log_excerpt.h"
#include "protocol/lora/source_uri.h"
#include "ui/diagnosis/regex_text.h"

namespace dynamod::diagnosis {

namespace {

constexpr const char* kHidden = "***";
constexpr std::size_t kCredentialBytesMin = 6;  // a shorter one would match ordinary words
constexpr std::size_t kLongValueBytesMin = 16;
// It limits all secrets together, which form one expression.
constexpr std::size_t kSecretBytesMax = std::size_t{512} << 10;
constexpr std::int64_t kExpressionBytesMax = std::int64_t{128} << 20;

RE2::Options byte_options() {
  RE2::Options options(RE2::Latin1);
  options.set_log_errors(false);
  return options;
}

bool names_credential(std::string_view name) {
  static const RE2 kCredential("(?i)token|secret|passw|key|credential|auth|connection.string");
  static const RE2 kLocation("(?i)(file|path|dir|name|account|host|agent.auth)$");
  return RE2::PartialMatch(regex_text(name), kCredential) &&
         !RE2::PartialMatch(regex_text(name), kLocation);
}

// Flags that describe the engine or dynamod.
bool is_harmless_flag(std::string_view flag) {
  static const RE2 kHarmless(
      "-m|--(base-model|model|model-path|served-model-name|engine|namespace|controllers|host|dtype|"
      "log-level|leader-elect|agent-auth|agent-image|service-account|source-policy|"
      "[a-z-]*(port|bind-address|slots|size|timeout|limit|dir|file|loras|rank|len|utilization))");
  return RE2::FullMatch(regex_text(flag), kHarmless);
}

bool is_flag_name(std::string_view word) {
  static const RE2 kFlag("-[a-zA-Z]|--[a-z][a-z0-9._-]{0,63}");
  return RE2::FullMatch(regex_text(word), kFlag);
}

bool is_program_word(std::string_view word) {
  static const RE2 kProgram(
      "(/usr)?(/bin/)?(sh|bash|python3?|dynamod|vllm|sglang|tail)|serve|agent|operator|gateway");
  return RE2::FullMatch(regex_text(word), kProgram);
}

bool is_harmless_annotation(std::string_view key) {
  static const RE2 kHarmless(
      R"(nvidia\.com/dynamo-base-model|deployment\.kubernetes\.io/revision|meta\.helm\.sh/.*|)"
      R"(dynamod\.dev/(agent|gateway|gateway-replicas|gateway-accounts|lora|probe|adapter-gate|)"
      R"(host-slots|drain-seconds|engine-loopback))");
  return RE2::FullMatch(regex_text(key), kHarmless);
}

void hide_patterns(std::string& text) {
  static const RE2 kPrivateKey(
      "(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)",
      byte_options());
  static const RE2 kToken(R"(\b(?:(?:AKIA|ASIA)[A-Z0-9]{16}|(?:hf_|gh[pousr]_|sk-)[\w-]{16,}|)"
                          R"(ya29\.[\w.-]+|eyJ[\w-]{8,}\.[\w.-]+))",
                          byte_options());
  static const RE2 kScheme(R"(\b(Bearer|Basic) +[\w.~+/=-]{8,})", byte_options());
  // After "=", or after ":" if the name is quoted or is no English word.
  static const RE2 kAssignment(
      R"re((?i)((?:token|secret|password|passwd|key|credentials?|signature|\bsig)(?:=|\\?["']: *)|)re"
      R"re((?:[_-](?:token|secret|key)|password|authorization): +(?:bearer |basic )?))re"
      R"re((?:\\"[^"\n]*"|"[^"\n]*"|'[^'\n]*'|[^\s"',;&]+))re",
      byte_options());
  RE2::GlobalReplace(&text, kPrivateKey, kHidden);
  RE2::GlobalReplace(&text, kToken, kHidden);
  RE2::GlobalReplace(&text, kScheme, R"(\1 ***)");
  RE2::GlobalReplace(&text, kAssignment, R"(\1***)");
}

}  // namespace

Redactor::Redactor(Suspects suspects) : suspects_(suspects) {}

Redactor::~Redactor() = default;

void Redactor::learn(const json::value& document) {
  json::value copy = document;
  is_learning_ = true;
  redact(copy, "");
  is_learning_ = false;
}

std::string Redactor::text(std::string_view input) {
  if (!known_ && !secrets_.empty() && secret_bytes_ <= kSecretBytesMax) {
    std::string pattern;
    for (const std::string& secret : secrets_) pattern += RE2::QuoteMeta(secret) + "|";
    pattern.pop_back();
    RE2::Options options = byte_options();
    options.set_longest_match(true);
    options.set_max_mem(kExpressionBytesMax);
    known_ = std::make_unique<RE2>(pattern, options);
  }
  if (!secrets_.empty() && !(known_ && known_->ok()))
    return "(withheld: the objects have too many values that may be secret)";
  // URIs first: one whose beginning was replaced would no longer be recognised.
  std::string out = lora::redact_uris_in(input);
  if (known_) RE2::GlobalReplace(&out, *known_, kHidden);
  hide_patterns(out);
  return replace_invalid_utf8(out);
}

json::value Redactor::document(json::value value) {
  redact(value, "");
  return value;
}

void Redactor::redact(json::value& value, std::string_view key) {
  if (json::object* object = value.if_object()) {
    redact_members(*object, key);
  } else if (json::array* array = value.if_array()) {
    if (key == "args" || key == "command") return redact_arguments(*array);
    for (json::value& element : *array) redact(element, key);
  } else if (const json::string* string = value.if_string()) {
    if (is_learning_) return remember_uris(*string);
    // A hash of a URI would let the reader test guesses of its password.
    if (key == "sourceHash") {
      value = kHidden;
    } else if (key == "uri" || key == "source") {
      value = lora::redact_uri(*string);
    } else if (key == "message" || key == "note" || string->find_first_of(":=") != string->npos) {
      value = text(*string);
    }
  }
}

void Redactor::redact_members(json::object& object, std::string_view key) {
  if (key == "annotations") return redact_annotations(object);
  // The settings of CSI and FlexVolume drivers, where some take their credentials.
  if (key == "volumeAttributes" || (key == "options" && !object.contains("name"))) {
    for (auto& member : object) hide(member.value(), member.key());
  }
  object.erase("managedFields");
  // Variables, and the headers of probes and hooks.
  if (json::value* value = object.if_contains("value"); value != nullptr && object.contains("name"))
    hide(*value, text_in(object, "name"));
  // The end of an engine's log, which may quote requests.
  if (key == "terminated" && object.contains("message"))
    object["message"] = lora::log_excerpt(text_in(object, "message"));
  for (auto& member : object) redact(member.value(), member.key());
}

void Redactor::redact_arguments(json::array& words) {
  std::string flag;  // The next word is the value of this flag.
  for (json::value& element : words) {
    const std::string word = element.is_string() ? std::string(element.get_string()) : "";
    const std::string name = word.substr(0, word.find('='));
    const bool has_name = is_flag_name(name);
    if (has_name && name == word) {
      flag = word;
      continue;
    }
    const std::string owner = has_name ? name : flag;
    json::value value = json::string(has_name ? word.substr(name.size() + 1) : word);
    if (is_harmless_flag(owner) || (!has_name && is_program_word(word))) {
      redact(value, "");
    } else {
      hide(value, owner);
    }
    element = (has_name ? name + "=" : "") + std::string(value.get_string());
    flag.clear();
  }
}

void Redactor::redact_annotations(json::object& annotations) {
  for (auto& member : annotations) {
    if (is_harmless_annotation(member.key())) {
      redact(member.value(), "");
      continue;
    }
    // kubectl's last-applied-configuration may hold secrets that the object no longer has.
    if (is_learning_ && member.value().is_string()) {
      if (auto inner = decode_json(member.value().get_string()); inner && inner->is_object()) {
        redact(*inner, "");
        continue;
      }
    }
    if (names_credential(member.key())) hide(member.value(), member.key());
    member.value() = kHidden;
  }
}

void Redactor::hide(json::value& value, std::string_view name) {
  if (is_learning_ && value.is_string()) {
    const std::string_view secret = value.get_string();
    remember_uris(secret);
    // Dynamo's and dynamod's own settings and positional arguments name things, and so do paths.
    const bool is_setting = name.empty() || name.starts_with("DYN") || secret.starts_with('/');
    const bool is_long = suspects_ == Suspects::kLongValues && secret.size() >= kLongValueBytesMin;
    if (names_credential(name) || (is_long && !is_setting)) remember(secret);
  }
  value = kHidden;
}

void Redactor::remember(std::string_view secret) {
  secret = trimmed(secret);
  if (secret.size() < kCredentialBytesMin || secret_bytes_ > kSecretBytesMax) return;
  if (!secrets_.emplace(secret).second) return;
  secret_bytes_ += secret.size();
  known_.reset();
}

void Redactor::remember_uris(std::string_view text) {
  static const RE2 kUriSecret(
      R"(://(?:[^/\s:@]*:)?([^/\s@]+)@|[?&][\w-]*(?i:sig|token|key|secret|credential)[\w-]*=([^\s&]+))",
      byte_options());
  re2::StringPiece rest = regex_text(text);
  std::string password;
  std::string parameter;
  while (RE2::FindAndConsume(&rest, kUriSecret, &password, &parameter)) {
    const std::string found = password + parameter;
    remember(found);
    remember(percent_decode(found).value_or(""));
  }
}

}  // namespace dynamod::diagnosis
