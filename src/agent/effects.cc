#include "agent/effects.h"

#include <algorithm>
#include <utility>

#include "agent/record_views.h"

namespace dynamod::agent {

namespace {

// Dynamo's frontend learns of an adapter a moment after its worker.
constexpr int kProbeAttempts = 20;
constexpr Duration kProbePause = std::chrono::milliseconds(500);
// Limits one adapter's notes, because they are repeated in the journal and in every list.
constexpr std::size_t kNotesBytesMax = 1500;

bool may_appear(const Error& error) {
  return error.kind == Error::Kind::kNotFound || error.kind == Error::Kind::kUnavailable;
}

}  // namespace

Result<event::Content> content_of(const Result<adapter::Fetched>& files) {
  if (!files) return std::unexpected(files.error());
  const adapter::Fetched& fetched = *files;
  event::Content content{fetched.adapter.digest, fetched.adapter.revision};
  if (!fetched.report.problems.empty()) {
    const adapter::Problem& problem = fetched.report.problems.front();
    content.problem = {problem.reason, problem.message};
    content.breaks_terms = adapter::breaks_integrity(fetched.report.problems);
  }
  content.summary = fetched.report.summary();
  std::size_t bytes = 0;
  for (const std::string& note : fetched.report.notes) {
    bytes += note.size();
    if (bytes <= kNotesBytesMax) content.notes.push_back(note);
  }
  return content;
}

Task<RecordEvent> Effects::perform(std::string name, AdapterRecord record) {
  if (record.phase == Phase::kProbing) {
    Result<bool> has_effect = co_await probe(std::move(name));
    co_return event::Probed{std::move(has_effect)};
  }
  const Phase phase = record.phase;
  if (phase == Phase::kUnloadingOld) faults_.at("agent.before_unload");
  Result<> result = co_await change(std::move(name), std::move(record));
  if (phase == Phase::kUnloadingOld && result) faults_.at("agent.after_unload");
  if (phase == Phase::kLoading) faults_.at("agent.after_load");
  co_return event::Finished{std::move(result)};
}

Async<> Effects::change(std::string name, AdapterRecord record) {
  const auto use = [](bool has_other) { return has_other ? NameUse::kMaybeTaken : NameUse::kFree; };
  switch (record.phase) {
    case Phase::kWritingIntent:
    case Phase::kWritingResult:
      return journal_.save(std::move(name), journal_entry(record));
    case Phase::kLoading:
      return load(std::move(name), *record.next,
                  use(record.change.earlier_next || record.presence == Presence::kLost));
    case Phase::kRollingBack:
    case Phase::kRestoring:
      return load_again(std::move(name), *record.held, use(record.next.has_value()));
    default:
      DYN_ASSERT(record.phase == Phase::kUnloadingOld || record.phase == Phase::kDiscarding ||
                 record.phase == Phase::kUnloading);
      return engine_.unload(std::move(name));
  }
}

// A load without an answer may have worked. The engine's list tells, if it identifies the version.
Async<> Effects::load(std::string name, Version version, NameUse use) {
  const std::string folder =
      version.digest.empty() ? version.folder : storage_.folder_of(version.digest);
  Result<> loaded = co_await engine_.load(name, folder);
  if (loaded || !is_unanswered(loaded.error())) co_return loaded;
  const auto listed = co_await engine_.list();
  const auto is_ours = [&](const engine::HeldAdapter& held) {
    return held.name == name &&
           (held.folder.empty() ? use == NameUse::kFree : held.folder == folder);
  };
  if (listed && std::ranges::any_of(*listed, is_ours)) co_return Result<>();
  co_return loaded;
}

// Since the first load, a power cut may have damaged the files, or `cache verify` found them so.
Async<> Effects::load_again(std::string name, Version version, NameUse use) {
  if (!version.digest.empty()) {
    CO_TRY(const bool is_intact, co_await storage_.is_intact(version.digest));
    if (!is_intact) {
      co_return fail(Error::Kind::kNotFound,
                     "its files in the cache are damaged: the next load fetches them again");
    }
  }
  co_return co_await load(std::move(name), std::move(version), use);
}

// Whether the engine predicts another next token with the adapter than without it.
Async<bool> Effects::probe(std::string name) {
  Result<engine::NextToken> with = co_await engine_.next_token(name);
  for (int attempt = 1; attempt < kProbeAttempts && !with && may_appear(with.error()); ++attempt) {
    co_await clock_.sleep_for(kProbePause);
    with = co_await engine_.next_token(name);
  }
  if (!with) co_return std::unexpected(with.error());
  CO_TRY(const engine::NextToken without, co_await engine_.next_token(""));
  co_return !is_same(*with, without);
}

}  // namespace dynamod::agent
