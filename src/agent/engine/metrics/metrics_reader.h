// The agent's only reader of its engine's metrics. It asks for the few series that it needs where
// the engine can filter, scans the page as it arrives, and keeps all reads within 2 % of the
// engine's time. So a caller may get no reading for a long time.
//
// The reads can be expensive. vLLM adds a series to vllm:lora_requests_info for each set of
// adapters that ran together, and never removes one. With dozens of busy adapters its page grows by
// megabytes an hour, and it renders the page in the process that streams tokens. The budget does
// not protect the engine from scrapers of its own port.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "agent/engine/metrics/read_budget.h"
#include "base/broadcast.h"
#include "base/task_group.h"
#include "base/text/url.h"
#include "http/transport.h"
#include "protocol/engines/watch_rules.h"
#include "protocol/worker/engine_signals.h"

namespace dynamod::engine {

struct MetricsReading {
  SteadyTime time = {};  // when it was requested
  Result<int> status = 404;
  worker::EngineSignals signals = {};  // empty unless the status is 200
  Result<std::string> page = {};       // Scrapers are served this text.

  [[nodiscard]] bool has_page() const { return status && *status == 200; }
};

class MetricsReader {
 public:
  using Reading = std::shared_ptr<const MetricsReading>;
  using Listener = std::function<void(const worker::EngineSignals&)>;

  // `clock` and `transport`, which adds the engine's key, outlive the object.
  MetricsReader(Executor executor, Clock& clock, http::Transport& transport, Url engine,
                engines::EngineKind kind);

  Task<> stop() { return tasks_.stop(); }

  // `listener` is called after each read that the engine has answered, with any status.
  void on_reading(Listener listener) { listener_ = std::move(listener); }

  // Starts a read or joins the running one. Returns null if the budget allows none, or if it does
  // not end within `limit`; then it continues.
  [[nodiscard]] Task<Reading> read(ReadPriority priority, Duration limit);

  // Returns the last reading that any caller has caused, or null.
  [[nodiscard]] const Reading& latest() const { return latest_; }

  // Returns latest() if it is no older than `age`, and otherwise null.
  [[nodiscard]] Reading recent(Duration age) const;

  // Returns a reading with the page's text for a scraper. It is a new one if the scrapers' budget
  // allows, and otherwise the last one. It is never null, but may hold an error.
  [[nodiscard]] Task<Reading> scrape();

  // Forgets what it has learned about the engine.
  void note_restart();

 private:
  // The agent and the scrapers each have a lane with its own budget, so scrapers cannot starve the
  // agent.
  struct Lane {
    ReadBudget budget;
    std::string filter = {};  // the target that asks for only what it needs; "" for none
    Reading last = {};
    bool is_reading = false;
    Broadcast ended = {};
  };

  void start(Lane& lane);
  Async<> wait(Lane* lane);
  Async<> run(Lane* lane);
  Task<MetricsReading> fetch(Lane* lane, std::string target);
  void learn_names(const std::string& page);

  Clock& clock_;
  http::Transport& transport_;
  Url engine_;
  const engines::WatchRules& rules_;
  Lane own_;
  Lane scrapers_;
  Reading latest_;
  Listener listener_;
  bool has_scraper_ = false;
  SteadyTime no_filter_until_ = SteadyTime::min();
  SteadyTime no_page_until_ = SteadyTime::min();
  TaskGroup tasks_;
};

}  // namespace dynamod::engine
