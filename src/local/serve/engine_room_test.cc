#include "local/serve/engine_room.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/slot_fixture.h"
#include "adapter/verify/slot_model.h"
#include "kinds/worker/idle_state.h"
#include "local/serve/slot_choice.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::serve {
namespace {

TEST(EngineRoom, HoldsOnlyWhatHasNoHigherRankAndNoOtherModule) {
  const std::tuple<EngineRoom, EngineRoom, bool> rows[] = {
      {{64}, {16}, true},
      {{16}, {16}, true},
      {{16}, {64}, false},
      {{16, {}, true}, {16}, true},
      {{64}, {16, {}, true}, false},
      {{64}, {16, {"q_proj"}}, true},
      {{64, {"q_proj"}}, {16}, false},
      {{64, {"o_proj", "q_proj"}}, {16, {"q_proj"}}, true},
      {{64, {"o_proj"}}, {16, {"q_proj"}}, false}};
  for (const auto& [room, other, holds] : rows) EXPECT_EQ(room.holds(other), holds);
}

TEST(FirstRankLimit, FollowsTheKnownRanksUnlessAdaptersArriveUnattended) {
  const std::tuple<unsigned, bool, unsigned> rows[] = {
      {0, false, 16}, {24, false, 32}, {0, true, 64}, {8, true, 64}, {128, true, 128}};
  for (const auto& [rank, is_unattended, limit] : rows)
    EXPECT_EQ(first_rank_limit(rank, is_unattended), limit);
}

struct RoomRow {
  std::string_view config;
  std::uint64_t gpu_gigabytes;
  unsigned rank_limit;
  std::string_view user_flags;
  Growth growth;
  std::string_view expected;  // Each room has its rank limit and its batch slots.
};

std::string room_text(const SlotChoice& choice) {
  const EngineRoom room = room_of(choice);
  return fmt::format("{}x{}{}{}", room.rank_limit, choice.settings.batch_slots,
                     room.has_vocabulary ? "v" : "",
                     room.modules.empty() ? "" : " without experts");
}

std::string rooms_text(const RoomRow& row) {
  const auto model = adapter::slot_model_of(adapter::parse_base_config(row.config).value());
  const RoomChoice rooms = choose_rooms(
      {.model = model.value_or(engines::SlotModel()),
       .user = engines::parse_slot_settings(row.user_flags, engines::EngineKind::kVllm).value(),
       .rank_limit = row.rank_limit,
       .rank_limit_min = row.rank_limit,
       .targets = {"q_proj"},
       .gpu_bytes = row.gpu_gigabytes * 1'000'000'000},
      engines::SlotRules(engines::EngineKind::kVllm), row.growth);
  std::string text = room_text(rooms.first);
  for (const SlotChoice& larger : rooms.larger) text += ", then " + room_text(larger);
  return text;
}

TEST(ChooseRooms, TheLargerRoomFitsTheGpuAndHoldsTheFirst) {
  using adapter::kLlama8bConfig;
  using adapter::kQwenExpertsConfig;
  constexpr Growth kUser{.raises_rank = true};
  constexpr Growth kUnattended{.raises_rank = true, .is_unattended = true};
  constexpr Growth kVocabulary{.adds_vocabulary = true};
  constexpr Growth kBoth{.raises_rank = true, .adds_vocabulary = true};
  const RoomRow rows[] = {
      {kLlama8bConfig, 24, 16, "", kUnattended, "16x8, then 64x4"},
      {kLlama8bConfig, 24, 32, "", kUser, "32x8, then 64x4"},
      {kLlama8bConfig, 0, 16, "", kUser, "16x8, then 64x8"},
      {kLlama8bConfig, 24, 64, "", kUnattended, "64x4"},
      {kLlama8bConfig, 24, 16, "--max-lora-rank 16", {}, "16x8"},
      {kLlama8bConfig, 24, 16, "--max-lora-rank 16", kVocabulary, "16x8, then 16x8v"},
      {kLlama8bConfig, 24, 16, "", kBoth, "16x8, then 64x4, then 16x8v, then 64x4v"},
      {kLlama8bConfig, 24, 16, "--enable-lora-embedding-modules", kBoth, "16x8v, then 64x4v"},
      {kLlama8bConfig, 24, 16, "--max-loras 8", kUnattended, "16x8, then 32x8"},
      {kLlama8bConfig, 24, 16, "--max-loras 16", kUnattended, "16x16"},
      {kQwenExpertsConfig, 85, 16, "", kUser, "16x8 without experts, then 64x8 without experts"},
      {kQwenExpertsConfig, 141, 16, "", kUser, "16x8"},
      {kQwenExpertsConfig, 141, 16, "", kUnattended, "64x8 without experts"}};
  for (const RoomRow& row : rows) EXPECT_EQ(rooms_text(row), row.expected);
}

TEST(NextRoom, AddsWhatIsRequestedAndNothingElse) {
  using Requests = std::vector<adapter::RoomRequest>;
  std::vector<SlotChoice> larger =
      choose_rooms({.rank_limit = 16}, {.raises_rank = true, .adds_vocabulary = true}).larger;
  const auto next = [&larger](const EngineRoom& room, const Requests& requests) {
    const SlotChoice* choice = next_room(room, larger, requests);
    return choice == nullptr ? "none" : room_text(*choice);
  };
  const std::tuple<EngineRoom, Requests, std::string_view> rows[] = {
      {{16}, {}, "none"},
      {{16}, {{"a", 16}}, "none"},
      {{16}, {{"a", 17}}, "64x0"},
      {{16}, {{"a", 0, true}}, "16x0v"},
      {{16}, {{"a", 32, true}}, "64x0v"},
      {{16}, {{"a", 32}, {"b", 0, true}}, "64x0v"},
      {{64}, {{"a", 32}}, "none"},
      {{64}, {{"a", 32}, {"b", 0, true}}, "64x0v"},
      {{16, {}, true}, {{"b", 0, true}}, "none"},
      {{16, {}, true}, {{"a", 32}}, "64x0v"},
      {{64, {}, true}, {{"a", 32}, {"b", 0, true}}, "none"}};
  for (const auto& [room, requests, expected] : rows) EXPECT_EQ(next(room, requests), expected);
  EXPECT_EQ(room_offer({16}, larger), (RoomOffer{64, true}));
  EXPECT_EQ(room_offer({64}, larger), (RoomOffer{0, true}));
  EXPECT_EQ(room_offer({16, {}, true}, larger), (RoomOffer{64, false}));
  EXPECT_EQ(room_offer({64, {}, true}, larger), RoomOffer());

  // If both do not fit at once, the rank comes first, and the other is no longer offered.
  larger.pop_back();
  EXPECT_EQ(next({16}, {{"a", 32, true}}), "64x0");
  EXPECT_EQ(room_offer({64}, larger), RoomOffer());
}

TEST(NextRaisePhase, EndsOnlyWithWhatTheNewWorkersHaveDone) {
  using enum RaisePhase;
  using State = kinds::IdleState;
  const std::tuple<RaisePhase, State, RaisePhase> rows[] = {
      {kOrdered, State::kAwake, kOrdered},      {kOrdered, State::kIdle, kOrdered},
      {kOrdered, State::kWaking, kOrdered},     {kOrdered, State::kStarting, kStarting},
      {kOrdered, State::kWakeFailed, kFailed},  {kStarting, State::kStarting, kStarting},
      {kStarting, State::kAwake, kServing},     {kStarting, State::kIdle, kServing},
      {kStarting, State::kWakeFailed, kFailed}, {kServing, State::kWakeFailed, kServing},
      {kFailed, State::kStarting, kFailed}};
  for (const auto& [phase, workers, next] : rows) EXPECT_EQ(next_raise_phase(phase, workers), next);
}

}  // namespace
}  // namespace dynamod::serve
