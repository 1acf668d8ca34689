#include "controllers/model/calls/frontend_counts.h"

#include <algorithm>
#include <chrono>

#include "kinds/worker/dynamo_pod.h"

namespace dynamod::controllers::model {
namespace {

// It spaces the rounds of calls, and lets a frontend see the change that began an epoch.
constexpr Duration kRoundPause = std::chrono::milliseconds(300);
constexpr Duration kReplyLifetime = std::chrono::seconds(15);
// A frontend that has failed every call for this long is taken to be behind a NetworkPolicy.
constexpr Duration kContactLimit = std::chrono::seconds(8);
constexpr Duration kMemoryLifetime = std::chrono::minutes(30);

}  // namespace

kinds::FrontendReply FrontendCounts::find(const kube::Pod& pod, const std::string& name,
                                          std::size_t epoch) {
  using enum kinds::FrontendReply::Kind;
  const SteadyTime now = clock_.now();
  std::erase_if(frontends_by_uid_, [&](const auto& entry) {
    return entry.second.queue.empty() && entry.second.last_asked_at + kMemoryLifetime < now;
  });
  Frontend& frontend =
      frontends_by_uid_.try_emplace(pod.metadata.uid, Frontend{.first_asked_at = now})
          .first->second;
  frontend.last_asked_at = now;
  Question& question = frontend.questions[name];
  if (std::exchange(question.epoch, epoch) != epoch)
    question.counted = question.lowest = std::nullopt;
  if (question.answered_at + kReplyLifetime < now) question.counted.reset();
  if (!std::exchange(question.is_queued, true)) {
    frontend.queue.push_back(name);
    Url address{.scheme = "http",
                .host = pod.status.pod_ip,
                .port = kinds::frontend_port_of(pod.spec),
                .target = "/"};
    if (frontend.queue.size() == 1)
      tasks_.spawn("count a frontend's workers", drain(pod.metadata.uid, std::move(address)));
  }
  if (question.counted) return {kCounts, *question.counted, *question.lowest};
  return {frontend.cannot_be_asked ? kCannotBeAsked : kAwaited};
}

Async<> FrontendCounts::drain(std::string pod_uid, Url address) {
  co_await clock_.sleep_for(kRoundPause);
  while (!frontends_by_uid_.at(pod_uid).queue.empty()) {
    const std::string name = frontends_by_uid_.at(pod_uid).queue.front();
    const std::size_t epoch = frontends_by_uid_.at(pod_uid).questions.at(name).epoch;
    Result<worker::CountedWorkers> counted = co_await client_.counted_workers(address, name);
    Frontend& frontend = frontends_by_uid_.at(pod_uid);
    Question& question = frontend.questions.at(name);
    frontend.queue.pop_front();
    question.is_queued = false;
    frontend.has_counted |= counted.has_value();
    // One that has counted before is awaited, because a timer could release the last good worker.
    frontend.cannot_be_asked =
        !frontend.has_counted && (counted.error().kind == Error::Kind::kNotFound ||
                                  clock_.now() >= frontend.first_asked_at + kContactLimit);
    if (!counted || question.epoch != epoch) continue;
    if (!question.lowest) question.lowest = *counted;
    for (auto& [name_space, lowest] : *question.lowest) {
      const auto now = counted->find(name_space);
      if (now == counted->end()) continue;
      lowest.prefill = std::min(lowest.prefill, now->second.prefill);
      lowest.others = std::min(lowest.others, now->second.others);
    }
    question.counted = *std::move(counted);
    question.answered_at = clock_.now();
  }
  co_return Result<>();
}

}  // namespace dynamod::controllers::model
