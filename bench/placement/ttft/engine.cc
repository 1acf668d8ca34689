// The figures are those of an 8B model on one GPU. Left out: preemption, the quadratic cost of
// attention, the copy from RAM to the GPU, and the network's delay. Disks have no limit.
#include "bench/placement/ttft/engine.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/placement/capabilities.h"
#include "protocol/placement/queue/admission_window.h"

namespace dynamod::bench {

namespace {

constexpr double kStepSeconds = 0.012;
constexpr double kStepSecondsPerRequest = 0.0002;
constexpr double kPrefillChunkTokens = 2048;  // in each step during a prefill
constexpr double kDownloadSpread = 0.4;       // of its logarithm

// Ranks 16, 32 and 64.
double megabytes_of(Adapter adapter) {
  constexpr std::array<double, 4> kSizes = {84, 84, 168, 336};
  return kSizes.at(adapter % kSizes.size());
}

double download_seconds(Adapter adapter) {
  return 0.15 + (megabytes_of(adapter) / 200);
}

double load_seconds(Adapter adapter) {
  return 0.03 + (megabytes_of(adapter) / 600);
}

double in_seconds(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

void decrease(std::map<Adapter, std::uint32_t>& counts, Adapter adapter) {
  if (adapter != 0 && --counts[adapter] == 0) counts.erase(adapter);
}

}  // namespace

std::uint32_t cached_tokens_of(const Request& request, const placement::RecentKeys& cache,
                               const EngineOptions& options) {
  const auto end = std::ranges::partition_point(
      request.blocks, [&cache](std::uint64_t block) { return cache.contains(block); });
  const auto blocks = static_cast<std::uint32_t>(end - request.blocks.begin());
  return std::min(blocks * options.block_tokens, request.prompt_tokens - 1);
}

void add_to_cache(const Request& request, placement::RecentKeys& cache,
                  const EngineOptions& options) {
  for (std::size_t count = request.blocks.size(); count > 0; --count) {
    cache.touch(request.blocks[count - 1]);
  }
  while (cache.size() > options.cache_tokens / options.block_tokens) cache.take_oldest();
}

void Engine::start(EngineObserver& observer) {
  observer_ = &observer;
  meter_.set_cache_tokens(options_.cache_tokens);
  report();
}

void Engine::admit(Request& request) {
  const Adapter adapter = request.adapter;
  request.worker = index_;
  request.admitted_at = events_.now();
  request.was_loaded = is_loaded(adapter);
  request.was_on_disk = adapter == 0 || disk_.contains(adapter);
  ++requests_;
  if (adapter != 0) {
    ++active_[adapter];
    changed_.insert(adapter);
  }
  waiting_.push_back(&request);
  meter_.begin_hold(request.prompt.size_bytes);
  if (request.was_loaded) send_to_engine(request);
  load(adapter);
  report_after(in_seconds(placement::kCountsInterval));
  step();
}

void Engine::load(Adapter adapter) {
  if (is_loaded(adapter) || !loading_.insert(adapter).second) return;
  ++loads_;
  meter_.begin_load();
  changed_.insert(adapter);
  report_after(0);
  const double luck = std::lognormal_distribution(0.0, kDownloadSpread)(chance_);
  const double seconds = disk_.contains(adapter) ? 0 : luck * download_seconds(adapter);
  events_.after(seconds, [this, adapter, seconds] {
    if (seconds > 0) meter_.note_download(to_duration(seconds), events_.time());
    on_files(adapter);
  });
}

void Engine::withdraw(Request& request) {
  waiting_.remove(&request);
  meter_.end_prefill(request.prefill, placement::WorkMeter::End::kOther, events_.time());
  leave(request);
}

bool Engine::is_waiting(const Request& request) const {
  return std::ranges::find(waiting_, &request) != waiting_.end();
}

bool Engine::is_queued(const Request& request) const {
  return std::ranges::count(queued(), &request) > 0;
}

std::vector<const Request*> Engine::queued() const {
  std::vector<const Request*> found;
  std::set<Adapter> with_slot;
  for (const auto& [adapter, count] : running_) with_slot.insert(adapter);
  std::size_t room = std::max(placement::AdmissionWindow::kInitial -
                                  std::min(decoding_.size(), placement::AdmissionWindow::kInitial),
                              placement::reserve_for(decoding_.size()));
  for (const Request* request : waiting_) {
    const Adapter adapter = request->adapter;
    if (!is_loaded(adapter)) continue;
    if (room > 0 &&
        (adapter == 0 || with_slot.contains(adapter) || with_slot.size() < options_.slots.batch)) {
      --room;
      if (adapter != 0) with_slot.insert(adapter);
    } else {
      found.push_back(request);
    }
  }
  return found;
}

void Engine::send_to_engine(Request& request) {
  meter_.end_hold(request.prompt.size_bytes);
  request.prefill = meter_.begin_prefill(request.prompt, adapter_version(request.adapter),
                                         placement::FirstToken::kVisible, events_.time());
}

void Engine::on_files(Adapter adapter) {
  disk_.insert(adapter);
  meter_.files().touch(placement::files_key(adapter_version(adapter)));
  fetched_.push_back(adapter);
  report_after(in_seconds(placement::kCountsInterval));
  step();
}

// If every copy is in use, the slots are exceeded until the next load.
void Engine::on_load_end(Adapter adapter, double seconds) {
  while (last_use_.size() >= options_.slots.host) {
    const auto victim = std::ranges::min_element(last_use_, {}, [this](const auto& entry) {
      return std::pair(is_active(entry.first), entry.second);
    });
    if (is_active(victim->first)) break;
    changed_.insert(victim->first);
    last_use_.erase(victim);
  }
  loading_.erase(adapter);
  last_use_[adapter] = events_.now();
  changed_.insert(adapter);
  meter_.end_load();
  meter_.note_engine_load(to_duration(seconds), events_.time());
  for (Request* request : waiting_) {
    if (request->adapter == adapter) send_to_engine(*request);
  }
  report_after(0);
  observer_->on_loaded(index_, adapter);
  job_ = Job::kNone;
  step();
}

void Engine::on_prefill_end(Request& request) {
  decode();
  request.first_token_seconds = events_.now() - request.arrival;
  meter_.end_prefill(request.prefill, placement::WorkMeter::End::kFirstToken, events_.time());
  report_after(in_seconds(placement::kCountsInterval));
  observer_->on_first_token(request);
  decoding_.emplace(steps_ + request.output_tokens, &request);
  job_ = Job::kNone;
  step();
}

void Engine::leave(const Request& request) {
  --requests_;
  decrease(active_, request.adapter);
  if (request.adapter != 0) changed_.insert(request.adapter);
  report_after(in_seconds(placement::kCountsInterval));
}

// Up to the present.
void Engine::decode() {
  constexpr double kRounding = 1e-6;
  steps_ += steps_per_second_ * (events_.now() - steps_at_);
  steps_at_ = events_.now();
  while (!decoding_.empty() && decoding_.begin()->first <= steps_ + kRounding) {
    const Request& request = *decoding_.extract(decoding_.begin()).mapped();
    running_tokens_ -= request.prompt_tokens;
    decrease(running_, request.adapter);
    leave(request);
    observer_->on_end(request);
  }
}

void Engine::start_job() {
  if (!fetched_.empty()) {
    const Adapter adapter = fetched_.front();
    fetched_.pop_front();
    job_ = Job::kLoad;
    events_.after(load_seconds(adapter),
                  [this, adapter] { on_load_end(adapter, load_seconds(adapter)); });
    return;
  }
  const auto next = std::ranges::find_if(waiting_, [this](const Request* one) {
    return is_loaded(one->adapter) && (one->adapter == 0 || running_.contains(one->adapter) ||
                                       running_.size() < options_.slots.batch);
  });
  if (next == waiting_.end()) return;
  Request& request = **next;
  waiting_.erase(next);
  request.cached_tokens = cached_tokens_of(request, cache_, options_);
  add_to_cache(request, cache_, options_);
  running_tokens_ += request.prompt_tokens;
  if (request.adapter != 0) {
    ++running_[request.adapter];
    last_use_[request.adapter] = events_.now();
  }
  job_ = Job::kPrefill;
  const double tokens = request.prompt_tokens - request.cached_tokens;
  events_.after(kStepSeconds + (tokens / options_.prefill_tokens_per_second),
                [this, &request] { on_prefill_end(request); });
}

// After each change.
void Engine::step() {
  decode();
  if (job_ == Job::kNone) start_job();
  double seconds = kStepSeconds + (kStepSecondsPerRequest * static_cast<double>(decoding_.size()));
  if (job_ == Job::kPrefill) seconds += kPrefillChunkTokens / options_.prefill_tokens_per_second;
  steps_per_second_ = job_ == Job::kLoad ? 0 : 1 / seconds;
  ++decode_timer_;
  if (decoding_.empty() || job_ == Job::kLoad) return;
  events_.after((decoding_.begin()->first - steps_) * seconds, [this, timer = decode_timer_] {
    if (timer == decode_timer_) step();
  });
}

// As in an agent, the delay counts from the last report.
void Engine::report_after(double delay) {
  const double due = std::max(reported_at_ + delay, events_.now());
  if (report_due_ <= due) return;
  report_due_ = due;
  events_.after(due - events_.now(), [this, sequence = sequence_] {
    if (sequence == sequence_) report();
  });
}

void Engine::report() {
  using placement::CopyState;
  placement::HoldingsUpdate update{.epoch = "0123456789abcdef",
                                   .sequence = sequence_,
                                   .is_snapshot = sequence_ == 0,
                                   .is_ready = true,
                                   .slots = options_.slots,
                                   .requests = requests_,
                                   .work = meter_.take_report(events_.time())};
  if (const std::vector<const Request*> queue = queued(); !queue.empty()) {
    update.work.queue = {static_cast<std::uint32_t>(queue.size()),
                         to_duration(events_.now() - queue.front()->admitted_at)};
  }
  if (sequence_++ == 0) {
    update.capabilities = {std::string(placement::kCanCarry), std::string(placement::kCanRecall)};
  }
  for (const Adapter adapter : std::exchange(changed_, {})) {
    const CopyState otherwise = is_loading(adapter) ? CopyState::kLoading : CopyState::kGone;
    update.copies.push_back({.version = adapter_version(adapter),
                             .name = std::to_string(adapter),
                             .state = is_loaded(adapter) ? CopyState::kLoaded : otherwise,
                             .requests = is_active(adapter) ? active_[adapter] : 0});
  }
  reported_at_ = events_.now();
  report_due_ = reported_at_ + (2 * in_seconds(placement::kHeartbeatInterval));
  report_after(in_seconds(placement::kHeartbeatInterval));
  observer_->on_update(index_, update);
}

}  // namespace dynamod::bench
