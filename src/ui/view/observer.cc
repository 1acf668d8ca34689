// Changes only mark the view as stale; it is built when a caller asks for it.
#include "ui/view/observer.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/broadcast.h"
#include "base/with_timeout.h"
#include "kinds/gateway_pod.h"
#include "kinds/group_pod.h"
#include "kinds/worker/dynamo_pod.h"
#include "kinds/worker/worker_port.h"
#include "kube/runtime/informer.h"
#include "protocol/weights/pod_contract.h"
#include "ui/view/model_health.h"
#include "ui/view/past_traffic.h"
#include "ui/view/poller.h"
#include "ui/view/worker_pod.h"

namespace dynamod::view {

namespace {

using ContactState = runtime::Contact::State;

constexpr Duration kViewInterval = std::chrono::milliseconds(250);
constexpr Duration kViewIntervalPerModel = std::chrono::microseconds(100);
constexpr Duration kRefreshInterval = std::chrono::seconds(4);  // a view also changes with time
constexpr Duration kOperatorCheckInterval = std::chrono::seconds(10);
constexpr Duration kOperatorCheckLimit = std::chrono::seconds(5);
// A change that is already in the first list may be a moment old, so the operator gets this long.
constexpr Duration kListedChangeGrace = std::chrono::seconds(5);
constexpr Duration kHistoryLength = std::chrono::minutes(5);
constexpr Duration kHistoryStep = std::chrono::milliseconds(1500);
constexpr std::size_t kHistoryModelsMax = 1000;  // 20 kB each

// A watch that breaks is resumed at once, but one that timed out has been dead for long.
bool is_lost(const runtime::Contact& contact) {
  const bool timed_out = contact.last_error && contact.last_error->is_timeout();
  return contact.state == ContactState::kUnreachable || timed_out;
}

bool has_answer(const runtime::Contact& contact) {
  return contact.synced || contact.state != ContactState::kConnecting;
}

Connection connection_of(const runtime::Contact& models, const std::string& ns) {
  using enum Connection::State;
  const std::string cause = models.last_error ? message_text(models.last_error->message) : "";
  if (models.state == ContactState::kAbsent) {
    return {kNotInstalled,
            "This cluster has no DynamoModel CRD. Install dynamod with its Helm chart, or with "
            "`dynamod manifests | kubectl apply --server-side -f -`."};
  }
  if (models.state == ContactState::kRefused) {
    if (models.last_error && models.last_error->kind == Error::Kind::kUnauthorized)
      return {kForbidden, "The API server refuses the credentials; log in again. Cause: " + cause};
    return {kForbidden,
            fmt::format("The permissions to list and watch dynamomodels.nvidia.com in {} are "
                        "needed. Ask for them, or choose a namespace with -n. Cause: {}",
                        ns.empty() ? "all namespaces" : "namespace " + ns, cause)};
  }
  if (is_lost(models)) return {kDisconnected, "The API server cannot be reached: " + cause};
  return {models.synced ? kConnected : kLoading};
}

std::optional<PollTarget> target_of(const kube::Pod& pod, PollTarget::Kind kind) {
  if (pod.status.phase != "Running" || kinds::is_group_follower(pod)) return std::nullopt;
  if (kind == PollTarget::Kind::kFrontend) {
    if (pod.metadata.label(kinds::kComponentTypeLabel) != kinds::kFrontend ||
        !kube::is_ready(pod) || kube::terminating(pod))
      return std::nullopt;
    return PollTarget{kind, kinds::frontend_port_of(pod.spec), pod.metadata.uid, true};
  }
  const std::uint16_t port = kind == PollTarget::Kind::kWorker
                                 ? kinds::worker_port_of(pod, std::nullopt)
                                 : metrics_port(pod);
  return PollTarget{kind, port, pod.metadata.uid, kube::is_ready(pod)};
}

client::ListQuery model_query(const ObserverOptions& options) {
  return {
      .ns = options.ns,
      .field_selector = options.only_model.empty() ? "" : "metadata.name=" + options.only_model};
}

client::ListQuery worker_query(const ObserverOptions& options) {
  std::string selector(kinds::kBaseModelHashLabel);
  if (!options.only_base.empty()) selector += "=" + lora::base_model_hash(options.only_base);
  return {.ns = options.ns, .label_selector = std::move(selector)};
}

client::ListQuery weights_query(const ObserverOptions& options) {
  return {.ns = options.ns, .label_selector = std::string(weights::kPodLabel)};
}

client::ListQuery parts_query(const ObserverOptions& options) {
  return {.ns = options.ns,
          .label_selector =
              fmt::format("{},!{},{}!={}", kinds::kGraphDeploymentLabel, kinds::kBaseModelHashLabel,
                          kinds::kComponentTypeLabel, kinds::kGatewayType)};
}

client::ListQuery gateway_query(const ObserverOptions& options) {
  return {.ns = options.ns,
          .label_selector = fmt::format("{}={}", kinds::kComponentTypeLabel, kinds::kGatewayType)};
}

}  // namespace

class Observer::State {
 public:
  State(const ObserverServices& services, ObserverOptions options)
      : clock_(services.clock),
        options_(std::move(options)),
        models_({services.context(), services.client}, model_query(options_)),
        workers_({services.context(), services.client}, worker_query(options_)),
        gateways_({services.context(), services.client}, gateway_query(options_)),
        weights_pods_({services.context(), services.client}, weights_query(options_)),
        parts_({services.context(), services.client}, parts_query(options_)),
        graphs_({services.context(), services.client}, {.ns = options_.ns}),
        components_({services.context(), services.client}, {.ns = options_.ns}),
        poller_(services.context(), services.pod_transports, [this] { mark_stale(); }),
        tasks_(services.executor) {
    models_.on_change([this](const auto& before, const auto& now) {
      track_unseen_change(before.get(), now.get());
      on_model(now.get());
    });
    models_.on_contact([this](const runtime::Contact& contact) { on_contact(contact); });
    follow_pods(workers_, PollTarget::Kind::kWorker);
    follow_pods(gateways_, PollTarget::Kind::kGateway);
    follow_pods(parts_, PollTarget::Kind::kFrontend);
    graphs_.on_contact([this](const runtime::Contact& /*contact*/) { mark_stale(); });
    graphs_.on_change([this](const auto& /*before*/, const auto& /*now*/) { mark_stale(); });
    components_.on_contact([this](const runtime::Contact& /*contact*/) { mark_stale(); });
    components_.on_change([this](const auto& /*before*/, const auto& /*now*/) { mark_stale(); });
    weights_pods_.on_contact([this](const runtime::Contact& /*contact*/) { mark_stale(); });
    weights_pods_.on_change([this](const auto& /*before*/, const auto& /*now*/) { mark_stale(); });
  }

