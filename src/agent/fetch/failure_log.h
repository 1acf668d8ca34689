// The latest failure of each version on this worker. The operator reads it in the agent's list, and
// it keeps requests from repeating a load that has just failed.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/answers.h"
#include "agent/lease.h"
#include "base/system/clock.h"

namespace dynamod::agent {

// When the log has more entries than this, the oldest is dropped.
inline constexpr std::size_t kFailuresMax = 4096;
// How long a failed load is not repeated. The first applies if the adapter is at fault, and the
// second if this worker is.
inline constexpr Duration kFailureRemembered = std::chrono::seconds(10);
inline constexpr Duration kElsewhereRemembered = std::chrono::seconds(1);

class FailureLog {
 public:
  // `clock` outlives the log.
  explicit FailureLog(const Clock& clock) : clock_(clock) {}

  // Records a failure. For a failed load, `answer` is the refusal that its clients got. For a
  // failed inference request it is empty.
  void add(const CarriedRequest& request, const Refusal& cause,
           std::optional<placement::Refusal> answer = std::nullopt);
  // Drops the failures of the versions that `held` serves. It allocates nothing.
  void clear(const placement::Version& held);
  void clear_model(const std::string& uid);

  // Returns the refusal to repeat if this version has just failed to load under the same terms.
  [[nodiscard]] std::optional<placement::Refusal> recent_answer(
      const CarriedRequest& request) const;
  // Returns the most recent failures, sorted by version.
  [[nodiscard]] std::vector<worker::VersionFailure> list() const;

 private:
  struct Entry {
    Refusal cause;
    SteadyTime time;
    std::optional<placement::Refusal> answer;
    lora::SourceTerms terms;
  };

  // Lets a UID find the range of its versions.
  struct ByVersion : std::less<> {
    using std::less<>::operator();

    bool operator()(const placement::Version& a, const std::string& uid) const {
      return a.uid < uid;
    }

    bool operator()(const std::string& uid, const placement::Version& b) const {
      return uid < b.uid;
    }
  };

  const Clock& clock_;
  // Expired entries stay until the log is full; readers skip them.
  std::map<placement::Version, Entry, ByVersion> entries_;
};

}  // namespace dynamod::agent
