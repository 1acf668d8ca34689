// The states of a base model's transfer and of each of its files. Pure. An event that has no row
// for the current state changes nothing: an order, for example, may be older than a file's
// progress.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

namespace dynamod::adapter {

template <class State, class Event>
struct TransitionRow {
  std::optional<State> from;  // Without one, the row applies in every state.
  Event event;
  State to;
};

template <class State, class Event, std::size_t Size>
[[nodiscard]] constexpr State follow(const std::array<TransitionRow<State, Event>, Size>& table,
                                     State state, Event event) {
  for (const auto& row : table) {
    if (row.event == event && row.from.value_or(state) == state) return row.to;
  }
  return state;
}

// kClaimed means that this worker is to read the file but has not begun. kReading is a download
// from the source, and kCopying one from a peer.
enum class FileState : std::uint8_t { kMissing, kClaimed, kReading, kCopying, kVerified };
enum class FileEvent : std::uint8_t {
  kAssigned,   // This worker is to read it, from the source or from its volume.
  kWithdrawn,  // The operator or a failing source has taken that back.
  kReadStarted,
  kCopyStarted,
  kMatched,  // All its bytes are there, and have the right SHA-256.
  kLost,     // Its download has failed, or what is there is wrong.
};

[[nodiscard]] constexpr FileState transition(FileState state, FileEvent event) {
  using enum FileState;
  using enum FileEvent;
  constexpr auto kTable = std::to_array<TransitionRow<FileState, FileEvent>>({
      {kMissing, kAssigned, kClaimed},
      {kClaimed, kWithdrawn, kMissing},
      {kClaimed, kReadStarted, kReading},
      {kMissing, kCopyStarted, kCopying},
      {std::nullopt, kMatched, kVerified},
      {std::nullopt, kLost, kMissing},
  });
  return follow(kTable, state, event);
}

enum class TransferPhase : std::uint8_t { kIdle, kWaiting, kVerifying, kRunning, kComplete };
enum class TransferEvent : std::uint8_t {
  kVolumeBusy,  // Another agent is downloading the same files there.
  kCheckStarted,
  kRunStarted,
  kStopped,
  kPublished,
};

[[nodiscard]] constexpr TransferPhase transition(TransferPhase phase, TransferEvent event) {
  using enum TransferPhase;
  using enum TransferEvent;
  constexpr auto kTable = std::to_array<TransitionRow<TransferPhase, TransferEvent>>({
      {kIdle, kVolumeBusy, kWaiting},
      {kIdle, kCheckStarted, kVerifying},
      {kIdle, kRunStarted, kRunning},
      {std::nullopt, kStopped, kIdle},
      {std::nullopt, kPublished, kComplete},
  });
  return follow(kTable, phase, event);
}

}  // namespace dynamod::adapter
