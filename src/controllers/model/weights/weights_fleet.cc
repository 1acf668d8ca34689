#include "controllers/model/weights/weights_fleet.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/with_timeout.h"
#include "kinds/worker/worker_port.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::model {

namespace {

// The pause between two orders to a worker that lacks files. It grows with the number of such
// workers, so that together they get at most 200 orders a second.
constexpr Duration kOrderPause = std::chrono::milliseconds(100);
constexpr Duration kOrderPausePerWorker = std::chrono::milliseconds(5);
// A download starts after several exchanges, so the pause after a new order grows in these steps.
constexpr Duration kOrderPauseStep = std::chrono::milliseconds(10);
constexpr Duration kOrderPauseInTrouble = std::chrono::seconds(1);
// The pauses for a worker that has all files: while others may copy from it, and otherwise.
constexpr Duration kOrderPauseOfHolder = std::chrono::seconds(3);
constexpr Duration kOrderPauseAtRest = std::chrono::seconds(30);
constexpr std::uint32_t kResolveStepSeconds = 3;
constexpr std::uint32_t kResolveDelaySecondsMax = 30;

bool has_files(const WeightsFleet::Member& member) {
  return member.view.report && member.view.report->reason == weights::Reason::kVerified;
}

const kube::ContainerStatus* agent_status(const kube::Pod& pod) {
  for (const auto& [containers, statuses] :
       {std::pair(&pod.spec.init_containers, &pod.status.init_container_statuses),
        std::pair(&pod.spec.containers, &pod.status.container_statuses)}) {
    for (const kube::Container& container : *containers) {
      const auto status =
          std::ranges::find(*statuses, container.name, &kube::ContainerStatus::name);
      const bool has_weights = std::ranges::any_of(container.env, [](const kube::EnvVar& variable) {
        return variable.name == weights::kReferencesVariable;
      });
      if (has_weights && status != statuses->end()) return &*status;
    }
  }
  return nullptr;
}

std::string agent_run(const kube::Pod& pod) {
  const kube::ContainerStatus* status = agent_status(pod);
  return status == nullptr ? "" : status->container_id;
}

void wake(WeightsFleet::Member& member) {
  member.is_due = true;
  member.repeats = 0;
  member.woken.notify_all();
}

Async<> await_wake(std::shared_ptr<WeightsFleet::Member> member) {
  while (!member->is_due) co_await member->woken.wait();
  co_return Result<>();
}

}  // namespace

void WeightsFleet::set_pods(const std::vector<std::shared_ptr<const kube::Pod>>& pods,
                            std::optional<std::uint16_t> port) {
  std::set<std::string> uids;
  for (const auto& pod : pods) uids.insert(pod->metadata.uid);
  std::erase_if(members_, [&](const auto& entry) {
    Member& member = *entry.second;
    member.is_gone = !uids.contains(member.pod->metadata.uid);
    if (!member.is_gone) return false;
    post(member, "");
    wake(member);
    return true;
  });
  for (const auto& pod : pods) {
    std::shared_ptr<Member>& member = members_[pod->metadata.name];
    if (member && member->pod == pod) continue;
    if (!member) {
      member = std::make_shared<Member>(pod);
      member->view = {.pod_name = pod->metadata.name, .request = weights_request_of(*pod)};
      services_.tasks.spawn("order weights", keep_ordering(shared_from_this(), member));
    }
    const std::string run = agent_run(*pod);
    const bool can_call = !pod->status.pod_ip.empty() && !run.empty();
    if (can_call && (!member->address || run != agent_run(*member->pod))) {
      member->address = Url{.scheme = "http",
                            .host = pod->status.pod_ip,
                            .port = kinds::worker_port_of(*pod, port),
                            .target = "/"};
      if (member->origin != member->address->origin()) post(*member, "");
      member->origin = member->address->origin();
      member->heard_at = services_.clock.now();
      member->failing_since.reset();
      wake(*member);
    }
    if (!member->address) member->view.contact.message = kube::unready_text(*pod);
    member->pod = pod;
  }
  count_members();
}

void WeightsFleet::set_plan(const WeightsPlan& plan) {
  auto next = plan.workers.begin();
  for (const auto& [name, member] : members_) {
    if (!member->plan || member->plan->order != next->order) wake(*member);
    member->plan = *next++;
    member->source_hash = plan.source_hash;
  }
}

void WeightsFleet::count_members() {
  starting_ = 0;
  best_rate_ = 0;
  has_asked_all_ = true;
  std::uint32_t callable = 0;
  for (const auto& [name, member] : members_) {
    starting_ += has_files(*member) ? 0 : 1;
    best_rate_ = std::max(best_rate_, member->pace.rate());
    has_asked_all_ &= !member->address || member->is_asked;
    member->rank = member->address ? callable++ : callable;
  }
}

void WeightsFleet::post(Member& member, std::string files) {
  member.files = std::move(files);
  const std::optional<weights::Report>& report = member.view.report;
  std::optional<BoardKey> key;
  if (!member.is_gone && report && report->can_copy && !member.files.empty())
    key.emplace(member.pod->spec.service_account_name, report->uid, member.files.size());
  const auto before =
      member.board && member.board != key ? boards_.find(*member.board) : boards_.end();
  if (before != boards_.end()) {
    before->second.set(member.origin, "");
    if (before->second.empty()) boards_.erase(before);
  }
  member.board = key;
  if (!key) return;
  weights::FileBoard& board = boards_.try_emplace(*key, member.files.size()).first->second;
  board.set(member.origin, member.files, member.pace.is_behind(best_rate_));
}

