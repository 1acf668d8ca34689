// The transitions of the agent's record, one row for each sequence of events.
#include "agent/adapter_record.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;

using Events = std::vector<RecordEvent>;

RecordEvent fetched(const std::string& digest) {
  return event::Fetched{event::Content{digest}};
}

RecordEvent failed(Error::Kind kind) {
  return event::Finished{fail(kind, "no")};
}

RecordEvent sees(const std::string& digest, bool at_startup = false) {
  return event::Observed{event::EngineCopy{digest.empty() ? "" : "/cache/" + digest, digest},
                         at_startup};
}

// "Phase held/next presence outcome"
std::string state_after(AdapterRecord record, const Events& events) {
  constexpr const char* kPhases[] = {"Idle",      "Fetching",  "WritingIntent", "UnloadingOld",
                                     "Loading",   "Probing",   "Discarding",    "RollingBack",
                                     "Restoring", "Unloading", "WritingResult"};
  constexpr const char* kPresences[] = {"", " lost", " unconfirmed", " leaving"};
  constexpr const char* kOutcomes[] = {
      "",          " Loaded",    " Replaced",    " AlreadyLoaded", " Restored",
      " Unloaded", " WasAbsent", " FetchFailed", " LoadFailed",    " UnloadFailed"};
  for (const RecordEvent& happened : events)
    record = transition("a", std::move(record), happened, SteadyTime(1h)).record;
  return fmt::format("{} {}/{}{}{}", kPhases[std::to_underlying(record.phase)],
                     record.held.value_or(Version()).digest, record.next.value_or(Version()).digest,
                     kPresences[std::to_underlying(record.presence)],
                     kOutcomes[std::to_underlying(record.change.outcome)]);
}

class AgentRecord : public ::testing::Test {
 protected:
  static void expect_rows(const AdapterRecord& start,
                          const std::vector<std::pair<Events, const char*>>& rows) {
    for (std::size_t i = 0; i < rows.size(); ++i)
      EXPECT_EQ(state_after(start, rows[i].first), rows[i].second) << "row " << i;
  }

  const RecordEvent load = event::LoadRequested{"s3://b/x", false};
  const RecordEvent prove = event::LoadRequested{"s3://b/x", true};
  const RecordEvent unload = event::UnloadRequested{};
  const RecordEvent v1 = fetched("v1");
  const RecordEvent v2 = fetched("v2");
  const RecordEvent ok = event::Finished{};
  const RecordEvent refused = failed(Error::Kind::kInvalid);
  const RecordEvent down = failed(Error::Kind::kUnavailable);
  const RecordEvent silence = failed(Error::Kind::kTimeout);
  const RecordEvent effect = event::Probed{true};
  const RecordEvent no_effect = event::Probed{false};
  const RecordEvent absent = event::Observed{};
  const RecordEvent absent_at_startup = event::Observed{.at_startup = true};
};

TEST_F(AgentRecord, OfANewName) {
  const Refusal problem{lora::EndpointReason::kRankTooHigh, "rank"};
  expect_rows({},
              {{{load}, "Fetching /"},
               {{load, event::Fetched{fail(Error::Kind::kNotFound, "")}, ok}, "Idle / FetchFailed"},
               {{load, event::Fetched{event::Content{"v1", "", problem}}, ok}, "Idle / LoadFailed"},
               {{load, event::Fetched{event::Content{"v1"}, problem}, ok}, "Idle / LoadFailed"},
               {{load, v1}, "WritingIntent /v1"},
               {{load, v1, down, down}, "Idle / LoadFailed"},
               {{load, v1, ok}, "Loading /v1"},
               {{load, v1, ok, ok, ok}, "Idle v1/ Loaded"},
               {{load, v1, ok, ok, down}, "Idle v1/ LoadFailed"},
               {{load, v1, ok, refused, ok}, "Idle / LoadFailed"},
               {{load, v1, ok, silence, ok, absent}, "Idle /v1"},
               {{load, v1, ok, silence, ok, sees("v1"), ok}, "Idle v1/"},
               {{load, v1, ok, silence, ok, sees("")}, "Unloading /v1"},
               {{load, v1, ok, silence, ok, load, v2, ok, refused, ok}, "Idle /v1 LoadFailed"},
               {{prove, v1, ok, ok}, "Probing /v1"},
               {{prove, v1, ok, ok, effect, ok, prove, v1, ok}, "Idle v1/ AlreadyLoaded"},
               {{prove, v1, ok, ok, no_effect, ok, ok}, "Idle / LoadFailed"},
               {{prove, v1, ok, ok, no_effect, ok, ok, prove, v1}, "WritingResult / LoadFailed"},
               {{prove, v1, ok, ok, no_effect, ok, ok, load, v1}, "WritingIntent /v1"},
               {{prove, v1, ok, ok, no_effect, refused, ok}, "Idle v1/ Loaded"},
               {{unload, ok, ok}, "Idle / WasAbsent"},
               {{sees("v9"), ok}, "Idle v9/"}});
}

