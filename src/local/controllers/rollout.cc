// The steps of a roll, and the conditions that tell of them.
#include "local/controllers/rollout.h"

#include <algorithm>
#include <charconv>
#include <list>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kube/wire/merge_difference.h"
#include "local/controllers/owned.h"
#include "local/controllers/rollout_sets.h"

namespace dynamod::controllers::builtin {

namespace {

using kube::ConditionStatus;

constexpr const char* kProgressing = "Progressing";
constexpr const char* kTimedOut = "ProgressDeadlineExceeded";
constexpr const char* kNewSetAvailable = "NewReplicaSetAvailable";
constexpr const char* kPaused = "DeploymentPaused";
constexpr std::int32_t kNoDeadline = 2147483647;
constexpr std::size_t kNameMax = 253;

bool remembers(const SizedSet& set, std::int32_t replicas) {
  const auto desired = set.annotations.find(kDesiredReplicas);
  return desired != set.annotations.end() && desired->second == std::to_string(replicas);
}

class Planner {
 public:
  Planner(const RolloutWorld& world, WallTime now)
      : world_(world), deployment_(*world.deployment), spec_(deployment_.spec), now_(now) {
    bounds_ = rollout_bounds(spec_);
    plan_.status = deployment_.status;
    for (const ReplicaSetPtr& set : world.sets)
      sets_.push_back(
          {set, set->spec.replicas, set->spec.min_ready_seconds, set->metadata.annotations});
    for (SizedSet& set : sets_) all_.push_back(&set);
    sort_by_age(all_);
    const auto found = std::ranges::find_if(all_, [&](const SizedSet* set) {
      return same_template(set->set->spec.pod_template, spec_.pod_template);
    });
    if (found != all_.end()) new_ = *found;
    for (SizedSet* const set : all_)
      if (set != new_) old_.push_back(set);
  }

  RolloutPlan plan() {
    if (deployment_.metadata.deleting()) {
      report();
      return std::move(plan_);
    }
    mark_pause();
    if (new_ != nullptr) sync_new();
    if (spec_.paused || is_scaling()) {
      scale();
      if (spec_.paused) clean_up();
      report();
    } else {
      if (spec_.strategy.type == "Recreate")
        recreate();
      else
        roll();
      report();
      report_progress();
    }
    write_sets();
    return std::move(plan_);
  }

 private:
  [[nodiscard]] bool has_deadline() const { return spec_.progress_deadline_seconds != kNoDeadline; }

  WorkloadConditions& conditions() { return plan_.status.conditions; }

  void progress(ConditionStatus status, std::string reason, std::string message) {
    set_condition(conditions(), {.type = kProgressing,
                                 .status = status,
                                 .last_update_time = now_,
                                 .last_transition_time = now_,
                                 .reason = std::move(reason),
                                 .message = std::move(message)});
  }

  // So that a paused roll is not said to have timed out when it goes on.
  void mark_pause() {
    const WorkloadCondition* const known = find_condition(conditions(), kProgressing);
    if (!has_deadline() || (known != nullptr && known->reason == kTimedOut)) return;
    const bool marked = known != nullptr && known->reason == kPaused;
    if (spec_.paused && !marked)
      progress(ConditionStatus::kUnknown, kPaused, "Deployment is paused");
    if (!spec_.paused && marked)
      progress(ConditionStatus::kUnknown, "DeploymentResumed", "Deployment is resumed");
  }

  [[nodiscard]] std::int64_t next_revision() const {
    std::int64_t highest = 0;
    for (const SizedSet* const set : old_) highest = std::max(highest, revision_of(*set));
    return highest + 1;
  }

  void sync_new() {
    annotate(*new_, deployment_, next_revision());
    new_->min_ready_seconds = spec_.min_ready_seconds;
    plan_.revision = new_->annotations[kRevision];
    if (has_deadline() && find_condition(conditions(), kProgressing) == nullptr)
      progress(ConditionStatus::kTrue, "FoundNewReplicaSet",
               fmt::format("Found new replica set \"{}\"", new_->set->metadata.name));
  }

