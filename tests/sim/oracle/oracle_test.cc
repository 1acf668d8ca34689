// Work of real size is never worse with dynamod than on the bare engines: random jobs, and a fixed
// one for each kind of job that once was. Those named Quick are part of `make test`.
#include <fmt/format.h>

#include "sim/oracle/dynamod_fleet.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using enum PlannedEvent::Kind;

// `count` requests like `ask`, for each of the adapters in turn.
std::vector<Ask> spread(std::size_t count, std::size_t adapters, const Ask& ask) {
  std::vector<Ask> asks(count, ask);
  for (std::size_t i = 0; i < count; ++i) asks[i].adapter = fmt::format("m{}", i % adapters);
  return asks;
}

Workload many_adapters() {
  return {.summary = "an evaluation", .workers = 3, .asks = spread(300, 300, {.answer = 6s})};
}

Workload many_adapters_on_one_worker() {
  return {.summary = "an evaluation", .asks = spread(1200, 300, {.answer = 6s})};
}

Workload more_customers_than_host_slots() {
  return {.summary = "one answer for each", .asks = spread(48, 48, {.answer = 20s})};
}

Workload scale_out_under_a_backlog() {
  return {.summary = "scale out by 2",
          .sequences = 8,
          .asks = spread(240, 1, {.answer = 2s}),
          .events = {{5s, kAddWorker}, {5s, kAddWorker}}};
}

// One thread of a gateway holds only half as many.
Workload scale_from_zero_under_a_backlog() {
  return {.summary = "scale from zero to 3",
          .workers = 0,
          .gateways = 2,
          .sequences = 64,
          .asks = spread(2000, 4, {.answer = 3s}),
          .events = {{10s, kAddWorker}, {15s, kAddWorker}, {15s, kAddWorker}}};
}

// Each answer is shorter than two minutes, but the queue is longer.
Workload queue_of_a_terminating_worker() {
  Workload workload{.summary = "a roll of the worker",
                    .sequences = 4,
                    .asks = spread(12, 1, {.answer = 100s, .is_streamed = true}),
                    .promises_all = true};
  workload.roll_workers(40s, 0s);
  return workload;
}

Workload long_streams() {
  Workload workload{.workers = 2, .promises_all = true};
  for (const Duration answer : {30s, 90s, 140s, 600s, 1500s})
    std::ranges::copy(spread(2, 2, {.answer = answer, .is_streamed = true}),
                      std::back_inserter(workload.asks));
  return workload;
}

Workload long_streams_and_new_workers() {
  Workload workload = long_streams();
  workload.summary = "a roll of the workers";
  workload.roll_workers(5s, 20s);
  return workload;
}

Workload long_streams_and_a_new_gateway() {
  Workload workload = long_streams();
  workload.summary = "a roll of the gateway";
  workload.events = {{5s, kRollGateways}};
  return workload;
}

Workload documents(std::size_t count, int gateways) {
  return {.summary = "documents",
          .gateways = gateways,
          .sequences = 64,
          .asks = spread(count, 1, {.answer = 2s, .prompt_bytes = 100'000})};
}

Workload hundreds_of_documents() {
  return documents(800, 1);
}

// They fit into the --body-memory of two gateways.
Workload thousands_of_documents() {
  Workload workload = documents(3000, 2);
  workload.workers = 2;
  return workload;
}

Workload more_documents_than_memory() {
  Workload workload = documents(3000, 1);
  workload.workers = 4;
  return workload;
}

// Each batch slot has a long answer and short chats, and two more adapters wait for a slot.
Workload chats_beside_long_answers() {
  Workload workload{.summary = "chats",
                    .asks = spread(8, 8, {.answer = 100s, .is_streamed = true})};
  for (const char* adapter : {"late-0", "late-1"})
    workload.asks.push_back({.adapter = adapter, .is_streamed = true, .at = 3s});
  Duration at = 3s;
  for (Ask& chat : spread(360, 8, {.is_streamed = true})) {
    chat.at = at += 250ms;
    workload.asks.push_back(chat);
  }
  return workload;
}

template <Workload (*kMake)()>
class FixedJob : public OracleTest {
 protected:
  FixedJob() : OracleTest(kMake()) {}
};

// The seed decides only the order of simultaneous steps, so one is enough.
#define DYNAMOD_FIXED_JOB(group, name, make)       \
  using name##Job = FixedJob<make>;                \
  TEST_P(name##Job, IsNoWorseThanTheBareEngines) { \
    compare();                                     \
  }                                                \
  INSTANTIATE_TEST_SUITE_P(group, name##Job, ::testing::Values(sim_seeds().front()), seed_name)

DYNAMOD_FIXED_JOB(Quick, ManyAdapters, many_adapters);
DYNAMOD_FIXED_JOB(Fixed, ManyAdaptersOnOneWorker, many_adapters_on_one_worker);
DYNAMOD_FIXED_JOB(Quick, MoreCustomersThanHostSlots, more_customers_than_host_slots);
DYNAMOD_FIXED_JOB(Quick, ScaleOutUnderABacklog, scale_out_under_a_backlog);
DYNAMOD_FIXED_JOB(Fixed, ScaleFromZeroUnderABacklog, scale_from_zero_under_a_backlog);
DYNAMOD_FIXED_JOB(Quick, QueueOfATerminatingWorker, queue_of_a_terminating_worker);
DYNAMOD_FIXED_JOB(Quick, LongStreamsAndNewWorkers, long_streams_and_new_workers);
DYNAMOD_FIXED_JOB(Quick, LongStreamsAndANewGateway, long_streams_and_a_new_gateway);
DYNAMOD_FIXED_JOB(Quick, HundredsOfDocuments, hundreds_of_documents);
DYNAMOD_FIXED_JOB(Fixed, ThousandsOfDocuments, thousands_of_documents);
DYNAMOD_FIXED_JOB(Fixed, MoreDocumentsThanMemory, more_documents_than_memory);
DYNAMOD_FIXED_JOB(Quick, ChatsBesideLongAnswers, chats_beside_long_answers);

class RandomJob : public OracleTest {
 protected:
  RandomJob() : OracleTest(random_workload(GetParam())) {}
};

TEST_P(RandomJob, IsNoWorseThanTheBareEngines) {
  compare();
}

DYNAMOD_SIM_WORKLOAD(RandomJob);
INSTANTIATE_TEST_SUITE_P(Quick, RandomJob, ::testing::Values(3, 4, 9, 12), seed_name);

}  // namespace
}  // namespace dynamod::sim
