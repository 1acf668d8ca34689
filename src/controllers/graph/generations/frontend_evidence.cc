// tests/engine_rules/dynamo/readiness_test.py shows what the real frontends count.
#include "controllers/graph/generations/frontend_evidence.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "controllers/graph/generations/compatibility.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/render/engine.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {
namespace {

using State = FrontendVerdict::State;
using Reply = kinds::FrontendReply::Kind;

// A frontend may first have to download the tokenizer. It goes on being asked after this limit.
constexpr Duration kRejectionLimit = std::chrono::seconds(20);
// After this long, a frontend that counts no old worker is not merely behind.
constexpr Duration kSettlingTime = std::chrono::minutes(1);

// The encoders and processors of a multimodal graph do not register under the model's name.
bool is_multimodal_stage(const std::string& word) {
  return word == "encode" || word.ends_with("=encode") || word.starts_with("--multimodal-");
}

bool registers_as_prefill(const json::object& main) {
  const auto mode = engines::read_flag(main, {"--disaggregation-mode"});
  return (mode && mode->is("prefill")) ||
         std::ranges::count(words_of(main), "--is-prefill-worker") > 0;
}

// Returns "" unless it is certain under which name and role a frontend counts the worker.
std::string counted_name(const json::object& main, const kinds::Component& wanted) {
  const auto name =
      engines::read_flag(main, {"--served-model-name", "--model-name", "--model", "--model-path"});
  const bool is_certain = name && name->is_known && !wanted.multinode &&
                          !wanted.global_dynamo_namespace && !names_namespace(wanted) &&
                          (registers_as_prefill(main) || !has_prefill_role(wanted)) &&
                          std::ranges::none_of(words_of(main), is_multimodal_stage);
  return is_certain ? name->text : "";
}

std::int32_t count_in(const worker::CountedWorkers& counted, const std::string& name_space,
                      bool is_prefill) {
  const auto found = counted.find(name_space);
  if (found == counted.end()) return 0;
  return is_prefill ? found->second.prefill : found->second.others;
}

bool is_served_from(const worker::CountedWorkers& counted, const std::string& name_space) {
  return count_in(counted, name_space, false) > 0 && counted.at(name_space).is_ready;
}

}  // namespace

FrontendEvidence::FrontendEvidence(const UpdateScene& scene, const kinds::ServingFacts& facts)
    : facts_(facts),
      now_(scene.now),
      expects_frontend_(scene.frontends.has_value()),
      was_rejected_(scene.was_rejected) {
  for (const auto& pod : scene.frontends.value_or(Pods())) {
    if (!kube::is_ready(*pod) || kube::terminating(*pod)) continue;
    frontends_.push_back(pod);
    is_settled_ &= now_ >= ready_since(*pod) + kRejectionLimit;
  }
  for (const UpdatedRole& role : scene.roles) {
    has_every_role_ &=
        role.wanted.replicas == 0 ||
        std::ranges::any_of(role.new_pods, [](const auto& pod) { return kube::is_ready(*pod); });
    for (const Pods* pods : {&role.old_pods, &role.new_pods}) {
      for (const auto& pod : *pods) {
        if (!kube::is_ready(*pod)) continue;
        const json::object main = main_container_of(*pod);
        const std::string name_space = registered_namespace(*pod);
        workers_.push_back({name_space.empty() ? "" : counted_name(main, role.wanted), name_space,
                            registers_as_prefill(main), pods == &role.new_pods, pod.get()});
        if (workers_.back().is_new) continue;
        epoch_ ^= std::hash<std::string>()(pod->metadata.name);
        is_settled_ &= now_ >= ready_since(*pod) + kRejectionLimit;
      }
    }
  }
  epoch_ += is_settled_ ? 1 : 0;
  // Asking from the start shows early whether a frontend can be asked, and what it counts without
  // the new workers.
  for (const auto& frontend : frontends_) (void)knows_old_workers(*frontend);
}

FrontendVerdict FrontendEvidence::judge(const kube::Pod& pod, const UpdatedRole& role) const {
  const Worker& worker = *std::ranges::find(workers_, &pod, &Worker::pod);
  FrontendVerdict verdict;
  if (worker.name_space.empty() || role.wanted.multinode) return verdict;
  if (!expects_frontend_ || worker.model.empty()) {
    if (now_ < ready_since(pod) + kinds::kDiscoveryTime) verdict.state = State::kDiscovering;
    return verdict;
  }
  if (frontends_.empty()) verdict.state = State::kUnanswered;
  for (const auto& frontend : frontends_) {
    FrontendVerdict one = ask(*frontend, worker);
    if (one.state <= verdict.state) continue;
    verdict = std::move(one);
    verdict.frontend = frontend->metadata.name;
  }
  verdict.model = worker.model;
  verdict.shares_namespace = std::ranges::any_of(workers_, [&](const Worker& other) {
    return !other.is_new && other.name_space == worker.name_space;
  });
  return verdict;
}

