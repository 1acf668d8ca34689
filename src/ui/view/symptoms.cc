// The least counts keep one typo, or one interrupted curl, from raising an alarm.
#include "ui/view/symptoms.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dynamod::view {

namespace {

using telemetry::Measure;
using telemetry::Outcome;
using telemetry::RecentRequests;

// These thresholds are percentages. The alert DynamodModelRequestsFail has the first two as well.
constexpr std::uint64_t kErrorsMax = 5;
constexpr std::uint64_t kTroubledMax = 25;
constexpr std::uint64_t kMost = 50;
constexpr std::uint64_t kRejectedRequestsMin = 5;

constexpr auto kAdvice = std::to_array<std::pair<Outcome, std::string_view>>({
    {Outcome::kLoadFailed, "Workers cannot load the adapter."},
    {Outcome::kWorkerError, "Engines answer with errors, which their logs explain."},
    {Outcome::kInterrupted, "Answers break off, as they do when a worker ends."},
    {Outcome::kUnavailable, "No worker was ready to take the requests when they came."},
    {Outcome::kBusy,
     "Gateways shed load: workers are full, or clients give up before their answers end."},
    {Outcome::kCancelled, "Clients close their connections before they have the answer."},
    {Outcome::kInvalid, "The requests are invalid; each error says why."},
    {Outcome::kUnauthorized, "Clients send no API key, or one that the gateway does not know."},
    {Outcome::kNotFound, "Clients ask for a model that is not served, or not to their key."},
    {Outcome::kLimited, "Tenants have reached the limits in the keys file."},
});

bool exceeds(std::uint64_t count, std::uint64_t percent, std::uint64_t total) {
  return 100 * static_cast<double>(count) >
         static_cast<double>(percent) * static_cast<double>(total);
}

bool is_suffering(const RecentRequests& recent) {
  const std::uint64_t total = recent.total();
  const std::uint64_t troubled = recent.troubled();
  const std::uint64_t all = troubled + recent.rejected();
  // People also press Stop on answers that are healthy.
  const bool are_few_departures =
      troubled == recent.ended[Outcome::kCancelled] &&
      (troubled == 1 || (troubled < kRejectedRequestsMin && !exceeds(troubled, kMost, total)));
  return exceeds(recent.failed() + recent.refused(), kErrorsMax, total) ||
         (exceeds(troubled, kTroubledMax, total) && !are_few_departures) ||
         (exceeds(all, kMost, total) && all >= kRejectedRequestsMin);
}

// "3 failed and 1 was refused"
std::string counts_text(const RecentRequests& recent) {
  std::vector<std::string> parts;
  const auto add = [&parts](std::uint64_t count, std::string_view one, std::string_view several) {
    if (count > 0) parts.push_back(fmt::format("{} {}", count, count == 1 ? one : several));
  };
  add(recent.failed(), "failed", "failed");
  add(recent.refused() + recent.rejected(), "was refused", "were refused");
  add(recent.ended[Outcome::kCancelled], "was abandoned", "were abandoned");
  add(recent.measures[Measure::kWaitedLong], "waited too long", "waited too long");
  if (parts.size() == 1) return parts.front();
  return fmt::format("{} and {}", fmt::join(parts.begin(), parts.end() - 1, ", "), parts.back());
}

std::string requests_text(std::uint64_t count) {
  return fmt::format("{} recent request{}", count, count == 1 ? "" : "s");
}

std::string_view advice_for(const RecentRequests& recent) {
  const auto count = [&recent](const auto& row) { return recent.ended[row.first]; };
  const auto& most = *std::ranges::max_element(kAdvice, {}, count);
  if (count(most) >= recent.measures[Measure::kWaitedLong]) return most.second;
  return "Requests wait for a worker, a load or their first token.";
}

bool lacked_model(const RecentRequests& recent) {
  const std::uint64_t refused =
      recent.ended[Outcome::kUnavailable] + recent.ended[Outcome::kNotFound];
  return exceeds(refused, kMost, recent.troubled() + recent.rejected());
}

std::string_view reason_for(const RecentRequests& recent) {
  const std::uint64_t errors = recent.failed() + recent.refused() + recent.rejected();
  const std::uint64_t abandoned = recent.ended[Outcome::kCancelled];
  const std::uint64_t waited = recent.measures[Measure::kWaitedLong];
  if (errors >= std::max(abandoned, waited)) return kRequestErrors;
  return abandoned >= waited ? kRequestsAbandoned : kRequestsWait;
}

}  // namespace

std::optional<Symptom> find_symptom(RecentRequests recent, Engines engines) {
  auto& measures = recent.measures;
  if (engines == Engines::kStuck) measures[Measure::kWaitedLong] += measures[Measure::kSilent];
  if (is_suffering(recent)) {
    return Symptom{exceeds(recent.troubled(), kMost, recent.total()), reason_for(recent),
                   fmt::format("Of {}, {}.", requests_text(recent.total()), counts_text(recent)),
                   advice_for(recent), lacked_model(recent)};
  }
  // Its share may be small, and the stable version answers some of the requests that it fails.
  if (!exceeds(measures[Measure::kCanaryFailed], kErrorsMax, measures[Measure::kCanaryEnded]))
    return std::nullopt;
  return Symptom{
      false, kRequestErrors,
      fmt::format("Of {} for its canary, {} failed.",
                  requests_text(measures[Measure::kCanaryEnded]), measures[Measure::kCanaryFailed]),
      "`canary abort` sends all requests to the stable version."};
}

Symptom as_ended(Symptom symptom, Earlier earlier) {
  symptom.is_severe = false;
  symptom.has_ended = true;
  symptom.summary += earlier == Earlier::kMissing
                         ? " They came before the new model was ready. That has ended."
                         : " They came while the model was not ready. That has ended.";
  symptom.advice = "The model is ready now, and this warning goes within half a minute.";
  return symptom;
}

std::optional<Symptom> find_unnamed_symptom(RecentRequests unnamed, std::uint64_t named) {
  unnamed.measures[Measure::kArrived] = unnamed.ended.sum() + named;
  std::optional<Symptom> symptom = find_symptom(unnamed, Engines::kWorking);
  if (symptom) symptom->summary.insert(symptom->summary.size() - 1, " before reaching a model");
  return symptom;
}

}  // namespace dynamod::view
