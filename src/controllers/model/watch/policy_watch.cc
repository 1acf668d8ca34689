#include "controllers/model/watch/policy_watch.h"

#include <utility>

#include "controllers/model/state/describe.h"

namespace dynamod::controllers::model {

namespace {

// The scan shares the core thread. 100,000 models take about 5 s.
constexpr std::size_t kModelsPerScanStep = 100;
constexpr Duration kScanPause = std::chrono::milliseconds(5);

}  // namespace

PolicyWatch::PolicyWatch(const Context& context, const Caches& caches,
                         kinds::CurrentSourcePolicy* current, Enqueue enqueue)
    : clock_(context.clock),
      caches_(caches),
      current_(current),
      enqueue_(std::move(enqueue)),
      policy_(std::make_shared<const kinds::SourcePolicy>()),
      tasks_(context.executor) {}

void PolicyWatch::start() {
  if (current_ == nullptr) return;
  is_started_ = true;
  policy_ = std::make_shared<const kinds::SourcePolicy>(current_->get());
  current_->on_change([this] { changed(); });
}

Task<> PolicyWatch::stop() {
  if (std::exchange(is_started_, false)) current_->on_change(nullptr);
  co_await tasks_.stop();
}

void PolicyWatch::changed() {
  PolicyPtr before =
      std::exchange(policy_, std::make_shared<const kinds::SourcePolicy>(current_->get()));
  tasks_.spawn("apply the source policy", scan(std::move(before), policy_));
}

Async<> PolicyWatch::scan(PolicyPtr before, PolicyPtr now) {
  const auto models = caches_.models.all();
  for (std::size_t i = 0; i < models.size(); ++i) {
    if (policy_change_concerns(*before, *now, *models[i])) enqueue_(models[i]->metadata.key());
    if ((i + 1) % kModelsPerScanStep == 0) co_await clock_.sleep_for(kScanPause);
  }
  co_return Result<>{};
}

}  // namespace dynamod::controllers::model
