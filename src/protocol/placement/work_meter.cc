// The engine is taken to prefill one request at a time, in the order of their arrival, and to evict
// the least recently used blocks.
#include "protocol/placement/work_meter.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace dynamod::placement {

namespace {

using Seconds = std::chrono::duration<double>;

constexpr std::size_t kSamplesKept = 9;
// An engine's first request may include its warm-up.
constexpr std::size_t kPrefillSamplesMin = 2;
// The time of a shorter prefill is mostly overhead.
constexpr std::uint64_t kSampleBytesMin = 2 * kBlockBytes;
// A little more than English takes, because too small a model of the cache loses hits.
constexpr std::uint64_t kCachedBytesPerToken = 5;
constexpr Duration kFullEngineMemory = std::chrono::seconds(10);
// It keeps a measurement from reading as none.
constexpr double kSampleSecondsMin = 1e-5;

double sample_seconds(Duration took) {
  return std::max(Seconds(took).count(), kSampleSecondsMin);
}

std::uint64_t bytes_in(Duration time, const Speeds& speeds) {
  return static_cast<std::uint64_t>(std::max(Seconds(time).count(), 0.0) *
                                    static_cast<double>(speeds.prefill_bytes_per_second));
}

}  // namespace

WorkMeter::Prefill WorkMeter::begin_prefill(const Prompt& prompt, const Version& version,
                                            FirstToken first_token, SteadyTime now) {
  const std::uint64_t bytes = cache(prompt, version);
  const Duration work = prefill_time(bytes, assumed_);
  if (first_token == FirstToken::kHidden) {
    // Nothing corrects this estimate, and the engine may ignore parts of the body.
    const Duration bounded = std::min<Duration>(work, std::chrono::seconds(10));
    hidden_end_ = std::max(hidden_end_, now) + bounded;
    return {.uncached_bytes = bytes, .hidden_work = bounded, .hidden_end = hidden_end_};
  }
  const SteadyTime turn = std::max(hidden_end_, now) + prefill_time(waiting_bytes_, assumed_);
  const bool is_first = waiting_.empty() && hidden_end_ <= now;
  waiting_.emplace(++last_id_, Waiting{bytes, now, turn + work, is_first});
  waiting_bytes_ += bytes;
  return {.id = last_id_, .uncached_bytes = bytes};
}

void WorkMeter::enter_engine(Prefill& prefill, EngineUse found) {
  prefill.found = found;
  prefill.is_at_engine = true;
  if (prefill.uncached_bytes >= kSampleBytesMin) long_prompts_.insert(prefill.uncached_bytes);
}

void WorkMeter::end_prefill(const Prefill& prefill, End end, SteadyTime now) {
  if (prefill.is_at_engine) long_prompts_.extract(prefill.uncached_bytes);
  if (prefill.id == 0) {
    hidden_end_ -= std::clamp(prefill.hidden_end - now, Duration::zero(), prefill.hidden_work);
    return;
  }
  const Waiting ended = waiting_.extract(prefill.id).mapped();
  waiting_bytes_ -= ended.bytes;
  if (end != End::kFirstToken) return;
  const bool was_alone =
      ended.is_first && first_token_at_ <= ended.sent_at && loaded_at_ <= ended.sent_at;
  if (now > ended.due_at && first_token_at_ > ended.sent_at && prefill.id > last_started_id_) {
    turn_time_ += (now - first_token_at_ - turn_time_) / 8;
    queued_at_ = now;
  }
  first_token_at_ = now;
  last_started_id_ = std::max(last_started_id_, prefill.id);
  // In an engine that was just full, a late first token has waited for another answer to end. As a
  // sample it would keep the worker idle for a minute. In an idle engine it shows a slow prefill.
  const bool had_no_room = prefill.found == EngineUse::kShared &&
                           queued_at_ > ended.sent_at - kFullEngineMemory &&
                           now - ended.sent_at > 4 * (ended.due_at - ended.sent_at);
  if (was_alone && !had_no_room && ended.bytes >= kSampleBytesMin)
    add_prefill_sample(now - ended.sent_at, ended.bytes, now);
}

Duration WorkMeter::longest_prefill() const {
  return long_prompts_.empty() ? Duration::zero() : prefill_time(*long_prompts_.rbegin(), assumed_);
}

