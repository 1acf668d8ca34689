#include "controllers/model/weights/weights_plan.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/utf8.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/worker/dynamo_pod.h"
#include "kinds/worker/worker_port.h"
#include "protocol/engines/hub_cache.h"
#include "protocol/lora/source_uri.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::model {

namespace {

using WeightsReason = weights::Reason;

constexpr Duration kWeightsNewsPause = std::chrono::seconds(1);
constexpr Duration kWeightsProgressPause = std::chrono::seconds(5);
constexpr std::int64_t kWeightsProgressSteps = 50;
constexpr std::size_t kRetryTokenBytesMax = 128;

// A new value of either annotation ends the pause after a failure.
std::string retry_token(const kube::ObjectMeta& metadata) {
  return fmt::format(
      "{}{}", cut_utf8(metadata.annotation(kinds::kReconcileAnnotation), kRetryTokenBytesMax),
      cut_utf8(metadata.annotation(kinds::kRetryAnnotation), kRetryTokenBytesMax));
}

// What holds for all workers.
struct WeightsGoal {
  weights::Order order = {};
  std::optional<WeightsState> refusal = {};  // no worker gets files
  std::optional<WeightsState> stall = {};    // the user must act, with or without a refusal
};

// Returns the spec to follow. After an edit of a pinned model, that is the pinned spec from the
// annotation, so that new workers still get the same weights. The Secret and `within` may change.
kinds::DynamoModelSpec effective_spec(const WeightsWorld& world,
                                      const std::optional<kinds::PinRecord>& record,
                                      WeightsGoal& goal) {
  kinds::DynamoModelSpec spec = world.model->spec;
  if (!world.stored.is_pinned() || kinds::follows_pin(spec, world.stored)) return spec;
  goal.stall = {
      WeightsReason::kPinConflict,
      fmt::format(
          "the spec was edited after the model was pinned to revision {}, and the edit is not "
          "followed: undo it, and create a new DynamoModel for other weights",
          world.stored.revision)};
  if (!record || record->spec.hash() != world.stored.source_hash) {
    goal.refusal = goal.stall;
    return spec;
  }
  const kinds::ModelSource edited = spec.source.value_or(kinds::ModelSource());
  spec.model_name = record->spec.model_name;
  spec.source = {.uri = record->spec.uri,
                 .secret_ref = edited.secret_ref,
                 .verify = record->spec.verify,
                 .within = edited.within,
                 .include = record->spec.include};
  return spec;
}

// Returns the first pin that a worker has found for the present spec and revision, and that fits.
std::optional<weights::Pin> found_pin(const WeightsWorld& world, const std::string& source_hash,
                                      const std::string& revision, const auto& fits) {
  for (const WeightsWorkerView& worker : world.workers) {
    const auto& report = worker.report;
    if (report && report->uid == world.model->metadata.uid && worker.asked_hash == source_hash &&
        !weights::is_failure(report->reason) && weights::is_valid(report->found) &&
        (revision.empty() || report->found.revision == revision) && fits(report->found))
      return report->found;
  }
  return std::nullopt;
}

std::string named_digest(const WeightsWorld& world) {
  for (const WeightsWorkerView& worker : world.workers) {
    for (const weights::Reference& reference : worker.request.references) {
      if (reference.name == world.name && !reference.digest.empty()) return reference.digest;
    }
    if (worker.report && !worker.report->held.empty()) return worker.report->held;
  }
  return "";
}

// Completes a stored pin from the workers' reports. A missing digest comes from the first report
// that has one. A report with the pinned digest also supplies the file names if the pin has none,
// or if it counts fewer files, which means that another weights::Rule selected the files behind the
// digest.
void complete_pin(const WeightsWorld& world, const std::string& source_hash, weights::Pin& pin) {
  const auto is_complete = [](const weights::Pin& found) { return !found.digest.empty(); };
  if (pin.digest.empty())
    pin.digest = found_pin(world, source_hash, pin.revision, is_complete).value_or(pin).digest;
  const auto tells_files = [&](const weights::Pin& found) {
    return is_complete(found) && found.digest == pin.digest && !found.selection.names.empty() &&
           (pin.selection.names.empty() || found.files < pin.files);
  };
  pin = found_pin(world, source_hash, pin.revision, tells_files).value_or(pin);
}

// Keeps the stored pin, or adopts one that an agent has found. A new pin waits for the first call
// to every agent, because an answer may show weights that are already in use.
void plan_pin(const WeightsWorld& world, const kinds::DynamoModelSpec& spec,
              const std::optional<kinds::PinRecord>& record, WeightsGoal& goal, WeightsPlan& plan) {
  const kinds::PinnedSpec pinned = kinds::pinned_spec(spec);
  const std::string& spec_digest = spec.source->digest;
  weights::Order& order = goal.order;
  plan.source_hash = pinned.hash();
  order.rule = weights::kNewestRule;
  order.is_pinned = world.stored.is_pinned();
  if (world.stored.digest.empty()) order.named_digest = named_digest(world);
  if (order.is_pinned) {
    order.pin = kinds::pin_of(world.stored);
    complete_pin(world, plan.source_hash, order.pin);
  } else {
    // A copy of an object with another source must not inherit its pin.
    if (record && record->spec == pinned &&
        (spec_digest.empty() || spec_digest == record->pin.digest))
      order.pin = record->pin;
    const auto any = [](const weights::Pin& /*found*/) { return true; };
    const auto found = found_pin(world, plan.source_hash, order.pin.revision, any);
    order.is_pinned = found &&
                      std::ranges::none_of(world.workers, &WeightsWorkerView::is_awaited) &&
                      (spec_digest.empty() || found->digest == spec_digest);
    if (!order.is_pinned) return;
    order.pin = *found;
  }
  order.terms.digest.clear();  // The pin carries the digest from here on.
  plan.record = {pinned, order.pin};
  plan.status.source_hash = plan.source_hash;
  kinds::put_pin(order.pin, plan.status);
}

// After a restore without the pin, or with an older one, running workers may have other weights.
void check_running_workers(const WeightsWorld& world, WeightsGoal& goal) {
  const weights::Order& order = goal.order;
  for (const WeightsWorkerView& worker : world.workers) {
    if (!order.is_pinned || !worker.report || worker.report->held.empty()) continue;
    const weights::Report& report = *worker.report;
    if (order.pin.digest.empty() ? report.reason != WeightsReason::kPinConflict
                                 : order.pin.digest == report.held)
      continue;
    goal.refusal = goal.stall = {
        WeightsReason::kPinConflict,
        fmt::format("pod {} runs with the digest {}, and the model is pinned to other content, "
                    "revision {}: create a "
                    "new DynamoModel for the weights that you want, and name it in {}",
                    worker.pod_name, report.held, order.pin.revision, weights::kAnnotation)};
    return;
  }
}

WeightsGoal plan_goal(const WeightsWorld& world, WeightsPlan& plan) {
  WeightsGoal goal{.order = {.name = world.name}};
  const auto refuse = [&goal](WeightsReason reason, std::string message) {
    goal.refusal = {reason, std::move(message)};
    return goal;
  };
  if (world.model == nullptr) {
    return refuse(
        WeightsReason::kWeightsNotFound,
        fmt::format("there is no DynamoModel {} in this namespace: create it, or correct {}",
                    world.name, weights::kAnnotation));
  }
  const kube::ObjectMeta& metadata = world.model->metadata;
  const auto record = kinds::decode_pin_record(metadata.annotation(kinds::kPinAnnotation));
  const kinds::DynamoModelSpec spec = effective_spec(world, record, goal);
  if (goal.refusal) return goal;
  std::string problem = kinds::weights_problem(spec);
  if (const kube::Verdict verdict = kinds::validate_spec(spec); problem.empty() && !verdict.ok())
    problem = kube::problems_text(verdict.problems);
  if (!problem.empty())
    return refuse(WeightsReason::kWeightsNotFound,
                  fmt::format("DynamoModel {} has no weights: {}", world.name, problem));
  Result<lora::SourceTerms> terms = kinds::source_terms(*world.policy, metadata.ns, *spec.source);
  if (!terms)
    return refuse(WeightsReason::kSourceDenied, "spec.source is denied: " + terms.error().message);
  goal.order = {.name = world.name,
                .uid = metadata.uid,
                .model_name = spec.model_name,
                .uri = spec.source->uri,
                .include = spec.source->include,
                .terms = *std::move(terms),
                .allows_code = !kinds::source_rules(*world.policy, metadata.ns).signers.empty(),
                .retry = retry_token(metadata)};
  plan_pin(world, spec, record, goal, plan);
  check_running_workers(world, goal);
  return goal;
}

bool has_revision(const weights::Order& order, const std::string& revision) {
  const auto uri = lora::parse_source_uri(order.uri);
  const bool is_hub = uri && uri->scheme == lora::SourceScheme::kHf;
  return revision.empty() || revision == "main" ||
         (is_hub &&
          (revision == uri->revision || !order.is_pinned || revision == order.pin.revision));
}

// Returns why the pod could not start from this model's files, or nothing if it could.
std::optional<WeightsState> find_mismatch(const WeightsWorkerView& worker,
                                          const weights::Order& order) {
  const WeightsRequest& request = worker.request;
  const auto mismatch = [](std::string message) {
    return WeightsState{WeightsReason::kWeightsMismatch, std::move(message)};
  };
  if (std::ranges::count(worker.model_names, order.model_name) > 1)
    return mismatch(fmt::format("it names two models with the modelName {}: remove one from {}",
                                order.model_name, weights::kAnnotation));
  if (!request.engine_model.empty() &&
      std::ranges::count(worker.model_names, request.engine_model) == 0 &&
      std::ranges::count(worker.model_names, "") == 0) {
    return mismatch(
        fmt::format("its engine asks for {}, and gets {}: make the engine's model argument and "
                    "spec.modelName equal",
                    lora::worker_text(request.engine_model),
                    lora::worker_text(fmt::format("{}", fmt::join(worker.model_names, ", ")))));
  }
  if (order.is_served && !has_revision(order, request.engine_revision)) {
    return mismatch(
        fmt::format("its engine asks for the revision {}: remove --revision, and name the revision "
                    "in spec.source.uri",
                    lora::worker_text(request.engine_revision)));
  }
  if (const std::string unmet = weights::unmet_need(order.needs, order.pin.selection);
      !unmet.empty())
    return mismatch(unmet + "; this model is pinned, so other files need a new DynamoModel");
  const auto reference =
      std::ranges::find(request.references, order.name, &weights::Reference::name);
  if (reference != request.references.end() && !reference->digest.empty() &&
      !order.pin.digest.empty() && order.is_pinned && reference->digest != order.pin.digest) {
    return WeightsState{WeightsReason::kDigestMismatch,
                        fmt::format("it names {}, and the model has the digest {}: correct {}",
                                    reference->digest, order.pin.digest, weights::kAnnotation)};
  }
  return std::nullopt;
}

WeightsWorkerPlan plan_worker(const WeightsWorkerView& worker, const WeightsGoal& goal) {
  WeightsWorkerPlan plan{goal.order, worker.contact};
  const WeightsRequest& request = worker.request;
  plan.order.is_served =
      request.engine_model.empty()
          ? !request.references.empty() && request.references.front().name == goal.order.name
          : request.engine_model == goal.order.model_name;
  plan.order.needs = plan.order.is_served ? request.needs : weights::Needs{.weights = false};
  // Engines have started from such pins without this check.
  if (goal.order.is_pinned && goal.order.pin.selection.rule == weights::Rule::kKnownFiles)
    plan.order.needs.tokenizer = false;
  if (worker.report) plan.state = {worker.report->reason, worker.report->message};
  const bool is_running = worker.report && !worker.report->held.empty();
  const std::optional<WeightsState> refusal =
      goal.refusal ? goal.refusal : find_mismatch(worker, plan.order);
  // A worker in conflict keeps its order, because its answer to that shows the conflict.
  if (!refusal || (is_running && !goal.order.uid.empty())) return plan;
  plan.order = {.name = goal.order.name, .refusal = refusal->message};
  if (!is_running) plan.state = *refusal;
  return plan;
}

void summarize(const WeightsWorld& world, const WeightsGoal& goal, WeightsPlan& plan) {
  kinds::WeightsStatus& status = plan.status;
  std::vector<kinds::WeightsWorker> starting;
  WeightsReason step = WeightsReason::kVerified;
  for (std::size_t i = 0; i < world.workers.size(); ++i) {
    const auto& [reason, message] = plan.workers[i].state;
    const weights::Report none;
    const weights::Report& report = world.workers[i].report ? *world.workers[i].report : none;
    if (report.found.revision == status.revision && status.is_pinned())
      status.code_files = std::max(status.code_files, static_cast<std::int32_t>(report.code_files));
    if (status.warning.empty() && !report.warning.empty())
      status.warning = fmt::format("{}: {}", world.workers[i].pod_name, report.warning);
    ++status.total_workers;
    if (reason == WeightsReason::kVerified) {
      ++status.ready_workers;
      continue;
    }
    const kinds::WeightsWorker entry{world.workers[i].pod_name,
                                     std::string(to_string(reason)),
                                     message,
                                     static_cast<std::int64_t>(report.done_bytes),
                                     static_cast<std::int64_t>(report.source_bytes),
                                     static_cast<std::int64_t>(report.peer_bytes),
                                     reason == report.reason ? lora::word_of(report.cause) : ""};
    (weights::is_failure(reason) ? status.workers : starting).push_back(entry);
    if (step != WeightsReason::kDownloading)
      step = reason == WeightsReason::kDownloading || step == WeightsReason::kVerified
                 ? reason
                 : std::max(step, reason);
  }
  if (world.workers.empty() && !goal.stall) return;
  if (const std::optional<WeightsState>& common = goal.stall ? goal.stall : goal.refusal) {
    status.reason = to_string(common->reason);
    status.message = common->message;
  } else if (!status.workers.empty()) {
    const kinds::WeightsWorker& first = status.workers.front();
    status.reason = first.reason;
    status.message = fmt::format("{}: {}", first.pod_name, first.message);
  } else {
    status.reason = to_string(step);
    status.message = fmt::format("{} of {} worker(s) have verified the files", status.ready_workers,
                                 status.total_workers);
  }
  status.workers.insert(status.workers.end(), starting.begin(), starting.end());
  status.workers.resize(std::min(status.workers.size(), kinds::kWeightsWorkersMax));
}

weights::Needs needs_of(const kube::PodSpec& pod, const std::string& model) {
  for (const kube::Container& container : pod.containers) {
    if (kinds::is_agent(container) ||
        std::ranges::none_of(container.env, [](const kube::EnvVar& one) {
          return one.name == engines::kHubOfflineVariable;
        }))
      continue;
    const engines::FileNeeds needs = engines::file_needs(kinds::container_fields(container), model);
    using enum weights::Layout;
    return {.tokenizer = needs.tokenizer,
            .layout = needs.consolidated ? kMistral : (needs.transformers ? kTransformers : kAny),
            .tokenizer_follows_layout = needs.tokenizer_follows_layout};
  }
  return {};
}

}  // namespace

