// A read is a task of its own, because the engine renders the page even if its caller has left.
#include "agent/engine/metrics/metrics_reader.h"

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "agent/engine/metrics/page_copy.h"
#include "base/with_timeout.h"
#include "protocol/worker/metric_lines.h"

namespace dynamod::engine {

namespace {

// The agent's reads may take 1.4 % of the engine's time, and the scrapers' 0.5 %.
constexpr Duration::rep kOwnParts = 70;
constexpr Duration::rep kScraperParts = 200;
constexpr Duration kReadLimit = std::chrono::seconds(30);
// A route that did not work is tried again after this time, in case a restart went unnoticed.
constexpr Duration kRouteRetryPause = std::chrono::minutes(5);
constexpr std::size_t kFilterBytesMax = std::size_t{48} << 10;  // uvicorn takes 64 KiB for a head

// Returns the request target that asks for only these series, or "" if the engine cannot do that.
std::string filter_for(const engines::WatchRules& rules, const std::vector<std::string>& names) {
  if (rules.filtered_metrics_path.empty() || names.empty()) return "";
  const std::string target = fmt::format("{}?name%5B%5D={}", rules.filtered_metrics_path,
                                         fmt::join(names, "&name%5B%5D="));
  return target.size() <= kFilterBytesMax ? target : "";
}

std::vector<std::string> names_to_read(engines::EngineKind kind) {
  std::vector<std::string> names;
  for (const engines::MetricRule& rule : engines::metric_rules()) {
    if (rule.engine == kind && rule.meaning != engines::MetricMeaning::kAdapterHistory)
      names.emplace_back(rule.name);
  }
  return names;
}

// The engine has no such route, or has filtered everything out.
bool shows_no_filter(const MetricsReading& filtered) {
  return filtered.status && filtered.signals.ranks.empty() && !filtered.signals.is_awake;
}

}  // namespace

MetricsReader::MetricsReader(Executor executor, Clock& clock, http::Transport& transport,
                             Url engine, engines::EngineKind kind)
    : clock_(clock),
      transport_(transport),
      engine_(std::move(engine)),
      rules_(engines::watch_rules(kind)),
      own_{ReadBudget(kOwnParts), filter_for(rules_, names_to_read(kind))},
      scrapers_{ReadBudget(kScraperParts)},
      tasks_(std::move(executor)) {}

Task<MetricsReader::Reading> MetricsReader::read(ReadPriority priority, Duration limit) {
  if (!own_.is_reading && !own_.budget.allows(priority, clock_.now())) co_return nullptr;
  start(own_);
  const Result<> ended = co_await with_timeout(clock_, limit, "metrics", wait(&own_));
  co_return ended ? own_.last : nullptr;
}

MetricsReader::Reading MetricsReader::recent(Duration age) const {
  return latest_ && clock_.now() - latest_->time <= age ? latest_ : nullptr;
}

Task<MetricsReader::Reading> MetricsReader::scrape() {
  has_scraper_ = true;
  if (!scrapers_.last || scrapers_.budget.allows(ReadPriority::kNormal, clock_.now()))
    start(scrapers_);
  (void)co_await wait(&scrapers_);
  co_return scrapers_.last;
}

void MetricsReader::note_restart() {
  own_.budget.reset();
  scrapers_.budget.reset();
  scrapers_.filter.clear();
  latest_.reset();
  no_filter_until_ = no_page_until_ = SteadyTime::min();
}

void MetricsReader::start(Lane& lane) {
  if (!std::exchange(lane.is_reading, true)) tasks_.spawn("read the engine's metrics", run(&lane));
}

Async<> MetricsReader::wait(Lane* lane) {
  if (lane->is_reading) co_await lane->ended.wait();
  co_return Result<>();
}

Async<> MetricsReader::run(Lane* lane) {
  const SteadyTime now = clock_.now();
  MetricsReading reading{now};
  bool needs_page = !rules_.metrics_path.empty() && now >= no_page_until_;
  if (needs_page && !lane->filter.empty() && now >= no_filter_until_) {
    reading = co_await fetch(lane, lane->filter);
    needs_page = shows_no_filter(reading);
    if (needs_page) no_filter_until_ = now + kRouteRetryPause;
  }
  if (needs_page) {
    reading = co_await fetch(lane, std::string(rules_.metrics_path));
    if (reading.status == 404) no_page_until_ = now + kRouteRetryPause;
  }
  latest_ = lane->last = std::make_shared<const MetricsReading>(std::move(reading));
  if (needs_page && latest_->page && !latest_->page->empty()) scrapers_.last = latest_;
  if (listener_ && latest_->status) listener_(latest_->signals);
  lane->is_reading = false;
  lane->ended.notify_all();
  co_return Result<>();
}

Task<MetricsReading> MetricsReader::fetch(Lane* lane, std::string target) {
  MetricsReading reading{clock_.now()};
  const bool is_filtered = target != rules_.metrics_path;
  std::optional<PageCopy> copy;
  if (lane == &scrapers_ || (has_scraper_ && !is_filtered)) copy.emplace();
  const worker::MetricLines::Visitor visit = [&reading, &copy](std::string_view line) {
    reading.signals.add_line(line);
    if (copy) copy->add_line(line);
  };
  http::Request request{.target = std::move(target)};
  const http::SendOptions options{.deadline = kReadLimit,
                                  .response_bytes_max = worker::kMetricsPageBytesMax};
  Result<http::Response> response = co_await transport_.send(engine_, std::move(request), options);
  Result<std::size_t> size = 0;
  if (response) size = co_await worker::read_metric_lines(std::move(response->body), visit);
  if (!response || !size) {
    const Error& error = response ? size.error() : response.error();
    if (error.is_timeout() || error.kind == Error::Kind::kTooLarge)
      lane->budget.charge_timeout(clock_.now());
    co_return MetricsReading{reading.time, std::unexpected(error)};
  }
  reading.status = response->status;
  if (!reading.has_page()) reading.signals = {};
  // The rare test of a filter that does not work says nothing about the cost of a page.
  if (is_filtered && shows_no_filter(reading)) co_return reading;
  lane->budget.charge(clock_.now() - reading.time, *size, clock_.now());
  if (!copy) co_return reading;
  const bool has_long_history = copy->has_long_history();
  reading.page = std::move(*copy).text();
  if (has_long_history && reading.page && scrapers_.filter.empty()) learn_names(*reading.page);
  co_return reading;
}

// From now on scrapers ask for everything but the history. That is cheap, so they need not wait
// until this one page is paid for.
void MetricsReader::learn_names(const std::string& page) {
  scrapers_.filter = filter_for(rules_, sample_names_in(page));
  if (!scrapers_.filter.empty() && clock_.now() >= no_filter_until_) scrapers_.budget.reset();
}

}  // namespace dynamod::engine
