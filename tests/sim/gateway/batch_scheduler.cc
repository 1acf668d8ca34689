// An arrival, a departure or a load shortens a run of steps to the one that is under way.
#include "sim/gateway/batch_scheduler.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dynamod::sim {

namespace {

constexpr std::size_t kPrefillTokensPerStep = 8192;
constexpr std::size_t kStepsPerPiece = std::size_t{3} * kTokensPerSecond;

Duration times(Duration each, std::size_t count) {
  return each * static_cast<Duration::rep>(count);
}

}  // namespace

BatchScheduler::Sequence::Sequence(BatchScheduler& scheduler, Request request, EngineRun& run)
    : scheduler_(scheduler),
      request_(std::move(request)),
      run_(run),
      adapter_(request_.adapter.empty() ? nullptr : scheduler.adapters_.at(request_.adapter)),
      place_(scheduler.waiting_.insert(scheduler.waiting_.end(), this)),
      prefill_left_(std::max<std::size_t>(request_.prompt_tokens, 1)) {
  scheduler_.wake();
}

Task<std::size_t> BatchScheduler::Sequence::next() {
  while (taken_ == published_ && !has_ended()) co_await changed_.wait();
  const std::size_t count = published_ - taken_;
  taken_ = published_;
  co_return count;
}

BatchScheduler::~BatchScheduler() {
  if (timer_) clock_.cancel(*timer_);
}

Task<> BatchScheduler::load(std::string adapter) {
  const std::shared_ptr<Adapter> loading = renew(adapter);
  loads_.push_back(loading);
  wake();
  while (std::ranges::find(loads_, loading) != loads_.end()) co_await loaded_.wait();
}

void BatchScheduler::abort_waiting() {
  while (!waiting_.empty()) remove(*waiting_.front());
}

void BatchScheduler::abort_all() {
  abort_waiting();
  while (!running_.empty()) remove(*running_.front());
}

std::string BatchScheduler::metrics() const {
  // vLLM passes over a request only while the batch has room.
  const auto deferred = static_cast<std::size_t>(
      running_.size() == sequences_max_ ? 0 : std::ranges::count_if(waiting_, [this](auto* one) {
        return lacks_batch_slot(*one);
      }));
  return fmt::format(
      "vllm:num_requests_running {}\nvllm:num_requests_waiting {}\n"
      "vllm:num_requests_waiting_by_reason{{reason=\"capacity\"}} {}\n"
      "vllm:num_requests_waiting_by_reason{{reason=\"deferred\"}} {}\n"
      "vllm:prompt_tokens_total {}\nvllm:generation_tokens_total {}\n",
      running_.size(), waiting_.size(), waiting_.size() - deferred, deferred, prompt_tokens_,
      output_tokens_ + (elapsed_steps() * running_.size()));
}

const std::shared_ptr<BatchScheduler::Adapter>& BatchScheduler::renew(const std::string& adapter) {
  return adapters_[adapter] = std::make_shared<Adapter>();
}

void BatchScheduler::make_resident(const std::shared_ptr<Adapter>& adapter) {
  if (resident_.size() == slots_.host) {
    const auto oldest = std::ranges::min_element(
        resident_, {}, [](const auto& one) { return std::pair(one->running > 0, one->used_at); });
    (*oldest)->is_resident = false;
    resident_.erase(oldest);
  }
  adapter->is_resident = true;
  adapter->used_at = clock_.now();
  resident_.push_back(adapter);
}

void BatchScheduler::remove(Sequence& sequence) {
  if (sequence.has_ended()) return;
  const bool was_running = sequence.run_.begun.has_value();
  (was_running ? running_ : waiting_).erase(sequence.place_);
  if (was_running) output_tokens_ += elapsed_steps();
  if (was_running && sequence.adapter_) {
    sequence.adapter_->used_at = clock_.now();
    if (--sequence.adapter_->running == 0) --batch_slots_used_;
  }
  sequence.run_.ended = clock_.now();
  sequence.published_ = sequence.made_;
  sequence.changed_.notify_all();
  wake();
}

