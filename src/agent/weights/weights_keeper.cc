#include "agent/weights/weights_keeper.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapter/weights/model_volume.h"
#include "base/text/hash.h"
#include "base/text/size.h"
#include "base/wait_for.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::agent {

namespace {

using weights::Reason;

// The more a retry downloads, the rarer it is: nothing, one file, or the whole model.
Duration next_pause(Reason reason, Duration last) {
  using namespace std::chrono_literals;
  if (reason == Reason::kDigestMismatch) return std::clamp<Duration>(8 * last, 15s, 6h);
  return std::clamp<Duration>(2 * last, 1s, reason == Reason::kDownloadFailed ? 300s : 30s);
}

// Returns the fields that define the work. An order that changes only others interrupts no attempt.
auto task_of(const weights::Order& order) {
  return std::tie(order.refusal, order.uid, order.uri, order.include, order.terms,
                  order.pin.revision, order.is_pinned, order.allows_code, order.rule, order.needs);
}

std::string source_of(const weights::Order& order) {
  return sha256_hex(fmt::format("{}\n{}", order.uri, fmt::join(order.include, "\n")));
}

std::string branch_of(const std::string& uri) {
  const auto parsed = lora::parse_source_uri(uri);
  return parsed && parsed->scheme == lora::SourceScheme::kHf ? parsed->revision : "";
}

}  // namespace

WeightsKeeper::WeightsKeeper(Services services, weights::Reference reference,
                             const std::string& hub_root)
    : services_(std::move(services)),
      reference_(std::move(reference)),
      hub_(hub_root, reference_.name) {}

void WeightsKeeper::note(Event event) {
  using enum Phase;
  using enum Event;
  constexpr auto kTable = std::to_array<adapter::TransitionRow<Phase, Event>>({
      {kIdle, kFilesChanged, kRestoring},
      {kIdle, kUnpinnedOrder, kResolving},
      {kIdle, kPinnedOrder, kFetching},
      {kFetching, kFetched, kConfirming},
      {std::nullopt, kEnded, kIdle},
  });
  phase_ = adapter::follow(kTable, phase_, event);
}

weights::Report WeightsKeeper::apply(weights::Order order) {
  const bool is_new_task = !order_ || task_of(*order_) != task_of(order);
  if (is_new_task) {
    std::shared_ptr(interruption_)->interrupt();
    is_settled_ = false;
    failure_.reset();
    found_ = {};
    if (order_ && (order_->uid != order.uid || order_->pin.revision != order.pin.revision))
      services_.store.forget(name());
    if (!order.refusal.empty())
      services_.log.warning("The operator sends no weights",
                            {{"model", name()}, {"cause", lora::worker_text(order.refusal)}});
  }
  if (is_new_task || order_->retry != order.retry) {
    pause_ = {};
    retry_at_ = services_.clock.now() + std::chrono::seconds(order.resolve_after_seconds);
  }
  if (!is_new_task) notice_holders(order);
  order_ = std::move(order);
  if (!is_new_task) services_.store.direct(name(), order_->origins);
  ordered_.notify_all();
  return report();
}

// An attempt that has begun without holders waits long for a source that does not answer.
void WeightsKeeper::notice_holders(const weights::Order& order) {
  if (exposed_ || !order_->holders.empty() || order.holders.empty()) return;
  retry_at_ = {};
  const bool is_listing = phase_ == Phase::kFetching && !transfer().partial() &&
                          !transfer().is_verifying() && !transfer().is_waiting();
  if (is_listing) std::shared_ptr(interruption_)->interrupt();
}

bool WeightsKeeper::is_due() const {
  return order_ && order_->refusal.empty() && !is_settled_ && services_.clock.now() >= retry_at_;
}

