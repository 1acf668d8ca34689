// An agent, or Dynamo's frontend, that answers as a test says and records what it was asked.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "http/handler.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/lora/load_failure.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/holdings.h"
#include "protocol/placement/stage.h"
#include "testing/sim_loop.h"

namespace dynamod::gateway {

inline constexpr Duration kNever = std::chrono::hours(1000);

// Returns its pieces `gap` apart.
class ScriptedBody final : public http::Body {
 public:
  enum class End : std::uint8_t { kClean, kBreak, kHang, kTimeout };

  ScriptedBody(Clock& clock, std::deque<std::string> pieces, Duration gap, End end,
               std::shared_ptr<void> token = nullptr)
      : clock_(clock), pieces_(std::move(pieces)), gap_(gap), end_(end), token_(std::move(token)) {}

  Async<std::optional<std::string>> next() override {
    const Duration wait = pieces_.empty() && end_ == End::kHang ? kNever : gap_;
    if (wait > Duration::zero()) co_await clock_.sleep_for(wait);
    if (pieces_.empty() && end_ == End::kClean) co_return std::nullopt;
    if (pieces_.empty() && end_ == End::kTimeout) co_return fail(Error::Kind::kTimeout, "silence");
    if (pieces_.empty()) co_return fail(Error::Kind::kMayHaveArrived, "connection reset");
    std::string piece = std::move(pieces_.front());
    pieces_.pop_front();
    co_return piece;
  }

 private:
  Clock& clock_;
  std::deque<std::string> pieces_;
  Duration gap_;
  End end_;
  std::shared_ptr<void> token_;
};

struct Reply {
  int status = 200;
  http::Headers headers = {{"x-dynamod-load", "hit"}};
  Duration delay = {};
  std::deque<std::string> pieces = {"{}"};
  Duration gap = {};
  ScriptedBody::End end = ScriptedBody::End::kClean;
  std::vector<placement::Stage> stages = {};  // reported before the delay
};

inline Reply refusal(int status, const std::string& word) {
  return {.status = status,
          .headers = {{"x-dynamod-refusal", word}},
          .pieces = {R"({"error":{"message":"agent says )" + word + "\"}}"}};
}

inline Reply failed_load(const char* reason) {
  Reply reply = refusal(502, "failed");
  reply.headers.add("x-dynamod-reason", reason);
  if (!lora::may_pass(lora::parse_endpoint_reason(reason).value()))
    reply.headers.add("x-should-retry", "false");
  return reply;
}

inline Reply events(std::deque<std::string> pieces, ScriptedBody::End end) {
  return {.headers = {{"content-type", "text/event-stream"}, {"x-dynamod-load", "hit"}},
          .pieces = std::move(pieces),
          .gap = std::chrono::milliseconds(10),
          .end = end};
}

class ScriptedAgent final : public http::Handler {
 public:
  struct Seen {
    std::string target;
    http::Headers headers;
    std::string body;
  };

  explicit ScriptedAgent(Clock& clock) : clock_(clock) {}

  Async<http::Response> handle(http::Request request) override {
    if (request.target == placement::kHoldingsPath) {
      ++streams;
      if (denies_holdings) co_return http::Response{401, usual.headers};
      if (!has_holdings) co_return http::text_response(404, "no such route");
      co_return http::Response{.body = std::make_unique<Holdings>(*this)};
    }
    if (request.target == placement::kEngineMetricsPath) {
      ++scrapes;
      co_return http::text_response(engine_metrics ? 200 : 404,
                                    engine_metrics ? engine_metrics() : "");
    }
    std::shared_ptr<void> token = token_;
    CO_TRY(std::string body, co_await http::read_all(std::move(request.body), SIZE_MAX));
    seen.push_back({request.target, request.headers, std::move(body)});
    Reply reply = replies.empty() ? usual : replies.front();
    if (!replies.empty()) replies.pop_front();
    for (const placement::Stage stage : reply.stages)
      request.responder->inform(placement::stage_report(stage));
    if (reply.delay > Duration::zero()) co_await clock_.sleep_for(reply.delay);
    co_return http::Response{
        reply.status, reply.headers,
        std::make_unique<ScriptedBody>(clock_, std::move(reply.pieces), reply.gap, reply.end,
                                       std::move(token))};
  }

  // Requests whose answer has not been destroyed.
  [[nodiscard]] long open_requests() const { return token_.use_count() - 1; }

  // What its stream reports, ten times a second. A copy is removed by setting its state to kGone.
  placement::HoldingsUpdate state{.epoch = "1",
                                  .is_ready = true,
                                  .slots = {.host = 4, .batch = 2},
                                  .capabilities = {"carry", "ensure"}};
  bool has_holdings = true;
  bool denies_holdings = false;  // with the headers of `usual`
  bool is_silent = false;
  std::string next_line;  // sent instead of the next update
  std::deque<Reply> replies;
  Reply usual;  // when there are no replies left
  std::vector<Seen> seen;
  int streams = 0;
  std::function<std::string()> engine_metrics;
  int scrapes = 0;  // of those

 private:
  class Holdings final : public http::Body {
   public:
    explicit Holdings(ScriptedAgent& agent) : agent_(agent) {}

    Async<std::optional<std::string>> next() override {
      constexpr Duration kGap = std::chrono::milliseconds(100);
      if (sequence_ > 0) co_await agent_.clock_.sleep_for(kGap);
      while (agent_.is_silent) co_await agent_.clock_.sleep_for(kGap);
      if (!agent_.next_line.empty()) co_return std::exchange(agent_.next_line, {});
      placement::HoldingsUpdate update = agent_.state;
      update.is_snapshot = sequence_ == 0;
      update.sequence = ++sequence_;
      co_return placement::encode_update(update);
    }

   private:
    ScriptedAgent& agent_;
    std::uint64_t sequence_ = 0;
  };

  Clock& clock_;
  std::shared_ptr<void> token_ = std::make_shared<int>();
};

}  // namespace dynamod::gateway
