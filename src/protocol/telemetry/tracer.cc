// A share is sampled by the trace's ID, so that processes with the same setting agree.
#include "protocol/telemetry/tracer.h"

#include <algorithm>
#include <iterator>

namespace dynamod::telemetry {

namespace {

std::uint64_t nonzero(Rng& rng) {
  return std::max<std::uint64_t>(rng.next(), 1);
}

}  // namespace

bool Tracer::samples(TraceId trace, const std::optional<TraceContext>& parent) const {
  if (!is_on()) return false;
  if (parent && settings_.follows_parent) return parent->is_sampled;
  // The standard promises randomness only for an ID's last seven bytes.
  constexpr std::uint64_t kRandomValues = std::uint64_t{1} << 56U;
  return settings_.sampled_share >= 1 ||
         static_cast<double>(trace.low % kRandomValues) <
             settings_.sampled_share * static_cast<double>(kRandomValues);
}

void Tracer::add(Span span) {
  const std::scoped_lock lock(mutex_);
  if (spans_.size() < settings_.queued_max) {
    spans_.push_back(std::move(span));
  } else {
    ++dropped_;
  }
}

Tracer::Batch Tracer::take(std::size_t count_max) {
  const std::scoped_lock lock(mutex_);
  const auto end = spans_.begin() + static_cast<std::ptrdiff_t>(std::min(count_max, spans_.size()));
  Batch batch{{std::make_move_iterator(spans_.begin()), std::make_move_iterator(end)},
              std::exchange(dropped_, 0)};
  spans_.erase(spans_.begin(), end);
  return batch;
}

TraceId new_trace_id(Rng& rng) {
  return {rng.next(), nonzero(rng)};
}

OpenSpan::OpenSpan(Services services, TraceContext parent, std::string name, Span::Kind kind)
    : services_(services),
      started_(services.clock.now()),
      span_{.context = {parent.trace, nonzero(services.rng), true, std::move(parent.state)},
            .parent = parent.span,
            .name = std::move(name),
            .kind = kind,
            .start = services.clock.wall()} {}

OpenSpan::~OpenSpan() {
  span_.end = wall_time(services_.clock.now());
  services_.tracer.add(std::move(span_));
}

std::unique_ptr<OpenSpan> OpenSpan::child(std::string name, Span::Kind kind) const {
  return std::make_unique<OpenSpan>(services_, span_.context, std::move(name), kind);
}

void OpenSpan::add_child(std::string name, SteadyTime start, SteadyTime end) const {
  services_.tracer.add(
      {.context = {span_.context.trace, nonzero(services_.rng), true, span_.context.state},
       .parent = span_.context.span,
       .name = std::move(name),
       .start = wall_time(start),
       .end = wall_time(end)});
}

void OpenSpan::set(std::string_view key, AttributeValue value) {
  const auto* text = std::get_if<std::string>(&value);
  if (text == nullptr || !text->empty()) span_.attributes.emplace_back(key, std::move(value));
}

void OpenSpan::fail(std::string_view error_type) {
  if (!std::exchange(span_.has_failed, true)) set(attribute::kErrorType, std::string(error_type));
}

WallTime OpenSpan::wall_time(SteadyTime time) const {
  return span_.start + std::chrono::duration_cast<WallTime::duration>(time - started_);
}

}  // namespace dynamod::telemetry
