// Who wakes whom, start and end of the DynamoModel operator.
#include "controllers/model/model_operator.h"

#include <algorithm>
#include <utility>

#include "base/with_timeout.h"
#include "controllers/model/state/debt_record.h"
#include "kinds/group_pod.h"
#include "kinds/model/serving.h"
#include "protocol/lora/base_model.h"

namespace dynamod::controllers::model {

namespace {

constexpr unsigned kReconcilesAtOnce = 32;  // as many as there are connections to the API server
constexpr Duration kFirstAnswersLimit = std::chrono::seconds(1);
// Of a clean stop, for the statuses that wait for their turn.
constexpr Duration kLastStatusLimit = std::chrono::seconds(1);
// What one worker did of many is looked at together with what others do meanwhile: a look costs as
// much as there are workers. The last one is never waited for.
constexpr Duration kPartialNewsPause = std::chrono::milliseconds(200);
// Likewise for the answers of a trial, the first of which lets a version take traffic.
constexpr Duration kTrialNewsPause = std::chrono::milliseconds(50);
constexpr Duration kServiceCheckPause = std::chrono::seconds(1);
constexpr Duration kContactCheckPeriod =
    std::chrono::seconds(5);  // how soon a lost or refused watch shows in status

runtime::ControllerOptions named(
    std::string resource_type,
    Duration background_period = runtime::WorkQueueOptions().background_period) {
  runtime::ControllerOptions options;
  options.background_period = background_period;
  options.resource_type = std::move(resource_type);
  options.concurrent = kReconcilesAtOnce;
  return options;
}

}  // namespace

ModelOperator::ModelOperator(Services services, ModelOperatorOptions options)
    : services_(services),
      options_(std::move(options)),
      caches_({services.context(), services.client}, options_.name_space),
      pool_({services.context(), services.faults, services.workers}, options_.pool,
            [this](const WorkerIdentity& worker, const std::vector<std::string>& names) {
              worker_changed(worker, names);
            }),
      placer_({services.context(), caches_, pool_, services.workers, services.events,
               options_.observe.worker_port, services.local_cache, services.cluster},
              [this](const kube::ObjectKey& model, Priority priority) { enqueue(model, priority); }),
      policy_(services.context(), caches_, options_.source_policy,
              [this](const kube::ObjectKey& model) { enqueue(model, Priority::kBackground); }),
      trials_({services.context(), pool_, services.workers},
              [this](const kube::ObjectKey& model) {
                models_.queue().add_after(model, kTrialNewsPause);
              }),
      served_adapters_({services.clock, caches_, pool_, placer_}),
      frontend_counts_(services.context(), services.workers),
      observer_({services.context(), caches_, pool_, placer_, trials_, policy_}, options_.observe),
      model_reconciler_({services.context(), services.faults, services.client, services.events,
                         caches_, observer_, trials_, pool_, placer_, policy_},
                        options_.controller),
      service_reconciler_(services.client, caches_, services.log),
      debt_reconciler_({services.context(), services.client, caches_, pool_,
                        options_.observe.worker_port, placer_}),
      gate_reconciler_(
          {services.context(), services.client, services.events, caches_, pool_, placer_, policy_}),
      weights_reconciler_({services.context(), services.client, services.events, services.workers, caches_,
                           policy_, options_.observe.worker_port,
                           [this](const kube::ObjectKey& model, Duration delay) {
                             weights_.queue().add_after(model, delay);
                           }},
                          options_.name_space),
      models_(services.context(), model_reconciler_,
              named("DynamoModel", options_.background_period)),
      model_services_(services.context(), service_reconciler_, named("ModelService")),
      debts_(services.context(), debt_reconciler_, named("AdapterDebt")),
      gates_(services.context(), gate_reconciler_, named("AdapterGate")),
      weights_(services.context(), weights_reconciler_, named("BaseWeights")),
      tasks_(services.executor) {
  connect();
}

void ModelOperator::connect() {
  // Gateways load only what an operator has accepted, so a current cache knows every live model.
  pool_.revoke_where([this](const std::string& uid) {
    return caches_.models.synced() &&
           caches_.models.contact().state == runtime::Contact::State::kConnected &&
           caches_.models.count(kByUid, uid) == 0;
  });
  pool_.on_demand_change([this](const DemandChange& change) { demand_changed(change); });
  caches_.models.on_change(
      [this](const ModelPtr& before, const ModelPtr& now) { model_changed(before, now); });
  caches_.pods.on_change(
      [this](const PodPtr& before, const PodPtr& now) { pod_changed(before, now); });
  caches_.slices.on_change([this](const SlicePtr& before, const SlicePtr& now) {
    for (const SlicePtr& side : {before, now}) {
      if (side) placer_.workers_changed(base_key(side->metadata));
    }
  });
  caches_.frontends.on_change([this](const PodPtr& before, const PodPtr& now) {
    placer_.workers_changed((now ? now : before)->metadata.ns);
  });
  caches_.users.on_change([this](const auto& before, const auto& now) {
    if (!before || !now || before->spec != now->spec)
      served_changed((now ? now : before)->metadata.ns);
    const auto state_of = [](const ModelUserPtr& user) {
      return user ? kinds::idle_state_of(user->metadata) : kinds::IdleState::kAwake;
    };
    for (const auto& side : {before, now}) {
      if (!side || side->spec.model_ref.name.empty()) continue;
      if (state_of(before) != state_of(now)) {
        placer_.workers_changed(base_key(*side));
        for (const kube::ObjectKey& weights : named_weights(*side)) models_.queue().add(weights);
      }
      model_services_.queue().add(
          {side->metadata.ns, lora::base_model_hash(side->spec.model_ref.name)});
    }
  });
  caches_.services.on_change([this](const auto& before, const auto& now) {
    const kube::Service& service = now ? *now : *before;
    const std::string hash(service.metadata.label(kinds::kBaseModelHashLabel));
    model_services_.queue().add({service.metadata.ns, hash});
  });
}

void ModelOperator::start() {
  policy_.start();
  caches_.start(options_.components);
  weights_reconciler_.start();
  tasks_.spawn("start controllers", begin());
  tasks_.spawn("watch contact", watch_contact());
}

// Nothing is decided before everything has been seen once. What the API server does not tell, and
// workers that do not answer, are not waited for: the status of each model says so.
Async<> ModelOperator::begin() {
  co_await caches_.models.wait_synced();
  (void)co_await with_timeout(services_.clock, options_.observe.contact_limit, "first look",
                              caches_.wait_workers_answered());
  started_ = true;
  // The first look is made with this; watch_contact() tells when it is over.
  pods_failed_ = observer_.pods_failure().has_value();
  discovery_failed_ = observer_.discovery_failure().has_value();
  co_await pool_.wait_asked(kFirstAnswersLimit);
  models_.start();
  model_services_.start();
  debts_.start();
  gates_.start();
  weights_.start();
  decides_ = true;
  begins_.notify_all();
  services_.log.info("Watching DynamoModels", {{"models", std::to_string(caches_.models.size())},
                                               {"workers", std::to_string(caches_.pods.size())}});
  co_return Result<>{};
}

kinds::ServingFacts ModelOperator::serving_facts() {
  const auto adapters = [this](const kinds::Pods& workers) -> std::optional<kinds::AdapterFacts> {
    if (decides_) return served_adapters_.find(workers);
    const bool has_kind = caches_.models.contact().state != runtime::Contact::State::kAbsent;
    return has_kind ? std::nullopt : std::optional(kinds::AdapterFacts());
  };
  const auto needs = [this](const std::string& ns,
                            const std::string& base) -> std::optional<kinds::ModelNeeds> {
    if (decides_) return placer_.needs_of(ns, base);
    return std::nullopt;
  };
  return {adapters, std::bind_front(&FrontendCounts::find, &frontend_counts_), needs};
}

void ModelOperator::model_changed(const ModelPtr& before, const ModelPtr& now) {
  const kinds::DynamoModel& model = now ? *now : *before;
  placer_.model_changed(before, now);
  weights_reconciler_.model_changed(before, now);
  models_.queue().add(model.metadata.key());
  // Rivals for a name hear of every change of a claim on it.
  const auto slugs_before = before ? slug_keys(*before) : std::vector<std::string>{};
  const auto slugs_now = now ? slug_keys(*now) : std::vector<std::string>{};
  const bool deletion_began =
      before && now && before->metadata.deleting() != now->metadata.deleting();
  if (slugs_before != slugs_now || deletion_began) {
    for (const std::string& slug : slugs_before) wake_slug(slug);
    for (const std::string& slug : slugs_now) wake_slug(slug);
  }
  if (before && now && before->spec.base_model_name == now->spec.base_model_name &&
      before->spec.model_type == now->spec.model_type)
    return;
  for (const ModelPtr& side : {before, now}) {
    if (!side) continue;
    const std::string hash = lora::base_model_hash(side->spec.base_model_name);
    // That reconcile reads every model of the base, and rarely has work while there are several.
    const std::string base = base_key(side->metadata.ns, hash);
    const bool can_wait =
        caches_.models.count(kByBase, base) > 1 && caches_.services.count(kByBase, base) > 0;
    model_services_.queue().add_after({side->metadata.ns, hash},
                                      can_wait ? kServiceCheckPause : Duration::zero());
  }
}

void ModelOperator::pod_changed(const PodPtr& before, const PodPtr& now) {
  const kube::Pod& pod = now ? *now : *before;
  if (!now || (before && before->metadata.uid != now->metadata.uid))
    pool_.remove(before->metadata.uid);
  if (now && !kinds::is_group_follower(*now)) {
    pool_.set(identify(pod, options_.observe.worker_port));
    // Pods of the first list were there before this process, however late that list comes.
    if (!caches_.pods.synced()) pool_.inherit(pod.metadata.uid);
  }
  if (now && (!before || before->metadata.uid != now->metadata.uid)) placer_.pod_appeared(*now);
  for (const PodPtr& side : {before, now}) {
    if (side) placer_.workers_changed(base_key(side->metadata));
  }
  if (!before || !now || before->metadata.annotations != now->metadata.annotations)
    served_changed(pod.metadata.ns);
  if (now && !debts_of(*now).empty()) debts_.queue().add(now->metadata.key());
  if (now && reports_adapters(*now)) gates_.queue().add(now->metadata.key());
}

// A spare copy may be all that answers for a model with kept copies, so the status depends on it.
// The copies of a model that is served on demand come and go all the time. Only the first
// matters, for its digest.
void ModelOperator::demand_changed(const DemandChange& change) {
  for (const ModelPtr& model : caches_.models.by_index(kByUid, change.model_uid)) {
    if (placer_.lacks_holder(*model)) enqueue(model->metadata.key(), Priority::kBackground);
    if (change.has_other_failures) {
      models_.queue().add(model->metadata.key());
    } else if (!kinds::is_served_on_demand(model->spec, model->status.accepted) ||
               model->status.accepted->digest.empty()) {
      models_.queue().add_after(model->metadata.key(), kPartialNewsPause);
    }
  }
}

void ModelOperator::wake_slug(const std::string& slug, Duration delay) {
  for (const ModelPtr& model : caches_.models.by_index(kBySlug, slug))
    models_.queue().add_after(model->metadata.key(), delay);
}

void ModelOperator::enqueue(const kube::ObjectKey& model, Priority priority) {
  if (priority == Priority::kBackground) {
    models_.queue().add_background(model);
  } else {
    models_.queue().add(model);
  }
}

// Models without endpoints say in their status what their namespace serves.
void ModelOperator::served_changed(const std::string& name_space) {
  observer_.forget_served(name_space);
  for (const ModelPtr& model : caches_.models.by_index(kByNoEndpoints, name_space)) {
    if (is_placed(*model)) {
      models_.queue().add_background(model->metadata.key());
    } else {
      models_.queue().add_after(model->metadata.key(), kPartialNewsPause);
    }
  }
}

void ModelOperator::worker_changed(const WorkerIdentity& worker,
                                   const std::vector<std::string>& names) {
  const auto pod = caches_.pods.find({worker.name_space.str(), worker.pod_name.str()});
  if (!pod || pod->metadata.uid != worker.pod_uid) return;
  const std::string base = base_key(pod->metadata);
  if (names.empty()) placer_.workers_changed(base);
  for (const std::string& name : names) {
    const bool is_partial = pool_.works_on(name, worker.pod_uid);
    const Duration delay = is_partial ? kPartialNewsPause : Duration::zero();
    wake_slug(slug_key(base, name), delay);
    wake_slug(id_key(base, name), delay);
  }
  if (!debts_of(*pod).empty()) debts_.queue().add(pod->metadata.key());
  for (const PodPtr& waiting : caches_.pods.by_index(kByClosedGate, base))
    gates_.queue().add(waiting->metadata.key());
}

// Silence makes no event: whether discovery still works is looked at from time to time.
Async<> ModelOperator::watch_contact() {
  for (;;) {
    co_await services_.clock.sleep_for(kContactCheckPeriod);
    const bool pods_failed = started_ && observer_.pods_failure().has_value();
    const bool failed = started_ && observer_.discovery_failure().has_value();
    if (pods_failed == pods_failed_ && failed == discovery_failed_) continue;
    pods_failed_ = pods_failed;
    discovery_failed_ = failed;
    for (const ModelPtr& model : caches_.models.all()) {
      const bool can_wait = is_on_demand(*model) && model->status.endpoints.empty();
      enqueue(model->metadata.key(), can_wait ? Priority::kBackground : Priority::kNormal);
    }
  }
}

// While a worker has not answered, nothing new is said of its models.
Async<> ModelOperator::wait_settled(Duration limit) {
  while (!decides_) co_await begins_.wait();
  co_await models_.wait_idle(limit);
  co_await pool_.wait_asked(limit);
  placer_.refresh_scheduled();
  co_await models_.wait_idle(limit);
  co_return Result<>{};
}

Task<> ModelOperator::finish(Duration limit) {
  const SteadyTime end = services_.clock.now() + limit;
  pool_.close();
  co_await pool_.drain(std::max(limit - kLastStatusLimit, Duration::zero()));
  co_await services_.clock.sleep_for(std::min(kPartialNewsPause, limit));  // for news on its way
  model_reconciler_.hurry();
  for (const kube::ObjectKey& key : std::set<kube::ObjectKey>(model_reconciler_.unwritten()))
    models_.queue().add(key);
  const auto left = [&] { return std::max(end - services_.clock.now(), Duration::zero()); };
  co_await models_.wait_idle(left());
  co_await models_.drain(left());
}

Task<> ModelOperator::stop() {
  co_await tasks_.stop();
  co_await policy_.stop();
  co_await models_.stop();
  model_reconciler_.uncount();
  co_await model_services_.stop();
  co_await debts_.stop();
  co_await gates_.stop();
  co_await weights_.stop();
  co_await weights_reconciler_.stop();
  co_await trials_.stop();
  co_await frontend_counts_.stop();
  co_await placer_.stop();
  co_await pool_.stop();
  co_await caches_.stop();
}

}  // namespace dynamod::controllers::model
