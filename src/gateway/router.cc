#include "gateway/router.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace dynamod::gateway {

namespace {

constexpr std::size_t kSuggestedBasesMax = 8;

}  // namespace

const std::string& Target::name() const {
  if (model) return model->name;
  return alias.empty() ? base->name() : alias;
}

std::string Target::digest() const {
  if (!model) return "";
  return !model->version.digest.empty() || !base ? model->version.digest
                                                 : base->known_digest(*model);
}

void Target::select(VersionChoice chosen) {
  DYN_ASSERT(!is_canary());
  choice = chosen;
  if (is_canary()) model = ModelPtr(model, &model->canary->model);
}

Router::Router(Upstream upstream, std::span<const std::string> base_models) : upstream_(upstream) {
  for (const std::string& name : base_models)
    listed_.emplace(name, find_or_add_base(name)->workers);
  serves_all_bases_ = base_models.empty();
}

bool Router::replace_model(const ModelPtr& before, const ModelPtr& now) {
  const MutexLock lock(mutex_);
  const std::size_t known = bases_.size();
  KnownBase* old_base = before ? find_or_add_base(before->base) : nullptr;
  KnownBase* new_base = now ? find_or_add_base(now->base) : nullptr;
  const bool adds_base = bases_.size() > known;
  catalogue_.replace(old_base != nullptr ? before : nullptr, new_base != nullptr ? now : nullptr);
  if (new_base != nullptr) {
    ++new_base->models;
    ++startups_[now->startup];
  }
  if (old_base != nullptr) {
    if (--startups_[before->startup] == 0) startups_.erase(before->startup);
    --old_base->models;
    update_base(*old_base);
  }
  if (now || before) held_.wake((now ? now : before)->name);
  return adds_base;
}

std::string Router::base_with_hash(std::string_view hash) const {
  const MutexLock lock(mutex_);
  for (const auto& [name, base] : bases_) {
    if (base.workers->hash() == hash) return name;
  }
  return {};
}

std::shared_ptr<Worker> Router::add_worker(WorkerPod pod) {
  const MutexLock lock(mutex_);
  const KnownBase* base = find_or_add_base(pod.base);
  if (base == nullptr) return nullptr;
  std::shared_ptr<Worker> worker = base->workers->add(std::move(pod));
  update_base(*base);
  if (!worker->pod.served_name.empty()) index_aliases();
  return worker;
}

void Router::remove_worker(const Worker& worker) {
  const MutexLock lock(mutex_);
  const auto base = bases_.find(worker.pod.base);
  if (base == bases_.end()) return;
  base->second.workers->remove(worker);
  update_base(base->second);
  index_aliases();
}

void Router::set_terminating(const Worker& worker) {
  if (const BasePtr base = find_base(worker.pod.base)) base->set_terminating(worker);
}

void Router::disconnect(const Worker& worker) {
  if (const BasePtr base = find_base(worker.pod.base)) base->disconnect(worker);
}

Result<> Router::apply(const Worker& worker, const placement::HoldingsUpdate& update,
                       SteadyTime now) {
  const BasePtr base = find_base(worker.pod.base);
  if (!base) return {};
  const std::size_t usable = base->usable();
  CHECK_OK(base->apply(worker, update, now));
  if (base->usable() > usable) held_.wake_all();
  for (const placement::Copy& copy : update.copies) held_.wake(copy.name);
  if (!update.models) return {};
  const MutexLock lock(mutex_);
  index_aliases();
  return {};
}

void Router::presume_aliases(BaseWorkers& base, std::vector<std::string> names) {
  const MutexLock lock(mutex_);
  base.presume_served_names(std::move(names));
  index_aliases();
}

std::optional<Target> Router::find(std::string_view name) const {
  const MutexLock lock(mutex_);
  if (name.empty()) {
    if (listed_.size() != 1) return std::nullopt;
    return Target{nullptr, listed_.begin()->second};
  }
  ModelPtr model = catalogue_.find(name);
  if (!model || !model->is_accepted) {
    const auto listed = listed_.find(name);
    if (listed != listed_.end()) return Target{nullptr, listed->second};
  }
  if (const auto alias = model ? aliases_.end() : aliases_.find(name); alias != aliases_.end()) {
    return Target{.model = nullptr, .base = alias->second, .alias = alias->first};
  }
  const auto base = bases_.find(model ? model->base.view() : name);
  if (base == bases_.end()) return std::nullopt;
  return Target{std::move(model), base->second.workers};
}

