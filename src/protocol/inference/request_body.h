// Finds and replaces the model's name in the body of an inference request. A body in which an
// engine could read another name than we do is refused.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"
#include "protocol/inference/api_error.h"
#include "protocol/inference/routes.h"

namespace dynamod::inference {

// The default is Anthropic's limit, and above OpenAI's for audio files. Callers enforce it while
// they read.
inline constexpr std::size_t kRequestBytesMax = std::size_t{32} << 20;
// The largest limit that a gateway can set: half of an agent's default memory limit.
inline constexpr std::size_t kRequestBytesLimitMax = std::size_t{256} << 20;
inline constexpr std::size_t kModelNameBytesMax = 1024;
inline constexpr std::size_t kUserBytesMax = 1024;

// vLLM's /invocations overwrites `model` with this header, or with null if it is absent.
inline constexpr std::string_view kSageMakerAdapterHeader = "x-amzn-sagemaker-adapter-identifier";

// The value of a top-level member or form field.
struct BodyField {
  std::string name = {};  // decoded; valid UTF-8
  // The value's bytes in the body. In JSON they include the quotes.
  std::size_t offset = 0;
  std::size_t size = 0;

  friend bool operator==(const BodyField&, const BodyField&) = default;
};

// The top-level members that reach the model, in the order in which they are hashed.
inline constexpr auto kMediaKeys = std::to_array<std::string_view>(
    {"images", "image_data", "audio_data", "video_data", "prompt_embeds", "input_embeds"});
inline constexpr auto kInputKeys = std::to_array<std::string_view>(
    {"system", "instructions", "messages", "prompt", "input", "text", "input_ids", "token_ids",
     "documents", "texts", "inputs", "instances", "items", "data_2", "text_2", "state"});

// The bytes in a JSON body of the last such members, for read_prompt(); empty for absent ones. All
// are kept, because a member that the engine ignores must not hide the one that it reads.
struct PromptMembers {
  std::array<std::string_view, kMediaKeys.size()> media = {};
  std::string_view tools = {};
  std::array<std::string_view, kInputKeys.size()> inputs = {};
  std::string_view cache_salt = {};  // a string, without its quotes
  std::string_view sound = {};       // the file of a form
};

// The members that find_session() reads. The first two are strings, without their quotes.
struct SessionMembers {
  std::string_view session_id = {};
  std::string_view cache_key = {};
  std::string_view metadata = {};
};

// Everything that gateways and agents read from a body. Its views point into that body.
struct RequestFacts {
  // The model's name, unless it is missing, null or empty. For Operation::kNative it may come from
  // `lora_path`. For kInvocations it may come from the header; if the body lacks the member, it is
  // then an empty range after the opening brace.
  std::optional<BodyField> model = std::nullopt;
  // The bytes in the body of the last `user` that is a string, for decode_user().
  std::string_view user = {};
  // Only Operation::kResponses has this ID, and only if it has 1 to kResponseIdBytesMax bytes.
  std::optional<BodyField> previous_response = std::nullopt;
  bool is_background = false;
  // Only Operation::kNative has this member. Its name is "" if it is null.
  std::optional<BodyField> lora_path = std::nullopt;
  PromptMembers prompt = {};
  SessionMembers session = {};
  bool is_stream = false;
  bool is_beam_search = false;           // Some `use_beam_search` is not false.
  std::string_view stream_options = {};  // the bytes of the last such member's value
  bool has_controls = false;             // see is_control_member()
  bool names_caches = false;  // A request for tokens has a member that can hold keys of caches.
  bool names_media = false;   // A part of the prompt has a `uuid`, which is a key of vLLM's cache.
  // The body names a previous response, even if its ID is not valid for `previous_response`.
  bool names_response = false;
  // The most tokens that the client allows the answer, or 0 if it states no such limit.
  std::uint32_t output_tokens_max = 0;
};

using ScanResult = std::expected<RequestFacts, ApiError>;

// Validates the whole body in one pass, and allocates only names. Errors never quote the body. They
// are 415 for a Content-Encoding, a charset that does not extend ASCII, or a form without its
// Content-Type; and 400 for a malformed body, a second way to select an adapter, or a `model` that
// is repeated, too long, not a string or spelled with capitals. BodyFormat::kNone has no facts.
[[nodiscard]] ScanResult scan_request(const Route& route, const http::Headers& headers,
                                      std::string_view body);

// Decodes RequestFacts::user, and returns its first kUserBytesMax bytes.
[[nodiscard]] std::string decode_user(const Route& route, std::string_view bytes);

// Encodes `name` in the route's body format, so that it can replace a BodyField's bytes.
[[nodiscard]] std::string encode_model(const Route& route, std::string_view name);

// `field` is what scan_request() found in `body`.
void replace_model(const Route& route, const BodyField& field, std::string_view name,
                   std::string& body);

}  // namespace dynamod::inference
