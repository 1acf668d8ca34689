// Any bytes as the body of an inference request: the scanner agrees with the JSON decoder, a
// replaced name is what the next reader finds, the prompt is read within its bounds, and an edit
// changes only its own members.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/document/json.h"
#include "base/text/ascii.h"
#include "protocol/inference/body_edit.h"
#include "protocol/inference/prompt_reader.h"
#include "protocol/inference/request_body.h"
#include "protocol/inference/response_id.h"
#include "protocol/inference/session.h"
#include "testing/sim_loop.h"

namespace {

using namespace dynamod;
using namespace dynamod::inference;

// Whether the decoder's view of the document gives a reason to refuse it.
bool has_refused_member(const DecodedJson& decoded) {
  if (!decoded.value.is_object() || !decoded.duplicates.empty()) return true;
  for (const auto& member : decoded.value.get_object()) {
    const std::string key = lower(member.key());
    const bool is_empty = member.value().is_null() || member.value() == "";
    if (key == "lora_path" && !is_empty) return true;
    if (key != "model") continue;
    const json::string* name = member.value().if_string();
    if (member.key() != key || (name == nullptr && !is_empty)) return true;
    if (name != nullptr && name->size() > kModelNameBytesMax) return true;
  }
  return false;
}

void compare_with_decoder(std::string_view body, const ScanResult& scanned) {
  if (body.starts_with("\xef\xbb\xbf")) body.remove_prefix(3);
  const auto decoded = decode_json_strict(body);
  if (!decoded) {
    // The decoder also refuses unpaired surrogates and numbers that no double can hold.
    const std::string& message = decoded.error().message;
    DYN_ASSERT(!scanned || lower(body).contains("\\ud") || message.contains("double") ||
               message.contains("exponent") || body.contains("NaN") || body.contains("Infinity"));
    return;
  }
  const bool is_refused = has_refused_member(*decoded);
  if (!scanned) {
    DYN_ASSERT(is_refused);
    return;
  }
  // Other keys than `model` may be repeated.
  DYN_ASSERT(!is_refused || !decoded->duplicates.empty());
  for (const std::string& path : decoded->duplicates) {
    DYN_ASSERT(path != "model" || decoded->value.get_object().contains(""));
  }
  DYN_ASSERT(string_at(decoded->value, "model") == (scanned->model ? scanned->model->name : ""));
}

void check_user(const Route& route, const http::Headers& headers, std::string_view body) {
  const ScanResult facts = scan_request(route, headers, body);
  if (!facts) return;
  const std::string user = decode_user(route, facts->user);
  DYN_ASSERT(user.size() <= kUserBytesMax);
  const auto decoded = decode_json_strict(body);
  if (!decoded || !decoded->duplicates.empty()) return;
  DYN_ASSERT(user == string_at(decoded->value, "user").substr(0, kUserBytesMax));
}

void check_replacement(const Route& route, const http::Headers& headers, std::string body) {
  const ScanResult before = scan_request(route, headers, body);
  if (!before || !before->model) return;
  replace_model(route, *before->model, "new\"name", body);
  const ScanResult after = scan_request(route, headers, body);
  DYN_ASSERT(after && after->model && after->model->name == "new\"name");
  DYN_ASSERT(after->model->offset == before->model->offset);
}

// No adapter that the decoder finds has escaped the scanner.
void check_other_routes(std::string_view body) {
  const ScanResult native = scan_request(*find_route("/generate"), {}, body);
  const ScanResult vertex = scan_request(*find_route("/vertex_generate"), {}, body);
  const ScanResult responses = scan_request(*find_route("/v1/responses"), {}, body);
  const auto decoded = decode_json_strict(body);
  if (!decoded || !decoded->value.is_object()) return;
  const std::string adapter = string_at(decoded->value, "lora_path");
  if (native && !adapter.empty()) DYN_ASSERT(native->model && native->model->name == adapter);
  const json::value* parameters = decoded->value.get_object().if_contains("parameters");
  if (vertex && parameters != nullptr) DYN_ASSERT(string_at(*parameters, "lora_path").empty());
  if (responses && responses->previous_response) {
    DYN_ASSERT(responses->previous_response->name ==
               string_at(decoded->value, "previous_response_id"));
  }
}

// A prompt's blocks depend neither on the model's name nor on what follows them.
void check_prompt(const Route& route, std::string body) {
  const ScanResult facts = scan_request(route, {}, body);
  if (!facts) return;
  const placement::Prompt prompt = read_prompt(route, *facts, "", {});
  DYN_ASSERT(body.contains(find_session({}, *facts).id));
  DYN_ASSERT(read_prompt(route, *facts, "", {true, true}).size_bytes <= prompt.size_bytes);
  DYN_ASSERT(prompt.size_bytes <= body.size() * placement::kMediaBytes);
  DYN_ASSERT(prompt.blocks.size() ==
             std::min<std::uint64_t>(prompt.size_bytes / placement::kBlockBytes,
                                     placement::kPromptBlocksMax));
  const auto& inputs = facts->prompt.inputs;
  const auto last =
      std::find_if(inputs.rbegin(), inputs.rend(), std::mem_fn(&std::string_view::size));
  if (last != inputs.rend()) {
    const std::string longer = "[" + std::string(*last) + R"(,{"image_url":"a"}])";
    RequestFacts next_turn = *facts;
    next_turn.prompt.inputs.at(static_cast<std::size_t>(inputs.rend() - last) - 1) = longer;
    const placement::Prompt next = read_prompt(route, next_turn, "", {});
    DYN_ASSERT(next.size_bytes == prompt.size_bytes + placement::kMediaBytes);
    DYN_ASSERT(std::ranges::mismatch(prompt.blocks, next.blocks).in1 == prompt.blocks.end());
  }
  if (!facts->model) return;
  replace_model(route, *facts->model, "other", body);
  DYN_ASSERT(read_prompt(route, scan_request(route, {}, body).value(), "", {}) == prompt);
}

void check_edit(const Route& route, std::string body) {
  const ScanResult facts = scan_request(route, {}, body);
  if (!facts) return;
  auto expected = decode_json(body);
  const BodyEdit edit{true, "salt", "", "", lacks_stream_usage(route, *facts)};
  dynamod::testing::SimLoop loop;
  std::string copy = body;
  const auto for_frontend =
      edit_body(route, *facts, {.asks_for_workers = true, .model = "m"}, copy);
  const std::string named = loop.await(http::read_all(for_frontend.open(), SIZE_MAX)).value();
  DYN_ASSERT(named.ends_with(R"("model":"m"})") && (!expected || decode_json(named)));
  const std::string edited =
      loop.await(http::read_all(edit_body(route, *facts, edit, body).open(), SIZE_MAX)).value();
  const ScanResult after = scan_request(route, {}, edited);
  DYN_ASSERT(after && after->prompt.cache_salt == "salt" && !lacks_stream_usage(route, *after));
  if (!expected) return;
  auto actual = decode_json(edited);
  DYN_ASSERT(actual);
  json::object kept;
  for (const auto& [key, value] : expected->get_object()) {
    if (!is_control_member(key)) kept[key] = value;
  }
  kept["cache_salt"] = "salt";
  if (edit.asks_for_usage) kept["stream_options"] = actual->at("stream_options");
  DYN_ASSERT(equal_json(*actual, kept));
}

void check_as_content_type(std::string_view text) {
  const ScanResult facts =
      scan_request(*find_route("/v1/audio/transcriptions"),
                   {{"Content-Type", "multipart/form-data" + std::string(text)}},
                   "--B\r\nContent-Disposition: form-data; name=model\r\n\r\nm\r\n--B--");
  DYN_ASSERT(!facts || lower(text).contains("boundary"));
}

void check_as_response_id(std::string_view text) {
  DYN_ASSERT(without_response_tag(with_response_tag(text, "0123456789ab")) == text);
  const std::string path = std::string(kStoredResponsePrefix).append(text);
  const Route* route = find_route(path);
  if (route == nullptr || route->format != BodyFormat::kNone) return;
  const std::string id(response_id_in(path));
  DYN_ASSERT(!id.empty() && id.find_first_of("/%?#") == std::string::npos);
  DYN_ASSERT(text == id || text == id + "/cancel");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view body(reinterpret_cast<const char*>(data), size);
  const Route& chat = *find_route("/v1/chat/completions");
  compare_with_decoder(body, scan_request(chat, {}, body));
  check_replacement(chat, {}, std::string(body));
  check_user(chat, {}, body);
  check_prompt(chat, std::string(body));
  check_edit(chat, std::string(body));
  const Route& audio = *find_route("/v1/audio/transcriptions");
  const http::Headers form{{"Content-Type", "multipart/form-data; boundary=B"}};
  check_replacement(audio, form, std::string(body));
  check_user(audio, form, body);
  DYN_ASSERT(read_prompt(audio, {.prompt = {.sound = body}}, "", {}).blocks.empty());
  check_other_routes(body);
  check_as_content_type(body);
  check_as_response_id(body);
  return 0;
}
