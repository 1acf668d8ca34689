// The table of a resident's transitions.
#include "agent/copies/lifecycle.h"

#include <array>
#include <tuple>

#include <gtest/gtest.h>

namespace dynamod::agent {
namespace {

TEST(Lifecycle, CallsToTheEngineChangeTheState) {
  using enum ResidentState;
  using enum ResidentEvent;
  const std::tuple<ResidentState, ResidentEvent, ResidentState> rows[] = {
      {kLoading, kConfirmed, kLoaded},
      {kLoading, kUnanswered, kUnknown},
      {kLoading, kLeft, kGone},
      {kLoaded, kUnloadBegan, kUnloading},
      {kLoaded, kLeft, kGone},
      {kUnloading, kConfirmed, kLoaded},
      {kUnloading, kUnanswered, kUnknown},
      {kUnloading, kLeft, kGone},
      {kUnknown, kConfirmed, kLoaded},
      {kUnknown, kUnloadBegan, kUnloading},
      {kUnknown, kLeft, kGone},
      {kGone, kConfirmed, kGone}};
  for (const auto& [before, event, after] : rows) {
    EXPECT_EQ(transition({before, Role::kKept}, event), (Lifecycle{after, Role::kKept}));
    const Role spare = event == kUnanswered ? Role::kUnwanted : Role::kDemand;
    EXPECT_EQ(transition({before, Role::kDemand}, event), (Lifecycle{after, spare}));
  }
}

TEST(Lifecycle, OnlyTheOperatorChangesTheRoleOfAKeptResident) {
  using enum Role;
  using Event = ResidentEvent;
  using Roles = std::array<Role, 6>;
  constexpr Roles kBefore{kKept, kDemand, kOutdated, kSuperseded, kReleased, kUnwanted};
  const auto all = [](Role kept, Role spare) {
    return Roles{kept, spare, spare, spare, spare, spare};
  };
  const std::pair<Event, Roles> rows[] = {
      {Event::kStaged, all(kKept, kKept)},
      {Event::kReplaced, all(kSuperseded, kSuperseded)},
      {Event::kAbandoned, all(kUnwanted, kUnwanted)},
      {Event::kReleased, all(kKept, kReleased)},
      {Event::kDemanded, all(kKept, kDemand)},
      {Event::kDismissed, all(kKept, kUnwanted)},
      {Event::kOvertaken, {kKept, kOutdated, kOutdated, kSuperseded, kReleased, kUnwanted}},
      {Event::kOpened, kBefore}};
  for (const auto& [event, after] : rows) {
    for (std::size_t i = 0; i < kBefore.size(); ++i) {
      EXPECT_EQ(transition({ResidentState::kLoaded, kBefore.at(i)}, event),
                (Lifecycle{ResidentState::kLoaded, after.at(i)}));
      EXPECT_EQ(transition({ResidentState::kGone, kBefore.at(i)}, event).role, kBefore.at(i));
    }
  }
}

TEST(Lifecycle, AClosedResidentOpensWhenItIsOpenedOrStaged) {
  using enum ResidentEvent;
  const Lifecycle closed = transition({ResidentState::kLoaded}, kClosed);
  EXPECT_TRUE(transition(closed, kDemanded).is_closed);
  EXPECT_FALSE(transition(closed, kOpened).is_closed);
  EXPECT_FALSE(transition(closed, kStaged).is_closed);
}

}  // namespace
}  // namespace dynamod::agent