  void start() {
    models_.start();
    workers_.start();
    gateways_.start();
    parts_.start();
    graphs_.start();
    components_.start();
    if (has_all_models()) weights_pods_.start();
    poller_.start();
    tasks_.spawn("refresh the view", refresh());
    if (options_.check_operator) tasks_.spawn("check the operator", watch_operator());
  }

  Task<> stop() {
    co_await tasks_.stop();
    co_await models_.stop();
    co_await workers_.stop();
    co_await gateways_.stop();
    co_await weights_pods_.stop();
    co_await parts_.stop();
    co_await graphs_.stop();
    co_await components_.stop();
    co_await poller_.stop();
  }

  void add_subscribers(int count) {
    subscribers_ += count;
    if (subscribers_ == 0) {
      was_complete_ = false;
      has_checked_operator_ = false;
      view_.reset();
    }
    subscribed_.notify_all();
    update_polling();
  }

  std::shared_ptr<const View> view() {
    if (view_) return view_;
    View view = build_view(observe(), poller_.readings());
    view.is_complete = is_complete();
    record_history(view);
    view_ = std::make_shared<const View>(std::move(view));
    return view_;
  }

  Task<std::shared_ptr<const View>> view_after(std::shared_ptr<const View> last, SteadyTime shown) {
    const auto models = static_cast<std::int64_t>(last->models.size());
    co_await clock_.sleep_until(shown + std::max(kViewInterval, kViewIntervalPerModel * models));
    while (view_ == last) co_await changed_.wait();
    co_return view();
  }

  Task<std::shared_ptr<const View>> complete_view() {
    while (!is_complete() || awaits_operator()) co_await changed_.wait();
    co_return view();
  }

  [[nodiscard]] SteadyTime now() const { return clock_.now(); }

  [[nodiscard]] const runtime::Informer<kinds::DynamoModel>& models() const { return models_; }

  [[nodiscard]] std::vector<TrafficPoint> history(const TrafficKey& model) const {
    std::vector<TrafficPoint> observed;
    if (const auto* points = find_traffic(history_, model))
      observed.assign(points->begin(), points->end());
    return with_recorded_points(std::move(observed), poller_.readings(), model, clock_.wall());
  }

 private:
  // Only then can a pod be known to name a model that does not exist.
  [[nodiscard]] bool has_all_models() const { return options_.only_model.empty(); }

  void mark_stale() {
    view_.reset();
    changed_.notify_all();
  }

  Async<> refresh() {
    while (true) {
      co_await clock_.sleep_for(kRefreshInterval);
      update_polling();
      mark_stale();
    }
  }