TEST_F(AgentRecord, OfAServedVersion) {
  expect_rows({.held = Version{.digest = "v1"}},
              {{{sees("v1")}, "Idle v1/"},
               {{sees("")}, "Idle v1/"},
               {{load, v1, ok}, "Idle v1/ AlreadyLoaded"},
               {{prove, v1}, "Probing v1/v1"},
               {{prove, v1, no_effect, ok, ok}, "Idle / LoadFailed"},
               {{load, v2, ok}, "UnloadingOld v1/v2"},
               {{load, v2, ok, ok, ok, ok}, "Idle v2/ Replaced"},
               {{load, v2, ok, refused, ok}, "Idle v1/ LoadFailed"},
               {{load, v2, ok, silence, ok}, "Idle v1/ unconfirmed LoadFailed"},
               {{load, v2, ok, silence, ok, load, v1}, "WritingIntent v1/v1 unconfirmed"},
               {{load, v2, ok, silence, ok, absent}, "Restoring v1/ lost"},
               {{load, v2, ok, ok, refused}, "RollingBack v1/v2 lost"},
               {{load, v2, ok, ok, refused, ok, ok}, "Idle v1/ LoadFailed"},
               {{load, v2, ok, ok, refused, ok, ok, load, v2}, "WritingResult v1/ LoadFailed"},
               {{load, v2, ok, ok, silence, down, ok}, "Idle v1/v2 lost LoadFailed"},
               {{load, v2, ok, ok, silence, refused, ok}, "Idle /v2 LoadFailed"},
               {{unload, ok, ok}, "Idle / Unloaded"},
               {{unload, ok, down}, "Idle / UnloadFailed"},
               {{unload, refused, ok}, "Idle v1/ UnloadFailed"},
               {{unload, silence, ok}, "Idle v1/ leaving UnloadFailed"},
               {{unload, silence, ok, absent, ok}, "Idle /"},
               {{absent, ok, ok}, "Idle v1/ Restored"},
               {{absent, down, ok}, "Idle v1/ lost LoadFailed"},
               {{absent, refused, ok}, "Idle / LoadFailed"},
               {{sees("v9")}, "Restoring v1/ lost"},
               {{sees("v9", true), ok}, "Idle v9/"},
               {{absent_at_startup, ok}, "Idle /"}});
}

TEST_F(AgentRecord, TellsAFullDiskFromAFailingOneAndFromAFullEngine) {
  const auto outcome = [](const Events& events) {
    AdapterRecord record;
    for (const RecordEvent& happened : events)
      record = transition("a", std::move(record), happened, SteadyTime(1h)).record;
    const Refusal& refusal = record.change.refusal;
    return fmt::format("{} {}{}", to_string(refusal.reason), lora::word_of(refusal.cause),
                       record.rejection ? ", remembered" : "");
  };
  const auto failed_by = [](const std::string& message, lora::Cause cause) {
    return event::Finished{std::unexpected(Error{Error::Kind::kInternal, message, {}, cause})};
  };
  const RecordEvent full = failed(Error::Kind::kTooLarge);
  EXPECT_EQ(outcome({load, v1, full}), "CapacityExceeded DiskFull");
  EXPECT_EQ(outcome({load, v1, ok, ok, full}), "CapacityExceeded DiskFull");
  EXPECT_EQ(outcome({load, v1, down}), "VolumeFailed DiskFailed");
  EXPECT_EQ(outcome({load, v1, ok, failed_by("write", lora::Cause::kDiskFailed)}),
            "VolumeFailed DiskFailed");
  EXPECT_EQ(outcome({load, v1, ok, failed_by("write", lora::Cause::kDiskFull)}),
            "CapacityExceeded DiskFull");
  EXPECT_EQ(outcome({load, v1, ok, failed_by("LoRA capacity exceeded", {})}),
            "CapacityExceeded Slots, remembered");
  EXPECT_EQ(outcome({load, v1, ok, full}), "LoadFailed , remembered");
  EXPECT_EQ(outcome({load, v1, ok, failed(Error::Kind::kConflict)}), "LoadFailed ");
}

TEST(EngineRefusal, HasTheReasonThatTheWorkerWouldGiveWithoutAnAgent) {
  using enum lora::EndpointReason;
  const std::pair<const char*, lora::EndpointReason> cases[] = {
      {"LoRAManager not initialized. Set DYN_LORA_ENABLED=true", kLoraDisabled},
      {"SGLang engine does not support LoRA loading", kLoraDisabled},
      {"Request-time LoRA adapters cannot be replaced", kNameConflict},
      {"LoRA initialization failed", kLoadFailed},
  };
  for (const auto& [message, reason] : cases)
    EXPECT_EQ(engine_refusal("a", {Error::Kind::kInternal, message}).reason, reason) << message;
}

TEST_F(AgentRecord, OfAReplacementThatAKillInterrupted) {
  expect_rows({.held = Version{.digest = "v1"}, .next = Version{.digest = "v2"}},
              {{{sees("v1", true), ok}, "Idle v1/"},
               {{sees("v2", true), ok}, "Idle v2/"},
               {{sees("", true)}, "Restoring v1/v2 lost"},
               {{absent_at_startup, ok, ok}, "Idle v1/ Restored"}});
}

}  // namespace
}  // namespace dynamod::agent
