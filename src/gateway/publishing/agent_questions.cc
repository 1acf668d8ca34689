// A worker that does not answer is replaced by another, for as long as a request would be held.
#include "gateway/publishing/agent_questions.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/broadcast.h"
#include "base/count_guard.h"
#include "base/document/json_fields.h"
#include "base/wait_for.h"
#include "base/with_timeout.h"
#include "gateway/publishing/keepers.h"
#include "kinds/model/reasons.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kQuestionPause = std::chrono::milliseconds(250);
// Once one worker has read the files, another that hangs may delay the call by this much.
constexpr Duration kSecondReaderLimit = std::chrono::seconds(4);
constexpr std::size_t kFailedReadersMax = 8;
// A worker that has not confirmed a replacement by the first time no longer delays the trainer. The
// message may still reach it until the second.
constexpr Duration kAnnouncementWait = std::chrono::seconds(3);
constexpr Duration kAnnouncementLimit = std::chrono::minutes(1);

// Returns true if workers are usable but none can publish, so that waiting would not help.
bool lacks_support(const BaseWorkers& base) {
  return base.usable() > 0 && base.keepers(nullptr).empty();
}

ApiError no_worker_answers(const BaseWorkers& base, const std::string& cause) {
  if (!lacks_support(base))
    return call_unavailable(cause.empty() ? "No worker is ready"
                                          : "No worker has answered: " + cause);
  return {501, "publishing_unsupported",
          "No worker can take a published adapter. Start their agents with --versioned-names, or "
          "give a graph of Dynamo's workers the annotation dynamod.dev/versioned-names."};
}

json::object object_of(const Result<Answer>& answer) {
  Result<json::value> body = decode_json(answer ? answer->start : "");
  return body && body->is_object() ? std::move(body->get_object()) : json::object();
}

std::string cause_of(const Result<Answer>& answer) {
  return answer ? fmt::format("an agent has answered {}", answer->response.status)
                : answer.error().message;
}

}  // namespace

struct AgentQuestions::Announcement {
  std::string body;
  std::size_t awaited = 0;
  Broadcast changed;
};

// Without a digest and a reason, the worker itself has failed.
struct AgentQuestions::Reading {
  WorkerPtr worker;
  std::string digest = {};
  LoadFailure failure = {};
};

struct AgentQuestions::Round {
  std::string uri;
  std::string body;
  std::vector<Reading> readings;
  bool has_digest = false;
  Broadcast changed;
};

Task<std::expected<std::string, ApiError>> AgentQuestions::digest(const TrainerCall* call,
                                                                  BasePtr base, SteadyTime end) {
  const Clock& clock = context_.clock;
  SteadyTime hold_end = clock.now() + shared_.options.hold_limit;
  kinds::ModelWait wait;
  std::vector<WorkerPtr> passed_over;
  std::optional<LoadFailure> verdict;  // It stands unless another worker can read the files.
  std::string cause;
  bool is_first = true;
  while (!shared_.is_cutting && clock.now() < std::min(hold_end, end) && !lacks_support(*base)) {
    std::vector<Keeper> keepers = base->keepers(nullptr);
    std::erase_if(keepers, [&](const Keeper& one) {
      return std::ranges::count(passed_over, one.worker) > 0;
    });
    const std::vector<Reading> readings =
        co_await read_on(std::move(keepers), call, end - clock.now());
    if (verdict && readings.empty()) break;
    const Reading all = combine(readings);
    const bool has_failure = !all.failure.reason.empty();
    const bool is_final =
        has_failure && wait.gives_up(all.failure.reason, kPublishingPatience, clock.now());
    if (!all.digest.empty() && (!has_failure || is_final || !blames_caller(all.failure)))
      co_return all.digest;
    if (is_final && !verdict) passed_over.clear();  // The silent ones get another chance.
    if (is_final && (!verdict || blames_caller(all.failure))) verdict = all.failure;
    if (is_final && all.failure.reason == kinds::Reason::kSourceChanged) break;
    for (const Reading& reading : readings) {
      const bool is_silent = reading.digest.empty() && reading.failure.reason.empty();
      if (is_silent) cause = reading.failure.message;
      if (is_silent || is_final) passed_over.push_back(reading.worker);
    }
    if (verdict && passed_over.size() >= kFailedReadersMax) break;
    if (has_failure || base->demand().awaits_waking())
      hold_end = clock.now() + kQuestionPause + shared_.options.hold_limit;
    if (readings.empty()) passed_over.clear();
    if (!is_final) co_await await_worker(base, std::exchange(is_first, false));
  }
  co_return std::unexpected(verdict ? not_published(*call, *verdict)
                                    : no_worker_answers(*base, cause));
}

AgentQuestions::Reading AgentQuestions::combine(const std::vector<Reading>& readings) {
  Reading all{};
  for (const Reading& one : readings) {
    if (!one.failure.reason.empty() && !blames_caller(all.failure)) all.failure = one.failure;
    if (one.digest.empty()) continue;
    if (!all.digest.empty() && all.digest != one.digest)
      return {nullptr,
              "",
              {word_of(kinds::Reason::kSourceChanged),
               "workers see different files there: save to a new directory"}};
    all.digest = one.digest;
  }
  return all;
}

