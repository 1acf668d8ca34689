// Makes one request wait for the present files of a model whose source may change, instead of
// failing or getting outdated weights. A folder's client cannot edit the model, and no interval
// runs while the workers are idle.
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

  // Returns whether the request has woken the workers for a folder's model, and must not be sent
  // before look_up() has compared the directory with the accepted version.
  [[nodiscard]] bool delays_attempt() const;

  // Notes a worker's refusal of files that were overwritten, which then no longer ends the request.
  // Gives a folder's other failures the error that a first request would get.
  void read(Attempt& attempt);

  // Returns whether the request waits for a version that replaces its own.
  [[nodiscard]] bool is_outdated() const { return is_outdated_; }

  // Has the target's directory looked up, if the request depends on that. It does not wait.
  [[nodiscard]] std::optional<LookupResult> look_up();

  void note_new_version();

 private:
  [[nodiscard]] bool is_from_folder() const;

  DispatchServices& services_;
  const Exchange& exchange_;
  bool is_outdated_ = false;
  bool is_compared_ = false;
  std::optional<SteadyTime> comparing_since_;
};

}  // namespace dynamod::gateway
