// Decides which requests are traced, and holds their spans until they are exported.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/system/rng.h"
#include "protocol/telemetry/span.h"
#include "protocol/telemetry/trace_settings.h"

namespace dynamod::telemetry {

// Safe to use from any thread.
class Tracer {
 public:
  struct Batch {
    std::vector<Span> spans = {};
    std::uint64_t dropped = 0;  // Counts the spans dropped since the last batch.
  };

  explicit Tracer(TraceSettings settings = {}) : settings_(std::move(settings)) {}

  [[nodiscard]] const TraceSettings& settings() const { return settings_; }

  [[nodiscard]] bool is_on() const { return settings_.endpoint.has_value(); }

  // `parent` is the caller's span, if it has sent one.
  [[nodiscard]] bool samples(TraceId trace, const std::optional<TraceContext>& parent) const;

  // Drops the span if the queue is full.
  void add(Span span);
  [[nodiscard]] Batch take(std::size_t count_max);

 private:
  const TraceSettings settings_;
  std::mutex mutex_;
  std::deque<Span> spans_;
  std::uint64_t dropped_ = 0;
};

[[nodiscard]] TraceId new_trace_id(Rng& rng);

// A span of a sampled request. It ends when it is destroyed.
class OpenSpan {
 public:
  // These services belong to one thread, and all of them outlive the span.
  struct Services {
    Tracer& tracer;
    const Clock& clock;
    Rng& rng;
  };

  // A parent whose span is 0 makes it the root of that trace.
  OpenSpan(Services services, TraceContext parent, std::string name, Span::Kind kind);
  OpenSpan(const OpenSpan&) = delete;
  OpenSpan& operator=(const OpenSpan&) = delete;
  ~OpenSpan();

  [[nodiscard]] const TraceContext& context() const { return span_.context; }

  [[nodiscard]] std::unique_ptr<OpenSpan> child(std::string name, Span::Kind kind) const;
  // Records a child span that has already ended.
  void add_child(std::string name, SteadyTime start, SteadyTime end) const;

  void rename(std::string name) { span_.name = std::move(name); }

  // An empty text is left out.
  void set(std::string_view key, AttributeValue value);
  void fail(std::string_view error_type);

 private:
  // A step of the wall clock does not change a span's length.
  [[nodiscard]] WallTime wall_time(SteadyTime time) const;

  Services services_;
  SteadyTime started_;
  Span span_;
};

}  // namespace dynamod::telemetry
