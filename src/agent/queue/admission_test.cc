// The carrier with its queue, in front of an engine that runs a few requests at a time.
#include "agent/queue/admission.h"

#include <list>
#include <memory>
#include <ranges>

#include <fmt/format.h>

#include "agent/carrier/carrier.h"
#include "agent/demand/demand_fixture.h"
#include "base/count_guard.h"
#include "base/with_timeout.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;

// It is also the engine's HTTP server. A request takes half a second, in the order of arrival.
class AdmissionTest : public DemandTest, public http::Transport {
 protected:
  ~AdmissionTest() override {
    loop.await(callers.stop());
    if (admission_) loop.await(admission_->stop());
    loop.await(reader_.stop());
  }

  void open(std::size_t queued_max = placement::kQueuedRequestsMax) {
    const Context context{loop.executor(), loop, loop.rng(), log, metrics};
    admission_.emplace(context, reader_, AdmissionOptions{.queued_max = queued_max});
    carrier_.emplace(Carrier::Services{context, whole->leases(), *this, whole->handler(),
                                       &*admission_, &reader_},
                     CarrierOptions());
  }

  Async<http::Response> send(Url /*peer*/, http::Request request,
                             http::SendOptions /*options*/) override {
    if (request.path().starts_with("/metrics")) {
      ++scrapes_;
      const std::string gauges = fmt::format(
          "vllm:num_requests_running {}.0\nvllm:num_requests_waiting {}.0\n", running_, waiting_);
      if (page_cost_ > 0s) co_await loop.sleep_for(page_cost_);
      co_return http::text_response(200, has_gauges_ ? gauges : "");
    }
    const std::shared_ptr<void> frees_place(nullptr, [this](void* /*nothing*/) {
      ++ended_;
      freed_.notify_all();
    });
    {
      const CountGuard waiting(waiting_);
      const std::size_t turn = ++arrived_;
      while (turn > ended_ + capacity_) co_await freed_.wait();
    }
    const CountGuard running(running_);
    co_await loop.sleep_for(500ms);
    ++finished_;
    if (is_streaming_) co_return http::text_response(200, "data: {}\n\n", "text/event-stream");
    co_return http::json_response(200, "{}");
  }

  [[nodiscard]] Async<http::Response> request_of(const std::string& tenant) {
    const http::Headers headers{{"x-dynamod-model", "tiny"},
                                {"x-dynamod-tenant", tenant},
                                {"x-dynamod-move", std::to_string(++requests_)}};
    return carrier_->handle({"POST", "/v1/completions", headers, http::text_body("{}")});
  }

  [[nodiscard]] Async<http::Response> request_of(const std::string& tenant,
                                                 const std::string& adapter) {
    const CarriedRequest wanted = model(adapter);
    const http::Headers headers{{"x-dynamod-model", adapter},
                                {"x-dynamod-tenant", tenant},
                                {std::string(placement::kUidHeader), wanted.version.uid},
                                {std::string(placement::kSourceHeader), wanted.version.source},
                                {std::string(placement::kRevisionHeader), wanted.version.revision},
                                {std::string(placement::kUriHeader), wanted.uri}};
    return carrier_->handle({"POST", "/v1/completions", headers,
                             http::text_body(encode_json(json::object{{"model", adapter}}))});
  }

  void flood(int count, const std::string& adapter) {
    for (; count > 0; --count) callers.spawn("flood", keep_answer(request_of("loud", adapter)));
  }

  void flood(int count) {
    for (; count > 0; --count) callers.spawn("flood", keep_answer(request_of("loud")));
  }

  enum class Leaving : std::uint8_t { kSilently, kAfterNotice };

  // 100 requests a second, each of which is closed after 2 s.
  void flood_and_leave(Duration time, Leaving leaving) {
    for (const SteadyTime end = loop.now() + time; loop.now() < end; loop.run_for(10ms)) {
      callers.spawn("flood", keep_answer(with_timeout(loop, 2s, "", request_of("loud"))));
      if (leaving == Leaving::kAfterNotice) callers.spawn("notice", announce_move(requests_));
    }
  }

  [[nodiscard]] double counted(const char* name) { return metrics.counter(name, "").value(); }

  engine::MetricsReader reader_{loop.executor(), loop, *this, {}, engines::EngineKind::kVllm};
  Duration page_cost_{};
  std::optional<Admission> admission_;
  std::optional<Carrier> carrier_;
  std::vector<std::pair<int, http::Headers>> answers_;  // of the flood
  bool has_gauges_ = true;
  bool is_streaming_ = false;
  std::size_t capacity_ = 8;
  std::size_t running_ = 0;
  std::size_t waiting_ = 0;
  std::size_t finished_ = 0;
  std::size_t scrapes_ = 0;

