// The members are those of OpenAI's and Anthropic's APIs, and SGLang's `meta_info`. Most events
// have no counts, and are only searched for the member's name.
#include "protocol/inference/usage_reader.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "base/document/json_fields.h"
#include "protocol/inference/byte_search.h"

namespace dynamod::inference {

namespace {

constexpr std::size_t kUsageKeyBytesKept = 12;  // more than the longest key that matters
// Larger counts are cut, so that sums cannot overflow.
constexpr std::int64_t kCountedTokensMax = 1'000'000'000;

std::optional<std::uint64_t> count_at(const json::object& usage,
                                      std::initializer_list<std::string_view> paths) {
  for (const std::string_view path : paths) {
    const json::value* value = find_in(usage, path);
    if (value == nullptr || !value->is_int64()) continue;
    return static_cast<std::uint64_t>(
        std::clamp<std::int64_t>(value->get_int64(), 0, kCountedTokensMax));
  }
  return std::nullopt;
}

// SGLang's events have `"usage":null`.
bool may_have_object(std::string_view data, std::string_view name) {
  for (std::size_t at = data.find(name); at != std::string_view::npos; at = data.find(name, at)) {
    at += name.size();
    if (!data.substr(at).starts_with('"')) continue;
    const std::size_t value = data.find_first_not_of(": \t", at + 1);
    if (value != std::string_view::npos && data[value] == '{') return true;
  }
  return false;
}

// Setting bit 5 turns a bracket into a brace.
bool opens_or_closes(char c) {
  return c == '"' || (c | ' ') == '{' || (c | ' ') == '}';
}

}  // namespace

void UsageReader::Scanner::put(std::string_view text) {
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t start = at;
    const bool was_open = capture_ == Capture::kOpen;
    if (is_in_string_) {
      at = read_string(text, at);
    } else if (depth_ > level() && next_ == Next::kOther && !opens_or_closes(text[at])) {
      while (at < text.size() && !opens_or_closes(text[at])) ++at;
    } else {
      read_mark(text[at++]);
    }
    if (!was_open) continue;
    const std::size_t room = kUsageBytesMax + 1 - captured_.size();
    captured_.append(text, start, std::min(at - start, room));
  }
}

std::optional<std::string> UsageReader::Scanner::take() {
  if (capture_ != Capture::kComplete) return std::nullopt;
  capture_ = Capture::kNone;
  if (captured_.size() > kUsageBytesMax) return std::nullopt;
  return std::exchange(captured_, {});
}

std::size_t UsageReader::Scanner::read_string(std::string_view text, std::size_t at) {
  const bool is_escaped = std::exchange(is_escaped_, false);
  if (text[at] == '"' && !is_escaped) {
    is_in_string_ = false;
    return at + 1;
  }
  is_escaped_ = text[at] == '\\' && !is_escaped;
  const std::size_t end =
      is_escaped_ ? at + 1 : find_byte<ByteClass::kQuoteOrBackslash>(text, at + 1);
  if (depth_ == level())
    key_.append(text, at, std::min(end - at, kUsageKeyBytesKept - key_.size()));
  return end;
}

void UsageReader::Scanner::read_mark(char mark) {
  if (mark == ' ' || mark == '\t' || mark == '\n' || mark == '\r') return;
  const Next next = std::exchange(next_, Next::kOther);
  if (mark == '"') {
    is_in_string_ = true;
    key_.clear();
  } else if (mark == ':' && depth_ == level()) {
    next_ = next_after_key();
  } else if (mark == '{' || mark == '[') {
    open(mark, next);
  } else if ((mark == '}' || mark == ']') && depth_ > 0) {
    --depth_;
    if (next == Next::kFirstChoice) choices_ = Choices::kEmpty;
    if (capture_ == Capture::kOpen && depth_ == level()) capture_ = Capture::kComplete;
    if (depth_ < 2) place_ = Place::kTop;
  }
}

void UsageReader::Scanner::open(char mark, Next next) {
  ++depth_;
  if (mark == '[') {
    if (next != Next::kChoices) return;
    choices_ = Choices::kSome;
    next_ = Next::kFirstChoice;
  } else if (next == Next::kUsage) {
    capture_ = Capture::kOpen;
    captured_ = "{";
    found_at_ = place_;
  } else if (next == Next::kMessage || next == Next::kResponse) {
    place_ = next == Next::kMessage ? Place::kMessage : Place::kResponse;
  }
}

