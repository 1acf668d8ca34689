#include "controllers/model/state/source_watch.h"

#include <algorithm>
#include <utility>

namespace dynamod::controllers::model {

namespace {

// It covers the rounding of a store's times, and the duration of a listing.
constexpr Duration kStatedAgeSlack = std::chrono::seconds(3);

}  // namespace

bool SourceWatch::set_stored(const Stored& stored) {
  const bool is_unlisted =
      stored.revision && stored.revision != stored_.revision && *stored.revision != revision_;
  stored_ = stored;
  if (!is_unlisted) return false;
  is_gone_ = false;
  revision_.clear();
  weights_.clear();
  change_.reset();
  failure_.reset();
  missing_since_.reset();
  return true;
}

// Without an earlier listing, weights that are about as new as the newest file count as changed.
Duration SourceWatch::settle_time(const lora::Listing& listing) const {
  const bool has_new_weights =
      !weights_.empty() && !listing.weights.empty()
          ? listing.weights != weights_
          : listing.age && listing.weights_age.value_or(*listing.age) <= *listing.age + kSettleTime;
  return has_new_weights ? kSettleTime : kConfigSettleTime;
}

void SourceWatch::see_files(const std::string& revision, const lora::Listing& listing, Pace pace,
                            SteadyTime now) {
  const std::optional<SteadyTime> previous = std::exchange(seen_at_, now);
  // A first version has no earlier files to be mixed with, and neither has one after a deletion.
  const bool was_gone = std::exchange(is_gone_, false);
  const bool is_first = !stored_.revision || stored_.is_gone || was_gone;
  failure_.reset();
  missing_since_.reset();
  if (!is_first && revision != revision_ && revision != stored_.revision) {
    const bool is_new = !change_ || change_->revision != revision;
    if (is_new) change_ = Change{revision, now, settle_time(listing)};
    // Files that the previous listing lacked cannot be older than it. A store that says so has a
    // wrong clock, or dates a file by the start of its upload.
    const bool is_plausible =
        is_new && listing.age && (!previous || *listing.age <= now - *previous + kStatedAgeSlack);
    const bool is_whole = listing.age && !listing.weights_age;
    if (listing.age && (is_plausible || is_whole || pace == Pace::kOverdue))
      change_->written_by = std::min(change_->written_by, now - *listing.age);
    if (now < change_->written_by + change_->wait) return;
  }
  change_.reset();
  revision_ = revision;
  weights_ = listing.weights;
}

void SourceWatch::see_nothing(Failure failure, Pace pace, SteadyTime now) {
  keep_failure(std::move(failure));
  change_.reset();
  if (!stored_.revision) return;
  if (!missing_since_) missing_since_ = now;
  if (pace == Pace::kOverdue || now - *missing_since_ >= kGoneAfter) is_gone_ = true;
}

void SourceWatch::see_failure(Failure failure) {
  keep_failure(std::move(failure));
  missing_since_.reset();
}

// Messages differ in addresses and request IDs, which are not worth a status write.
void SourceWatch::keep_failure(Failure failure) {
  if (!failure_ || failure_->reason != failure.reason || failure_->cause != failure.cause)
    failure_ = std::move(failure);
}

SourceLook SourceWatch::look() const {
  SourceState state = SourceState::kChanged;
  if (!change_ && revision_ == stored_.revision) state = SourceState::kSame;
  if (!change_ && revision_.empty()) state = SourceState::kUnknown;
  if (failure_) state = SourceState::kUnreachable;
  if (is_gone_) state = SourceState::kGone;
  return {.state = state,
          .revision = revision_,
          .failure = failure_,
          .is_pending = change_ && !failure_};
}

std::optional<SteadyTime> SourceWatch::confirm_at(SteadyTime now) const {
  if (missing_since_ && !is_gone_) return now + kSettleTime;
  if (!change_ || failure_) return std::nullopt;
  // The weights may arrive meanwhile, which shortens the wait.
  return std::min(change_->written_by + change_->wait, now + kSettleTime);
}

}  // namespace dynamod::controllers::model
