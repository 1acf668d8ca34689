// What an eviction and the agent tell each other. An eviction blocks and cannot call a remote
// source, so it posts a question and spares the copy. The agent answers, and evicts again. All
// methods may be called from any thread.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/system/clock.h"

namespace dynamod::adapter {

// Says whether a model's source still has a copy's content. A later value overrides an earlier one.
enum class SourceAnswer : std::uint8_t {
  kHasContent,
  kCannotAsk,  // This process lacks the model's URI or its credentials.
  kLacksContent,
};

class EvictionBoard {
 public:
  // Maps a digest to the UIDs of the models that need it.
  using Questions = std::map<std::string, std::vector<std::string>>;

  // Until this is called, nobody answers, so an eviction asks nothing.
  void take_questions_from_now() {
    const std::scoped_lock lock(mutex_);
    is_attended_ = true;
  }

  // Returns nothing if the sources must be asked.
  [[nodiscard]] std::optional<SourceAnswer> answer_for(const std::string& digest) const {
    const std::scoped_lock lock(mutex_);
    if (!is_attended_) return SourceAnswer::kCannotAsk;
    const auto found = answers_.find(digest);
    return found == answers_.end() ? std::nullopt : std::optional(found->second.answer);
  }

  void ask(const std::string& digest, std::vector<std::string> uids) {
    const std::scoped_lock lock(mutex_);
    questions_[digest] = std::move(uids);
  }

  [[nodiscard]] Questions take_questions() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(questions_, {});
  }

  void answer(const std::string& digest, SourceAnswer said, SteadyTime until) {
    const std::scoped_lock lock(mutex_);
    questions_.erase(digest);
    answers_[digest] = {.answer = said, .until = until};
  }

  void expire_answers(SteadyTime now) {
    const std::scoped_lock lock(mutex_);
    std::erase_if(answers_, [now](const auto& entry) { return entry.second.until <= now; });
  }

 private:
  struct TimedAnswer {
    SourceAnswer answer = SourceAnswer::kLacksContent;
    SteadyTime until;
  };

  mutable std::mutex mutex_;
  bool is_attended_ = false;
  Questions questions_;
  std::map<std::string, TimedAnswer> answers_;
};

}  // namespace dynamod::adapter
