#include "protocol/placement/queue/admission_window.h"

#include <algorithm>
#include <chrono>

namespace dynamod::placement {

namespace {

constexpr unsigned kSilencesMax = 3;

// Estimates how many requests the engine can run. The gauges count sequences, of which a request
// may have several, and may be old.
std::size_t capacity_of(const EngineQueue& engine, std::size_t in_flight) {
  const std::size_t sequences = engine.running + engine.waiting;
  if (2 * sequences > 3 * in_flight) return in_flight * engine.running / sequences;
  return std::max(engine.running, in_flight - std::min(in_flight, engine.waiting));
}

}  // namespace

std::size_t reserve_for(std::size_t running) {
  return std::max<std::size_t>(2, running / 16);
}

void AdmissionWindow::update(const Sample& sample, SteadyTime now) {
  silences_ = 0;
  estimated_growth_ = 0;
  if (!sample.engine) {
    size_ = SIZE_MAX;
    return;
  }
  if (is_unlimited()) size_ = sample.in_flight + kInitial;
  const EngineQueue& engine = *sample.engine;
  const std::size_t reserve = reserve_for(engine.running);
  if (!sample.has_moved) {
    if (sample.has_backlog) probe(reserve, std::chrono::seconds(1), now);
    return;
  }
  is_full_ = engine.waiting > 0;
  const std::size_t growth =
      note_growth(std::min(engine.running, capacity_of(engine, sample.in_flight)), now);
  if (!is_full_) {
    proven_ = std::max(proven_, std::min(engine.running, sample.in_flight));
    burst_tokens_ = 0;
    return grow(sample, engine, now);
  }
  proven_ = capacity_of(engine, sample.in_flight);
  const std::size_t fitting = proven_ + std::max(reserve, 2 * growth);
  size_ = engine.waiting > std::max(reserve, 2 * growth) ? fitting : std::max(size_, fitting);
  step_ = reserve;
  changed_at_ = now;
}

// Streams show whether they have started. Other requests do not, so beside them a full engine's
// window only creeps. It never shrinks here, because a stream is also silent during its prefill.
void AdmissionWindow::estimate(const Traffic& traffic, SteadyTime now) {
  using namespace std::chrono_literals;
  const bool has_queue = traffic.silent_streams > std::max<std::size_t>(2, traffic.streams / 4);
  if (is_unlimited() || has_queue) return;
  const std::size_t before = size_;
  if (!is_full_) {
    probe(std::max<std::size_t>(2, size_ / 4), 500ms, now);
  } else if (2 * traffic.streams >= traffic.in_flight) {
    probe(reserve_for(size_), 1s, now);
  } else {
    probe(std::max<std::size_t>(1, size_ / 32), 10s, now);
  }
  estimated_growth_ += size_ - before;
}

void AdmissionWindow::note_silence(SteadyTime now) {
  if (++silences_ >= kSilencesMax) size_ = SIZE_MAX;
  if (!is_unlimited()) probe(reserve_for(size_), std::chrono::seconds(1), now);
}

void AdmissionWindow::stretch(double tokens) {
  if (is_full_ || size_ >= proven_ + reserve_for(proven_) || burst_tokens_ + tokens > kBurstTokens)
    return;
  burst_tokens_ += tokens;
  ++size_;
}

void AdmissionWindow::note_idle() {
  const std::size_t proven = proven_;
  *this = {};
  proven_ = proven;
}

// While its batch grows, an engine's queue only waits for a step's prefill, and must not run dry.
std::size_t AdmissionWindow::note_growth(std::size_t running, SteadyTime now) {
  constexpr Duration kStepMax = std::chrono::milliseconds(500);
  if (running != running_) {
    growth_ = running - std::min(running, running_);
    grown_at_ = now;
  }
  running_ = running;
  return now - grown_at_ < kStepMax && running >= kInitial ? growth_ : 0;
}

void AdmissionWindow::probe(std::size_t by, Duration interval, SteadyTime now) {
  if (now - changed_at_ < interval) return;
  size_ += by;
  changed_at_ = now;
}

void AdmissionWindow::grow(const Sample& sample, const EngineQueue& engine, SteadyTime now) {
  if (!sample.has_backlog) {
    size_ = sample.in_flight + std::max(kInitial, sample.in_flight / 4);
    step_ = kInitial;
    return;
  }
  // Those that it neither runs nor queues are being tokenized, or are read by slow clients.
  const std::size_t unseen = sample.in_flight - std::min(sample.in_flight, engine.running);
  if (unseen > std::max(reserve_for(engine.running), sample.in_flight / 8))
    return probe(std::max<std::size_t>(2, size_ / 4), std::chrono::milliseconds(250), now);
  size_ = std::max(size_, sample.in_flight) + step_;
  step_ = std::min(2 * step_, size_);
  changed_at_ = now;
}

}  // namespace dynamod::placement
