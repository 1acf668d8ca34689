// Texts of Dynamo 1.6's system server. answers_test.cc compares them with what was recorded there.
#include "agent/answers.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "agent/lease.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "protocol/lora/lora_id.h"
#include "protocol/placement/peers.h"

namespace dynamod::agent {

namespace {

constexpr char kPlain[] = "text/plain; charset=utf-8";

Reply success(std::string_view message, const std::string& name, int status = 200) {
  return {status, encode_json(json::object{{"status", "success"},
                                           {"message", message},
                                           {"lora_name", name},
                                           {"lora_id", lora::lora_id(name)}})};
}

// As Python's repr() of a str, for names of printable characters.
std::string python_repr(std::string_view text) {
  const bool has_single = text.contains('\'');
  const char quote = has_single && !text.contains('"') ? '"' : '\'';
  std::string repr(1, quote);
  for (const char c : text) {
    if (c == quote || c == '\\') repr += '\\';
    repr += c;
  }
  return repr += quote;
}

// Where the framework's JSON reader stands after `read` bytes.
std::string place_of(std::string_view read) {
  const auto line = 1 + std::ranges::count(read, '\n');
  const auto newline = read.rfind('\n');
  const std::size_t column =
      newline == std::string_view::npos ? read.size() : read.size() - newline - 1;
  return fmt::format("at line {} column {}", line, column);
}

std::unexpected<Reply> syntax_error(std::string_view body, const Error& error) {
  constexpr std::string_view kBlank = " \t\r\n";
  std::string why = error.message;
  const auto start = body.find_first_not_of(kBlank);
  if (start == std::string_view::npos) {
    why = "EOF while parsing a value " + place_of(body);
  } else if (body[start] == '{') {
    const auto next = body.find_first_not_of(kBlank, start + 1);
    if (next != std::string_view::npos && body[next] != '"' && body[next] != '}') {
      why = "key must be a string " + place_of(body.substr(0, next + 1));
    }
  }
  return std::unexpected(plain(400, "Failed to parse the request body as JSON: " + why));
}

std::unexpected<Reply> wrong_type(std::string_view why, std::string_view read) {
  return std::unexpected(
      plain(422, fmt::format("Failed to deserialize the JSON body into the target type: {} {}", why,
                             place_of(read))));
}

}  // namespace

Reply loaded(const std::string& name) {
  return success(fmt::format("LoRA adapter '{}' loaded successfully", name), name);
}

Reply already_loaded(const std::string& name) {
  return success(fmt::format("LoRA adapter '{}' already loaded", name), name);
}

Reply swapped(const std::string& name) {
  return success(fmt::format("LoRA adapter '{}' hot-swapped successfully", name), name);
}

Reply unloaded(const std::string& name) {
  return success(fmt::format("LoRA adapter '{}' unloaded successfully", name), name);
}

Reply accepted(const std::string& name) {
  return success(fmt::format("LoRA adapter '{}' is being loaded", name), name, 202);
}

Reply not_loaded(const std::string& name, const std::vector<std::string>& others) {
  std::string available;
  for (const std::string& other : others) {
    if (!available.empty()) available += ", ";
    available += python_repr(other);
  }
  return {200, encode_json(json::object{
                   {"status", "success"},
                   {"message", fmt::format("LoRA adapter '{}' not found. Available LoRAs: [{}]",
                                           name, available)}})};
}

Reply refused(const Refusal& refusal, const std::optional<std::string>& name) {
  json::object body{{"status", "error"}, {"message", refusal.message}};
  if (name) body["lora_name"] = *name;
  body["reason"] = to_string(refusal.reason);
  if (refusal.cause != lora::Cause::kUnknown) body["cause"] = lora::word_of(refusal.cause);
  return {500, encode_json(body)};
}

Reply no_handler(std::string_view handler, const std::optional<std::string>& name) {
  json::object body{
      {"status", "error"},
      {"message",
       fmt::format("LoRA management not available: no '{}' handler is registered (neither a local "
                   "LoRA endpoint nor an engine update). This worker either has LoRA disabled or "
                   "its backend does not support LoRA management.",
                   handler)}};
  if (name) body["lora_name"] = *name;
  return {500, encode_json(body)};
}

Reply listed(const std::vector<std::string>& served,
             const std::vector<worker::AdapterReport>& adapters, ListExtras extras) {
  json::object loras;
  json::array capabilities(extras.capabilities.begin(), extras.capabilities.end());
  for (const std::string& name : served) loras[name] = lora::lora_id(name);
  json::object answer{{"status", "success"},
                      {"loras", std::move(loras)},
                      {"count", served.size()},
                      {"adapters", worker::encode_adapters(adapters)},
                      {"engine", extras.engine},
                      {"capabilities", std::move(capabilities)},
                      {"hostSlots", extras.slots.host},
                      {"batchSlots", extras.slots.batch},
                      {"gateway", extras.has_gateway},
                      {"resident", std::move(extras.resident)},
                      {"loading", std::move(extras.loading)},
                      {"progress", to_string(extras.progress)},
                      {"failures", worker::encode_failures(extras.failures)}};
  if (!extras.first_loads.empty()) answer["firstLoads"] = std::move(extras.first_loads);
  return {200, encode_json(answer)};
}

Reply health(Readiness readiness, Duration uptime, const std::optional<Refusal>& denial) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(uptime);
  const bool ready = readiness != Readiness::kStarting;
  const char* word = ready ? "ready" : "notready";
  json::object endpoints{{"generate", word}};
  if (readiness == Readiness::kReady) {
    for (const char* handler : {"list_loras", "load_lora", "unload_lora"}) {
      endpoints[handler] = denial && handler != std::string_view("list_loras") ? "notready" : word;
    }
  }
  json::object body{{"status", word},
                    {"uptime", {{"secs", seconds.count()}, {"nanos", (uptime - seconds).count()}}},
                    {"endpoints", endpoints}};
  if (denial) {
    body["reason"] = to_string(denial->reason);
    body["message"] = denial->message;
  }
  return {ready ? 200 : 503, encode_json(body), kPlain};
}