  void create_new();
  bool resize(SizedSet& set, std::int32_t replicas, bool always = false);
  [[nodiscard]] bool is_scaling() const;
  void scale();
  void roll();
  bool size_new();
  bool shrink_old();
  void recreate();
  void clean_up();
  [[nodiscard]] std::int32_t new_size() const;
  [[nodiscard]] bool is_complete(const DeploymentStatus& status) const;
  void report();
  void report_progress();
  void report_failures();
  void write_sets();

  const RolloutWorld& world_;
  const Deployment& deployment_;
  const DeploymentSpec& spec_;
  WallTime now_;
  RolloutBounds bounds_;
  std::list<SizedSet> sets_;  // a list, since the others point into it
  SizedSets all_;             // by age, the new one included
  SizedSets old_;
  SizedSet* new_ = nullptr;
  RolloutPlan plan_;
};

// ---- sizes ----

void Planner::create_new() {
  const std::string hash =
      template_hash(spec_.pod_template, plan_.status.collision_count.value_or(0));
  const auto set = std::make_shared<ReplicaSet>();
  const std::size_t room = kNameMax - 1 - hash.size();
  set->metadata.name = deployment_.metadata.name.substr(0, room) + "-" + hash;
  set->metadata.ns = deployment_.metadata.ns;
  set->metadata.creation_timestamp = now_;
  json::value pod_template = spec_.pod_template;
  json::object& labels = make_object(make_object(pod_template.as_object(), "metadata"), "labels");
  labels[kTemplateHashLabel] = hash;
  for (const auto& [key, value] : labels)
    set->metadata.labels[key] = value.is_string() ? std::string(value.get_string()) : "";
  set->spec.pod_template = std::move(pod_template);
  set->spec.selector = spec_.selector;
  make_object(set->spec.selector.as_object(), "matchLabels")[kTemplateHashLabel] = hash;
  set->metadata.owner_references = {controller_reference(Deployment::kType, deployment_.metadata)};

  new_ = &sets_.emplace_back(SizedSet{set, 0, spec_.min_ready_seconds, {}});
  all_.push_back(new_);
  const std::int64_t revision = next_revision();
  annotate(*new_, deployment_, revision);
  plan_.revision = std::to_string(revision);
  if (has_deadline())
    progress(ConditionStatus::kTrue, "NewReplicaSetCreated",
             fmt::format("Created new replica set \"{}\"", set->metadata.name));
  resize(*new_, new_size(), true);
}

// Whether the number of replicas changed. With `always` the annotations that tell of the whole
// Deployment's size are renewed too.
bool Planner::resize(SizedSet& set, std::int32_t replicas, bool always) {
  const std::int32_t before = set.replicas;
  if (!always && before == replicas) return false;
  set.replicas = replicas;
  set.annotations[kDesiredReplicas] = std::to_string(spec_.replicas);
  set.annotations[kMaxReplicas] = std::to_string(spec_.replicas + bounds_.surge);
  if (before == replicas) return false;
  plan_.events.push_back(fmt::format("Scaled {} replica set {} from {} to {}",
                                     before < replicas ? "up" : "down", set.set->metadata.name,
                                     before, replicas));
  return true;
}

// Somebody changed spec.replicas: the active sets remember another number.
bool Planner::is_scaling() const {
  return std::ranges::any_of(active(all_), [&](const SizedSet* set) {
    return set->annotations.contains(kDesiredReplicas) && !remembers(*set, spec_.replicas);
  });
}

void Planner::scale() {
  const SizedSets running = active(all_);
  if (running.size() <= 1) {
    SizedSet* one = running.empty() ? new_ : running.front();
    if (one == nullptr && !old_.empty()) one = old_.back();
    if (one != nullptr) resize(*one, spec_.replicas, true);
    return;
  }
  const bool saturated = new_ != nullptr && new_->replicas == spec_.replicas &&
                         remembers(*new_, spec_.replicas) && new_->available() == spec_.replicas;
  if (saturated) {
    for (SizedSet* const set : active(old_)) resize(*set, 0);
    return;
  }
  if (spec_.strategy.type == "Recreate") return;
  for (const Share& share : share_out(deployment_, running, bounds_.surge))
    resize(*share.set, share.replicas, true);
}

std::int32_t Planner::new_size() const {
  if (spec_.strategy.type == "Recreate") return spec_.replicas;
  const std::int32_t room = spec_.replicas + bounds_.surge - total_replicas(all_);
  if (room <= 0) return new_->replicas;
  return new_->replicas + std::min(room, spec_.replicas - new_->replicas);
}

void Planner::roll() {
  if (new_ == nullptr) create_new();
  if (size_new()) return;
  if (shrink_old()) return;
  if (is_complete(deployment_.status)) clean_up();
}

bool Planner::size_new() {
  if (new_->replicas == spec_.replicas) return false;
  return resize(*new_, new_->replicas > spec_.replicas ? spec_.replicas : new_size());
}

// Old pods go as far as enough others serve: first those that serve nobody.
bool Planner::shrink_old() {
  const SizedSets old = active(old_);
  if (old.empty()) return false;
  const std::int32_t needed = spec_.replicas - bounds_.unavailable;
  const std::int32_t coming = new_->replicas - new_->available();
  const std::int32_t surplus = total_replicas(all_) - needed - coming;
  if (surplus <= 0) return false;

  std::int32_t removed = 0;
  for (SizedSet* const set : old) {
    const std::int32_t idle = set->replicas - set->available();
    const std::int32_t count = std::min(surplus - removed, idle);
    if (count <= 0) continue;
    resize(*set, set->replicas - count);
    removed += count;
  }
  SizedSets counted = old;
  counted.push_back(new_);
  std::int32_t spare = total_available(counted) - needed;
  for (SizedSet* const set : old) {
    const std::int32_t count = std::min(spare, set->replicas);
    if (count <= 0) continue;
    resize(*set, set->replicas - count);
    spare -= count;
    removed += count;
  }
  return removed > 0;
}

// Nothing new runs before all that is old has ended.
void Planner::recreate() {
  bool shrunk = false;
  for (SizedSet* const set : active(old_)) shrunk = resize(*set, 0) || shrunk;
  if (shrunk) return;
  const bool old_runs = std::ranges::any_of(old_, [&](const SizedSet* set) {
    return set->set->status.replicas > 0 || world_.running.contains(set->set->metadata.uid);
  });
  if (old_runs) return;
  if (new_ == nullptr)
    create_new();
  else
    resize(*new_, spec_.replicas);
  if (is_complete(deployment_.status)) clean_up();
}

// Keeps revisionHistoryLimit old sets to go back to.
void Planner::clean_up() {
  SizedSets old = old_;
  std::erase_if(old, [](const SizedSet* set) { return set->set->metadata.deleting(); });
  const auto limit = static_cast<std::size_t>(std::max(spec_.revision_history_limit, 0));
  if (old.size() <= limit) return;
  sort_by(old, revision_of);
  old.resize(old.size() - limit);
  for (const SizedSet* const set : old) {
    const ReplicaSet& known = *set->set;
    const bool idle = set->replicas == 0 && known.spec.replicas == 0 &&
                      known.status.replicas == 0 &&
                      known.metadata.generation <= known.status.observed_generation;
    if (idle) plan_.remove.push_back(set->set);
  }
}

// ---- status ----

bool Planner::is_complete(const DeploymentStatus& status) const {
  return status.updated_replicas == spec_.replicas && status.replicas == spec_.replicas &&
         status.available_replicas == spec_.replicas &&
         status.observed_generation >= deployment_.metadata.generation;
}

void Planner::report() {
  DeploymentStatus& status = plan_.status;
  status.observed_generation = deployment_.metadata.generation;
  status.replicas = status.ready_replicas = 0;
  status.terminating_replicas = 0;
  for (const SizedSet* const set : all_) {
    const ReplicaSetStatus& counts = set->set->status;
    status.replicas += counts.replicas;
    status.ready_replicas += counts.ready_replicas;
    *status.terminating_replicas += counts.terminating_replicas.value_or(0);
  }
  status.updated_replicas = new_ == nullptr ? 0 : new_->set->status.replicas;
  status.available_replicas = total_available(all_);
  status.unavailable_replicas = std::max(total_replicas(all_) - status.available_replicas, 0);
  const bool enough = status.available_replicas >= spec_.replicas - bounds_.unavailable;
  set_condition(conditions(),
                {.type = "Available",
                 .status = enough ? ConditionStatus::kTrue : ConditionStatus::kFalse,
                 .last_update_time = now_,
                 .last_transition_time = now_,
                 .reason = enough ? "MinimumReplicasAvailable" : "MinimumReplicasUnavailable",
                 .message = enough ? "Deployment has minimum availability."
                                   : "Deployment does not have minimum availability."});
}

void Planner::report_progress() {
  const DeploymentStatus& before = deployment_.status;
  const DeploymentStatus& status = plan_.status;
  report_failures();
  if (!has_deadline()) return remove_condition(conditions(), kProgressing);
  const WorkloadCondition* const known = find_condition(conditions(), kProgressing);
  const bool was_complete = status.replicas == status.updated_replicas && known != nullptr &&
                            known->reason == kNewSetAvailable;
  if (was_complete) return;
  const std::string what = new_ == nullptr
                               ? fmt::format("Deployment \"{}\"", deployment_.metadata.name)
                               : fmt::format("ReplicaSet \"{}\"", new_->set->metadata.name);
  if (is_complete(status))
    return progress(ConditionStatus::kTrue, kNewSetAvailable,
                    what + " has successfully progressed.");

  const bool progressed =
      status.updated_replicas > before.updated_replicas ||
      status.replicas - status.updated_replicas < before.replicas - before.updated_replicas ||
      status.ready_replicas > before.ready_replicas ||
      status.available_replicas > before.available_replicas;
  if (progressed) {
    WorkloadCondition moved{.type = kProgressing,
                            .status = ConditionStatus::kTrue,
                            .last_update_time = now_,
                            .last_transition_time = now_,
                            .reason = "ReplicaSetUpdated",
                            .message = what + " is progressing."};
    if (known != nullptr && known->status == ConditionStatus::kTrue)
      moved.last_transition_time = known->last_transition_time;
    remove_condition(conditions(), kProgressing);
    conditions().push_back(std::move(moved));
  }
  const WorkloadCondition* const current = find_condition(conditions(), kProgressing);
  if (current == nullptr || current->reason == kTimedOut || current->reason == kNewSetAvailable)
    return;
  const WallTime end = current->last_update_time.value_or(now_) +
                       std::chrono::seconds(spec_.progress_deadline_seconds);
  if (end < now_) {
    progress(ConditionStatus::kFalse, kTimedOut, what + " has timed out progressing.");
  } else {
    plan_.look_again = end - now_ + std::chrono::seconds(1);
  }
}

// That pods cannot be created is said here too; of the new set before the others.
void Planner::report_failures() {
  SizedSets sets = all_;
  sort_by(sets, [&](const SizedSet& set) { return &set == new_ ? 0 : 1; });
  for (const SizedSet* const set : sets) {
    const WorkloadCondition* const failure =
        find_condition(set->set->status.conditions, "ReplicaFailure");
    if (failure == nullptr) continue;
    WorkloadCondition copy = *failure;
    copy.last_update_time = copy.last_transition_time;
    return set_condition(conditions(), std::move(copy));
  }
  remove_condition(conditions(), "ReplicaFailure");
}

// ---- what is written ----

void Planner::write_sets() {
  for (const SizedSet& set : sets_) {
    ReplicaSet wanted = *set.set;
    wanted.metadata.annotations = set.annotations;
    wanted.spec.replicas = set.replicas;
    wanted.spec.min_ready_seconds = set.min_ready_seconds;
    if (set.is_new()) {
      json::value document = kube::to_json(wanted);
      document.as_object().erase("status");
      document.at("spec").as_object()["replicas"] = set.replicas;  // 0 must be said
      plan_.create = std::move(document);
      continue;
    }
    json::object patch;
    if (wanted.metadata.annotations != set.set->metadata.annotations) {
      const json::value from = kube::to_json(set.set->metadata.annotations);
      const json::value to = kube::to_json(wanted.metadata.annotations);
      make_object(patch, "metadata")["annotations"] =
          kube::merge_difference(from.get_object(), to.get_object());
    }
    if (set.replicas != set.set->spec.replicas)
      make_object(patch, "spec")["replicas"] = set.replicas;
    if (set.min_ready_seconds != set.set->spec.min_ready_seconds)
      make_object(patch, "spec")["minReadySeconds"] = set.min_ready_seconds;
    if (!patch.empty()) plan_.changes.push_back({set.set, std::move(patch)});
  }
}

// The metadata of a template without what is not compared.
json::object compared_metadata(const json::value& pod_template) {
  const json::object* const object = pod_template.if_object();
  if (object == nullptr) return {};
  json::object metadata = object_in(*object, "metadata");
  json::object labels = object_in(metadata, "labels");
  labels.erase(kTemplateHashLabel);
  metadata["labels"] = std::move(labels);
  json::object rest;
  for (const auto& [key, value] : metadata) {
    const bool empty = value.is_null() || (value.is_object() && value.get_object().empty());
    if (!empty) rest[key] = value;
  }
  return rest;
}

}  // namespace

bool same_template(const json::value& a, const json::value& b) {
  const json::value* const spec_a = find_json(a, "spec");
  const json::value* const spec_b = find_json(b, "spec");
  if (spec_a == nullptr || spec_b == nullptr) return spec_a == spec_b;
  return equal_json(*spec_a, *spec_b) && equal_json(compared_metadata(a), compared_metadata(b));
}

std::string template_hash(const json::value& pod_template, std::int32_t collisions) {
  // FNV-1a; in letters that make no words.
  std::uint32_t hash = 2166136261U;
  std::string text = encode_json(pod_template);
  if (collisions > 0) text += std::to_string(collisions);
  for (const char byte : text) {
    hash ^= static_cast<unsigned char>(byte);
    hash *= 16777619U;
  }
  constexpr std::string_view kLetters = "bcdfghjklmnpqrstvwxz2456789";
  std::string word = std::to_string(hash);
  for (char& letter : word) letter = kLetters[static_cast<unsigned char>(letter) % kLetters.size()];
  return word;
}

std::int32_t scaled_value(const json::value& value, std::int32_t whole, Rounding rounding) {
  if (value.is_number()) return value.to_number<std::int32_t>();
  const json::string* const text = value.if_string();
  if (text == nullptr) return 0;
  std::int64_t percent = 0;
  std::from_chars(text->data(), text->data() + text->size(), percent);
  const std::int64_t rest = rounding == Rounding::kUp ? 99 : 0;
  return static_cast<std::int32_t>((percent * whole + rest) / 100);
}

RolloutBounds rollout_bounds(const DeploymentSpec& spec) {
  if (spec.strategy.type == "Recreate") return {};
  const RollingUpdate& update = spec.strategy.rolling_update;
  RolloutBounds bounds{scaled_value(update.max_surge, spec.replicas, Rounding::kUp),
                       scaled_value(update.max_unavailable, spec.replicas, Rounding::kDown)};
  // Rounding may leave both at zero, and nothing would ever move.
  if (bounds.surge == 0 && bounds.unavailable == 0) bounds.unavailable = 1;
  bounds.unavailable = std::min(bounds.unavailable, spec.replicas);
  return bounds;
}

RolloutPlan plan_rollout(const RolloutWorld& world, WallTime now) {
  return Planner(world, now).plan();
}

}  // namespace dynamod::controllers::builtin
