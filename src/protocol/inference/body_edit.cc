#include "protocol/inference/body_edit.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "protocol/inference/body_formats.h"

namespace dynamod::inference {

namespace {

constexpr auto kControlMembers = std::to_array<std::string_view>(
    {"cache_salt", "previous_response_id", "priority", "request_id",
     // vLLM
     "data_parallel_rank", "kv_transfer_params", "ec_transfer_params",
     // SGLang
     "routed_dp_rank", "disagg_prefill_dp_rank", "rid", "session_id", "session_params",
     "bootstrap_host", "bootstrap_port", "bootstrap_room", "bootstrap_pair_key", "mm_hashes",
     "mm_content_hashes", "kv_hints",
     // Dynamo's hints for its router and its workers
     "nvext"});

constexpr std::size_t kStreamOptionsBytesMax = 1024;

// The value that asks for usage too. Nothing if the request does, or has options that the engine
// will refuse. Options that are too long or odd to decode are replaced.
std::optional<std::string> stream_options_with_usage(std::string_view given) {
  if (!given.empty() && given != "null" && !given.starts_with('{')) return std::nullopt;
  auto decoded = given.starts_with('{')
                     ? decode_json(given, {.size_bytes_max = kStreamOptionsBytesMax})
                     : json::value();
  if (!decoded || !decoded->is_object()) return R"({"include_usage":true})";
  json::value& asks = decoded->get_object()["include_usage"];
  if (is_true(encode_json(asks))) return std::nullopt;
  asks = true;
  return encode_json(*decoded);
}

// Returns the value that replaces the request's `nvext`. It is empty if the client's own stays,
// which it also does if the frontend will refuse it.
json::object edited_extensions(const Route& route, const RequestFacts& facts, const BodyEdit& edit,
                               std::string_view body) {
  constexpr std::size_t kExtensionsBytesMax = std::size_t{64} << 10;
  json::object extensions;
  if (!edit.frontend_salt.empty()) extensions["cache_salt"] = edit.frontend_salt;
  if (!edit.asks_for_workers) return extensions;
  std::string_view given;
  if (facts.has_controls && !edit.drops_controls) {
    for_each_member(route.operation, body,
                    [&](std::string_view key, std::size_t begin, std::size_t end) {
                      if (key == "nvext") given = body.substr(begin, end - begin);
                    });
  }
  if (!given.empty()) {
    const auto own =
        decode_json(given.substr(given.find(':') + 1), {.size_bytes_max = kExtensionsBytesMax});
    if (!own || (!own->is_object() && !own->is_null())) return {};
    if (own->is_object()) extensions = own->get_object();
  }
  make_array(extensions, "extra_fields").emplace_back("worker_id");
  return extensions;
}

void remove_members(const Route& route, const BodyEdit& edit, bool replaces_extensions,
                    std::string& body) {
  bool has_kept = false;
  std::size_t previous_end = 0;
  const auto blank = [&body](std::size_t begin, std::size_t end) {
    std::fill_n(body.data() + begin, end - begin, ' ');
  };
  for_each_member(route.operation, body,
                  [&](std::string_view key, std::size_t begin, std::size_t end) {
                    const bool is_dropped = (edit.drops_controls && is_control_member(key)) ||
                                            (replaces_extensions && key == "nvext") ||
                                            (!edit.model.empty() && key == "model") ||
                                            (edit.asks_for_usage && key == kStreamOptionsKey);
                    // The comma before a member stays only between two that are kept.
                    if (previous_end > 0 && (is_dropped || !has_kept)) blank(previous_end, begin);
                    if (is_dropped) blank(begin, end);
                    has_kept = has_kept || !is_dropped;
                    previous_end = end;
                  });
}

void add_member(std::string& members, std::string_view key, std::string_view value) {
  members.append(",\"").append(key).append("\":").append(value);
}

}  // namespace

bool is_control_member(std::string_view key) {
  return std::ranges::find(kControlMembers, key) != kControlMembers.end();
}

bool lacks_stream_usage(const Route& route, const RequestFacts& facts) {
  using enum Operation;
  const bool has_option = route.operation == kChat || route.operation == kCompletions ||
                          route.operation == kInvocations || route.operation == kGenerateTokens;
  return has_option && facts.is_stream && stream_options_with_usage(facts.stream_options);
}

// A member is removed by overwriting it with spaces, and added at the end, so no bytes move. No
// edited key is left twice, which Dynamo's frontend would refuse.
http::BufferedBody edit_body(const Route& route, const RequestFacts& facts, const BodyEdit& edit,
                             std::string& body) {
  if (route.format != BodyFormat::kJson) return http::BufferedBody(std::move(body));
  std::string added;
  if (!edit.cache_salt.empty())
    add_member(added, "cache_salt", encode_json(json::string(edit.cache_salt)));
  const json::object extensions = edited_extensions(route, facts, edit, body);
  if (!extensions.empty()) add_member(added, "nvext", encode_json(extensions));
  if (!edit.previous_response.empty())
    add_member(added, "previous_response_id", encode_json(json::string(edit.previous_response)));
  if (edit.asks_for_usage) {
    const std::optional<std::string> options = stream_options_with_usage(facts.stream_options);
    DYN_ASSERT(options);
    add_member(added, kStreamOptionsKey, *options);
  }
  if (!edit.model.empty()) add_member(added, "model", encode_model(route, edit.model));
  if (((edit.drops_controls || !extensions.empty()) && facts.has_controls) || !edit.model.empty() ||
      (edit.asks_for_usage && !facts.stream_options.empty())) {
    remove_members(route, edit, !extensions.empty(), body);
  }
  if (added.empty()) return http::BufferedBody(std::move(body));
  body.resize(body.rfind('}'));
  if (body[body.find_last_not_of(" \t\r\n")] == '{') added.erase(0, 1);
  http::BufferedBody edited(std::move(body));
  edited.append(std::move(added += '}'));
  return edited;
}

}  // namespace dynamod::inference