UsageReader::Scanner::Next UsageReader::Scanner::next_after_key() const {
  if (key_ == name_) return Next::kUsage;
  if (format_ != AnswerFormat::kEvents || place_ != Place::kTop) return Next::kOther;
  if (key_ == "choices") return Next::kChoices;
  if (key_ == "message") return Next::kMessage;
  return key_ == "response" ? Next::kResponse : Next::kOther;
}

UsageReader::UsageReader(Operation operation, AnswerFormat format, UsageEvent event)
    : operation_(operation),
      format_(format),
      event_(event),
      name_(operation == Operation::kNative ? "meta_info" : "usage"),
      answer_(name_, format) {}

void UsageReader::put(std::string& piece) {
  if (format_ == AnswerFormat::kEvents) return read_events(piece);
  bytes_ += piece.size();
  answer_.put(piece);
  if (const std::optional<std::string> object = answer_.take(); object && read_counts(*object)) {
    is_final_ = true;
  }
}

Usage UsageReader::usage(std::uint64_t prompt_bytes) const {
  Usage usage = counted_;
  usage.is_estimate = !is_final_ || !has_input_;
  if (!has_input_) usage.input = estimated_tokens(prompt_bytes);
  if (is_final_ || !generates_tokens(operation_)) return usage;
  // A response without counts is one that runs in the background.
  const bool has_text = operation_ != Operation::kResponses;
  usage.output = std::max({usage.output, events_, has_text ? estimated_tokens(bytes_) : 0});
  return usage;
}

void UsageReader::read_events(std::string& events) {
  constexpr std::string_view kData = "data:";
  for (std::size_t start = 0; start < events.size();) {
    std::size_t end = std::min(events.find('\n', start), events.size() - 1) + 1;
    const std::string_view line = std::string_view(events).substr(start, end - start);
    if (!line.starts_with(kData) || !read_event(line.substr(kData.size()))) {
      start = end;
      continue;
    }
    const std::string_view rest = std::string_view(events).substr(end);
    if (rest.starts_with('\n') || rest.starts_with("\r\n")) end += rest.find('\n') + 1;
    events.erase(start, end - start);
  }
}

bool UsageReader::read_event(std::string_view data) {
  if (!data.starts_with('{') && !data.starts_with(" {")) return false;
  ++events_;
  if (!may_have_object(data, name_)) return false;
  Scanner scanner(name_, format_);
  scanner.put(data);
  const std::optional<std::string> object = scanner.take();
  if (!object || !read_counts(*object)) return false;
  const bool is_running_total = scanner.choices() == Scanner::Choices::kSome ||
                                scanner.place() == Scanner::Place::kMessage ||
                                operation_ == Operation::kNative;
  is_final_ = !is_running_total;
  // An engine that counts in its other events would have sent the last one without being asked.
  const UsageEvent event = std::exchange(event_, UsageEvent::kKept);
  return event == UsageEvent::kRemoved && scanner.choices() == Scanner::Choices::kEmpty;
}

bool UsageReader::read_counts(std::string_view object) {
  const Result<json::value> decoded = decode_json(object, {}, JsonMemory::kShortLived);
  if (!decoded || !decoded->is_object()) return false;
  const json::object& usage = decoded->get_object();
  const auto output = count_at(usage, {"completion_tokens", "output_tokens"});
  auto input = count_at(usage, {"prompt_tokens", "input_tokens"});
  if (!input && !output) input = count_at(usage, {"total_tokens"});
  if (output) {
    counted_.output = *output;
    has_output_ = true;
  }
  if (!input) return output.has_value();
  has_input_ = true;
  // Anthropic's input leaves out the tokens that were read from the cache or written to it.
  const std::uint64_t read = count_at(usage, {"cache_read_input_tokens"}).value_or(0);
  counted_.input = *input + read + count_at(usage, {"cache_creation_input_tokens"}).value_or(0);
  const auto cached = count_at(usage, {"prompt_tokens_details.cached_tokens",
                                       "input_tokens_details.cached_tokens", "cached_tokens"});
  counted_.cached = std::min(cached.value_or(read), counted_.input);
  return true;
}

bool generates_tokens(Operation operation) {
  switch (operation) {
    case Operation::kEmbeddings:
    case Operation::kRerank:
    case Operation::kScore:
    case Operation::kPooling:
    case Operation::kClassify:
      return false;
    default:
      return runs_model(operation);
  }
}

}  // namespace dynamod::inference