Async<> WeightsKeeper::run() {
  co_await restore();
  const std::function<bool()> has_work = [this] { return is_due(); };
  for (;;) {
    note(Event::kEnded);
    const Duration until_retry = retry_at_ - services_.clock.now();
    const Duration limit = until_retry > Duration::zero()
                               ? std::min(until_retry, kWeightsCheckPeriod)
                               : kWeightsCheckPeriod;
    (void)co_await wait_for(services_.clock, ordered_, limit, has_work);
    co_await check_files();
    co_await review_volume();
    if (!is_due()) continue;
    const auto interruption = interruption_ = std::make_shared<Interruption>();
    const auto ended = co_await interruptible<Outcome>(interruption, attempt(*order_));
    if (!ended || interruption->interrupted()) {
      found_ = {};  // it may be that of the last order
      continue;
    }
    if (!*ended) {
      note_failure(adapter::model_failure(ended->error()));
    } else if (const Outcome& failure = **ended) {
      note_failure(*failure);
    } else {
      is_settled_ = true;
      failure_.reset();
      pause_ = {};
    }
  }
}

void WeightsKeeper::note_failure(Failure failure) {
  pause_ = next_pause(failure.reason, pause_);
  retry_at_ = services_.clock.now() + services_.rng.jitter(pause_, 0.2);
  if (!failure_ || failure_->message != failure.message) {
    services_.log.warning(
        "Could not get the weights",
        {{"model", name()}, {"error", lora::worker_text(failure.message, order_->uri)}});
  }
  weights::Report now;
  transfer().describe(now);
  // Another pod on the volume may be able to go on.
  if (failure_ && now.done_bytes <= bytes_at_failure_ && transfer().partial())
    services_.store.hand_over(name());
  bytes_at_failure_ = now.done_bytes;
  failure_ = std::move(failure);
}

// Recovers the model from the volume, without the operator or the source. Hashing a model is slow,
// so files with an unchanged stamp are trusted. Others are hidden while they are verified.
Task<> WeightsKeeper::restore() {
  auto read = [this] { return hub_.read_entry(); };
  entry_ = co_await offload(services_.offload, std::move(read));
  if (!entry_) co_return;
  const Result<> opened = co_await open_store();
  auto take = [this] { return services_.store.cache().take_unverified(entry_->digest); };
  std::optional<adapter::CachedAdapter> content;
  if (opened)
    content = (co_await offload(services_.offload, std::move(take))).value_or(std::nullopt);
  Result<bool> is_exposed = false;
  if (content) is_exposed = co_await expose(*entry_, *content);
  if (is_exposed.value_or(false)) co_return;
  auto hide = [this] { return hub_.hide(*entry_); };
  (void)co_await offload(services_.offload, std::move(hide));
  if (content) {
    const std::optional<std::string> stamps = co_await services_.store.verify(name(), *content);
    HubEntry entry = *entry_;
    entry.stamp = stamp_of(stamps.value_or(""));
    if (stamps) is_exposed = co_await expose(std::move(entry), *std::move(content));
  }
  if (is_exposed.value_or(false)) co_return;
  if (!opened) {
    co_return services_.log.warning("The weights on the volume cannot be opened",
                                    {{"model", name()}, {"error", opened.error().message}});
  }
  services_.log.warning("The weights on the volume are damaged, and are fetched again",
                        {{"model", name()}});
}

// An engine that restarts must not read files that were changed after they were verified.
Task<> WeightsKeeper::check_files() {
  if (!exposed_) co_return;
  auto compare = [this] {
    (void)services_.store.cache().keep_alive();
    return stamp_of(*exposed_) == entry_->stamp;
  };
  const bool is_unchanged = co_await offload(services_.offload, std::move(compare));
  if (is_unchanged) co_return;
  is_ready_ = false;
  exposed_.reset();
  services_.store.forget(name());
  note(Event::kFilesChanged);
  co_await restore();
  note(Event::kEnded);
  is_settled_ = false;
}

// Only a worker that needs room, or is short of it, looks at the holds of others.
Task<> WeightsKeeper::review_volume() {
  if (!order_ || !order_->refusal.empty()) co_return;
  auto review = [&cache = services_.store.cache(), ended = order_->ended_pods,
                 is_settled = is_settled_] {
    std::vector<std::string> silent;
    if (!is_settled || !ended.empty() || !adapter::disk_warning(cache).empty())
      silent = adapter::review_holds(cache, ended);
    // The previous version becomes unused only after this worker has started.
    if (is_settled && !adapter::disk_warning(cache).empty()) (void)cache.make_room(0);
    return std::pair(std::move(silent), adapter::disk_warning(cache));
  };
  std::tie(silent_pods_, warning_) = co_await offload(services_.offload, std::move(review));
}

