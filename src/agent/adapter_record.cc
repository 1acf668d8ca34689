#include "agent/adapter_record.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/source.h"
#include "agent/engine/keyed_transport.h"
#include "base/text/hash.h"
#include "protocol/lora/source_uri.h"
#include "protocol/worker/meaning_table.h"

namespace dynamod::agent {

namespace {

using Reason = lora::EndpointReason;

constexpr Duration kRejectedFor = std::chrono::minutes(10);  // the engine may have had a bad moment

bool may_arrive(const Refusal& refusal) {
  return refusal.reason == Reason::kUnreachable || refusal.reason == Reason::kTimeout;
}

// These failures say nothing about the adapter: the key is wrong, a follower has failed, or running
// requests have kept the call from reaching the engine.
bool is_of_circumstances(const Error& error) {
  return engine::is_denied(error) || error.kind == Error::Kind::kPeerFailed ||
         error.kind == Error::Kind::kConflict;
}

bool may_work_later(const Error& error) {
  return adapter::is_worth_a_try(error) || is_of_circumstances(error);
}

std::string hash_of_terms(const lora::SourceTerms& terms) {
  if (terms == lora::SourceTerms()) return "";
  return sha256_hex(encode_json(lora::encode_source_terms(terms)));
}

bool is_copy_of(const event::EngineCopy& copy, const Version& version) {
  return version.digest.empty() ? version.folder == copy.folder : version.digest == copy.digest;
}

// Which version the engine has; nothing if it may be one of two.
std::optional<Version> identify(const AdapterRecord& record, const event::EngineCopy& copy) {
  if (copy.folder.empty())
    return record.next ? std::nullopt : std::optional(record.held.value_or(Version()));
  for (const std::optional<Version>* candidate : {&record.held, &record.next}) {
    if (*candidate && is_copy_of(copy, **candidate)) return *candidate;
  }
  return copy.digest.empty() ? Version{.folder = copy.folder} : Version{.digest = copy.digest};
}

bool is_of_disk(lora::Cause cause) {
  return cause == lora::Cause::kDiskFull || cause == lora::Cause::kDiskFailed;
}

// Reports a failed write of the agent's own files with the same reasons as one of the cache.
Refusal disk_refusal(const Error& error, std::string message) {
  if (adapter::source_cause(error) == lora::Cause::kDiskFull)
    return {Reason::kCapacityExceeded, std::move(message), lora::Cause::kDiskFull};
  return {Reason::kVolumeFailed, std::move(message), lora::Cause::kDiskFailed};
}

class Machine {
 public:
  Machine(const std::string& name, Transition& result, SteadyTime now)
      : name_(name), result_(result), record_(result.record), change_(record_.change), now_(now) {}

  void on(const event::LoadRequested& request) {
    DYN_ASSERT(record_.phase == Phase::kIdle);
    change_ = {.uri = lora::source_text(request.uri),
               .source = sha256_hex(request.uri),
               .probe = request.probe,
               .placement = request.placement,
               .replacement = request.replacement,
               .terms = hash_of_terms(request.terms),
               .integrity = lora::integrity_hash(request.terms),
               .pinned_digest = request.terms.digest};
    record_.failure.reset();
    record_.phase = Phase::kFetching;
  }

  void on(const event::UnloadRequested& /*request*/) {
    DYN_ASSERT(record_.phase == Phase::kIdle);
    begin_unload();
  }

  void on(const event::Fetched& fetched) {
    DYN_ASSERT(record_.phase == Phase::kFetching);
    if (fetched.name_conflict) return fail_load(*fetched.name_conflict);
    if (!fetched.content) return on_fetch_error(fetched.content.error());
    const event::Content& content = *fetched.content;
    Version version{change_.uri, change_.source, content.digest, content.revision};
    version.notes = content.notes;
    version.summary = content.summary;
    version.terms = change_.terms;
    version.integrity = change_.integrity;
    place(version);
    if (!content.breaks_terms && is_served() && record_.held->digest == content.digest)
      return keep(std::move(version));
    if (content.problem) {
      return fail_load({content.problem->reason, fmt::format("Failed to add LoRA '{}': {}", name_,
                                                             content.problem->message)});
    }
    if (is_rejected(content.digest)) return fail_load(record_.rejection->refusal);
    change_.earlier_next = std::exchange(record_.next, std::move(version));
    record_.phase = Phase::kWritingIntent;
  }

