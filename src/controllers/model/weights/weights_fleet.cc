// A file is claimed when the order that assigns it is made, so two orders never assign the same
// one.
#include "controllers/model/weights/weights_fleet.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/with_timeout.h"
#include "kinds/worker/worker_port.h"
#include "protocol/lora/worker_text.h"
#include "protocol/weights/assignment.h"

namespace dynamod::controllers::model {

namespace {

// Between two orders to a worker that lacks files. A large fleet gets 200 a second in all.
constexpr Duration kOrderPauseMin = std::chrono::milliseconds(100);
constexpr Duration kOrderPausePerWorker = std::chrono::milliseconds(5);
constexpr Duration kOrderPauseInTrouble = std::chrono::seconds(1);
// To a worker that has them, with and without others that may copy from it.
constexpr Duration kOrderPauseOfHolder = std::chrono::seconds(3);
constexpr Duration kOrderPauseAtRest = std::chrono::seconds(30);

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
  std::erase_if(members_, [&uids](const auto& entry) {
    Member& member = *entry.second;
    member.is_gone = !uids.contains(member.pod->metadata.uid);
    if (member.is_gone) wake(member);
    return member.is_gone;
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
      member->origin = member->address->origin();
      member->heard_at = services_.clock.now();
      wake(*member);
    }
    if (!member->address) member->view.contact.message = kube::unready_text(*pod);
    member->pod = pod;
  }
}

void WeightsFleet::set_plan(const WeightsPlan& plan) {
  auto next = plan.workers.begin();
  for (const auto& [name, member] : members_) {
    if (!member->plan || member->plan->order != next->order) wake(*member);
    member->plan = *next++;
    member->source_hash = plan.source_hash;
  }
}

bool WeightsFleet::has_asked_all() const {
  return std::ranges::all_of(
      members_, [](const auto& entry) { return !entry.second->address || entry.second->is_asked; });
}

Async<> WeightsFleet::keep_ordering(std::shared_ptr<WeightsFleet> self,
                                    std::shared_ptr<Member> member) {
  while (!member->is_gone) {
    member->is_due = false;
    if (member->address && member->plan) co_await self->send_order(member);
    (void)co_await with_timeout(self->services_.clock, self->pause_of(*member), "the pause",
                                await_wake(member));
  }
  co_return Result<>();
}

Duration WeightsFleet::pause_of(const Member& member) const {
  const auto starting =
      std::ranges::count_if(members_, [](const auto& entry) { return !has_files(*entry.second); });
  const std::optional<weights::Report>& report = member.view.report;
  if (!member.address || !member.plan) return kOrderPauseAtRest;
  // A running worker has work again after its agent's restart, and for a restored object.
  const weights::Order& order = member.plan->order;
  const bool is_offering = !member.files.empty() && !order.pin.digest.empty();
  if (has_files(member) && (is_offering || !order.refusal.empty()))
    return starting > 0 ? kOrderPauseOfHolder : kOrderPauseAtRest;
  const bool is_working = report && !has_files(member) && order.refusal.empty() &&
                          (report->can_read || !weights::is_failure(report->reason));
  const bool has_just_started =
      !report && services_.clock.now() < member.heard_at + kOrderPauseInTrouble;
  return std::max(is_working || has_just_started ? kOrderPauseMin : kOrderPauseInTrouble,
                  starting * kOrderPausePerWorker);
}

// Agents accept only the token of their own ServiceAccount.
void WeightsFleet::add_origins(Member& member, weights::Order& order) const {
  const std::optional<weights::Report>& report = member.view.report;
  if (!order.is_pinned || !report || has_files(member)) return;
  std::vector<weights::Peer> peers;
  for (const auto& [name, other] : members_) {
    const auto& theirs = other->view.report;
    if (other.get() != &member && report->can_copy && theirs && theirs->can_copy &&
        theirs->uid == order.uid &&
        other->pod->spec.service_account_name == member.pod->spec.service_account_name)
      peers.push_back({other->origin, other->files});
  }
  const std::uint64_t seed = services_.rng.between(0, peers.size());
  order.holders = weights::choose_holders(*report, peers, seed);
  weights::Report own = *report;
  own.can_read = own.can_read && has_asked_all();  // else a holder or a claim may be unknown
  order.origins = weights::assign_files(own, peers, seed);
  weights::note_claims(order.origins, member.files);
}

Task<> WeightsFleet::send_order(std::shared_ptr<Member> member) {
  weights::Order order = member->plan->order;
  std::string source_hash = member->source_hash;
  add_origins(*member, order);
  const worker::WorkerAddress address(*member->address, member->pod->metadata.ns);
  Result<weights::Report> report =
      co_await services_.workers.order_weights(address, std::move(order));
  const bool is_news = !member->is_asked || !report || *report != member->view.report;
  member->is_asked = true;
  if (report) {
    member->files = report->files;
    member->view.report = *std::move(report);
    member->view.asked_hash = std::move(source_hash);
    member->heard_at = services_.clock.now();
  } else {
    note_silence(*member, report.error());
  }
  if (is_news && !member->is_gone) services_.on_news();
}

void WeightsFleet::note_silence(Member& member, const Error& error) const {
  using enum weights::Reason;
  const bool is_answer = error.kind == Error::Kind::kNotFound;
  if (!is_answer && services_.clock.now() < member.heard_at + kWeightsSilenceLimit) return;
  member.view.report.reset();
  member.files.clear();
  if (is_answer) {
    member.view.contact = {
        kAgentRequired, "its agent does not manage base weights: give it the operator's version"};
  } else if (error.kind == Error::Kind::kForbidden) {
    member.view.contact = {kAgentDenied, error.message};
  } else {
    member.view.contact = {kUnreachable,
                           lora::worker_text("its agent does not answer: " + error.message)};
  }
}

}  // namespace dynamod::controllers::model