// Each attempt opens the store again, so that a bad volume is reported to the operator as a
// failure.
Async<> WeightsKeeper::open_store() {
  auto open = [&store = services_.store, pod = order_ && !entry_ ? order_->pod : ""] -> Result<> {
    Result<> made = adapter::make_folder(store.cache().root() + "/holds");
    if (made) return store.open(pod);
    made.error().message += fmt::format(
        ": the volume {} must be writable for the agent, for example through the pod's fsGroup",
        weights::kFilesVolume);
    return made;
  };
  Result<> opened = co_await offload(services_.offload, std::move(open));
  // A volume that another agent has locked is as unusable as a broken one.
  if (!opened && !adapter::is_volume_error(opened.error()))
    co_return adapter::fail_on_disk(opened.error().kind, opened.error().message);
  co_return opened;
}

Async<WeightsKeeper::Outcome> WeightsKeeper::attempt(weights::Order order) {
  CO_CHECK(co_await open_store());
  if (!order.is_pinned) co_return co_await resolve(std::move(order));
  adapter::ModelRequest request{order};
  if (entry_) {
    const std::string held = "sha256:" + entry_->digest;
    const bool has_same_source =
        entry_->source == source_of(order) && entry_->revision == order.pin.revision;
    if (order.pin.digest.empty() ? !has_same_source : order.pin.digest != held) {
      co_return Failure{Reason::kPinConflict, fmt::format("it runs with revision {} and digest {}",
                                                          entry_->revision, held)};
    }
    // The source has not shown that it has these files, so peers do not get them from here.
    if (!has_same_source && exposed_) co_return Outcome();
    request.order.pin.digest = held;
    request.verified = exposed_;
  }
  co_return co_await fetch(std::move(order), std::move(request));
}

Async<WeightsKeeper::Outcome> WeightsKeeper::resolve(weights::Order order) {
  note(Event::kUnpinnedOrder);
  adapter::ModelRequest request{std::move(order), exposed_};
  adapter::ModelResult<weights::Pin> pin = co_await services_.store.resolve(std::move(request));
  if (!pin) co_return pin.error();
  found_ = *std::move(pin);
  co_return Outcome();
}

Async<WeightsKeeper::Outcome> WeightsKeeper::fetch(weights::Order order,
                                                   adapter::ModelRequest request) {
  note(Event::kPinnedOrder);
  found_ = {};
  auto result = co_await services_.store.fetch(std::move(request));
  if (!result) co_return result.error();
  adapter::FetchedModel& fetched = *result;
  const std::string digest = "sha256:" + fetched.content.digest;
  found_ = {order.pin.revision, digest, fetched.content.files.size(), fetched.content.bytes,
            fetched.selection};
  note(Event::kFetched);
  // The engine may start only when the order has the digest. All workers then start from the same
  // bytes, even if the source states no checksums.
  while (order_->pin.digest.empty()) co_await ordered_.wait();
  // The files may have been read under an order that had no digest yet.
  if (order_->pin.digest != digest)
    co_return co_await reject(std::move(fetched.content), order_->pin.digest);
  if (!reference_.digest.empty() && reference_.digest != digest) {
    co_return Failure{
        Reason::kDigestMismatch,
        fmt::format("the model has the digest {}, and the workload names another: correct {}",
                    digest, weights::kAnnotation)};
  }
  const HubEntry entry{order.model_name,
                       fetched.content.digest,
                       order.pin.revision,
                       source_of(order),
                       branch_of(order.uri),
                       order.is_served,
                       order.allows_code || !reference_.digest.empty(),
                       exposed_ ? entry_->stamp : stamp_of(fetched.stamps)};
  CO_TRY(const bool is_exposed, co_await expose(entry, std::move(fetched.content)));
  if (is_exposed) co_return Outcome();
  services_.store.hand_over(name());
  co_return Failure{Reason::kVerifying, "the files on its volume have changed, and are read again"};
}

