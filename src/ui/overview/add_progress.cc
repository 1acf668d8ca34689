// The reasons are those of view::Model.
#include "ui/overview/add_progress.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "kinds/model/reasons.h"
#include "ui/console.h"
#include "ui/overview/weights_text.h"
#include "ui/plugin/output_text.h"
#include "ui/view/pod_start.h"

namespace dynamod::overview {

namespace {

using view::CopyState;

// The pods of a graph that was just applied get this long to appear.
constexpr Duration kPodsAppearLimit = std::chrono::seconds(5);
constexpr std::size_t kBarColumns = 20;
constexpr std::size_t kWorkersLoggedMax = 8;
constexpr std::size_t kLoggedParts = 10;

// The pods of a corrected workload may be about to replace those that crash. A rollout that has
// been seen to begin gets longer, but it may also be paused.
Duration patience_for_crash(const view::View& view, const view::Model& model) {
  const bool is_replaced = std::ranges::any_of(view.workers, [&](const view::Worker& worker) {
    return worker.base == model.base && !worker.is_ready && worker.is_superseded;
  });
  return is_replaced ? view::kUsualStartMax : kPodsAppearLimit;
}

kinds::Patience patience_in(const view::View& view, const view::Model& model) {
  const bool lacks_gateway = model.reason == kinds::Reason::kNoGateway;
  bool is_starting = false;
  bool is_crashing = false;
  const auto count = [&](const auto& pod) {
    if (!pod.is_ready) (pod.keeps_crashing ? is_crashing : is_starting) = true;
  };
  if (lacks_gateway) std::ranges::for_each(view.gateways, count);
  for (const view::Worker& worker : view.workers) {
    if (!lacks_gateway && worker.base == model.base) count(worker);
  }
  // Workers take a while to report a gateway that is there.
  const bool awaits_report = lacks_gateway && !view.gateways.empty() && !is_crashing;
  return {
      .for_pods = awaits_report ? kinds::kOneRetry : kPodsAppearLimit,
      .for_outage = is_crashing && !is_starting ? patience_for_crash(view, model) : kinds::kNoEnd,
      .for_retry = kinds::kOneRetry,
      .are_pods_starting = is_starting};
}

std::vector<const view::Copy*> kept_copies(const view::Model& model) {
  std::vector<const view::Copy*> copies;
  for (const view::Copy& copy : model.copies) {
    if (copy.role == view::CopyRole::kKept) copies.push_back(&copy);
  }
  return copies;
}

std::string state_word(CopyState state) {
  std::string word(view::to_string(state));
  word.front() = static_cast<char>(word.front() - 'A' + 'a');
  return word;
}

std::string copy_step(const view::Copy& copy) {
  return state_word(copy.state) + (copy.reason.empty() ? "" : ": " + copy.reason.str());
}

// The download fills most of the bar; verification and the load have no measure.
std::string copy_bar(const view::Copy& copy) {
  std::size_t filled = 0;
  if (copy.state == CopyState::kFetching && copy.bytes_total > 0) {
    const double share = static_cast<double>(std::min(copy.bytes_done, copy.bytes_total)) /
                         static_cast<double>(copy.bytes_total);
    filled = static_cast<std::size_t>(share * (kBarColumns - 3));
  }
  if (copy.state == CopyState::kVerifying) filled = kBarColumns - 2;
  if (copy.state == CopyState::kLoading && copy.bytes_total > 0) filled = kBarColumns - 1;
  if (copy.state == CopyState::kLoaded) filled = kBarColumns;
  std::string text =
      fmt::format("[{:<{}}] {}", std::string(filled, '='), kBarColumns, copy_step(copy));
  if (copy.state != CopyState::kFetching) return text;
  text += " " + cli::size_text(copy.bytes_done);
  if (copy.bytes_total > 0) text += " of " + cli::size_text(copy.bytes_total);
  return copy.bytes_per_second == 0 ? text
                                    : text + ", " + cli::size_text(copy.bytes_per_second) + "/s";
}

// "3 fetching, 40 loaded"
std::string state_counts(std::span<const view::Copy* const> copies) {
  std::map<CopyState, std::size_t> counts;
  for (const view::Copy* copy : copies) ++counts[copy->state];
  std::vector<std::string> parts;
  for (const auto& [state, count] : counts)
    parts.push_back(fmt::format("{} {}", count, state_word(state)));
  return fmt::format("{}", fmt::join(parts, ", "));
}

// It changes with the model's reason, and with each tenth of the workers or of the slowest's bytes.
std::string weights_log_step(const view::Weights& weights) {
  std::uint64_t least = weights.size_bytes;
  for (const view::StartingWorker& worker : weights.workers)
    least = std::min(least, worker.done_bytes);
  return fmt::format("{} {} {}", weights.reason,
                     weights.ready_workers * kLoggedParts / std::max(weights.total_workers, 1U),
                     least / ((weights.size_bytes / kLoggedParts) + 1));
}

int interest_rank(const view::Copy* copy) {
  if (copy->state == CopyState::kFailed) return 0;
  if (copy->state == CopyState::kUnavailable) return 1;
  if (copy->state == CopyState::kWaiting) return 3;
  return copy->state == CopyState::kLoaded ? 4 : 2;
}

}  // namespace

AddOutcome AddJudge::judge(const view::View& view, const view::Model& model, SteadyTime now) {
  // Until the operator has answered a request, these describe the time before it.
  if (model.has_pending_request && !model.is_kept &&
      (model.is_ready_or_idle() || model.reason == kinds::Reason::kKept))
    return AddOutcome::kWaiting;
  if (model.health == view::Health::kIdle) return AddOutcome::kReady;
  // The engines' start is not the model's, and other workers of its base model may be ready.
  if (model.weights && model.weights->reason.empty()) return AddOutcome::kWaiting;
  if (model.weights ? model.weights->reason == kinds::Reason::kVerified
                    : model.health == view::Health::kReady)
    return AddOutcome::kReady;
  if (model.lacks_only_failing_workers && !model.has_pending_request) {
    if (!served_since_) served_since_ = now;
    return now - *served_since_ >= patience_for_crash(view, model) ? AddOutcome::kReady
                                                                   : AddOutcome::kWaiting;
  }
  served_since_.reset();
  if (model.health == view::Health::kProgressing) return AddOutcome::kWaiting;
  // The check of a version that has never loaded has already tried several workers.
  if (model.reason == kinds::Reason::kLoadsFailing && model.digest.empty() &&
      !model.has_pending_request)
    return AddOutcome::kFailed;
  // The view's own reasons, such as NoStatus, are not in the table.
  const bool has_failed = kinds::find_reason(model.reason).word.empty() ||
                          model.health == view::Health::kSuspended ||
                          wait_.gives_up(model.reason, patience_in(view, model), now);
  return has_failed ? AddOutcome::kFailed : AddOutcome::kWaiting;
}

std::string_view ready_text(const view::Model& model) {
  if (model.lacks_only_failing_workers) return "is served, except by workers whose containers fail";
  return model.is_unchecked() ? "is ready, but its weights are not checked before its first request"
                              : "is ready";
}

std::string progress_bars(const view::Model& model, std::size_t rows) {
  if (model.weights) return weights_bars(model, rows);
  std::vector<const view::Copy*> copies = kept_copies(model);
  std::string rest;
  if (copies.size() + 1 > rows) {
    const std::size_t shown = rows > 2 ? rows - 2 : 0;
    std::ranges::sort(copies, {}, [](const view::Copy* copy) {
      return std::pair(interest_rank(copy), copy->worker.view());
    });
    rest = fmt::format("  and {} more: {}\n", copies.size() - shown,
                       state_counts(std::span(copies).subspan(shown)));
    copies.resize(shown);
  }
  std::vector<ui::TableRow> bars;
  for (const view::Copy* copy : copies)
    bars.push_back({"  " + copy->worker.str(), copy_bar(*copy)});
  const std::string count =
      model.total_endpoints == 0
          ? ""
          : fmt::format("{}/{} ready. ", model.ready_endpoints, model.total_endpoints);
  return count + model.summary + "\n" + ui::aligned_table(std::move(bars)) + rest;
}

std::string ProgressSteps::since_last(const view::Model& model) {
  const auto is_new = [this](const std::string& subject, const std::string& step) {
    return std::exchange(reported_[subject], step) != step;
  };
  if (model.weights) {
    const std::string step = weights_log_step(*model.weights);
    return !model.weights->reason.empty() && is_new("", step)
               ? weights_bars(model, kWorkersLoggedMax + 1)
               : "";
  }
  const std::vector<const view::Copy*> copies = kept_copies(model);
  if (copies.empty()) {
    const bool is_step = !model.is_ready_or_idle() && is_new("", model.summary);
    return is_step ? model.summary + "\n" : "";
  }
  if (copies.size() > kWorkersLoggedMax) {
    const auto loaded = static_cast<std::size_t>(
        std::ranges::count(copies, CopyState::kLoaded, &view::Copy::state));
    const std::string step =
        fmt::format("{} {}", loaded * kLoggedParts / copies.size(), model.reason);
    return is_new("", step) ? fmt::format("{} workers: {}\n", copies.size(), state_counts(copies))
                            : "";
  }
  std::string lines;
  for (const view::Copy* copy : copies) {
    if (is_new(copy->worker.str(), copy_step(*copy)))
      lines += fmt::format("{}: {}\n", copy->worker.view(), copy_step(*copy));
  }
  return lines;
}

}  // namespace dynamod::overview