  void on(const event::Probed& probed) {
    DYN_ASSERT(record_.phase == Phase::kProbing);
    if (!probed.has_effect) {
      set_proof(Proof::kUnavailable, "not proven: " + probed.has_effect.error().message);
    } else if (*probed.has_effect) {
      set_proof(Proof::kProven, "proven: the engine answers differently with it");
    } else {
      set_proof(Proof::kNoEffect,
                fmt::format("LoRA '{}' has no effect: the engine answers the same with and without "
                            "it; train it further, or take another checkpoint",
                            name_));
      record_.phase = Phase::kDiscarding;
      return;
    }
    accept_next();
  }

  void on(const event::Finished& finished) {
    const Result<>& result = finished.result;
    switch (record_.phase) {
      case Phase::kWritingIntent:
        return after_intent(result);
      case Phase::kUnloadingOld:
        return after_unloading_old(result);
      case Phase::kLoading:
        return after_loading(result);
      case Phase::kDiscarding:
        return after_discarding(result);
      case Phase::kRollingBack:
        return after_rolling_back(result);
      case Phase::kRestoring:
        return after_restoring(result);
      case Phase::kUnloading:
        return after_unloading(result);
      case Phase::kWritingResult:
        return after_result(result);
      case Phase::kIdle:
      case Phase::kFetching:
      case Phase::kProbing:
        DYN_ASSERT(false && "this phase has another event");
    }
  }

  // Reconciles the record with the engine's list. They can differ because either process has
  // restarted, or because an unanswered call took effect late.
  void on(const event::Observed& observed) {
    DYN_ASSERT(record_.phase == Phase::kIdle);
    const std::optional<Version> version =
        observed.copy ? identify(record_, *observed.copy) : std::nullopt;
    const bool is_held = version && version == record_.held;
    if (is_held && !record_.next && record_.presence == Presence::kServed) return;
    if (is_held && record_.presence == Presence::kLeaving) return;
    change_ = {};
    if (is_held || (version && (observed.at_startup || !is_wanted_back(false))))
      return adopt(*version);
    if (is_wanted_back(observed.at_startup)) {
      change_.uri = record_.held->uri;
      record_.presence = Presence::kLost;
      record_.phase = Phase::kRestoring;
    } else if (observed.copy) {
      begin_unload();
    } else if (record_.held || (record_.next && now_ >= record_.next_until)) {
      forget();
      finish(Outcome::kNone);
    }
  }

 private:
  [[nodiscard]] bool is_served() const {
    return record_.held && record_.presence == Presence::kServed;
  }

  // Whether the held version goes back into an engine that lacks it. After a restart of the agent,
  // only an interrupted change is undone; the operator decides about the rest.
  [[nodiscard]] bool is_wanted_back(bool at_startup) const {
    if (!record_.held || record_.presence == Presence::kLeaving) return false;
    if (record_.next || record_.presence != Presence::kServed) return true;
    return !at_startup && !record_.held->digest.empty();
  }

  [[nodiscard]] bool is_rejected(const std::string& digest) const {
    const auto& rejection = record_.rejection;
    if (!rejection || rejection->digest != digest || now_ >= rejection->until) return false;
    return rejection->refusal.reason == Reason::kNoEffect ? change_.probe
                                                          : record_.held.has_value();
  }

  void retain(const std::optional<Version>& version, Duration at_least = {}) {
    if (version) result_.retained.push_back({version->digest, at_least});
  }

  void set_proof(Proof proof, std::string message) {
    record_.next->proof = proof;
    record_.next->proof_message = std::move(message);
  }

  void finish(Outcome outcome) {
    change_.outcome = outcome;
    change_.earlier_next.reset();
    record_.phase = Phase::kWritingResult;
  }

  void fail_load(Refusal refusal, Outcome outcome = Outcome::kLoadFailed) {
    record_.failure = {change_.uri, refusal.message};
    change_.refusal = std::move(refusal);
    finish(outcome);
  }

  void hold(Version version) {
    retain(record_.held);
    retain(record_.next);
    record_.held = std::move(version);
    record_.next.reset();
    record_.presence = Presence::kServed;
  }

  void adopt(Version version) {
    if (record_.presence == Presence::kLost || !record_.held) record_.failure.reset();
    hold(std::move(version));
    finish(Outcome::kNone);
  }

  void drop_held() {
    retain(std::exchange(record_.held, std::nullopt));
    record_.presence = Presence::kServed;
  }

  void forget() {
    drop_held();
    retain(std::exchange(record_.next, std::nullopt));
  }

  void begin_unload() {
    change_ = {};
    record_.failure.reset();
    record_.rejection.reset();
    record_.phase = Phase::kUnloading;
  }

