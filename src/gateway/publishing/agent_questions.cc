// A worker that does not answer is replaced by another, for as long as a request would be held.
#include "gateway/publishing/agent_questions.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/broadcast.h"
#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "gateway/publishing/keepers.h"
#include "kinds/model/reasons.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kQuestionPause = std::chrono::milliseconds(250);

// With usable workers and none that can publish, waiting would not help.
bool lacks_support(const BaseWorkers& base) {
  return base.usable() > 0 && base.keepers(nullptr).empty();
}

ApiError no_worker_answers(const BaseWorkers& base, const std::string& cause) {
  if (!lacks_support(base))
    return call_unavailable(cause.empty() ? "No worker is ready"
                                          : "No worker has answered: " + cause);
  return {501, "publishing_unsupported",
          "No worker can take a published adapter. Upgrade their agents, and give a graph of "
          "Dynamo's workers the annotation dynamod.dev/versioned-names."};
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
  Broadcast changed;
};

Task<std::expected<std::string, ApiError>> AgentQuestions::digest(const TrainerCall* call,
                                                                  BasePtr base, SteadyTime end) {
  Clock& clock = context_.clock;
  SteadyTime hold_end = clock.now() + shared_.options.hold_limit;
  Tolerance tolerance;
  std::vector<WorkerPtr> silent;
  std::string cause;
  while (!shared_.is_cutting && clock.now() < std::min(hold_end, end) && !lacks_support(*base)) {
    std::vector<Keeper> keepers = base->keepers(nullptr);
    std::erase_if(keepers,
                  [&](const Keeper& one) { return std::ranges::count(silent, one.worker) > 0; });
    const std::vector<Reading> readings =
        co_await read_on(likely_keepers(keepers, call->name), call, end - clock.now());
    std::string digest;
    std::optional<LoadFailure> failure;
    for (const Reading& reading : readings) {
      if (!reading.failure.reason.empty()) {
        failure = reading.failure;
      } else if (reading.digest.empty()) {
        silent.push_back(reading.worker);
        cause = reading.failure.message;
      } else if (!digest.empty() && digest != reading.digest) {
        failure = {"SourceChanged", "workers see different files there: save to a new directory"};
      } else {
        digest = reading.digest;
      }
    }
    if (!failure && !digest.empty()) co_return digest;
    if (failure) {
      if (tolerance.is_used_up(failure->reason, clock.now()))
        co_return std::unexpected(not_published(*call, *failure));
      hold_end = clock.now() + kQuestionPause + shared_.options.hold_limit;
    }
    if (readings.empty()) silent.clear();
    co_await clock.sleep_for(kQuestionPause);
  }
  co_return std::unexpected(no_worker_answers(*base, cause));
}

Task<std::vector<AgentQuestions::Reading>> AgentQuestions::read_on(std::vector<WorkerPtr> workers,
                                                                   const TrainerCall* call,
                                                                   Duration limit) {
  const auto round = std::make_shared<Round>();
  const lora::SourceTerms terms{.digest = call->digest, .within = call->within};
  round->uri = call->uri;
  round->body = encode_json(json::object{{"source", json::object{{"uri", call->uri}}},
                                         {"terms", lora::encode_source_terms(terms)}});
  for (const WorkerPtr& worker : workers) tasks_.spawn("read a source", read(round, worker, limit));
  while (round->readings.size() < workers.size()) co_await round->changed.wait();
  co_return std::move(round->readings);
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
  } else if (const kinds::Reason& reason = kinds::find_reason(text_in(body, "reason"));
             reason.is_failure()) {
    reading.failure = {std::string(reason.word),
                       lora::worker_text(text_in(body, "message"), round->uri)};
  } else {
    reading.failure.message = cause_of(answer);
  }
  round->changed.notify_all();
  co_return Result<>();
}

Task<CallResult> AgentQuestions::settings(BasePtr base) {
  const SteadyTime end = context_.clock.now() + shared_.options.hold_limit;
  std::string cause;
  while (!shared_.is_cutting && context_.clock.now() < end && !lacks_support(*base)) {
    for (const WorkerPtr& worker : likely_keepers(base->keepers(nullptr), "")) {
      http::Request request{.target = std::string(placement::kEngineSettingsPath)};
      const Result<Answer> answer = co_await upstream_.call_worker(worker, std::move(request));
      if (json::object body = object_of(answer); body.contains("vllm_config")) co_return body;
      cause = cause_of(answer);
    }
    co_await context_.clock.sleep_for(kQuestionPause);
  }
  co_return std::unexpected(no_worker_answers(*base, cause));
}

}  // namespace dynamod::gateway