 private:
  Async<> keep_answer(Async<http::Response> call) {
    CO_TRY(const http::Response response, co_await std::move(call));
    answers_.emplace_back(response.status, response.headers);
    co_return Result<>();
  }

  Async<> announce_move(std::size_t request) {
    co_await loop.sleep_for(1999ms);
    http::Request notice{"POST", "/v1/moves", {{"x-dynamod-move", std::to_string(request)}}};
    CO_TRY(const http::Response response, co_await carrier_->handle(std::move(notice)));
    EXPECT_EQ(response.status, 200);
    co_return Result<>();
  }

  std::size_t requests_ = 0;
  std::size_t arrived_ = 0;
  std::size_t ended_ = 0;
  Broadcast freed_;
};

TEST_F(AdmissionTest, AQuietTenantPassesAFloodThatKeepsTheEngineFull) {
  open();
  flood(240);
  loop.run_for(2100ms);
  const SteadyTime begun = loop.now();
  EXPECT_EQ(loop.await(request_of("quiet"))->status, 200);
  EXPECT_EQ(loop.now() - begun, 900ms);
  loop.run_for(7001ms);
  EXPECT_EQ(finished_, 160);

  auto page = loop.await(carrier_->handle({.target = "/engine/metrics"}));
  EXPECT_THAT(loop.await(http::read_all(std::move(page->body), SIZE_MAX)).value(),
              ::testing::HasSubstr("waiting 73.0\n"));
  EXPECT_EQ(metrics.gauge("dynamod_agent_queued_requests", "").value(), 71);
}

TEST_F(AdmissionTest, FillsALargeEngineWithinAFewSamplesAndThenLeavesItAlone) {
  capacity_ = 256;
  open();
  flood(256);
  loop.run_for(100ms);
  EXPECT_EQ(running_, 256);
  loop.run_for(10s);
  EXPECT_LE(scrapes_, 5);
}

TEST_F(AdmissionTest, StaysFairWithAPageThatIsReadRarely) {
  page_cost_ = 4s;
  open();
  flood(400);
  loop.run_for(15s);
  const SteadyTime begun = loop.now();
  EXPECT_EQ(loop.await(request_of("quiet"))->status, 200);
  EXPECT_LE(loop.now() - begun, 2s);
  loop.run_for(1ms);
  EXPECT_EQ(running_, 8);
  EXPECT_LE(scrapes_, 3);
}

TEST_F(AdmissionTest, FillsALargeEngineWhileItsPageIsSlow) {
  page_cost_ = 20s;
  capacity_ = 64;
  open();
  flood(600);
  loop.run_for(4250ms);
  EXPECT_EQ(running_, 64);
}

TEST_F(AdmissionTest, WithoutAGaugeEveryRequestGoesToTheEngine) {
  has_gauges_ = false;
  open();
  flood(100);
  loop.run_for(1ms);
  EXPECT_EQ(running_ + waiting_, 100);
}

TEST_F(AdmissionTest, AFullQueueRefusesItsLargestTenant) {
  open(10);
  flood(30);
  loop.run_for(1ms);
  EXPECT_EQ(answers_.size(), 4);
  EXPECT_EQ(loop.await(request_of("quiet"))->status, 200);
  EXPECT_EQ(answers_.at(4).first, 429);
  EXPECT_EQ(answers_.at(4).second.get("x-dynamod-refusal"), "busy");
}

TEST_F(AdmissionTest, ClientsThatGiveUpGetTheEnginesCapacityAndTheExcessGets429) {
  open();
  flood_and_leave(8s, Leaving::kSilently);
  answers_.clear();
  flood_and_leave(5s, Leaving::kSilently);
  const auto with_status = [this](int status) {
    return std::ranges::count(answers_ | std::views::keys, status);
  };
  EXPECT_EQ(with_status(200), 80);
  EXPECT_GT(with_status(429), 200);
  EXPECT_GT(counted("dynamod_agent_reordered_requests_total"), 80);
  EXPECT_GE(counted("dynamod_agent_shed_requests_total"), with_status(429));
  const auto refusal = std::ranges::find(answers_, 429, &std::pair<int, http::Headers>::first);
  EXPECT_TRUE(placement::is_overload_refusal(refusal->second));
  EXPECT_EQ(refusal->second.get("x-dynamod-refusal"), "busy");
  EXPECT_EQ(loop.await(request_of("quiet"))->status, 200);
}

