// A small state machine follows the lines of an event stream, and a JsonCursor the JSON in them.
// After the name, the rest of an event is only searched for its end.
#include "protocol/inference/model_rewriter.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/document/json.h"
#include "protocol/inference/byte_search.h"

namespace dynamod::inference {

namespace {

constexpr std::string_view kDataField = "data:";
// One more than the longest key that matters, so that a longer string matches none.
constexpr std::size_t kKeyBytesKept = std::string_view("response").size() + 1;
constexpr std::size_t kEditedKeyBytesKept = std::string_view("previous_response_id").size() + 1;

constexpr std::size_t kKnownStartBytesMax = 512;
constexpr std::size_t kSpareBytesMax = 2048;

std::optional<ResponseMember> response_member(std::string_view key) {
  if (key == "model") return ResponseMember::kModel;
  if (key == "id") return ResponseMember::kId;
  if (key == "previous_response_id" || key == "response_id") return ResponseMember::kReference;
  return std::nullopt;
}

}  // namespace

// One call of put(). Nothing is copied unless the piece has a name in it.
struct ModelRewriter::Pass {
  std::string_view input;
  std::size_t at = 0;
  std::size_t copied = 0;  // the input before this is in `output`, or dropped
  std::string output = {};
  std::size_t event_at = SIZE_MAX;  // The offset of the current line, if it is the first with data.
  std::size_t name_at = 0;
};

ModelRewriter::ModelRewriter(std::string_view name, AnswerFormat format)
    : quoted_name_(encode_json(json::string(name))),
      format_(format),
      line_(format == AnswerFormat::kJson ? Line::kData : Line::kStart) {}

ModelRewriter::ModelRewriter(ResponseEdit edit, AnswerFormat format) : ModelRewriter("", format) {
  edit_ = std::move(edit);
}

std::string ModelRewriter::put(std::string piece) {
  Pass pass{.input = piece, .output = std::move(spare_)};
  pass.output.clear();
  while (pass.at < piece.size()) {
    if (line_ != Line::kData && line_ != Line::kIgnored) {
      if (!skip_known_start(pass)) read_line_start(pass);
    } else if (is_line_end(piece[pass.at])) {
      end_line(pass);
    } else if (line_ == Line::kIgnored || document_.token == Token::kDone) {
      skip_line(pass);
    } else if (document_.token == Token::kStructure) {
      read_structure(pass);
    } else if (document_.token == Token::kHeldString) {
      read_held_string(pass);
    } else {
      read_string(pass);
    }
  }
  if (pass.copied > 0 || !pass.output.empty()) {
    pass.output.append(piece, pass.copied);
    piece.swap(pass.output);
  }
  if (pass.output.capacity() <= kSpareBytesMax) spare_ = std::move(pass.output);
  return piece;
}

bool ModelRewriter::skip_known_start(Pass& pass) {
  if (line_ == Line::kFieldName || document_.has_data) return false;
  pass.event_at = pass.at;
  if (known_start_.empty() || !pass.input.substr(pass.at).starts_with(known_start_)) return false;
  pass.output.append(pass.input, pass.copied, pass.at + known_name_at_ - pass.copied);
  pass.output += quoted_name_;
  pass.copied = pass.at += known_start_.size();
  line_ = Line::kData;
  document_.has_data = true;
  document_.token = Token::kDone;
  return true;
}

void ModelRewriter::read_line_start(Pass& pass) {
  const char c = pass.input[pass.at];
  if (line_ == Line::kAfterCarriageReturn && c == '\n') {
    line_ = Line::kStart;
    ++pass.at;
  } else if (is_line_end(c)) {
    if (line_ != Line::kFieldName) document_ = {};  // an empty line ends the event
    end_line(pass);
  } else if (c == kDataField[field_bytes_]) {
    ++pass.at;
    line_ = ++field_bytes_ == kDataField.size() ? Line::kData : Line::kFieldName;
    if (line_ == Line::kData) document_.has_data = true;
  } else {
    line_ = Line::kIgnored;
  }
}

void ModelRewriter::read_structure(Pass& pass) {
  using enum JsonCursor::Mark;
  Document& json = document_;
  const JsonCursor::Mark mark = json.read_mark(pass.input[pass.at++]);
  if (mark == kSpace) return;
  const Member member = std::exchange(json.member, Member::kOther);
  if (mark == kString && member == Member::kModel) {
    json.token = Token::kReplacedString;
    pass.name_at = pass.at - 1;
    if (pass.copied == 0) pass.output.reserve(pass.input.size() + quoted_name_.size());
    pass.output.append(pass.input, pass.copied, pass.at - 1 - pass.copied).append(quoted_name_);
    pass.copied = pass.at;
  } else if (mark == kString && member == Member::kEdited) {
    json.token = Token::kHeldString;
    pass.output.append(pass.input, pass.copied, pass.at - pass.copied);
    pass.copied = pass.at;
  } else if (mark == kString) {
    json.token = Token::kString;
  } else if (mark == kKey) {
    note_key();
  } else if (mark == kList && json.depth == json.top && edit_) {
    json.enter_answers();
  } else if (mark == kObject && member == Member::kEnvelope) {
    json.is_in_envelope = true;
  }
}

void ModelRewriter::note_key() {
  Document& json = document_;
  const std::string_view key = json.key;
  const bool may_be_envelope = format_ == AnswerFormat::kEvents && json.depth == 1;
  if (may_be_envelope && (key == "message" || key == "response")) {
    json.member = Member::kEnvelope;
  } else if (!edit_) {
    if (key == "model") json.member = Member::kModel;
  } else if (const std::optional<ResponseMember> member = response_member(key)) {
    json.member = Member::kEdited;
    held_member_ = *member;
  }
}

void ModelRewriter::read_string(Pass& pass) {
  Document& json = document_;
  const bool is_replaced = json.token == Token::kReplacedString;
  const std::size_t kept = edit_ ? kEditedKeyBytesKept : kKeyBytesKept;
  pass.at = json.read_string(pass.input, pass.at, kept);
  if (!json.is_in_string) {
    json.token = is_replaced ? Token::kDone : Token::kStructure;
    if (is_replaced && pass.event_at < pass.at && pass.at - pass.event_at <= kKnownStartBytesMax) {
      known_start_ = pass.input.substr(pass.event_at, pass.at - pass.event_at);
      known_name_at_ = pass.name_at - pass.event_at;
    }
  }
  if (is_replaced) pass.copied = pass.at;
}

void ModelRewriter::read_held_string(Pass& pass) {
  Document& json = document_;
  const std::size_t start = std::exchange(pass.at, json.read_string(pass.input, pass.at, 0));
  if (!json.is_in_string) {
    json.token = Token::kStructure;
    pass.output += edit_(held_member_, std::exchange(held_, {}));
    return;
  }
  held_.append(pass.input, start, pass.at - start);
  pass.copied = pass.at;
  if (held_.size() <= kHeldBytesMax) return;
  json.token = Token::kString;
  pass.output += std::exchange(held_, {});
}

void ModelRewriter::skip_line(Pass& pass) {
  pass.at = format_ == AnswerFormat::kJson
                ? pass.input.size()
                : find_byte<ByteClass::kControl>(pass.input, pass.at + 1);
}

// A string cannot continue on the next line, so what follows a broken one is left alone.
void ModelRewriter::end_line(Pass& pass) {
  line_ = pass.input[pass.at++] == '\r' ? Line::kAfterCarriageReturn : Line::kStart;
  field_bytes_ = 0;
  pass.event_at = SIZE_MAX;
  if (document_.token == Token::kHeldString) pass.output += std::exchange(held_, {});
  if (document_.token != Token::kStructure) document_.token = Token::kDone;
}

bool ModelRewriter::is_line_end(char c) const {
  return format_ == AnswerFormat::kEvents && (c == '\n' || c == '\r');
}

}  // namespace dynamod::inference
