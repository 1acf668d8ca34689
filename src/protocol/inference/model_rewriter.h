// Puts the client's name for a model back into an engine's answer, as its bytes pass through.
// In the Responses API it edits the IDs of responses too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "protocol/inference/json_cursor.h"

namespace dynamod::inference {

enum class AnswerFormat : std::uint8_t { kJson, kEvents };

// kReference is `previous_response_id` or `response_id`.
enum class ResponseMember : std::uint8_t { kModel, kId, kReference };

// Returns the member's new value. Both are the text between the quotes, with JSON's escapes.
using ResponseEdit = std::function<std::string(ResponseMember member, std::string_view value)>;

// Replaces the string value of the top-level `model` in a JSON answer or in each event. In events
// it also knows `message.model` (Messages) and `response.model` (Responses). All other bytes are
// unchanged. Its memory is constant, and it accepts any input.
class ModelRewriter {
 public:
  // A longer value is not edited. The longest name of a model fits when it is percent-encoded.
  static constexpr std::size_t kHeldBytesMax = 4096;

  // Holds no bytes back.
  ModelRewriter(std::string_view name, AnswerFormat format);
  // Edits each ResponseMember at those levels, and in each item of an answer that is a list. Holds
  // a value back until it is complete.
  ModelRewriter(ResponseEdit edit, AnswerFormat format);

  // Returns "" if all of `piece` belongs to a value that is being replaced.
  [[nodiscard]] std::string put(std::string piece);

 private:
  // Where in a line of an event stream the next byte is. A JSON answer stays at kData.
  enum class Line : std::uint8_t { kStart, kAfterCarriageReturn, kFieldName, kData, kIgnored };
  // Where in the JSON text. kDone lasts until the end of the event.
  enum class Token : std::uint8_t { kStructure, kString, kReplacedString, kHeldString, kDone };
  // The member whose value comes next.
  enum class Member : std::uint8_t { kOther, kModel, kEdited, kEnvelope };

  struct Document : JsonCursor {
    Token token = Token::kStructure;
    Member member = Member::kOther;
    bool has_data = false;
  };

  struct Pass;

  [[nodiscard]] bool skip_known_start(Pass& pass);
  void read_line_start(Pass& pass);
  void read_structure(Pass& pass);
  void read_string(Pass& pass);
  void read_held_string(Pass& pass);
  void note_key();
  void skip_line(Pass& pass);
  void end_line(Pass& pass);
  [[nodiscard]] bool is_line_end(char c) const;

  std::string quoted_name_;
  ResponseEdit edit_;
  ResponseMember held_member_ = ResponseMember::kModel;
  std::string held_;
  AnswerFormat format_;
  Line line_;
  std::size_t field_bytes_ = 0;  // how much of "data:" the line has matched
  Document document_;
  // The events of a stream begin alike. This is one's text up to the end of the engine's name.
  std::string known_start_;
  std::size_t known_name_at_ = 0;
  std::string spare_;  // the memory of the last piece, for the next output
};

}  // namespace dynamod::inference
