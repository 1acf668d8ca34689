// The transitions of an adapter's record, one row for each sequence of events.
#include "controllers/model/workers/adapter_record.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dynamod::controllers::model {
namespace {

using namespace std::chrono_literals;

using Events = std::vector<RecordEvent>;

RecordEvent submit(Operation::Kind kind) {
  return event::Submitted{{.kind = kind, .name = "x", .source = "s1"}};
}

// Lists 1 and earlier began before the call ended; list 2 after it.
RecordEvent returns(worker::Outcome::Kind kind) {
  return event::Returned{{.kind = kind, .reason = lora::EndpointReason::kLoadFailed, .message = ""},
                         1};
}

// Each event comes 3 s after the one before it.
std::string state_after(const Events& events) {
  constexpr const char* kPhases[] = {"Idle", "Unloading", "Draining", "Loading", "Confirming"};
  constexpr const char* kLoads[] = {" load-unobserved", "", " load-in-flight", " load-unanswered"};
  RecordTimes times{.now = SteadyTime(1h), .load_limit = 1h};
  Transition next;
  for (const RecordEvent& happened : events) {
    times.now += 3s;
    next = transition(std::move(next.record), happened, times);
  }
  const AdapterRecord& record = next.record;
  const AdapterView view = view_of(record, times.now, SteadyTime(2h));
  return fmt::format("{}{}{}{}{}{}{}{}{}", kPhases[std::to_underlying(record.phase)],
                     record.queued ? " queued" : "", view.listed ? " listed" : "",
                     view.source ? " from-" + view.source->str() : "", view.failed ? " failed" : "",
                     kLoads[std::to_underlying(view.load.state())],
                     view.unload_may_run ? " unload-may-run" : "",
                     record.vanished ? " vanished" : "", next.repaired ? " repaired" : "");
}

TEST(AdapterRecord, FollowsTheTable) {
  using Outcome = worker::Outcome::Kind;
  const RecordEvent load = submit(Operation::Kind::kLoad);
  const RecordEvent reload = submit(Operation::Kind::kReload);
  const RecordEvent unload = submit(Operation::Kind::kUnload);
  const RecordEvent start = event::Started{7};
  const RecordEvent unloaded = event::Unloaded{};
  const RecordEvent done = returns(Outcome::kDone);
  const RecordEvent refused = returns(Outcome::kFailed);
  const RecordEvent silence = returns(Outcome::kUnknown);
  const RecordEvent there = event::Listed{true, 2};
  const RecordEvent gone = event::Listed{false, 2};
  const RecordEvent cut = event::ContactLost{1};
  const worker::AdapterReport report{
      .name = "x", .uri = "", .source = "s2", .revision = "", .digest = "", .message = ""};

  const std::pair<Events, const char*> rows[] = {
      {{}, "Idle load-unobserved"},
      {{gone}, "Idle load-unobserved"},
      {{there}, "Idle listed"},
      {{load}, "Idle queued load-unobserved"},
      // Loads
      {{load, start}, "Loading load-in-flight"},
      {{load, start, load}, "Loading load-in-flight"},
      {{load, start, unload}, "Loading queued load-in-flight"},
      {{load, start, unload, load}, "Loading load-in-flight"},
      {{load, start, cut}, "Loading load-in-flight"},
      {{load, start, done}, "Confirming from-s1"},
      {{load, start, done, event::Listed{false, 1}}, "Confirming from-s1"},
      {{load, start, done, there}, "Idle listed from-s1"},
      {{load, start, done, gone}, "Idle from-s1 failed"},
      {{load, start, returns(Outcome::kAlreadyThere), there}, "Idle listed"},
      {{load, start, refused, gone}, "Idle failed"},
      {{load, start, silence, gone}, "Idle failed load-unanswered"},
      {{load, start, silence, gone, load, start, done}, "Confirming from-s1"},
      {{load, start, silence, unload, start, done}, "Confirming load-unanswered"},
      // Unloads
      {{there, unload, start, there}, "Unloading listed"},
      {{there, unload, start, there, there}, "Draining listed"},
      {{there, unload, start, there, event::Listed{true, 2, false}}, "Unloading listed"},
      {{there, unload, start, done, gone}, "Idle"},
      {{there, unload, start, done, there}, "Idle listed failed"},
      {{unload, start, returns(Outcome::kAbsent), gone}, "Idle load-unobserved"},
      {{there, unload, start, silence, there}, "Idle listed failed unload-may-run"},
      {{there, unload, start, silence, there, gone}, "Idle failed"},
      {{there, unload, start, cut}, "Idle listed unload-may-run"},
      // Reloads
      {{there, reload, start}, "Unloading listed load-in-flight"},
      {{there, reload, start, there, there, unloaded}, "Loading listed load-in-flight"},
      {{there, reload, start, silence}, "Confirming listed failed unload-may-run"},
      {{there, reload, start, unloaded, silence}, "Confirming listed failed load-unanswered"},
      {{there, reload, start, unloaded, done, there}, "Idle listed from-s1"},
      // Drift, and what the agent reports
      {{load, start, done, there, gone}, "Idle vanished"},
      {{there, gone, load, start, done}, "Confirming from-s1 repaired"},
      {{there, event::Reported{&report}}, "Idle listed from-s2"},
      {{there, reload, start, event::Reported{&report}}, "Unloading listed load-in-flight"}};
  for (std::size_t i = 0; i < std::size(rows); ++i)
    EXPECT_EQ(state_after(rows[i].first), rows[i].second) << "row " << i;
}

TEST(AdapterRecord, IsBlankOnlyIfANewOneWouldSayTheSame) {
  const SteadyTime now(1h);
  AdapterRecord record;
  EXPECT_TRUE(is_blank(record, now, now + 1h));
  record.load = {};
  EXPECT_FALSE(is_blank(record, now, now + 1h)) << "it knows that no earlier load runs";
  EXPECT_TRUE(is_blank(record, now, now));
  record.load = PendingLoad::unanswered(now + 1s);
  EXPECT_FALSE(is_blank(record, now, now));
  EXPECT_TRUE(is_blank(record, now + 1s, now));
}

}  // namespace
}  // namespace dynamod::controllers::model