WeightsRequest weights_request_of(const kube::Pod& pod) {
  WeightsRequest request;
  for (const auto* containers : {&pod.spec.init_containers, &pod.spec.containers}) {
    for (const kube::Container& container : *containers) {
      for (const kube::EnvVar& variable : container.env) {
        const std::string_view value = variable.value.view();
        if (variable.name == weights::kReferencesVariable)
          request.references = weights::parse_references(value).value_or(request.references);
        if (value.contains("$(")) continue;  // only the kubelet knows its value
        if (variable.name == weights::kEngineModelVariable) request.engine_model = value;
        if (variable.name == weights::kEngineRevisionVariable) request.engine_revision = value;
      }
    }
  }
  request.needs = needs_of(pod.spec, request.engine_model);
  return request;
}

WeightsPlan plan_weights(const WeightsWorld& world) {
  const kinds::WeightsStatus& stored = world.stored;
  WeightsPlan plan{.status = {.source_hash = stored.source_hash, .code_files = stored.code_files}};
  kinds::put_pin(kinds::pin_of(stored), plan.status);
  const WeightsGoal goal = plan_goal(world, plan);
  for (const WeightsWorkerView& worker : world.workers)
    plan.workers.push_back(plan_worker(worker, goal));
  // A pod that names an adapter by mistake must not change that adapter's status.
  const bool is_adapter =
      world.model != nullptr && world.model->spec.model_type != kinds::ModelType::kBase;
  if (!is_adapter || stored.is_pinned()) summarize(world, goal, plan);
  return plan;
}

std::optional<Duration> weights_write_pause(const kinds::WeightsStatus& stored,
                                            const kinds::WeightsStatus& status) {
  if (kinds::pin_of(stored) != kinds::pin_of(status) || stored.reason.empty()) {
    return stored == status ? std::nullopt : std::optional(Duration::zero());
  }
  const auto without_bytes = [](kinds::WeightsStatus copy) {
    for (kinds::WeightsWorker& worker : copy.workers)
      worker.done_bytes = worker.source_bytes = worker.peer_bytes = 0;
    return copy;
  };
  if (without_bytes(stored) != without_bytes(status)) return kWeightsNewsPause;
  const auto is_near = [step = status.size_bytes / kWeightsProgressSteps](const auto& before,
                                                                          const auto& now) {
    return std::abs(now.done_bytes - before.done_bytes) <= step;
  };
  if (std::ranges::equal(stored.workers, status.workers, is_near)) return std::nullopt;
  return kWeightsProgressPause;
}

}  // namespace dynamod::controllers::model