// A file may have been damaged on its way, so the next attempt fetches all again. Files that
// another pod uses are right for that pod.
Task<WeightsKeeper::Failure> WeightsKeeper::reject(adapter::CachedAdapter content,
                                                   std::string wanted) {
  found_ = {};
  services_.store.forget(name());
  auto drop = [&content, &cache = services_.store.cache()] -> Result<> {
    CHECK_OK(cache.release(content.digest));
    TRY(const auto all, cache.list());
    const auto listed = std::ranges::find(all, content.digest, &adapter::CachedAdapter::digest);
    if (listed != all.end() && !listed->held) CHECK_OK(cache.remove(content.digest));
    return {};
  };
  (void)co_await offload(services_.offload, std::move(drop));
  co_return Failure{
      Reason::kDigestMismatch,
      fmt::format("the files have the digest sha256:{}, and {} is pinned: restore the files at the "
                  "source, or create a new DynamoModel for the new ones",
                  content.digest, wanted)};
}

Async<bool> WeightsKeeper::expose(HubEntry entry, adapter::CachedAdapter content) {
  auto write = [&] -> Result<bool> {
    if (stamp_of(content) != entry.stamp) return false;
    CHECK_OK(hub_.expose(entry, content));
    return true;
  };
  const Result<bool> written = co_await offload(services_.offload, std::move(write));
  // The hub cache is on another volume, so the remedy of NoSpace would not help if it is full.
  if (!written) co_return adapter::fail_on_disk(written.error().kind, written.error().message);
  if (!*written) co_return false;
  if (!exposed_) {
    services_.log.info("The weights are verified", {{"model", name()},
                                                    {"digest", "sha256:" + content.digest},
                                                    {"size", size_text(content.bytes)}});
    if (!entry.allows_code &&
        std::ranges::any_of(content.files, adapter::is_code_file, &adapter::FileDigest::name)) {
      services_.log.warning(
          "The model's Python files are withheld; to approve them, name its digest in "
          "dynamod.dev/weights",
          {{"value", fmt::format("{}@sha256:{}", name(), content.digest)}});
    }
    if (entry.is_served && services_.on_served)
      services_.on_served(content.folder, entry.model_name);
  }
  entry_ = std::move(entry);
  exposed_ = std::move(content);
  is_ready_ = true;
  co_return true;
}

weights::Report WeightsKeeper::report() {
  weights::Report report{.uid = order_->uid,
                         .rule = weights::kNewestRule,
                         .silent_pods = silent_pods_,
                         .warning = exposed_ ? warning_ : ""};
  if (entry_) report.held = "sha256:" + entry_->digest;
  if (order_->is_pinned) transfer().describe(report);
  if (report.found.files > 0) report.found.revision = order_->pin.revision;
  if (!found_.revision.empty() && (report.files.empty() || report.files.size() == found_.files))
    report.found = found_;
  explain(report);
  report.message = lora::worker_text(report.message, order_->uri);
  return report;
}

// Sets the report's reason. A failure stays visible until a retry has fetched more bytes, so that
// the status does not alternate with each attempt.
void WeightsKeeper::explain(weights::Report& report) const {
  const auto say = [&report](Reason reason, std::string message, lora::Cause cause = {}) {
    report.reason = reason;
    report.cause = cause;
    report.message = std::move(message);
  };
  const bool is_past_failure =
      phase_ == Phase::kConfirming ||
      (phase_ == Phase::kFetching && failure_ && report.done_bytes > bytes_at_failure_);
  if (failure_ && (exposed_ ? failure_->reason == Reason::kPinConflict || !order_->is_pinned
                            : !is_past_failure))
    return say(failure_->reason, failure_->message, failure_->cause);
  if (exposed_) return say(Reason::kVerified, "");
  if (const Outcome failure = transfer().failure())
    return say(failure->reason, failure->message, failure->cause);
  if (phase_ == Phase::kRestoring || transfer().is_verifying())
    return say(Reason::kVerifying, "it reads the files on its volume");
  if (phase_ == Phase::kConfirming)
    return say(Reason::kVerifying, "it waits for the digest to be pinned");
  if (transfer().is_waiting())
    return say(Reason::kDownloading, "another pod downloads the files to the shared volume");
  say(report.files.empty() ? Reason::kResolving : Reason::kDownloading, "");
}

}  // namespace dynamod::agent