FrontendVerdict FrontendEvidence::ask(const kube::Pod& frontend, const Worker& worker) const {
  WallTime since = std::max(ready_since(*worker.pod), ready_since(frontend));
  const State by_timer =
      now_ >= since + kinds::kDiscoveryTime ? State::kAccepted : State::kDiscovering;
  const kinds::FrontendReply reply = facts_.frontend(frontend, worker.model, epoch_);
  if (reply.kind == Reply::kCannotBeAsked && !was_rejected_) return {by_timer};
  if (reply.kind != Reply::kCounts) return {State::kUnanswered};
  const bool has_count = is_counted(worker, reply);
  if (has_count && (!has_every_role_ || reply.counted.at(worker.name_space).is_ready)) return {};
  if ((!has_count && is_presumed_good(worker, reply)) || !knows_old_workers(frontend))
    return {by_timer};
  for (const Worker& other : workers_) {
    if (has_count && other.is_new) since = std::max(since, ready_since(*other.pod));
  }
  return {.state = now_ >= since + kRejectionLimit ? State::kRejected : State::kDiscovering,
          .lacks_partner = has_count};
}

// A frontend names no workers, so its count is given to the old ones first, and then to the new
// ones in the order in which they became ready.
bool FrontendEvidence::is_counted(const Worker& worker, const kinds::FrontendReply& reply) const {
  const auto order = [](const Worker& one) {
    return std::tuple(one.is_new, ready_since(*one.pod), std::string_view(one.pod->metadata.name));
  };
  return count_in(reply.counted, worker.name_space, worker.is_prefill) >
         std::ranges::count_if(workers_, [&](const Worker& other) {
           return worker.is_counted_with(other) && order(other) < order(worker);
         });
}

// These are the cases in which a count that is shared with old workers proves nothing against it.
bool FrontendEvidence::is_presumed_good(const Worker& worker,
                                        const kinds::FrontendReply& reply) const {
  bool shares_count = false;
  bool is_reverted = !was_rejected_;  // An old pod is also the younger one after its eviction.
  for (const Worker& old : workers_) {
    if (old.is_new || !worker.is_counted_with(old)) continue;
    // A frontend ignores such a worker, however good, until the old ones are gone.
    if (!differing_card_setting(main_container_of(*old.pod), main_container_of(*worker.pod))
             .empty())
      return true;
    shares_count = true;
    is_reverted &= worker.pod->metadata.creation_timestamp < old.pod->metadata.creation_timestamp;
  }
  // The frontend may leave out an old worker. If the count has risen, it accepts the new ones.
  const auto count = [&](const worker::CountedWorkers& counted) {
    return count_in(counted, worker.name_space, worker.is_prefill);
  };
  const bool has_risen =
      is_settled_ && count(reply.lowest) > 0 && count(reply.counted) > count(reply.lowest);
  return shares_count && (is_reverted || has_risen);
}

// If it counts none of the old workers, they serve nothing that could be lost, or their model has
// another name than their flags suggest.
bool FrontendEvidence::knows_old_workers(const kube::Pod& frontend) const {
  bool has_settled_worker = false;
  for (const Worker& worker : workers_) {
    if (worker.is_new || worker.model.empty() || worker.is_prefill) continue;
    const kinds::FrontendReply reply = facts_.frontend(frontend, worker.model, epoch_);
    if (reply.kind != Reply::kCounts || is_served_from(reply.counted, worker.name_space))
      return true;
    has_settled_worker |=
        now_ >= std::max(ready_since(*worker.pod), ready_since(frontend)) + kSettlingTime;
  }
  return !has_settled_worker;
}

bool FrontendEvidence::routes(const std::string& name, const std::string& name_space) const {
  bool is_routed = true;
  for (const auto& frontend : frontends_) {
    const kinds::FrontendReply reply = facts_.frontend(*frontend, name, 0);
    const auto is_served = [&](const auto& entry) {
      return is_served_from(reply.counted, entry.first);
    };
    // An adapter that the frontend routes nowhere cannot be lost.
    is_routed &= reply.kind != Reply::kAwaited && (is_served_from(reply.counted, name_space) ||
                                                   std::ranges::none_of(reply.counted, is_served));
  }
  return is_routed;
}

}  // namespace dynamod::controllers::graph
