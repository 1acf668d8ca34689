// One timer serves changes, counts and heartbeats. schedule() only ever makes it fire earlier.
#include "agent/demand/holdings_feed.h"

#include <utility>

#include <fmt/format.h>

namespace dynamod::agent {

struct HoldingsFeed::Reader {
  enum class State : std::uint8_t { kFollowing, kTooSlow, kEnded };

  State state = State::kFollowing;
  std::string unread;
  Broadcast changed;
};

class HoldingsFeed::Stream final : public http::Body {
 public:
  explicit Stream(std::shared_ptr<Reader> reader) : reader_(std::move(reader)) {}

  Async<std::optional<std::string>> next() override {
    while (reader_->unread.empty() && reader_->state == Reader::State::kFollowing) {
      co_await reader_->changed.wait();
    }
    if (reader_->state == Reader::State::kTooSlow) {
      co_return fail(Error::Kind::kTooLarge, "the reader of the holdings is too slow");
    }
    if (reader_->unread.empty()) co_return std::nullopt;
    co_return std::optional(std::exchange(reader_->unread, {}));
  }

 private:
  std::shared_ptr<Reader> reader_;
};

HoldingsFeed::HoldingsFeed(const Context& context, Adapters& adapters, const Drain& drain)
    : clock_(context.clock),
      adapters_(adapters),
      drain_(drain),
      copies_(adapters.slots().table().copies()),
      epoch_(fmt::format("{:016x}", context.rng.next())) {}

std::unique_ptr<http::Body> HoldingsFeed::follow() {
  publish();  // earlier changes come before the snapshot
  if (is_closed_ || readers_.size() >= kHoldingsReadersMax) return nullptr;
  placement::HoldingsUpdate snapshot = summary();
  snapshot.is_snapshot = true;
  snapshot.capabilities = adapters_.capabilities();
  snapshot.base_model = adapters_.options().base_model;
  snapshot.models = published_models_ = adapters_.models();
  snapshot.copies = copies_.snapshot();
  snapshot.work = adapters_.work().meter().snapshot(clock_.now());
  snapshot.work.queue = adapters_.work().waiting().report(clock_.now());
  auto reader = std::make_shared<Reader>();
  reader->unread = placement::encode_update(snapshot);
  readers_.push_back(reader);
  adapters_.note_gateway();
  copies_.set_listener([this](Urgency urgency) {
    schedule(published_at_ +
             (urgency == Urgency::kCounts ? placement::kCountsInterval : Duration()));
  });
  schedule(published_at_ + placement::kHeartbeatInterval);
  return std::make_unique<Stream>(std::move(reader));
}

void HoldingsFeed::close() {
  is_closed_ = true;
  for (const std::weak_ptr<Reader>& entry : std::exchange(readers_, {})) {
    const std::shared_ptr<Reader> reader = entry.lock();
    if (!reader) continue;
    reader->state = Reader::State::kEnded;
    reader->changed.notify_all();
  }
  publish();
}

placement::HoldingsUpdate HoldingsFeed::summary() const {
  const std::optional<engines::EngineVersion> version = adapters_.engine_version();
  return {.epoch = epoch_,
          .sequence = sequence_,
          .is_ready = is_ready(),
          .is_draining = drain_.is_draining(),
          .slots = adapters_.options().slots,
          .requests = copies_.requests(),
          .kept_adapters = static_cast<std::uint32_t>(adapters_.slots().table().kept_count()),
          .progress = adapters_.progress().state,
          .engine = std::string(adapters_.engine_name()),
          .engine_version = version ? version->text() : "",
          .instance = adapters_.instance(),
          .is_closed = drain_.refuses_new_requests()};
}

bool HoldingsFeed::is_ready() const {
  if (adapters_.is_stalled() || adapters_.is_paused() || drain_.is_shutting_down()) return false;
  return adapters_.readiness() != Readiness::kStarting;
}

void HoldingsFeed::schedule(SteadyTime due) {
  if (timer_ && timer_due_ <= due) return;
  if (timer_) clock_.cancel(*timer_);
  timer_due_ = due;
  timer_ = clock_.at(std::max(due, clock_.now()), [this] {
    timer_.reset();
    publish();
  });
}

// Without readers it stops the timer and the recording of changes.
void HoldingsFeed::publish() {
  if (timer_) clock_.cancel(*std::exchange(timer_, std::nullopt));
  published_at_ = clock_.now();
  std::erase_if(readers_, [](const std::weak_ptr<Reader>& entry) { return entry.expired(); });
  // The changes are taken even without readers, so that none from before a snapshot is sent after
  // it.
  placement::WorkReport work = adapters_.work().meter().take_report(published_at_);
  if (readers_.empty()) return copies_.set_listener(nullptr);
  ++sequence_;
  placement::HoldingsUpdate update = summary();
  update.copies = copies_.take_changes();
  work.queue = adapters_.work().waiting().report(published_at_);
  update.work = std::move(work);
  if (published_models_ != adapters_.models()) {
    update.models = published_models_ = adapters_.models();
  }
  const std::string line = placement::encode_update(update);
  for (std::weak_ptr<Reader>& entry : readers_) {
    const std::shared_ptr<Reader> reader = entry.lock();
    if (reader->unread.size() > kHoldingsBacklogMax) {
      reader->state = Reader::State::kTooSlow;
      reader->unread = std::string();
      entry.reset();
    } else {
      reader->unread += line;
    }
    reader->changed.notify_all();
  }
  adapters_.note_gateway();
  schedule(published_at_ + placement::kHeartbeatInterval);
}

}  // namespace dynamod::agent