Async<> WeightsFleet::keep_ordering(std::shared_ptr<WeightsFleet> self,
                                    std::shared_ptr<Member> member) {
  while (!member->is_gone) {
    member->is_due = false;
    ++member->repeats;
    if (member->address && member->plan) co_await self->send_order(member);
    (void)co_await with_timeout(self->services_.clock, self->pause_of(*member), "the pause",
                                await_wake(member));
  }
  co_return Result<>();
}

Duration WeightsFleet::pause_of(const Member& member) const {
  const std::optional<weights::Report>& report = member.view.report;
  if (!member.address || !member.plan) return kOrderPauseAtRest;
  // A running worker has work again after its agent's restart, and for a restored object.
  const weights::Order& order = member.plan->order;
  const bool is_offering = !member.files.empty() && !order.pin.digest.empty();
  if (has_files(member) && !member.failing_since && (is_offering || !order.refusal.empty()))
    return starting_ > 0 ? kOrderPauseOfHolder : kOrderPauseAtRest;
  const bool is_working = report && !has_files(member) && order.refusal.empty() &&
                          (report->can_read || !weights::is_failure(report->reason));
  const bool has_just_started =
      !report && services_.clock.now() < member.heard_at + kOrderPauseInTrouble;
  Duration pause = is_working || has_just_started ? kOrderPause : kOrderPauseInTrouble;
  if (is_working) pause = std::min(pause, member.repeats * kOrderPauseStep);
  return std::max(pause, starting_ * kOrderPausePerWorker);
}

// Files are claimed on the board before the order is sent, and not when the agent answers.
// Otherwise concurrent orders would send several workers to the source for the same file.
void WeightsFleet::add_origins(Member& member, weights::Order& order) {
  if (!order.is_pinned || has_files(member)) return;
  // The first order has holders too, so that the worker does not wait long for the source.
  weights::Report own = member.view.report.value_or(weights::Report{.can_copy = true});
  const std::size_t count = own.files.empty() ? order.pin.files : own.files.size();
  const auto shared = boards_.find({member.pod->spec.service_account_name, order.uid, count});
  const bool is_alone = !own.can_copy || shared == boards_.end();
  const weights::FileBoard empty(is_alone ? count : 0);
  const weights::FileBoard& board = is_alone ? empty : shared->second;
  const std::uint64_t seed = services_.rng.between(0, members_.size());
  order.holders = board.holders(member.origin, own, seed);
  own.can_read &= has_asked_all_;  // Otherwise a holder or a claim may be unknown.
  order.origins = board.assign(member.origin, own, seed);
  std::string files = member.files;
  weights::note_claims(order.origins, files);
  post(member, std::move(files));
}

Task<> WeightsFleet::send_order(std::shared_ptr<Member> member) {
  weights::Order order = member->plan->order;
  std::string source_hash = member->source_hash;
  add_origins(*member, order);
  order.pod = member->pod->metadata.key().text() + "/" + member->pod->metadata.uid;
  if (!order.is_pinned)
    order.resolve_after_seconds =
        std::min(member->rank * kResolveStepSeconds, kResolveDelaySecondsMax);
  if (const auto& last = member->view.report)
    std::ranges::copy_if(last->silent_pods, std::back_inserter(order.ended_pods),
                         services_.has_ended);
  const worker::WorkerAddress address(*member->address, member->pod->metadata.ns);
  const SteadyTime sent_at = services_.clock.now();
  Result<weights::Report> report =
      co_await services_.workers.order_weights(address, std::move(order));
  const bool is_news = !member->is_asked || !report || *report != member->view.report;
  member->is_asked = true;
  if (report) {
    member->pace.observe(*report, services_.clock.now());
    member->view.report = *std::move(report);
    post(*member, member->view.report->files);
    member->view.asked_hash = std::move(source_hash);
    member->heard_at = services_.clock.now();
    member->failing_since.reset();
  } else {
    note_silence(*member, report.error(), sent_at);
  }
  if (is_news && !member->is_gone) services_.on_news();
}

void WeightsFleet::note_silence(Member& member, const Error& error, SteadyTime sent_at) {
  using enum weights::Reason;
  // The time since the last answer says nothing, because a worker at rest is called rarely.
  const SteadyTime since = member.failing_since.value_or(std::max(sent_at, member.heard_at));
  member.failing_since = since;
  const bool is_answer = error.kind == Error::Kind::kNotFound;
  if (!is_answer && services_.clock.now() < since + kWeightsSilenceLimit) return;
  member.view.report.reset();
  post(member, "");
  if (is_answer) {
    member.view.contact = {
        kAgentRequired, "its agent does not manage base weights: give it the operator's version"};
  } else if (error.kind == Error::Kind::kForbidden) {
    member.view.contact = {kAgentDenied, error.message};
  } else if (error.kind == Error::Kind::kBadRequest) {
    member.view.contact = {kUnreachable,
                           lora::worker_text("its agent answers with an error: " + error.message)};
  } else {
    member.view.contact = {kUnreachable,
                           lora::worker_text("its agent does not answer: " + error.message)};
  }
}

}  // namespace dynamod::controllers::model
