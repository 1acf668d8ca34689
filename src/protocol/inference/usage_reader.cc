// The table of engines says which forms a route's answers may have. Most events have no counts, and
// are only searched for the member's name.
#include "protocol/inference/usage_reader.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <initializer_list>
#include <utility>

#include "base/document/json_fields.h"

namespace dynamod::inference {

namespace {

constexpr std::size_t kUsageKeyBytesKept = 15;  // tells the keys apart, and needs no allocation
// Larger counts are cut, so that sums cannot overflow.
constexpr double kCountedTokensMax = 1e9;

// Cohere's counts have a fraction, and older versions of vLLM write a `duration` as a string.
std::optional<double> number_of(const json::value& value) {
  if (value.is_number()) return value.to_number<double>();
  const json::string* text = value.if_string();
  std::uint32_t whole = 0;
  if (text == nullptr) return std::nullopt;
  const auto [end, error] = std::from_chars(text->begin(), text->end(), whole);
  if (error != std::errc()) return std::nullopt;
  const bool has_fraction = std::any_of(end, text->end(), [](char c) { return c > '0'; });
  return whole + (has_fraction ? 0.5 : 0.0);
}

std::optional<std::uint64_t> count_at(const json::object& usage,
                                      std::initializer_list<std::string_view> paths) {
  for (const std::string_view path : paths) {
    const json::value* value = find_in(usage, path);
    const std::optional<double> number = value != nullptr ? number_of(*value) : std::nullopt;
    if (!number) continue;
    return static_cast<std::uint64_t>(std::ceil(std::clamp(*number, 0.0, kCountedTokensMax)));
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

std::optional<std::string> UsageReader::Scanner::next(std::string_view& text) {
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t start = at;
    const Capture capture = capture_;
    const bool was_in_list = list_depth_ > 0;
    if (json_.is_in_string) {
      at = json_.read_string(text, at, kUsageKeyBytesKept);
    } else if (json_.depth > json_.level() && next_ == Next::kOther && !opens_or_closes(text[at])) {
      while (at < text.size() && !opens_or_closes(text[at])) ++at;
    } else {
      read_mark(text[at++]);
    }
    if (capture == Capture::kNone || (was_in_list && list_depth_ > 0)) continue;
    const std::size_t room = kUsageBytesMax + 1 - captured_.size();
    captured_.append(text, start, std::min(at - start, room));
    if (capture_ != Capture::kComplete) continue;
    capture_ = Capture::kNone;
    if (captured_.size() > kUsageBytesMax) continue;
    captured_.back() = '}';  // a comma may have ended a count
    text.remove_prefix(at);
    return std::exchange(captured_, {});
  }
  text = {};
  return std::nullopt;
}

void UsageReader::Scanner::read_mark(char c) {
  using enum JsonCursor::Mark;
  const bool may_end_count = capture_ == Capture::kCount && json_.depth == json_.level();
  const JsonCursor::Mark mark = json_.read_mark(c);
  if (mark == kSpace) return;
  const Next next = std::exchange(next_, Next::kOther);
  if (may_end_count && (c == ',' || c == '}')) capture_ = Capture::kComplete;
  if (mark == kKey) read_key();
  if (mark == kObject || mark == kList) open(mark, next);
  if (mark == kEnd) close(next);
}

void UsageReader::Scanner::close(Next next) {
  if (json_.depth + 1 == list_depth_) list_depth_ = 0;
  if (next == Next::kFirstChoice) choices_ = Choices::kEmpty;
  if (capture_ == Capture::kObject && json_.depth == json_.level()) capture_ = Capture::kComplete;
}

void UsageReader::Scanner::open(JsonCursor::Mark mark, Next next) {
  if (json_.depth == 1) ++texts_;
  if (mark == JsonCursor::Mark::kList) {
    // Log-probabilities may stand beside the counts.
    if (capture_ != Capture::kNone && list_depth_ == 0) list_depth_ = json_.depth;
    const bool has_answers = json_.depth == 1 || next == Next::kPredictions;
    if (has_answers && forms_.meta_info && format_ == AnswerFormat::kJson) json_.enter_answers();
    if (next != Next::kChoices) return;
    choices_ = Choices::kSome;
    next_ = Next::kFirstChoice;
  } else if (next == Next::kUsage) {
    capture_ = Capture::kObject;
    captured_ = "{";
    was_in_message_ = json_.is_in_envelope && is_message_;
  } else if (next == Next::kMessage || next == Next::kResponse) {
    json_.is_in_envelope = true;
    is_message_ = next == Next::kMessage;
  }
}

void UsageReader::Scanner::read_key() {
  next_ = next_after_key();
  const auto capture_count = [this](std::string_view name) {
    if (json_.key != name.substr(0, kUsageKeyBytesKept)) return;
    capture_ = Capture::kCount;
    captured_.assign("{\"").append(name).append("\":");
  };
  if (capture_ != Capture::kNone) return;
  if (forms_.seconds) capture_count("duration");
  if (!forms_.eval_counts) return;
  capture_count("prompt_eval_count");
  capture_count("eval_count");
}

UsageReader::Scanner::Next UsageReader::Scanner::next_after_key() const {
  if (json_.key == "usage" || (forms_.meta_info && json_.key == "meta_info") ||
      (forms_.billed_units && json_.key == "meta")) {
    return Next::kUsage;
  }
  if (json_.key == "predictions") return Next::kPredictions;
  if (format_ != AnswerFormat::kEvents || json_.is_in_envelope) return Next::kOther;
  if (json_.key == "choices") return Next::kChoices;
  if (json_.key == "message") return Next::kMessage;
  const bool is_response = json_.key == "response" || (forms_.billed_units && json_.key == "delta");
  return is_response ? Next::kResponse : Next::kOther;
}

UsageReader::UsageReader(const Route& route, AnswerFormat format, UsageEvent event)
    : operation_(route.operation),
      forms_(route.rules.usage),
      format_(format),
      event_(event),
      answer_(forms_, format) {}

void UsageReader::read_headers(const http::Headers& headers) {
  if (!forms_.header) return;
  Scanner scanner(forms_, AnswerFormat::kJson);
  read_json(scanner, headers.find("metadata").value_or(""));
}

void UsageReader::put(std::string& piece) {
  if (format_ == AnswerFormat::kEvents) return read_events(piece);
  bytes_ += piece.size();
  read_json(answer_, piece);
}

Usage UsageReader::usage(std::uint64_t prompt_bytes) const {
  Usage usage = counted_;
  usage.is_estimate = !is_final_ || !has_input_;
  if (!has_input_) {
    usage.input = usage.audio_seconds > 0 ? usage.audio_seconds * kTokensPerSecond
                                          : estimated_tokens(prompt_bytes);
  }
  if (is_final_ || !generates_tokens(operation_)) return usage;
  const bool has_lines = forms_.eval_counts && answer_.texts() > 1;
  // A response without counts is one that runs in the background.
  const std::uint64_t of_text = operation_ == Operation::kResponses ? 0 : estimated_tokens(bytes_);
  usage.output = std::max({usage.output, events_, has_lines ? answer_.texts() : of_text});
  return usage;
}

void UsageReader::read_json(Scanner& scanner, std::string_view text) {
  while (const std::optional<std::string> object = scanner.next(text)) {
    const Usage earlier = forms_.meta_info ? std::exchange(counted_, {}) : Usage();
    if (read_counts(*object)) is_final_ = true;
    counted_.input += earlier.input;
    counted_.cached += earlier.cached;
    counted_.output += earlier.output;
  }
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
  if (!may_have_object(data, forms_.meta_info ? "meta_info" : "usage")) return false;
  Scanner scanner(forms_, format_);
  std::optional<std::string> object;
  while (std::optional<std::string> found = scanner.next(data)) object = std::move(found);
  if (!object || !read_counts(*object)) return false;
  const bool is_running_total =
      scanner.choices() == Scanner::Choices::kSome || scanner.was_in_message() || forms_.meta_info;
  is_final_ = !is_running_total;
  // An engine that counts in its other events would have sent the last one without being asked.
  const UsageEvent event = std::exchange(event_, UsageEvent::kKept);
  return event == UsageEvent::kRemoved && scanner.choices() == Scanner::Choices::kEmpty;
}

bool UsageReader::read_counts(std::string_view object) {
  const Result<json::value> decoded = decode_json(object, {}, JsonMemory::kShortLived);
  if (!decoded || !decoded->is_object()) return false;
  const json::object& usage = decoded->get_object();
  if (const auto seconds = forms_.seconds ? count_at(usage, {"seconds", "duration"}) : std::nullopt)
    counted_.audio_seconds = *seconds;
  const auto output = count_at(
      usage, {"completion_tokens", "output_tokens", "billed_units.output_tokens", "eval_count"});
  auto input = count_at(
      usage, {"prompt_tokens", "input_tokens", "billed_units.input_tokens", "prompt_eval_count"});
  if (forms_.billed_units) {
    if (const auto images = count_at(usage, {"billed_units.image_tokens"}))
      input = input.value_or(0) + *images;
  }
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
    case Operation::kCohereEmbed:
      return false;
    default:
      return runs_model(operation);
  }
}

}  // namespace dynamod::inference
