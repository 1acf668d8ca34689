// Any bytes as what a gateway reads besides bodies: its key file, a client's headers, an unknown
// name, a DynamoModel, a flag, and the start of an answer.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text/hash.h"
#include "gateway/attempts/agent_answer.h"
#include "gateway/catalogue/catalogue.h"
#include "gateway/requests/cors.h"
#include "gateway/requests/headers.h"
#include "gateway/tenants/client_keys.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {
namespace {

void check_headers(const std::string& text) {
  const http::Headers headers{{"Connection", text}, {"Authorization", text}, {text, "1"}};
  const http::Headers forwarded = forwarded_headers(headers);
  DYN_ASSERT(!forwarded.find("authorization") && !forwarded.find(placement::kUriHeader));
  DYN_ASSERT(parse_forced_version(text).has_value() == (text == "stable" || text == "canary"));
  DYN_ASSERT(choose_version("uid", 0, text, text.size()) == VersionChoice::kStable);
  DYN_ASSERT(choose_version("uid", 100, text, text.size()) == VersionChoice::kCanary);

  ClientKeys keys;
  const Result<std::size_t> count = keys.replace(text);
  const bool is_admitted = keys.identify(headers).has_value();
  DYN_ASSERT(!count || *count > 0 || !is_admitted);
}

void check_flags_and_answers(const std::string& text) {
  if (const auto origin = parse_origin(text)) DYN_ASSERT(parse_origin(*origin) == *origin);
  if (const auto name = parse_forward_header(text))
    DYN_ASSERT(forwarded_headers({{*name, "1"}}).find(*name));
  const http::Headers stream{{"content-type", "text/event-stream"}};
  DYN_ASSERT(read_agent_answer({200, stream, text}).result == AttemptResult::kAnswered ||
             text.contains("error"));
  const http::Headers failed{{"x-dynamod-refusal", "failed"}};
  DYN_ASSERT(!is_final(read_agent_answer({502, failed, text}).result));
  const http::Headers released{{"x-dynamod-refusal", "elsewhere"}, {"x-dynamod-fault", text}};
  DYN_ASSERT(placement::read_refusal(503, released, text));
  const http::Headers any{
      {"x-dynamod-refusal", text}, {"x-dynamod-cause", text}, {"x-dynamod-reason", text}};
  const auto refusal = placement::read_refusal(503, any, text);
  DYN_ASSERT(refusal && !refusal->code().empty());
}

void check_model(const std::string& text) {
  const Result<json::value> document = decode_json(text);
  TextPool texts;
  std::optional<Model> model;
  if (document && document->is_object()) model = read_model(document->get_object(), texts);
  if (!model) model = Model{.name = text.substr(text.size() / 2), .is_accepted = true};
  DYN_ASSERT(model->uri.empty() || sha256_hex(model->uri) == model->version.source);
  if (model->canary) {
    const Model& canary = model->canary->model;
    DYN_ASSERT(model->is_accepted && model->canary->weight <= 100 && !canary.canary);
    DYN_ASSERT(canary.name == model->name && canary.version.uid == model->version.uid);
    DYN_ASSERT(canary.uri.empty() || sha256_hex(canary.uri) == canary.version.source);
  }

  Catalogue catalogue;
  catalogue.replace(nullptr, std::make_shared<const Model>(*model));
  const std::optional<std::string> match = near_match(text, catalogue.neighbours(text));
  DYN_ASSERT(!match || (model->is_accepted && *match == model->name));
}

}  // namespace
}  // namespace dynamod::gateway

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  dynamod::gateway::check_headers(text);
  dynamod::gateway::check_model(text);
  dynamod::gateway::check_flags_and_answers(text);
  return 0;
}
