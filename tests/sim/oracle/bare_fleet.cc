// The clients call the schedulers directly, in a loop of their own.
#include "sim/oracle/bare_fleet.h"

#include <deque>

namespace dynamod::sim {

namespace {

class BareEngines final : public JobFleet {
 public:
  BareEngines(testing::SimLoop& loop, const Workload& workload, Duration grace,
              LeftQueue left_queue)
      : loop_(loop), workload_(workload), grace_(grace), left_queue_(left_queue) {
    for (int i = 0; i < workload.workers; ++i) add_worker();
  }

  Task<> ask(std::size_t number, Verdict* verdict) override {
    const Ask wanted = workload_.asks[number];
    const BatchScheduler::Request request{wanted.adapter, wanted.prompt_bytes / kBytesPerToken,
                                          wanted.tokens()};
    verdict->failure.clear();
    for (;;) {
      while (deleted_ == engines_.size()) co_await added_.wait();
      const std::size_t pod = deleted_ + (turn_++ % (engines_.size() - deleted_));
      EngineRun run{"", loop_.now()};
      BatchScheduler::Sequence sequence(engines_[pod], request, run);
      (void)co_await sequence.next();
      verdict->first_output = run.begun;
      if (run.is_complete) break;
      if (run.begun || left_queue_ == LeftQueue::kServed) verdict->failure = "cut";
    }
  }

  void add_worker() override {
    BatchScheduler& engine = engines_.emplace_back(loop_, workload_.slots, workload_.sequences);
    for (const std::string& adapter : workload_.adapters()) engine.declare(adapter);
    added_.notify_all();
  }

  void delete_worker() override {
    BatchScheduler& engine = engines_.at(deleted_++);
    if (left_queue_ == LeftQueue::kRepeated) engine.abort_waiting();
    (void)loop_.at(loop_.now() + grace_, [&engine] { engine.abort_all(); });
  }

  void roll_gateways() override {}

 private:
  testing::SimLoop& loop_;
  const Workload& workload_;
  Duration grace_;
  LeftQueue left_queue_;
  std::deque<BatchScheduler> engines_;  // the deleted ones first
  std::size_t deleted_ = 0;
  std::size_t turn_ = 0;
  Broadcast added_;
};

}  // namespace

JobResult run_on_bare_engines(const Workload& workload, Duration grace, LeftQueue left_queue) {
  testing::SimLoop loop;
  BareEngines engines(loop, workload, grace, left_queue);
  return run_job(loop, workload, engines, std::chrono::days(365));
}

}  // namespace dynamod::sim
