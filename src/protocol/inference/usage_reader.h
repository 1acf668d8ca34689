// Reads the token counts in an engine's successful answer, as its bytes pass through. It accepts
// any bytes, and takes linear time and bounded memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"
#include "protocol/engines/route_rules.h"
#include "protocol/inference/json_cursor.h"
#include "protocol/inference/model_rewriter.h"
#include "protocol/inference/routes.h"

namespace dynamod::inference {

struct Usage {
  std::uint64_t input = 0;
  std::uint64_t cached = 0;  // a part of `input`
  std::uint64_t output = 0;
  bool is_estimate = false;         // The token counts are estimated.
  std::uint64_t audio_seconds = 0;  // only as the engine has measured them

  friend bool operator==(const Usage&, const Usage&) = default;
};

// These estimate the tokens of text and sound that no engine has counted. Speech models make 12 to
// 50 tokens from a second of sound.
inline constexpr std::uint64_t kBytesPerToken = 4;
inline constexpr std::uint64_t kTokensPerSecond = 25;

[[nodiscard]] constexpr std::uint64_t estimated_tokens(std::uint64_t bytes) {
  return (bytes + kBytesPerToken - 1) / kBytesPerToken;
}

// kRemoved: the client has not asked for the stream's last event, which has only the counts.
enum class UsageEvent : std::uint8_t { kKept, kRemoved };

class UsageReader {
 public:
  // A `usage` that is longer without its lists is not read.
  static constexpr std::size_t kUsageBytesMax = 4096;

  UsageReader(const Route& route, AnswerFormat format, UsageEvent event = UsageEvent::kKept);

  // Call before the first piece.
  void read_headers(const http::Headers& headers);

  // An event is read only if its `data:` line lies within one piece. A JSON answer may be split
  // anywhere.
  void put(std::string& piece);

  // The answer has ended regularly, so its last counts are final.
  void finish() { is_final_ = is_final_ || has_output_; }

  // Returns the usage so far. Where the engine has not counted, the input is estimated from the
  // seconds of sound or else from `prompt_bytes`, and the output from the answer: one token for
  // each event or line.
  [[nodiscard]] Usage usage(std::uint64_t prompt_bytes) const;

 private:
  // Finds the counts in one JSON text.
  class Scanner {
   public:
    enum class Choices : std::uint8_t { kAbsent, kEmpty, kSome };

    Scanner(engines::UsageForms forms, AnswerFormat format) : forms_(forms), format_(format) {}

    // Consumes `text` until it has the next object with counts, or to its end. A count that stands
    // alone gets an object around it.
    [[nodiscard]] std::optional<std::string> next(std::string_view& text);

    // The JSON texts so far.
    [[nodiscard]] std::uint64_t texts() const { return texts_; }

    // Whether the last counts were in an event's `message`.
    [[nodiscard]] bool was_in_message() const { return was_in_message_; }

    [[nodiscard]] Choices choices() const { return choices_; }

   private:
    enum class Next : std::uint8_t {
      kOther,
      kUsage,
      kMessage,
      kResponse,
      kChoices,
      kFirstChoice,
      kPredictions,
    };
    enum class Capture : std::uint8_t { kNone, kObject, kCount, kComplete };

    void read_mark(char c);
    void open(JsonCursor::Mark mark, Next next);
    void close(Next next);
    void read_key();
    [[nodiscard]] Next next_after_key() const;

    engines::UsageForms forms_;
    AnswerFormat format_;
    JsonCursor json_;
    Next next_ = Next::kOther;
    bool is_message_ = false;  // the last envelope
    bool was_in_message_ = false;
    Choices choices_ = Choices::kAbsent;
    Capture capture_ = Capture::kNone;
    std::size_t list_depth_ = 0;  // The depth of the list that a capture is leaving out, or 0.
    std::uint64_t texts_ = 0;
    std::string captured_;
  };

  void read_json(Scanner& scanner, std::string_view text);
  void read_events(std::string& events);
  // Returns true if the event must be removed.
  [[nodiscard]] bool read_event(std::string_view data);
  [[nodiscard]] bool read_counts(std::string_view object);

  Operation operation_;
  engines::UsageForms forms_;
  AnswerFormat format_;
  UsageEvent event_;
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
