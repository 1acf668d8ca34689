// Decides from successive listings of one source whether it is the same, changed or gone. Pure: the
// caller passes the time.
//
// An upload writes its files one by one, and a new config with the old weights passes every check.
// So a revision is reported only when its files have stopped changing. Their age is what the store
// states, unless the previous listing contradicts that. Otherwise it is the time for which the
// revision has been seen.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/system/clock.h"
#include "controllers/model/state/source_look.h"
#include "protocol/lora/listing.h"

namespace dynamod::controllers::model {

inline constexpr Duration kSettleTime = std::chrono::seconds(10);
// A config is small, so it arrives long before its weights.
inline constexpr Duration kConfigSettleTime = std::chrono::seconds(60);
// A directory that is missing for less time may only be being replaced.
inline constexpr Duration kGoneAfter = std::chrono::seconds(30);

class SourceWatch {
 public:
  // Requests wait for an overdue look, so what it finds needs no confirmation by later ones.
  enum class Pace : std::uint8_t { kRegular, kOverdue };

  // What the model's status says about this source.
  struct Stored {
    // The operator has read this revision last. It is absent if no version of it is accepted.
    std::optional<std::string> revision = {};
    bool is_gone = false;
  };

  explicit SourceWatch(const Stored& stored) : stored_(stored), is_gone_(stored.is_gone) {}

  // Returns true if the operator has read a revision that has not been listed here. Earlier
  // listings are then out of date, and the source should be listed again.
  [[nodiscard]] bool set_stored(const Stored& stored);

  void see_files(const std::string& revision, const lora::Listing& listing, Pace pace,
                 SteadyTime now);
  void see_nothing(Failure failure, Pace pace, SteadyTime now);
  void see_failure(Failure failure);

  // The caller completes `is_pending`, and sets `period`.
  [[nodiscard]] SourceLook look() const;

  // Returns when to look again, if a change or an absence awaits its confirmation.
  [[nodiscard]] std::optional<SteadyTime> confirm_at(SteadyTime now) const;

 private:
  struct Change {
    std::string revision;
    SteadyTime written_by;  // Its newest file was written no later than this.
    Duration wait;
  };

  [[nodiscard]] Duration settle_time(const lora::Listing& listing) const;
  void keep_failure(Failure failure);

  Stored stored_;
  bool is_gone_;
  std::string revision_;  // These two describe the newest files that have settled.
  std::string weights_;
  std::optional<Change> change_;
  std::optional<Failure> failure_;
  std::optional<SteadyTime> seen_at_;  // The last listing that had files came at this time.
  std::optional<SteadyTime> missing_since_;
};

}  // namespace dynamod::controllers::model