TEST_F(AdmissionTest, AFloodIsAnsweredAlthoughEarlierTrafficHasUsedUpTheReadsOfASlowPage) {
  page_cost_ = 1s;
  open();
  for (int round = 0; round < 40; ++round) {
    flood(4);
    loop.run_for(400ms);
  }
  ASSERT_EQ(scrapes_, 3);
  flood_and_leave(8s, Leaving::kSilently);
  answers_.clear();
  flood_and_leave(10s, Leaving::kSilently);
  EXPECT_EQ(std::ranges::count(answers_ | std::views::keys, 200), 160);
  EXPECT_LE(waiting_, 4);
  EXPECT_EQ(scrapes_, 4);
}

TEST_F(AdmissionTest, RequestsThatMoveToAnotherWorkerAreNoSignOfOverload) {
  open();
  flood_and_leave(10s, Leaving::kAfterNotice);
  EXPECT_EQ(counted("dynamod_agent_reordered_requests_total"), 0);
  EXPECT_EQ(counted("dynamod_agent_shed_requests_total"), 0);
}

TEST_F(AdmissionTest, AStalledEngineSendsItsQueueElsewhereWithoutAFault) {
  capacity_ = 0;
  open();
  flood(100);
  loop.run_for(5s);
  adapters->set_progress({placement::EngineProgress::kStalled});
  loop.run_for(2s);
  EXPECT_EQ(admission_->queued(), 0);
  ASSERT_EQ(answers_.size(), 100 - waiting_);
  const http::Headers& headers = answers_.at(0).second;
  EXPECT_EQ(headers.get("x-dynamod-refusal"), "elsewhere");
  EXPECT_FALSE(headers.find("x-dynamod-fault"));
  EXPECT_GE(std::stoi(headers.get("x-dynamod-queued-ms")), 5000);
}

TEST_F(AdmissionTest, PreemptedRequestsOutlastTheirHoldAndRunOnce) {
  capacity_ = 2;
  open();
  flood(100, "a");
  flood(100, "b");
  loop.run_for(6s);
  const SteadyTime begun = loop.now();
  Result<http::Response> quiet = loop.await(request_of("quiet", "q"));
  EXPECT_EQ(quiet.value().status, 200);
  EXPECT_LT(loop.now() - begun, 3s);
  // The unread answer keeps one slot busy, and the next load is slower than the hold.
  engine.latency = kHoldDefault;
  loop.run_for(3min);
  EXPECT_THAT(answers_, ::testing::Each(::testing::Key(200)));
  EXPECT_EQ(answers_.size(), 200);
  EXPECT_EQ(finished_, 201);
  EXPECT_GT(metrics.counter("dynamod_agent_preempted_requests_total", "").value(), 50);
}

TEST_F(AdmissionTest, AfterAQueueOnlyARequestThatNeverSharedTheEngineMeasuresItsPrefill) {
  placement::WorkMeter& meter = adapters->work().meter();
  const auto begin_prefill = [&] {
    return meter.begin_prefill({}, {}, placement::FirstToken::kVisible, loop.now());
  };
  // The meter takes two late first tokens in a row for a queue.
  for (const auto& prefill : {begin_prefill(), begin_prefill()}) {
    loop.run_for(1s);
    meter.end_prefill(prefill, placement::WorkMeter::End::kFirstToken, loop.now());
  }
  open();
  is_streaming_ = true;
  char letter = 'a';
  // The other requests end 100 ms after a stream has arrived. A hundred make it wait.
  const auto speed_after_stream_beside = [&](int others) {
    std::list<Admission::Ticket> tickets;
    for (; others > 0; --others)
      tickets.emplace_back(*admission_, FairQueue::Request{}, Admission::Ticket::Details{});
    loop.at(loop.now() + 100ms, [&] {
      EXPECT_EQ(admission_->queued() > 0, tickets.size() == 100);
      tickets.clear();
    });
    const json::object body{{"stream", true}, {"prompt", std::string(4096, letter++)}};
    auto answer = loop.await(carrier_->handle({"POST",
                                               "/v1/completions",
                                               {{"x-dynamod-model", "tiny"}},
                                               http::text_body(encode_json(body))}));
    EXPECT_TRUE(loop.await(http::read_all(std::move(answer.value().body), SIZE_MAX)));
    return meter.snapshot(loop.now()).speeds.prefill_bytes_per_second;
  };
  for (const int others : {1, 1, 100, 100}) EXPECT_EQ(speed_after_stream_beside(others), 0);
  speed_after_stream_beside(0);
  EXPECT_EQ(speed_after_stream_beside(0), 8192);
}

}  // namespace
}  // namespace dynamod::agent