bool BatchScheduler::lacks_batch_slot(const Sequence& sequence) const {
  return batch_slots_used_ == slots_.batch && sequence.adapter_ && sequence.adapter_->running == 0;
}

// Of the planned ones. The last is left to end_steps().
std::size_t BatchScheduler::elapsed_steps() const {
  if (planned_steps_ <= 1) return 0;
  const auto elapsed = static_cast<std::size_t>((clock_.now() - begun_) / kStepTime);
  return std::min(elapsed, planned_steps_ - 1);
}

void BatchScheduler::wake() {
  may_start_ = true;
  if (!timer_) {
    timer_ = clock_.at(clock_.now(), [this] { begin_steps(); });
  } else if (planned_steps_ > 1) {
    planned_steps_ = elapsed_steps() + 1;
    clock_.cancel(*timer_);
    arm(begun_ + times(kStepTime, planned_steps_));
  }
}

void BatchScheduler::arm(SteadyTime end) {
  timer_ = clock_.at(end, [this] {
    end_steps();
    begin_steps();
  });
}

void BatchScheduler::begin_steps() {
  timer_.reset();
  begun_ = clock_.now();
  if (!loads_.empty()) return arm(begun_ + kEngineLoadTime);

  std::size_t budget = kPrefillTokensPerStep;
  std::size_t steps = kStepsPerPiece - (steps_ % kStepsPerPiece);
  for (Sequence* one : running_) {
    const std::size_t chunk = std::min(one->prefill_left_, budget);
    one->prefill_left_ -= chunk;
    budget -= chunk;
    steps = std::min(steps, one->request_.tokens - one->made_);
  }
  const Duration loads = may_start_ ? start_waiting(budget) : Duration::zero();
  if (running_.empty()) return;
  const std::size_t prefilled = kPrefillTokensPerStep - budget;
  prompt_tokens_ += prefilled;
  planned_steps_ = prefilled > 0 ? 1 : steps;
  arm(begun_ + loads + times(kPrefillTimePerToken, prefilled) + times(kStepTime, planned_steps_));
}

Duration BatchScheduler::start_waiting(std::size_t& budget) {
  Duration loads{};
  for (auto next = waiting_.begin();
       next != waiting_.end() && budget > 0 && running_.size() < sequences_max_;) {
    Sequence& one = **next++;
    if (lacks_batch_slot(one)) continue;
    if (one.adapter_ && one.adapter_->running++ == 0) ++batch_slots_used_;
    if (one.adapter_ && !one.adapter_->is_resident) {
      make_resident(one.adapter_);
      loads += kEngineLoadTime;
    }
    const std::size_t chunk = std::min(one.prefill_left_, budget);
    one.prefill_left_ -= chunk;
    budget -= chunk;
    one.run_.begun = clock_.now();
    running_.splice(running_.end(), waiting_, one.place_);
  }
  may_start_ = budget == 0;
  return loads;
}

void BatchScheduler::end_steps() {
  const std::size_t steps = std::exchange(planned_steps_, 0);
  if (steps == 0) {
    make_resident(loads_.front());
    loads_.pop_front();
    return loaded_.notify_all();
  }
  steps_ += steps;
  for (auto next = running_.begin(); next != running_.end();) {
    Sequence& one = **next++;
    if (one.prefill_left_ > 0) continue;
    one.made_ += steps;
    output_tokens_ += steps;
    if (one.made_ == one.request_.tokens) {
      one.run_.is_complete = true;
      remove(one);
    } else if (one.request_.is_streamed && (one.published_ == 0 || steps_ % kStepsPerPiece == 0)) {
      one.published_ = one.made_;
      one.changed_.notify_all();
    }
  }
}

}  // namespace dynamod::sim
