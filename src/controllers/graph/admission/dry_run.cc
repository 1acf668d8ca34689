// The calls, and what their errors say about the object.
#include "controllers/graph/admission/dry_run.h"

#include <string>
#include <utility>

#include "base/with_timeout.h"
#include "controllers/graph/apply/extensions.h"

namespace dynamod::controllers::graph {

namespace {

using State = ObjectCheck::State;

constexpr std::size_t kFirstRound = 16;  // all objects of most graphs

// `POST /x: Service "x" is invalid: a: b (HTTP 422)` becomes `a: b`.
std::string problems_in(std::string_view message) {
  constexpr std::string_view kInvalid = " is invalid: ";
  const auto start = message.find(kInvalid);
  message.remove_prefix(start == std::string_view::npos ? 0 : start + kInvalid.size());
  return std::string(message.substr(0, message.rfind(" (HTTP ")));
}

ObjectCheck check_of(const Error& error) {
  // Validation comes before the name is looked up.
  if (error.kind == Error::Kind::kAlreadyExists) return {.state = State::kValid};
  const bool undecodable =
      error.kind == Error::Kind::kBadRequest && error.message.contains("cannot be handled as");
  // Admission policies and webhooks may deny with 422 too. Their verdict can change while the graph
  // stays the same, so it belongs in the graph's status.
  const bool is_denial =
      error.message.contains(" denied request") || error.message.contains(" denied the request");
  if ((error.kind == Error::Kind::kInvalid && !is_denial) || undecodable)
    return {.state = State::kInvalid, .message = problems_in(error.message)};
  return {.state = State::kUnchecked, .message = error.message};
}

}  // namespace

DryRunAdmission::DryRunAdmission(Executor executor, Clock& clock, client::KubeClient& client,
                                 RenderOptions options)
    : clock_(clock),
      client_(client),
      options_(std::move(options)),
      batch_(std::move(executor), kFirstRound) {}

Async<kube::AdmissionResponse> DryRunAdmission::admit(kube::AdmissionRequest request) {
  const auto review = std::make_shared<Review>();
  review->plan = plan_admission(request, options_);
  const ObjectCheck pending{.message = "the API server did not answer in time"};
  review->checks.assign(review->plan.objects.size(), pending);
  std::vector<runtime::Batch::Job> jobs;
  for (std::size_t i = 0; i < review->checks.size(); ++i)
    jobs.emplace_back([this, review, i] { return check(review, i); });
  (void)co_await with_timeout(clock_, kDryRunLimit, "dry runs", batch_.run(std::move(jobs)));
  co_return conclude_admission(review->plan, review->checks);
}

Async<> DryRunAdmission::check(std::shared_ptr<Review> review, std::size_t index) {
  const PlannedObject& planned = review->plan.objects[index];
  ObjectCheck result = co_await dry_run(planned.object);
  if (result.state == State::kInvalid && planned.before) {
    const ObjectCheck before = co_await dry_run(*planned.before);
    if (before.state == State::kInvalid) result.state = State::kStillInvalid;
  }
  review->checks[index] = std::move(result);
  co_return Result<>{};
}

Task<ObjectCheck> DryRunAdmission::dry_run(Wanted object) {
  client::RawCall call{.method = "POST",
                       .target = object.type.collection_path(object.key().ns) + "?dryRun=All",
                       .body = encode_json(object.object)};
  const auto answer = co_await client_.call(std::move(call));
  if (!answer && answer.error().kind == Error::Kind::kNotFound && is_extension(object.type))
    co_return ObjectCheck{.state = State::kNotServed,
                          .message = missing_extension_text(object.type)};
  if (!answer) co_return check_of(answer.error());
  co_return ObjectCheck{.state = State::kValid};
}

}  // namespace dynamod::controllers::graph