WorkerPtr Router::find_response_tag(std::string_view tag) const {
  const MutexLock lock(mutex_);
  for (const auto& [name, base] : listed_) {
    if (WorkerPtr worker = base->find_response_tag(tag)) return worker;
  }
  return nullptr;
}

BasePtr Router::find_base(std::string_view name) const {
  const MutexLock lock(mutex_);
  const auto base = bases_.find(name);
  return base == bases_.end() ? nullptr : base->second.workers;
}

std::vector<BasePtr> Router::bases() const {
  const MutexLock lock(mutex_);
  std::vector<BasePtr> all;
  for (const auto& [name, base] : bases_) all.push_back(base.workers);
  return all;
}

std::vector<std::string> Router::similar_names(std::string_view name) const {
  const MutexLock lock(mutex_);
  std::vector<std::string> names = catalogue_.neighbours(name);
  for (const Bases* bases : {&listed_, &aliases_}) {
    for (const auto& base : *bases | std::views::take(kSuggestedBasesMax))
      names.push_back(base.first);
  }
  return names;
}

std::vector<std::string> Router::base_names() const {
  const MutexLock lock(mutex_);
  std::vector<std::string> names;
  for (const auto& [name, base] : listed_) names.push_back(name);
  for (const auto& [name, base] : aliases_) {
    if (!listed_.contains(name) && listed_.contains(base->name())) names.push_back(name);
  }
  return names;
}

std::vector<ModelPtr> Router::page(std::string_view after, std::size_t count) const {
  const MutexLock lock(mutex_);
  return catalogue_.page(after, count);
}

std::vector<ModelPtr> Router::published(std::string_view publisher) const {
  const MutexLock lock(mutex_);
  return catalogue_.published(publisher);
}

std::vector<ModelPtr> Router::from_folders() const {
  const MutexLock lock(mutex_);
  return catalogue_.from_folders();
}

Startup Router::startup() const {
  if (std::ranges::any_of(bases(),
                          [](const BasePtr& one) { return one->demand().awaits_waking(); }))
    return Startup::kDone;
  if (counts().usable_workers == 0) return Startup::kLoading;
  const MutexLock lock(mutex_);
  if (startups_.contains(Startup::kLoading)) return Startup::kLoading;
  return startups_.contains(Startup::kFailed) ? Startup::kFailed : Startup::kDone;
}

Router::Counts Router::counts() const {
  const MutexLock lock(mutex_);
  Counts counts{.models = catalogue_.accepted(), .from_folders = catalogue_.count_from_folders()};
  for (const auto& [name, base] : listed_) {
    counts.workers += base->size();
    counts.usable_workers += base->usable();
  }
  return counts;
}

std::vector<WorkerHealth> Router::review(SteadyTime now) {
  const MutexLock lock(mutex_);
  std::vector<WorkerHealth> all;
  for (const auto& [name, base] : listed_) base->review(now, all);
  return all;
}

std::string Router::rival_base(const Model& model) const {
  const MutexLock lock(mutex_);
  if (listed_.contains(model.name) || aliases_.contains(model.name)) return model.name;
  const ModelPtr rival = catalogue_.find_loaded_rival(model);
  return rival ? rival->base.str() : "";
}

void Router::for_each_listed(const std::function<void(const BaseWorkers&)>& visit,
                             const std::function<void()>& then) const {
  const MutexLock lock(mutex_);
  for (const auto& [name, base] : listed_) visit(*base);
  then();
}

Router::KnownBase* Router::find_or_add_base(std::string_view name) {
  if (const auto known = bases_.find(name); known != bases_.end()) return &known->second;
  if (!serves_all_bases_) return nullptr;
  return &bases_.emplace(name, KnownBase{std::make_shared<BaseWorkers>(name, upstream_)})
              .first->second;
}

// Lists a base model while it has workers, and erases `known` once it has no models either.
void Router::update_base(const KnownBase& known) {
  if (!serves_all_bases_) return;
  const std::string name = known.workers->name();
  if (known.workers->size() > 0) {
    listed_.emplace(name, known.workers);
    return;
  }
  listed_.erase(name);
  if (known.models > 0) return;
  bases_.erase(name);
  index_aliases();
}

// If several base models have one alias, the first by name that has workers gets it, in every
// gateway.
void Router::index_aliases() {
  aliases_.clear();
  for (const auto& [name, base] : bases_) {
    for (std::string& alias : base.workers->served_names()) {
      if (alias == name) continue;
      BasePtr& owner = aliases_[std::move(alias)];
      if (!owner || owner->size() == 0) owner = base.workers;
    }
  }
}

}  // namespace dynamod::gateway