void WorkMeter::note_silence(Duration took, SteadyTime now) {
  if (waiting_.empty() && !long_prompts_.empty())
    add_prefill_sample(took, *long_prompts_.rbegin(), now);
}

void WorkMeter::add_prefill_sample(Duration took, std::uint64_t bytes, SteadyTime now) {
  seconds_per_byte_.add(sample_seconds(took) / static_cast<double>(bytes), now);
  if (const Speeds measured = speeds(now); measured.prefill_bytes_per_second > 0) {
    assumed_ = measured;
  }
}

void WorkMeter::note_engine_load(Duration took, SteadyTime now) {
  loaded_at_ = now;
  load_seconds_.add(sample_seconds(took), now);
}

void WorkMeter::note_download(Duration took, SteadyTime now) {
  download_seconds_.add(sample_seconds(took), now);
}

void WorkMeter::set_cache_tokens(std::uint64_t tokens) {
  blocks_.set_size_max(std::min(tokens / (kBlockBytes / kCachedBytesPerToken), kCachedBlocksMax));
}

WorkReport WorkMeter::take_report(SteadyTime now) {
  WorkReport report = summary(now);
  report.blocks = blocks_.take_changes();
  report.files = files_.take_changes();
  report.sessions = std::exchange(sessions_, {});
  return report;
}

WorkReport WorkMeter::snapshot(SteadyTime now) const {
  WorkReport report = summary(now);
  report.blocks = blocks_.snapshot();
  report.files = files_.snapshot();
  return report;
}

std::uint64_t WorkMeter::cache(const Prompt& prompt, const Version& version) {
  const PromptScope scope(version);
  if (prompt.session != 0 && sessions_.size() < kReportedSessionsMax) {
    sessions_.push_back(scope.key_of(prompt.session));
  }
  std::uint64_t bytes = prompt.size_bytes;
  for (const std::uint64_t block : prompt.blocks) {
    if (!blocks_.contains(scope.key_of(block))) break;
    bytes -= kBlockBytes;
  }
  // The engine will refuse a prompt that is larger than its whole cache.
  if (prompt.size_bytes > blocks_.size_max() * kBlockBytes) return bytes;
  // In this order a prompt's end is evicted before its start.
  const std::uint64_t tag = files_key(version);
  for (std::size_t count = prompt.blocks.size(); count > 0; --count) {
    blocks_.touch(scope.key_of(prompt.blocks[count - 1]), tag);
  }
  return bytes;
}

Speeds WorkMeter::speeds(SteadyTime now) const {
  const auto duration = [now](const Samples& samples) {
    return std::chrono::round<std::chrono::microseconds>(Seconds(samples.median(1, now)));
  };
  const double per_byte = seconds_per_byte_.median(kPrefillSamplesMin, now);
  return {per_byte > 0 ? static_cast<std::uint64_t>(std::max(1 / per_byte, 1.0)) : 0,
          duration(load_seconds_), duration(download_seconds_)};
}

WorkReport WorkMeter::summary(SteadyTime now) const {
  WorkReport report{
      .queued_bytes = held_bytes_ + waiting_bytes_ + bytes_in(hidden_end_ - now, assumed_),
      .queued_loads = queued_loads_,
      .speeds = speeds(now)};
  // A request that later ones have overtaken waits for a batch slot, and delays no other.
  const auto next = waiting_.upper_bound(last_started_id_);
  if (next == waiting_.end()) return report;
  // In a full engine, each overdue request takes a turn. The wait of the first shows that too late,
  // and all gateways would meanwhile choose the worker on which it is the shortest.
  const auto overdue = std::count_if(next, waiting_.end(),
                                     [now](const auto& one) { return one.second.due_at < now; });
  report.delay = std::max({now - next->second.due_at, overdue * turn_time_, Duration::zero()});
  return report;
}

void WorkMeter::Samples::add(double value, SteadyTime now) {
  samples_.push_back({value, now});
  if (samples_.size() > kSamplesKept) samples_.pop_front();
}

double WorkMeter::Samples::median(std::size_t count_min, SteadyTime now) const {
  std::array<double, kSamplesKept> recent{};
  std::size_t count = 0;
  for (const Sample& sample : samples_) {
    if (now - sample.at < kSampleLifetime) recent.at(count++) = sample.value;
  }
  if (count < count_min) return 0;
  std::ranges::sort(std::span(recent).first(count));
  return recent.at((count - 1) / 2);
}

}  // namespace dynamod::placement
