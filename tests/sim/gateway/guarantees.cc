// An excuse covers only the start of a model's failures. Their end is checked when the faults end.
#include "sim/gateway/guarantees.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "sim/gateway/excuses.h"

namespace dynamod::sim {

using namespace std::chrono_literals;

GuaranteesTest::GuaranteesTest(bool is_strict, Fleet fleet)
    : VersionTest(is_strict, {.host = 16, .batch = 8}, fleet) {
  probes.on_end = [this](const std::string& name, const Probe& probe) { check_probe(name, probe); };
}

bool GuaranteesTest::has_full_disk() const {
  return std::ranges::any_of(kubelets.running(),
                             [](WorkerPod* pod) { return pod->volume().is_full; });
}

// A model's Secrets have its name as their prefix.
bool GuaranteesTest::has_revoked_key(const std::string& name) const {
  return std::ranges::any_of(store.refused_secrets,
                             [&](const std::string& one) { return one.starts_with(name); });
}

bool GuaranteesTest::has_lasting_fault(const std::string& name) const {
  return store.is_down || store.is_slow || has_full_disk() || has_revoked_key(name);
}

bool GuaranteesTest::has_broken_spec(const std::string& name) const {
  const kinds::ModelSource source = *models.get(name).spec.source;
  const Upload* upload = store.current(source.uri);
  return (source.secret_ref && source.secret_ref->name == kWrongSecret) || upload == nullptr ||
         (upload->content != Content::kGood && !store.was_overwritten(source.uri));
}

namespace {

bool adds_pin(const kinds::DynamoModel& model) {
  const auto& accepted = model.status.accepted;
  return accepted && accepted->digest.empty() && !model.spec.source->digest.empty() &&
         accepted->source_hash == sha256_hex(model.spec.source->uri);
}

}  // namespace

void GuaranteesTest::note_circumstances() {
  for (const std::string& name : models.live_names()) {
    Record& known = record(name);
    const kinds::DynamoModel model = models.get(name);
    const bool keeps_none = model.spec.policy() == kinds::PlacementPolicy::kOnDemand &&
                            model.spec.placement->kept_copies() == 0;
    if (keeps_none || model.status.total_endpoints == 0 || model.status.canary)
      known.unkept = now();
    if (model.spec.suspend) known.suspended = now();
    if (wants_no_copy(model)) {
      known.scaled_to_zero = now();
      release(name);  // the next copy is read from the source
    }
    const Upload* served = store.with_digest(probes.last_weights(name));
    const bool is_overwritten = served != nullptr && store.was_overwritten(served->uri);
    if (store.is_down || store.is_slow || is_overwritten) known.unavailable = now();
    if (has_full_disk() || has_revoked_key(name) ||
        (is_overwritten && store.current(served->uri)->content != Content::kGood))
      known.unusable = now();
  }
}

void GuaranteesTest::release(const std::string& name) {
  record(name).may_read_source = true;
  record(name).unreleased.clear();
}

void GuaranteesTest::note_kill(WorkerPod& pod) {
  for (const std::string& name : models.live_names()) {
    release(name);
    const auto is_its = [&](const std::string& digest) {
      return store.with_digest(digest)->uri.starts_with(kBucket + name + "/");
    };
    if (std::ranges::any_of(pod.volume().holds, is_its)) record(name).holder_killed = now();
  }
}

void GuaranteesTest::check_silence_at_zero(const std::string& name, const Probe& probe) {
  const kinds::DynamoModel model = models.get(name);
  const kinds::Assessment found = kinds::assess(model);
  if (found.reason != kinds::Reason::kScaledToZero || found.serves) return;
  Record& known = record(name);
  if (std::exchange(known.zero_generation, model.metadata.generation) != model.metadata.generation)
    known.zero_reported = now();
  if (probe.error.empty() && probe.begun > known.zero_reported + 1s)
    environment.violate(name + " answers, and is said to be scaled to zero");
}

// Its user gave that version up before it served, so the operator does not keep it available.
bool GuaranteesTest::was_replaced_during_first_load(const std::string& name,
                                                    const std::string& weights) const {
  const auto history = models.history(name);
  const std::string& uri = store.with_digest(weights)->uri;
  return !history.empty() && !history.front().data.served &&
         history.front().data.source.uri == uri && models.get(name).spec.source->uri != uri;
}

void GuaranteesTest::check_probe(const std::string& name, const Probe& probe) {
  check_silence_at_zero(name, probe);
  Record& known = record(name);
  if (probe.error.empty()) {
    if (known.unreleased.contains(probe.weights))
      environment.violate(name + " answers with overwritten files that no action has released");
    if (!std::exchange(known.is_serving, true)) known.serving_since = now();
    known.has_served = known.has_served || !was_replaced_during_first_load(name, probe.weights);
    return;
  }
  if (!known.is_serving || probe.begun < known.serving_since) return;
  known.is_serving = false;
  note_circumstances();
  const SteadyTime since = probe.begun - kFaultCountsFor;
  const bool has_roles = environment.options.fleet == Fleet::kDisaggregated;
  const std::string_view excuse = find_excuse({.gateway_killed = gateway_killed_at >= probe.begun,
                                               .holder_killed = known.holder_killed >= since,
                                               .worker_replaced = workers_replaced_until >= since,
                                               .has_unkept_version = known.unkept >= since,
                                               .is_suspended = known.suspended >= since,
                                               .was_scaled_to_zero = known.scaled_to_zero >= since,
                                               .source_unavailable = known.unavailable >= since,
                                               .source_unusable = known.unusable >= since,
                                               .has_peers = environment.options.is_strict,
                                               .has_roles = has_roles,
                                               .was_overwritten = known.was_overwritten,
                                               .adds_pin = adds_pin(models.get(name))});
  if (excuse.empty()) environment.violate(name + " was serving, and " + probe.error);
  if (!excuse.empty()) environment.note(fmt::format("{} may fail: {}", name, excuse));
}

void GuaranteesTest::check_views(const std::string& name, Duration window) {
  std::vector<Probe> recent = probes.of(name, now() - window - kReportLimit);
  std::erase_if(recent, [&](const Probe& probe) { return probe.begun > now() - 2s; });
  const auto is_answered = [](const Probe& probe) { return !probe.weights.empty(); };
  const bool all_answered = std::ranges::all_of(recent, is_answered);
  // A request that waits for a slow download has not failed.
  const bool none_answered = std::ranges::none_of(recent, is_answered) && !store.is_slow;
  const kinds::DynamoModel model = models.get(name);
  const kinds::Assessment found = kinds::assess(model);
  const auto violate = [&](std::string_view what) {
    environment.violate(
        fmt::format("{} {}: it is {} ({})", name, what, to_string(found.health), found.reason));
  };
  if (all_answered && !found.serves) violate("answers, and is said not to");
  if (none_answered && (found.serves || found.is_ready())) violate("fails, and is said to serve");
  const auto has_just_failed = [&](const Probe& probe) {
    return !probe.error.empty() && probe.begun >= now() - window;
  };
  if (found.serves && !has_lasting_fault(name) && std::ranges::any_of(recent, has_just_failed))
    violate("fails some requests without a fault, and is said to serve");
  if (model.spec.suspend || wants_no_copy(model) || !record(name).has_served || is_degraded(model))
    return;
  if (none_answered) violate("fails, and lacks the condition Degraded");
  if (has_broken_spec(name) && !has_lasting_fault(name))
    violate("has a failed update, and lacks the condition Degraded");
}

void GuaranteesTest::check_answers(const std::string& name) {
  constexpr std::size_t kProbesInARow = 3;
  const auto serves = [&] { return kinds::assess(models.get(name)).serves; };
  const kinds::DynamoModel model = models.get(name);
  const Record& known = record(name);
  if (known.has_served && !known.was_overwritten && !model.spec.suspend && !wants_no_copy(model) &&
      !adds_pin(model) && !eventually(serves, kRecoveryLimit) && is_intact())
    environment.violate(name + " has served, and does not return to that version");

  const SteadyTime begun = now();
  const auto agrees = [&] {
    std::size_t answers = 0;
    for (const Probe& probe : probes.of(name, begun - 5s)) {
      if (probe.ended != SteadyTime::max()) answers = probe.error.empty() ? answers + 1 : 0;
    }
    return answers >= kProbesInARow || !serves();
  };
  // A slow download may still be running, and a new operator may still wait for the lease.
  if (!eventually(agrees, kSlowDownloadTime + kReportLimit) && is_intact())
    environment.violate(name + " fails after the faults have ended, and is said to serve");
}

void GuaranteesTest::check_revisions(const std::string& name) {
  const auto history = models.history(name);
  if (history.empty() || std::cmp_less_equal(history.back().revision, record(name).content_changes))
    return;
  environment.violate(fmt::format("{} has revision {} after {} changes of its content", name,
                                  history.back().revision, record(name).content_changes));
}

void GuaranteesTest::check_undo(const std::string& name, const kinds::PastSource& past) {
  const Upload* wanted = past.digest.empty()
                             ? store.current(past.source.uri)
                             : store.with_digest(past.digest.substr(past.digest.find(':') + 1));
  if (past.digest.empty() && store.was_overwritten(past.source.uri)) return;
  // A first OnDemand version counts as served after the check of its header.
  if (wanted == nullptr || wanted->content != Content::kGood) return;
  const kinds::DynamoModel model = models.get(name);
  if (model.spec.suspend || wants_no_copy(model) || has_broken_spec(name) ||
      has_revoked_key(name) || has_full_disk())
    return;
  const std::vector<WorkerPod*> pods = kubelets.running();
  const auto holders = std::ranges::count_if(pods, [&](WorkerPod* pod) {
    return pod->volume().reads.contains({model.metadata.uid, wanted->uri, wanted->digest});
  });
  const bool has_files =
      environment.options.is_strict ? holders > 0 : std::cmp_equal(holders, pods.size());
  const bool is_readable = !has_lasting_fault(name) && store.current(wanted->uri) == wanted;
  if (!has_files && !is_readable) return;
  if (!eventually([&] { return probes.last_weights(name) == wanted->digest; }, 90s))
    environment.violate(fmt::format("{} does not return to {}", name, wanted->uri));
}

bool GuaranteesTest::has_converged(const std::string& name) {
  const kinds::DynamoModel model = models.get(name);
  const std::string& uri = model.spec.source->uri;
  if (model.spec.suspend) return true;
  if (wants_no_copy(model)) return !record(name).is_serving && !kinds::assess(model).serves;
  if (has_broken_spec(name) || store.was_overwritten(uri)) return true;
  if (!record(name).is_serving) return false;
  if (model.spec.canary) return kinds::assess(model).is_ready();
  return is_ready_with(name, store.current(uri)->digest);
}

}  // namespace dynamod::sim
