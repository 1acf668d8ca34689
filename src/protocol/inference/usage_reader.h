// Reads the token counts in an engine's successful answer, as its bytes pass through. It accepts
// any bytes, and takes linear time and bounded memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/inference/model_rewriter.h"
#include "protocol/inference/routes.h"

namespace dynamod::inference {

struct Usage {
  std::uint64_t input = 0;
  std::uint64_t cached = 0;  // a part of `input`
  std::uint64_t output = 0;
  bool is_estimate = false;

  friend bool operator==(const Usage&, const Usage&) = default;
};

// For text whose tokens no engine has counted.
[[nodiscard]] constexpr std::uint64_t estimated_tokens(std::uint64_t bytes) {
  return (bytes + 3) / 4;
}

// kRemoved: the client has not asked for the stream's last event, which has only the counts.
enum class UsageEvent : std::uint8_t { kKept, kRemoved };

class UsageReader {
 public:
  // A longer `usage` is not read.
  static constexpr std::size_t kUsageBytesMax = 4096;

  UsageReader(Operation operation, AnswerFormat format, UsageEvent event = UsageEvent::kKept);

  // An event is read only if its `data:` line lies within one piece. A JSON answer may be split
  // anywhere.
  void put(std::string& piece);

  // The answer has ended regularly, so its last counts are final.
  void finish() { is_final_ = is_final_ || has_output_; }

  // So far. Where the engine has not counted, the input is estimated from `prompt_bytes`, and the
  // output from the answer: one token for each event.
  [[nodiscard]] Usage usage(std::uint64_t prompt_bytes) const;

 private:
  // Follows the nesting of one JSON text. Answers echo parts of their requests, so a member with
  // the right name counts only at the right level.
  class Scanner {
   public:
    enum class Place : std::uint8_t { kTop, kMessage, kResponse };
    enum class Choices : std::uint8_t { kAbsent, kEmpty, kSome };

    Scanner(std::string_view name, AnswerFormat format) : name_(name), format_(format) {}

    void put(std::string_view text);

    // The member's value, once.
    [[nodiscard]] std::optional<std::string> take();

    [[nodiscard]] Place place() const { return found_at_; }

    [[nodiscard]] Choices choices() const { return choices_; }

   private:
    enum class Next : std::uint8_t { kOther, kUsage, kMessage, kResponse, kChoices, kFirstChoice };
    enum class Capture : std::uint8_t { kNone, kOpen, kComplete };

    [[nodiscard]] std::size_t read_string(std::string_view text, std::size_t at);
    void read_mark(char mark);
    void open(char mark, Next next);
    [[nodiscard]] Next next_after_key() const;

    [[nodiscard]] std::size_t level() const { return place_ == Place::kTop ? 1 : 2; }

    std::string_view name_;
    AnswerFormat format_;
    bool is_in_string_ = false;
    bool is_escaped_ = false;
    Next next_ = Next::kOther;
    Place place_ = Place::kTop;
    Place found_at_ = Place::kTop;
    Choices choices_ = Choices::kAbsent;
    Capture capture_ = Capture::kNone;
    std::size_t depth_ = 0;
    std::string key_;  // the start of the last string
    std::string captured_;
  };

  void read_events(std::string& events);
  // Returns true if the event must be removed.
  [[nodiscard]] bool read_event(std::string_view data);
  [[nodiscard]] bool read_counts(std::string_view object);

  Operation operation_;
  AnswerFormat format_;
  UsageEvent event_;
  std::string_view name_;  // of the member with the counts
  Scanner answer_;
  Usage counted_;
  bool has_input_ = false;
  bool has_output_ = false;
  bool is_final_ = false;
  std::uint64_t events_ = 0;
  std::uint64_t bytes_ = 0;
};

// Whether the operation's answer is generated token by token.
[[nodiscard]] bool generates_tokens(Operation operation);

}  // namespace dynamod::inference