  Async<> watch_operator() {
    while (true) {
      while (subscribers_ == 0) co_await subscribed_.wait();
      Result<std::optional<Attention>> found =
          co_await with_timeout(clock_, kOperatorCheckLimit, "operator", options_.check_operator());
      if (found) missing_operator_ = *std::move(found);
      has_checked_operator_ = true;
      mark_stale();
      (void)co_await with_timeout(clock_, kOperatorCheckInterval, "pause", next_subscriber());
    }
  }

  Async<> next_subscriber() {
    co_await subscribed_.wait();
    co_return Result<>();
  }

  // While the API server is lost every request would fail, and erase what the view last knew.
  void update_polling() { poller_.set_active(subscribers_ > 0 && !is_lost(models_.contact())); }

  template <class Pod>
  void follow_pods(runtime::Informer<Pod>& pods, PollTarget::Kind kind) {
    const bool is_polled =
        kind == PollTarget::Kind::kWorker || options_.gateways == Gateways::kSample;
    pods.on_contact([this](const runtime::Contact& /*contact*/) { mark_stale(); });
    pods.on_change([this, kind, is_polled](const auto& before, const auto& now) {
      const kube::ObjectKey key = (now ? now : before)->metadata.key();
      if (is_polled) poller_.set_target(key, now ? target_of(*now, kind) : std::nullopt);
      mark_stale();
    });
  }

  // An object does not say when its spec was changed.
  void track_unseen_change(const kinds::DynamoModel* before, const kinds::DynamoModel* now) {
    const kube::ObjectKey key = (now != nullptr ? now : before)->metadata.key();
    if (now == nullptr || !has_unseen_change(*now, now->status)) {
      unseen_since_.erase(key);
      in_grace_.erase(key);
    } else if (before == nullptr) {
      unseen_since_[key] = WallTime();
      if (now->metadata.deleting()) return;
      if (in_grace_.empty()) tasks_.spawn("wait for the operator", end_grace());
      in_grace_.insert(key);
    } else if (!has_unseen_change(*before, before->status) ||
               before->status.observed_generation != now->status.observed_generation) {
      unseen_since_[key] = clock_.wall();
      in_grace_.erase(key);
    }
  }

  Async<> end_grace() {
    co_await clock_.sleep_for(kListedChangeGrace);
    in_grace_.clear();
    mark_stale();
    co_return Result<>();
  }

  [[nodiscard]] bool awaits_operator() const { return !in_grace_.empty() && !missing_operator_; }

  void on_model(const kinds::DynamoModel* model) {
    mark_stale();
    if (model == nullptr) return;
    for (const kinds::ModelEndpoint& endpoint : model->status.endpoints) {
      if (copy_state_of(endpoint) == CopyState::kLoading)
        poller_.hurry({model->metadata.ns, endpoint.pod_name.str()});
    }
  }

  void on_contact(const runtime::Contact& contact) {
    if (contact.state == ContactState::kConnected) {
      data_from_.reset();
    } else if (contact.synced && !data_from_) {
      // A connection that breaks was good until now; one that times out, until its last message.
      const SteadyTime last = contact.last_contact.value_or(now());
      data_from_ = clock_.wall() - (is_lost(contact) ? now() - last : Duration::zero());
    }
    update_polling();
    mark_stale();
  }

  [[nodiscard]] Connection connection() const {
    Connection connection = connection_of(models_.contact(), options_.ns);
    if (connection.state != Connection::State::kConnected) {
      connection.data_from = data_from_;
    } else if (!has_answer(workers_.contact()) || !has_answer(gateways_.contact()) ||
               !has_answer(parts_.contact()) || !has_answer(graphs_.contact()) ||
               !has_answer(components_.contact()) ||
               (has_all_models() && !has_answer(weights_pods_.contact()))) {
      connection.state = Connection::State::kLoading;
    }
    return connection;
  }

  bool is_complete() {
    const Connection::State state = connection().state;
    if (state != Connection::State::kConnected) return state != Connection::State::kLoading;
    if (options_.check_operator && !has_checked_operator_) return false;
    const auto is_new = [](const auto& entry) {
      return entry.second.state == Reading::State::kNotAsked;
    };
    was_complete_ = was_complete_ || std::ranges::none_of(poller_.readings(), is_new);
    return was_complete_;
  }