Reply with_warning(Reply reply, const std::string& warning) {
  json::value body = decode_json(reply.body).value();
  body.as_object()["warning"] = warning;
  reply.body = encode_json(body);
  return reply;
}

Reply plain(int status, std::string text) {
  return {status, std::move(text), kPlain};
}

std::expected<worker::LoadRequest, Reply> read_load_request(std::string_view content_type,
                                                            std::string_view body) {
  if (!content_type.starts_with("application/json")) {
    return std::unexpected(plain(415, "Expected request with `Content-Type: application/json`"));
  }
  const auto decoded = decode_json_strict(body);
  if (!decoded) return syntax_error(body, decoded.error());
  if (!decoded->value.is_object()) {
    return wrong_type("invalid type: null, expected struct LoadLoraRequest", body);
  }
  const json::object& object = decoded->value.get_object();
  const json::value* name = object.if_contains("lora_name");
  const json::value* source = object.if_contains("source");
  if (name == nullptr) return wrong_type("missing field `lora_name`", body);
  if (!name->is_string()) return wrong_type("lora_name: invalid type, expected a string", body);
  if (source == nullptr) return wrong_type("missing field `source`", body);
  const json::value* uri = source->is_object() ? source->get_object().if_contains("uri") : nullptr;
  if (uri == nullptr || !uri->is_string()) {
    return wrong_type("source: missing field `uri`", body.substr(0, body.size() - 1));
  }
  Result<adapter::Pin> pin = read_pin(object);
  if (!pin) return wrong_type(pin.error().message, body);
  return worker::LoadRequest{.name = std::string(name->get_string()),
                             .uri = std::string(uri->get_string()),
                             .probe = true_in(object, "probe"),
                             .uid = std::move(pin->owner),
                             .revision = std::move(pin->revision),
                             .moves = true_in(object, "moves"),
                             .terms = std::move(pin->terms),
                             .peers = std::move(pin->peers),
                             .known_digest = std::move(pin->known_digest)};
}

Result<adapter::Pin> read_pin(const json::object& request) {
  for (const char* field : {"uid", "revision", "knownDigest"}) {
    const json::value* value = value_in(request, field);
    if (value == nullptr || (value->is_string() && value->get_string().size() <= kIdentifierSizeMax))
      continue;
    return fail(Error::Kind::kInvalid,
                fmt::format("{}: expected a string of at most {} bytes", field, kIdentifierSizeMax));
  }
  adapter::Pin pin{.revision = std::string(text_in(request, "revision")),
                   .owner = std::string(text_in(request, "uid")),
                   .peers = texts_in(request, "peers"),
                   .known_digest = std::string(text_in(request, "knownDigest"))};
  if (const json::value* terms = value_in(request, "terms")) {
    TRY(pin.terms, lora::parse_source_terms(*terms));
  }
  if (const json::value* limit = value_in(request, "listingLimitMs")) {
    if (!limit->is_int64() || limit->get_int64() < 0 || limit->get_int64() > INT32_MAX)
      return fail(Error::Kind::kInvalid, "listingLimitMs: expected a number of milliseconds");
    pin.listing_limit = std::chrono::milliseconds(limit->get_int64());
  }
  if (Result<> checked = placement::check_peers(pin.peers); !checked)
    return std::unexpected(std::move(checked).error().within("peers"));
  if (pin.known_digest.empty() || lora::is_content_digest(pin.known_digest)) return pin;
  return fail(Error::Kind::kInvalid, R"(knownDigest: expected "sha256:" and 64 hexadecimal digits)");
}

}  // namespace dynamod::agent
