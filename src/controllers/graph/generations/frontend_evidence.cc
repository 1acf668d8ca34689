// tests/engine_rules/dynamo/readiness_test.py shows what the real frontends count.
#include "controllers/graph/generations/frontend_evidence.h"

#include <algorithm>
#include <chrono>

#include "controllers/graph/generations/compatibility.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/render/engine.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {
namespace {

using State = FrontendVerdict::State;
using Reply = kinds::FrontendReply::Kind;

// Without evidence, a frontend gets this long to build the route to a new worker.
constexpr Duration kDiscoveryTime = std::chrono::seconds(3);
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

}  // namespace

FrontendEvidence::FrontendEvidence(const std::optional<Pods>& frontends,
                                   std::span<const UpdatedRole> roles,
                                   const kinds::ServingFacts& facts, WallTime now)
    : facts_(facts), now_(now), expects_frontend_(frontends.has_value()) {
  for (const auto& pod : frontends.value_or(Pods())) {
    if (kube::is_ready(*pod) && !kube::terminating(*pod)) frontends_.push_back(pod);
  }
  for (const UpdatedRole& role : roles) {
    for (const Pods* pods : {&role.old_pods, &role.new_pods}) {
      for (const auto& pod : *pods) {
        if (!kube::is_ready(*pod)) continue;
        const json::object main = main_container_of(*pod);
        const std::string name_space = registered_namespace(*pod);
        workers_.push_back({name_space.empty() ? "" : counted_name(main, role.wanted), name_space,
                            registers_as_prefill(main), pods == &role.new_pods, pod.get()});
        if (!workers_.back().is_new) epoch_ ^= std::hash<std::string>()(pod->metadata.name);
      }
    }
  }
  // Asking from the start shows early whether a frontend can be asked.
  for (const auto& frontend : frontends_) (void)knows_old_workers(*frontend);
}

FrontendVerdict FrontendEvidence::judge(const kube::Pod& pod, const UpdatedRole& role) const {
  const Worker& worker = *std::ranges::find(workers_, &pod, &Worker::pod);
  FrontendVerdict verdict{.model = worker.model};
  if (worker.name_space.empty() || role.wanted.multinode) return verdict;
  if (!expects_frontend_ || worker.model.empty()) {
    if (now_ < ready_since(pod) + kDiscoveryTime) verdict.state = State::kDiscovering;
    return verdict;
  }
  if (frontends_.empty()) verdict.state = State::kUnanswered;
  for (const auto& frontend : frontends_) {
    const State state = ask(*frontend, worker);
    if (state <= verdict.state) continue;
    verdict.state = state;
    verdict.frontend = frontend->metadata.name;
  }
  verdict.shares_namespace = std::ranges::any_of(workers_, [&](const Worker& other) {
    return !other.is_new && other.name_space == worker.name_space;
  });
  return verdict;
}

State FrontendEvidence::ask(const kube::Pod& frontend, const Worker& worker) const {
  const WallTime since = std::max(ready_since(*worker.pod), ready_since(frontend));
  const State by_timer = now_ >= since + kDiscoveryTime ? State::kAccepted : State::kDiscovering;
  const kinds::FrontendReply reply = facts_.frontend(frontend, worker.model, epoch_);
  if (reply.kind == Reply::kCannotBeAsked) return by_timer;
  if (reply.kind == Reply::kAwaited) return State::kUnanswered;
  std::int32_t old_workers = 0;
  std::int32_t earlier_new_workers = 0;
  for (const Worker& other : workers_) {
    if (other.model != worker.model || other.name_space != worker.name_space ||
        other.is_prefill != worker.is_prefill)
      continue;
    old_workers += other.is_new ? 0 : 1;
    const auto order = [](const Worker& one) {
      return std::pair(ready_since(*one.pod), one.pod->metadata.name);
    };
    earlier_new_workers += other.is_new && order(other) < order(worker) ? 1 : 0;
  }
  const std::int32_t new_counted =
      count_in(reply.counted, worker.name_space, worker.is_prefill) - old_workers;
  if (new_counted > earlier_new_workers) return State::kAccepted;
  if (has_other_card(worker) || !knows_old_workers(frontend)) return by_timer;
  return now_ >= since + kRejectionLimit ? State::kRejected : State::kDiscovering;
}

// If it counts none of the old workers, they serve nothing that could be lost, or their model has
// another name than their flags suggest.
bool FrontendEvidence::knows_old_workers(const kube::Pod& frontend) const {
  bool has_settled_worker = false;
  for (const Worker& worker : workers_) {
    if (worker.is_new || worker.model.empty() || worker.is_prefill) continue;
    const kinds::FrontendReply reply = facts_.frontend(frontend, worker.model, epoch_);
    if (reply.kind != Reply::kCounts || count_in(reply.counted, worker.name_space, false) > 0)
      return true;
    has_settled_worker |=
        now_ >= std::max(ready_since(*worker.pod), ready_since(frontend)) + kSettlingTime;
  }
  return !has_settled_worker;
}

// A frontend ignores such a worker, however good, until the old ones of its namespace are gone.
bool FrontendEvidence::has_other_card(const Worker& worker) const {
  return std::ranges::any_of(workers_, [&](const Worker& old) {
    return !old.is_new && old.name_space == worker.name_space && old.model == worker.model &&
           old.is_prefill == worker.is_prefill &&
           !differing_card_setting(main_container_of(*old.pod), main_container_of(*worker.pod))
                .empty();
  });
}

bool FrontendEvidence::routes(const std::string& name, const std::string& name_space) const {
  bool is_routed = true;
  for (const auto& frontend : frontends_) {
    const kinds::FrontendReply reply = facts_.frontend(*frontend, name, 0);
    const auto is_elsewhere = [&](const auto& entry) {
      return entry.first != name_space && entry.second.others > 0;
    };
    // An adapter that the frontend routes nowhere cannot be lost.
    is_routed &= reply.kind != Reply::kAwaited &&
                 (count_in(reply.counted, name_space, false) > 0 ||
                  std::ranges::none_of(reply.counted, is_elsewhere));
  }
  return is_routed;
}

}  // namespace dynamod::controllers::graph
