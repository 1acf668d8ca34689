#include "agent/record_views.h"

#include <utility>

#include <fmt/format.h>

#include "protocol/lora/discovery_slug.h"

namespace dynamod::agent {

namespace {

// Returns nothing if the record has neither work in progress nor a failure.
std::optional<worker::AdapterState> activity_of(const AdapterRecord& record) {
  using worker::AdapterState;
  switch (record.phase) {
    case Phase::kIdle:
    case Phase::kWritingResult:
      return record.failure ? std::optional(AdapterState::kFailed) : std::nullopt;
    case Phase::kFetching:
      return AdapterState::kFetching;
    case Phase::kUnloading:
      return record.held ? std::optional(AdapterState::kUnloading) : std::nullopt;
    default:
      return AdapterState::kLoading;
  }
}

}  // namespace

JournalEntry journal_entry(const AdapterRecord& record) {
  const bool must_restore =
      record.presence == Presence::kLost || record.presence == Presence::kUnconfirmed;
  return {record.held, record.next, must_restore};
}

AdapterRecord record_from(JournalEntry entry) {
  const bool is_lost = entry.held && entry.must_restore;
  return {.held = std::move(entry.held),
          .presence = is_lost ? Presence::kLost : Presence::kServed,
          .next = std::move(entry.next)};
}

Occupancy occupancy_of(const AdapterRecord& record) {
  if (record.held) return Occupancy::kHeld;
  return record.next ? Occupancy::kPending : Occupancy::kNone;
}

Claim claim_of(const AdapterRecord& record, const Storage& storage) {
  const auto weights_of = [&storage](const Version& version) {
    return Weights{version.digest.empty() ? version.folder : storage.folder_of(version.digest),
                   version.digest};
  };
  const Phase phase = record.phase;
  Claim claim{.is_confirmed = record.held && record.presence == Presence::kServed && !record.next,
              .is_changing = phase != Phase::kIdle};
  if (record.held && phase != Phase::kUnloading && record.presence != Presence::kLeaving) {
    claim.held = weights_of(*record.held);
    claim.version = {record.held->uid, record.held->source, record.held->revision};
    if (!record.held->digest.empty()) claim.version.digest = "sha256:" + record.held->digest;
    claim.moves = record.held->moves;
  }
  if (record.next) claim.next = weights_of(*record.next);
  if (phase == Phase::kRestoring) claim.incoming = claim.version;
  if (phase == Phase::kFetching || phase == Phase::kWritingIntent ||
      phase == Phase::kUnloadingOld || phase == Phase::kLoading || phase == Phase::kProbing) {
    const Change& change = record.change;
    claim.incoming = {change.placement.uid, change.source, change.placement.revision,
                      change.pinned_digest};
  }
  return claim;
}

// A name stays listed for the moment in which one version replaces another.
bool is_listed(const AdapterRecord& record) {
  return record.held && (record.presence != Presence::kLost || record.phase == Phase::kRollingBack);
}

std::optional<worker::AdapterReport> report_of(const std::string& name,
                                               const AdapterRecord& record) {
  const std::optional<worker::AdapterState> activity = activity_of(record);
  if (!record.held && !activity) return std::nullopt;
  worker::AdapterReport report;
  report.name = name;
  report.state = activity.value_or(worker::AdapterState::kLoaded);
  if (record.held) {  // during a replacement, the version that is still served
    report.uri = record.held->uri;
    report.source = record.held->source;
    report.revision = record.held->revision;
    report.uid = record.held->uid;
    report.moves = record.held->moves;
    report.integrity = record.held->integrity;
    if (!record.held->digest.empty()) report.digest = "sha256:" + record.held->digest;
    report.notes = record.held->notes;
    report.summary = record.held->summary;
    if (!activity) report.message = record.held->proof_message;
  }
  const bool has_failed = activity == worker::AdapterState::kFailed;
  if (activity && report.source.empty())
    report.uri = has_failed ? record.failure->uri : record.change.uri;
  if (has_failed) report.message = record.failure->message;
  if (record.phase == Phase::kRestoring) report.message = "the engine was restarted";
  return report;
}

Reply reply_of(const std::string& name, const Change& change) {
  switch (change.outcome) {
    case Outcome::kReplaced:
      return swapped(name);
    case Outcome::kAlreadyLoaded:
      return already_loaded(name);
    case Outcome::kUnloaded:
      return unloaded(name);
    case Outcome::kFetchFailed:
      return refused(change.refusal, std::nullopt);  // a stock worker names no adapter here
    case Outcome::kLoadFailed:
    case Outcome::kUnloadFailed:
      return refused(change.refusal, name);
    default:
      DYN_ASSERT(change.outcome == Outcome::kLoaded);
      return loaded(name);
  }
}

std::optional<Refusal> name_conflict(const std::string& name, const std::string& base_model,
                                     bool slug_is_taken) {
  std::string cause;
  if (name == base_model) {
    cause = fmt::format(
        "Cannot register model '{0}' on endpoint 'dynamo/backend/generate': a different "
        "model '{0}' is already registered there",
        name);
  } else if (lora::discovery_slug(name).empty()) {
    cause = "model update cannot change discovery identity";
  } else if (slug_is_taken) {
    cause = "model update can only change runtime_config.taints";
  } else {
    return std::nullopt;
  }
  return Refusal{
      lora::EndpointReason::kNameConflict,
      fmt::format("Failed to register LoRA '{}' in discovery registry: {}", name, cause)};
}

Refusal id_conflict(const std::string& name, const std::string& other) {
  return {lora::EndpointReason::kNameConflict,
          fmt::format("LoRA '{}' has the same lora_id as '{}', which this worker holds: choose "
                      "another name",
                      name, other)};
}

}  // namespace dynamod::agent
