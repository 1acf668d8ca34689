// Writes the status of one kind of object, when it changed: at once when somebody may wait for it,
// else at most once in a pause, so that counts and words that change with every pod cost little,
// and not before the objects of many graphs that are made at once.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/system/clock.h"
#include "kube/condition.h"
#include "kube/runtime/status_write.h"

namespace dynamod::controllers::graph {

enum class Urgency : std::uint8_t { kNow, kSoon };

// What became of a status.
struct StatusStep {
  bool written = false;
  std::optional<Duration> later = {};  // it waits for that long: report again then
};

// A condition became true, or is true no more.
[[nodiscard]] inline bool turns(const std::vector<kube::Condition>& before,
                                const std::vector<kube::Condition>& now) {
  return std::ranges::any_of(now, [&](const kube::Condition& condition) {
    const kube::Condition* old = kube::find_condition(before, condition.type);
    const bool was_true = old != nullptr && old->status == kube::ConditionStatus::kTrue;
    return was_true != (condition.status == kube::ConditionStatus::kTrue);
  });
}

template <class T>
class StatusWriter {
 public:
  using Pointer = std::shared_ptr<const T>;

  // All outlive the writer. `busy` says whether the API server has more urgent work of ours.
  StatusWriter(Clock& clock, client::KubeClient& client, runtime::Informer<T>& cache,
               std::function<bool()> busy, Duration pause = std::chrono::seconds(1))
      : clock_(clock), client_(client), cache_(cache), busy_(std::move(busy)), pause_(pause) {}

  // An object that is gone needs no status.
  template <class Status>
  [[nodiscard]] Async<StatusStep> write(Pointer object, Status status, Urgency urgency) {
    if (status == object->status) co_return StatusStep{};
    const auto [last, is_first] = last_.try_emplace(object->metadata.key(), clock_.now());
    const Duration since = clock_.now() - last->second;
    if (urgency == Urgency::kSoon && since < pause_)
      co_return StatusStep{.written = false, .later = pause_ - since};
    if (urgency == Urgency::kSoon && since < kPatience && busy_())
      co_return StatusStep{.written = false, .later = pause_};
    const kube::ObjectKey key = object->metadata.key();
    CO_TRY(const auto written,
           co_await runtime::write_status(client_, cache_, std::move(object), std::move(status)));
    if (written != runtime::StatusWrite::kWritten) co_return StatusStep{};
    last_.insert_or_assign(key, clock_.now());
    co_return StatusStep{.written = true};
  }

  void forget(const kube::ObjectKey& key) { last_.erase(key); }

 private:
  static constexpr Duration kPatience = std::chrono::seconds(10);

  Clock& clock_;
  client::KubeClient& client_;
  runtime::Informer<T>& cache_;
  std::function<bool()> busy_;
  Duration pause_;
  std::map<kube::ObjectKey, SteadyTime> last_;  // write, or first wish for one
};

}  // namespace dynamod::controllers::graph
