// What an eviction and the agent tell each other. An eviction blocks and cannot call a remote
// source, so it posts a question and spares the copy. The agent answers, and evicts again. All
// methods may be called from any thread.
#pragma once

#include <cstddef>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/placement/retention.h"

namespace dynamod::adapter {

// An agent reports evicted versions within a minute, and other processes never do.
inline constexpr std::size_t kEvictedVersionsMax = 256;

class EvictionBoard {
 public:
  // Maps a digest to the UIDs of the models that serve it.
  using Questions = std::map<std::string, std::vector<std::string>>;

  // Until this is called, nobody answers, so an eviction asks nothing.
  void take_questions_from_now() {
    const std::scoped_lock lock(mutex_);
    is_attended_ = true;
  }

  [[nodiscard]] bool is_attended() const {
    const std::scoped_lock lock(mutex_);
    return is_attended_;
  }

  // Returns whether the sources still have this content, or nothing if they must be asked.
  [[nodiscard]] std::optional<bool> answer_for(const std::string& digest) const {
    const std::scoped_lock lock(mutex_);
    const auto found = answers_.find(digest);
    return found == answers_.end() ? std::nullopt : std::optional(found->second.has_content);
  }

  void ask(const std::string& digest, std::vector<std::string> uids) {
    const std::scoped_lock lock(mutex_);
    questions_[digest] = std::move(uids);
  }

  [[nodiscard]] Questions take_questions() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(questions_, {});
  }

  void answer(const std::string& digest, bool has_content, SteadyTime until) {
    const std::scoped_lock lock(mutex_);
    questions_.erase(digest);
    answers_[digest] = {.has_content = has_content, .until = until};
  }

  void expire_answers(SteadyTime now) {
    const std::scoped_lock lock(mutex_);
    std::erase_if(answers_, [now](const auto& entry) { return entry.second.until <= now; });
  }

  void report(placement::EvictedVersion version) {
    const std::scoped_lock lock(mutex_);
    if (evicted_.size() < kEvictedVersionsMax) evicted_.push_back(std::move(version));
  }

  [[nodiscard]] std::vector<placement::EvictedVersion> take_evicted() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(evicted_, {});
  }

 private:
  struct SourceAnswer {
    bool has_content = false;
    SteadyTime until;
  };

  mutable std::mutex mutex_;
  bool is_attended_ = false;
  Questions questions_;
  std::map<std::string, SourceAnswer> answers_;
  std::vector<placement::EvictedVersion> evicted_;
};

}  // namespace dynamod::adapter