  [[nodiscard]] Observation observe() const {
    Observation observation{
        .time = clock_.wall(), .connection = connection(), .commands = options_.commands};
    const Connection::State state = observation.connection.state;
    if (state == Connection::State::kLoading || state == Connection::State::kNotInstalled)
      return observation;
    observation.models = models_.all();
    observation.unseen_since = unseen_since_;
    if (awaits_operator()) {
      for (const kube::ObjectKey& key : in_grace_) observation.unseen_since.erase(key);
    }
    observation.missing_operator = missing_operator_;
    observation.components = components_.all();
    std::erase_if(*observation.components, [this](const auto& component) {
      const auto& base = component->spec.model_ref;
      return !options_.only_base.empty() && base && base->name != options_.only_base;
    });
    if (components_.contact().state == ContactState::kRefused) observation.components.reset();
    // Workers without the list of gateways would seem to have none.
    if (workers_.synced() && gateways_.synced() && (weights_pods_.synced() || !has_all_models()) &&
        workers_.contact().state != ContactState::kRefused) {
      add_workers(observation);
      observation.gateways = gateways_.all();
      observation.weights_pods = weights_pods_.all();
      observation.graph_parts = parts_.all();
      observation.has_one_base = !options_.only_base.empty();
      if (parts_.synced()) observation.graphs = graphs_.all();
      if (graphs_.contact().state == ContactState::kRefused) observation.graphs.reset();
    }
    std::vector<SampledGateway> sampled;
    for (const auto& [pod, reading] : poller_.readings()) {
      if (reading.samples.empty()) continue;
      const auto gateway = gateways_.find(pod);
      sampled.push_back({pod.ns, &reading.samples, gateway && has_api_keys(*gateway),
                         reading.activity ? &*reading.activity : nullptr});
    }
    observation.traffic = traffic_of(sampled, now());
    return observation;
  }

  void add_workers(Observation& observation) const {
    Pods& workers = observation.workers.emplace();
    for (const auto& pod : workers_.all()) {
      workers.push_back(pod);
      for (const auto& [container, bytes] : pod->memory_limits)
        observation.memory_limits[{pod->metadata.key(), container}] = bytes;
    }
  }

  void record_history(const View& view) {
    if (!view.traffic || view.time - recorded_at_ < kHistoryStep) return;
    recorded_at_ = view.time;
    for (auto& [model, points] : history_) {
      while (!points.empty() && view.time - points.front().time > kHistoryLength)
        points.pop_front();
    }
    std::erase_if(history_, [](const auto& entry) { return entry.second.empty(); });
    for (const ModelTraffic& model : view.traffic->models) {
      const TrafficKey key{model.ns, model.model_name, model.base};
      if (history_.size() < kHistoryModelsMax || history_.contains(key))
        history_[key].push_back({view.time, model.stable, model.canary});
    }
  }

  Clock& clock_;
  ObserverOptions options_;
  runtime::Informer<kinds::DynamoModel> models_;
  runtime::Informer<WorkerPod> workers_;
  runtime::Informer<kube::Pod> gateways_;
  runtime::Informer<kube::Pod> weights_pods_;
  runtime::Informer<kube::Pod> parts_;
  runtime::Informer<kinds::DynamoGraphDeployment> graphs_;
  runtime::Informer<kinds::DynamoComponentDeployment> components_;
  Poller poller_;
  int subscribers_ = 0;
  bool was_complete_ = false;  // a pod that appears later does not make the view incomplete
  bool has_checked_operator_ = false;
  std::optional<Attention> missing_operator_;
  std::optional<WallTime> data_from_;
  std::map<kube::ObjectKey, WallTime> unseen_since_;  // see Observation
  std::set<kube::ObjectKey> in_grace_;                // see kListedChangeGrace
  std::shared_ptr<const View> view_;                  // null while it is stale
  std::map<TrafficKey, std::deque<TrafficPoint>> history_;
  WallTime recorded_at_;
  Broadcast changed_;
  Broadcast subscribed_;
  TaskGroup tasks_;
};

Observer::Observer(ObserverServices services, ObserverOptions options)
    : state_(std::make_unique<State>(services, std::move(options))) {}

Observer::~Observer() = default;

void Observer::start() {
  state_->start();
}

Task<> Observer::stop() {
  return state_->stop();
}

std::unique_ptr<Subscription> Observer::subscribe() {
  return std::make_unique<Subscription>(*this);
}

Task<std::shared_ptr<const View>> Observer::complete_view() {
  const Subscription polling(*this);
  co_return co_await state_->complete_view();
}

std::shared_ptr<const View> Observer::view() {
  return state_->view();
}

std::shared_ptr<const kinds::DynamoModel> Observer::find_model(const kube::ObjectKey& key) const {
  return state_->models().find(key);
}

std::vector<TrafficPoint> Observer::traffic_history(const TrafficKey& model) const {
  return state_->history(model);
}

Subscription::Subscription(Observer& observer) : state_(*observer.state_) {
  state_.add_subscribers(1);
}

Subscription::~Subscription() {
  state_.add_subscribers(-1);
}

Task<std::shared_ptr<const View>> Subscription::next() {
  if (last_) {
    last_ = co_await state_.view_after(last_, returned_at_);
  } else {
    last_ = state_.view();
  }
  returned_at_ = state_.now();
  co_return last_;
}

}  // namespace dynamod::view