  // Whether the load asks for the held version, as far as that is known without its source.
  [[nodiscard]] bool asks_for_held() const {
    const Placement& wanted = change_.placement;
    const std::optional<Version>& held = record_.held;
    return held && held->source == change_.source && held->terms == change_.terms &&
           (wanted.uid.empty() || held->uid.empty() || wanted.uid == held->uid) &&
           (wanted.revision.empty() || wanted.revision == held->revision);
  }

  // A caller that sends no UID, such as curl, leaves the model's copy what it is.
  void place(Version& version) const {
    const bool inherits = change_.placement.uid.empty() && asks_for_held();
    version.moves = inherits ? record_.held->moves : change_.placement.moves;
    version.uid = inherits ? record_.held->uid : change_.placement.uid;
  }

  // An adapter stays when its source cannot be read, but bad new content at the source is reported.
  void on_fetch_error(const Error& error) {
    const Reason reason = adapter::source_reason(error);
    Refusal refusal{reason, "Failed to download LoRA: Download failed: " + error.message,
                    adapter::source_cause(error)};
    if (error.kind == Error::Kind::kCancelled) {  // no failure of the adapter, so it is not listed
      change_.refusal = {Reason::kLoadFailed,
                         fmt::format("Failed to add LoRA '{}': {}", name_, error.message)};
      return finish(Outcome::kLoadFailed);
    }
    if (!is_served() || !asks_for_held() || reason == Reason::kInvalidAdapter)
      return fail_load(std::move(refusal), Outcome::kFetchFailed);
    place(*record_.held);
    change_.refusal = std::move(refusal);
    finish(Outcome::kAlreadyLoaded);
  }

  // The engine has this content, perhaps from another source.
  void keep(Version version) {
    version.proof = record_.held->proof;
    version.proof_message = record_.held->proof_message;
    record_.held = version;
    if (!change_.probe || version.proof == Proof::kProven) return finish(Outcome::kAlreadyLoaded);
    change_.is_recheck = true;
    record_.next = std::move(version);
    record_.phase = Phase::kProbing;
  }

  // Fails the load before the new version has been sent to the engine.
  void abandon_next(Refusal refusal) {
    record_.next = change_.earlier_next;
    fail_load(std::move(refusal));
  }

  void after_intent(const Result<>& written) {
    if (!written) return abandon_next(disk_refusal(written.error(), written.error().message));
    const bool has_old = record_.held && record_.presence != Presence::kLost;
    const bool unloads_first = has_old && change_.replacement == Replacement::kInPlace;
    record_.phase = unloads_first ? Phase::kUnloadingOld : Phase::kLoading;
  }

  void after_unloading_old(const Result<>& unloaded) {
    if (unloaded) {
      record_.phase = Phase::kLoading;
      return;
    }
    if (is_unanswered(unloaded.error()) && is_served()) record_.presence = Presence::kUnconfirmed;
    abandon_next(engine_refusal(name_, unloaded.error()));
  }

  void after_loading(const Result<>& loaded) {
    if (!loaded) return refuse_next_after(loaded.error());
    change_.earlier_next.reset();  // this load took its place
    if (!change_.probe) return accept_next();
    record_.phase = Phase::kProbing;
  }

  void accept_next() {
    Outcome outcome = record_.held ? Outcome::kReplaced : Outcome::kLoaded;
    if (change_.is_recheck) outcome = Outcome::kAlreadyLoaded;
    hold(*std::exchange(record_.next, std::nullopt));
    record_.rejection.reset();
    finish(outcome);
  }

  // If the engine refuses to unload the ineffective version, the record must show it as served. Its
  // proof message still says that it has no effect.
  void after_discarding(const Result<>& unloaded) {
    if (!unloaded && !is_unanswered(unloaded.error())) return accept_next();
    if (change_.is_recheck) drop_held();
    if (!unloaded) return refuse_next_after(unloaded.error());
    retain(record_.next);
    refuse_next({Reason::kNoEffect, record_.next->proof_message}, /*blames_content=*/true);
  }

  void refuse_next_after(const Error& error) {
    refuse_next(engine_refusal(name_, error),
                !is_of_circumstances(error) && !is_of_disk(error.cause));
  }

  // Fails a load that was sent to the engine, and rolls back to the held version if there is one.
  // An unanswered load may still take effect, so its files are retained. Refused content is
  // remembered, so that each retry does not unload the working version again.
  void refuse_next(Refusal refusal, bool blames_content) {
    if (may_arrive(refusal)) {
      retain(record_.next, kLateLoadLimit);
      record_.next_until = now_ + kLateLoadLimit;
    } else if (blames_content) {
      record_.rejection = {record_.next->digest, refusal, now_ + kRejectedFor};
    }
    if (record_.held) {
      change_.refusal = std::move(refusal);
      record_.presence = Presence::kLost;
      record_.phase = Phase::kRollingBack;
      return;
    }
    if (!may_arrive(refusal)) record_.next = change_.earlier_next;
    fail_load(std::move(refusal));
  }

