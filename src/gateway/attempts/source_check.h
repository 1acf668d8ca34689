// Makes one request wait for the present files of a model that follows its source, instead of
// failing or getting outdated weights.
//
// The operator's look is overdue if a folder's model has been quiet, or if the workers were idle.
// The request then waits up to kOverdueWait for a listing, and for the update that it may cause.
#pragma once

#include <optional>

#include "gateway/attempts/dispatcher.h"
#include "gateway/folders/lookup_queue.h"

namespace dynamod::gateway {

class SourceCheck {
 public:
  // The arguments must outlive the object.
  SourceCheck(DispatchServices& services, const Exchange& exchange)
      : services_(services), exchange_(exchange) {}

  // Returns whether the request must wait for an overdue look, which this call starts. If so,
  // look_up() says what it waits for.
  [[nodiscard]] bool delays_attempt();

  // Returns how long the request may pause before delays_attempt() must be called again.
  [[nodiscard]] Duration pause_limit() const;

  // Notes a worker's refusal of files that were overwritten, which then no longer ends the request.
  // Gives a folder's other failures the error that a first request would get.
  void read(Attempt& attempt);

  // Returns whether the request waits for a version that replaces its own.
  [[nodiscard]] bool is_outdated() const;

  // Has the target's directory looked up, if the request depends on that. It does not wait.
  [[nodiscard]] std::optional<LookupResult> look_up();

  void note_new_version();

 private:
  [[nodiscard]] bool is_from_folder() const;
  [[nodiscard]] bool is_followed() const;
  [[nodiscard]] bool is_overdue() const;
  [[nodiscard]] std::optional<LookupResult> ask(Lookup::Purpose purpose) const;

  DispatchServices& services_;
  const Exchange& exchange_;
  bool is_outdated_ = false;
  bool is_compared_ = false;
  std::optional<LookupResult> delay_;  // It is set while the request waits for an overdue look.
  std::optional<SteadyTime> waits_until_;
};

}  // namespace dynamod::gateway