Task<std::vector<AgentQuestions::Reading>> AgentQuestions::read_on(std::vector<Keeper> keepers,
                                                                   const TrainerCall* call,
                                                                   Duration limit) {
  const auto round = std::make_shared<Round>();
  const lora::SourceTerms terms{.digest = call->digest, .within = call->within};
  round->uri = call->uri;
  round->body = encode_json(json::object{{"source", json::object{{"uri", call->uri}}},
                                         {"terms", lora::encode_source_terms(terms)}});
  const auto ask_next = [&] {
    const std::vector<WorkerPtr> workers = likely_keepers(keepers, call->name);
    for (const WorkerPtr& worker : workers) {
      std::erase_if(keepers, [&](const Keeper& one) { return one.worker == worker; });
      tasks_.spawn("read a source", read(round, worker, limit));
    }
    return workers.size();
  };
  const std::size_t wanted = ask_next();
  const auto has_enough = [&] { return round->readings.size() >= wanted; };
  const auto has_result = [&] { return has_enough() || round->has_digest; };
  // The first readers may hang, or the files may be large.
  const bool is_quick =
      co_await wait_for(context_.clock, round->changed, kSecondReaderLimit, has_result);
  if (!is_quick) ask_next();
  while (!has_result()) co_await round->changed.wait();
  (void)co_await wait_for(context_.clock, round->changed, kSecondReaderLimit, has_enough);
  co_return round->readings;
}

Async<> AgentQuestions::read(std::shared_ptr<Round> round, WorkerPtr worker, Duration limit) {
  http::Request request{.method = "POST",
                        .target = std::string(placement::kDigestPath),
                        .headers = {{"Content-Type", "application/json"}},
                        .body = http::text_body(round->body)};
  auto calling = upstream_.call_worker(worker, std::move(request));
  const Result<Answer> answer =
      co_await with_timeout(context_.clock, limit, "reading the files", std::move(calling));
  const json::object body = object_of(answer);
  Reading& reading = round->readings.emplace_back(Reading{.worker = std::move(worker)});
  if (lora::is_content_digest(text_in(body, "digest"))) {
    reading.digest = text_in(body, "digest");
    round->has_digest = true;
  } else if (const kinds::ReasonTraits& reason = kinds::find_reason(text_in(body, "reason"));
             reason.is_failure()) {
    reading.failure = {std::string(reason.word),
                       lora::worker_text(text_in(body, "message"), round->uri)};
  } else {
    reading.failure.message = cause_of(answer);
  }
  round->changed.notify_all();
  co_return Result<>();
}

Task<> AgentQuestions::announce(BasePtr base, placement::Replacement replacement) {
  if (replacement.generation <= 1) co_return;  // A new model has no earlier version.
  const auto announcement = std::make_shared<Announcement>();
  announcement->body = encode_json(json::object{{"uid", replacement.uid},
                                                {"generation", replacement.generation},
                                                {"digest", replacement.digest}});
  for (const Keeper& one : base->keepers(nullptr)) {
    ++announcement->awaited;
    tasks_.spawn("announce a replacement", announce_to(announcement, one.worker));
  }
  const auto is_over = [&] { return announcement->awaited == 0; };
  (void)co_await wait_for(context_.clock, announcement->changed, kAnnouncementWait, is_over);
}

Async<> AgentQuestions::announce_to(std::shared_ptr<Announcement> announcement, WorkerPtr worker) {
  http::Request request{.method = "POST",
                        .target = std::string(placement::kReplacementsPath),
                        .headers = {{"Content-Type", "application/json"}},
                        .body = http::text_body(announcement->body)};
  auto calling = upstream_.call_worker(worker, std::move(request));
  const Result<Answer> answer =
      co_await with_timeout(context_.clock, kAnnouncementLimit, "the agent", std::move(calling));
  if (!answer || answer->response.status != 200) {
    context_.log.warning("A worker may still serve a replaced version to other gateways",
                         {{"pod", worker->pod.name}, {"error", cause_of(answer)}});
  }
  --announcement->awaited;
  announcement->changed.notify_all();
  co_return Result<>();
}

Task<CallResult> AgentQuestions::settings(BasePtr base) {
  const SteadyTime latest = context_.clock.now() + shared_.options.answer_limit;
  SteadyTime end = context_.clock.now() + shared_.options.hold_limit;
  bool is_first = true;
  std::string cause;
  while (!shared_.is_cutting && context_.clock.now() < end && !lacks_support(*base)) {
    if (base->demand().awaits_waking())
      end = std::min(latest, context_.clock.now() + shared_.options.hold_limit);
    // Each pass ranks the workers differently.
    const std::string pass = std::to_string((latest - context_.clock.now()) / kQuestionPause);
    for (const WorkerPtr& worker : likely_keepers(base->keepers(nullptr), pass)) {
      http::Request request{.target = std::string(placement::kEngineSettingsPath)};
      const Result<Answer> answer = co_await upstream_.call_worker(worker, std::move(request));
      if (json::object body = object_of(answer); body.contains("vllm_config")) co_return body;
      cause = cause_of(answer);
    }
    co_await await_worker(base, std::exchange(is_first, false));
  }
  co_return std::unexpected(no_worker_answers(*base, cause));
}

Task<> AgentQuestions::await_worker(BasePtr base, bool is_first) {
  if (base->usable() > 0) co_return co_await context_.clock.sleep_for(kQuestionPause);
  BaseDemand& demand = base->demand();
  if (is_first) ++demand.requests;
  const CountGuard open(demand.in_flight);
  const CountGuard held(demand.held);
  demand.lacked_workers_at = context_.clock.now();
  co_await context_.clock.sleep_for(kQuestionPause);
}

}  // namespace dynamod::gateway
