#include "agent/fetch/failure_log.h"

#include <algorithm>
#include <utility>

#include "protocol/lora/worker_text.h"

namespace dynamod::agent {

void FailureLog::add(const CarriedRequest& request, const Refusal& cause,
                     std::optional<placement::Refusal> answer) {
  if (answer) answer->fault = placement::Refusal::Fault::kNone;  // later requests cause no load
  entries_[request.version] = {{cause.reason, lora::worker_text(cause.message, request.uri)},
                               clock_.now(),
                               std::move(answer),
                               request.terms};
  if (entries_.size() <= kFailuresMax) return;
  entries_.erase(
      std::ranges::min_element(entries_, {}, [](const auto& entry) { return entry.second.time; }));
}

void FailureLog::clear(const placement::Version& held) {
  for (auto [next, last] = entries_.equal_range(held.uid); next != last;) {
    next = next->first.is_served_by(held) ? entries_.erase(next) : std::next(next);
  }
}

void FailureLog::clear_model(const std::string& uid) {
  const auto [first, last] = entries_.equal_range(uid);
  entries_.erase(first, last);
}

std::optional<placement::Refusal> FailureLog::recent_answer(const CarriedRequest& request) const {
  const auto found = entries_.find(request.version);
  if (found == entries_.end()) return std::nullopt;
  const Entry& entry = found->second;
  if (!entry.answer || entry.terms != request.terms) return std::nullopt;
  const bool is_local = entry.answer->kind != placement::Refusal::Kind::kFailed;
  const Duration lasts = is_local ? kElsewhereRemembered : kFailureRemembered;
  return clock_.now() < entry.time + lasts ? entry.answer : std::nullopt;
}

std::vector<worker::VersionFailure> FailureLog::list() const {
  std::vector<const decltype(entries_)::value_type*> recent;
  for (const auto& entry : entries_) {
    if (clock_.now() < entry.second.time + worker::kFailureListedFor) recent.push_back(&entry);
  }
  std::ranges::sort(recent, std::greater(), [](const auto* entry) { return entry->second.time; });
  std::vector<worker::VersionFailure> failures;
  for (std::size_t i = 0; i < std::min(recent.size(), worker::kListedFailuresMax); ++i) {
    const auto& [version, entry] = *recent[i];
    failures.push_back({version, entry.answer.has_value(),
                        std::string(to_string(entry.cause.reason)), entry.cause.message});
  }
  std::ranges::sort(failures, {}, &worker::VersionFailure::version);
  return failures;
}

}  // namespace dynamod::agent