  // Unless the old version is back, `next` stays: the engine may hold either.
  void after_rolling_back(const Result<>& loaded) {
    Refusal refusal = change_.refusal;
    refusal.message += "; the adapter that was loaded before ";
    if (loaded) {
      refusal.message += "is served again";
      hold(*record_.held);
    } else if (may_work_later(loaded.error())) {
      refusal.message += "comes back when the engine answers";
    } else {
      refusal.message += "could not be put back: " + loaded.error().message;
      drop_held();
    }
    fail_load(std::move(refusal));
  }

  void after_restoring(const Result<>& loaded) {
    if (loaded) {
      hold(*record_.held);
      record_.failure.reset();
      return finish(Outcome::kRestored);
    }
    if (!may_work_later(loaded.error())) drop_held();  // else the next poll tries again
    fail_load(engine_refusal(name_, loaded.error()));
  }

  void after_unloading(const Result<>& unloaded) {
    if (unloaded) {
      const Outcome outcome = record_.held ? Outcome::kUnloaded : Outcome::kWasAbsent;
      forget();
      return finish(outcome);
    }
    if (record_.held && is_unanswered(unloaded.error())) record_.presence = Presence::kLeaving;
    change_.refusal = {
        engine_refusal(name_, unloaded.error()).reason,
        fmt::format("Failed to remove LoRA '{}': {}", name_, unloaded.error().message)};
    finish(Outcome::kUnloadFailed);
  }

  // The next process could undo a change that is not in the journal, so it is no success yet.
  void after_result(const Result<>& written) {
    record_.phase = Phase::kIdle;
    const Outcome outcome = change_.outcome;
    if (written || outcome == Outcome::kNone || is_failure(outcome)) return;
    const bool was_unload = outcome == Outcome::kUnloaded || outcome == Outcome::kWasAbsent;
    change_.outcome = was_unload ? Outcome::kUnloadFailed : Outcome::kLoadFailed;
    change_.refusal =
        disk_refusal(written.error(),
                     fmt::format("LoRA '{}' was {}, but the agent could not record it: {}", name_,
                                 was_unload ? "unloaded" : "loaded", written.error().message));
  }

  const std::string& name_;
  Transition& result_;
  AdapterRecord& record_;
  Change& change_;
  SteadyTime now_;
};

void assert_invariants(const AdapterRecord& record) {
  using enum Phase;
  const Phase phase = record.phase;
  const bool needs_next = phase == kWritingIntent || phase == kUnloadingOld || phase == kLoading ||
                          phase == kProbing || phase == kDiscarding || phase == kRollingBack;
  const bool reloads_held = phase == kRollingBack || phase == kRestoring;
  DYN_ASSERT(!needs_next || record.next);
  DYN_ASSERT(!reloads_held || record.presence == Presence::kLost);
  DYN_ASSERT(phase != kUnloadingOld || record.held);
  DYN_ASSERT(record.held || record.presence == Presence::kServed);
  DYN_ASSERT(phase != kIdle || !record.change.earlier_next);
}

}  // namespace

Refusal engine_refusal(const std::string& name, const Error& error) {
  const std::string prefix = fmt::format("Failed to add LoRA '{}': ", name);
  // A Dynamo worker's own message has the prefix.
  std::string message = error.message.starts_with(prefix) ? error.message : prefix + error.message;
  if (is_of_disk(error.cause)) return disk_refusal(error, std::move(message));
  if (engine::is_denied(error)) return {Reason::kEngineDenied, std::move(message)};
  if (error.kind == Error::Kind::kPeerFailed) return {Reason::kFollowerFailed, std::move(message)};
  if (error.is_timeout()) return {Reason::kTimeout, std::move(message)};
  if (error.kind == Error::Kind::kUnavailable || is_unanswered(error))
    return {Reason::kUnreachable, std::move(message)};
  const Reason reason =
      worker::find_text_row(worker::Said::kError, worker::Call::kLoad, message, name).reason;
  return {reason, std::move(message),
          reason == Reason::kCapacityExceeded ? lora::Cause::kSlots : lora::Cause::kUnknown};
}

Transition transition(const std::string& name, AdapterRecord record, const RecordEvent& event,
                      SteadyTime now) {
  Transition result{std::move(record)};
  Machine machine(name, result, now);
  std::visit([&machine](const auto& happened) { machine.on(happened); }, event);
  assert_invariants(result.record);
  return result;
}

}  // namespace dynamod::agent
