#include "agent/fetch/cache_keeper.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <utility>

#include "adapter/copies/record_files.h"
#include "adapter/local_files.h"
#include "base/task_scope.h"
#include "base/text/hash.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::agent {

namespace {

// The operator calls every 30 seconds.
constexpr Duration kNamesStayCurrent = std::chrono::minutes(2);
// A sweep reads every record, so this keeps it below a hundredth of a core.
constexpr Duration kSweepRestPerRecord = std::chrono::milliseconds(2);
// This agent does not learn when another one lets go of a copy, or when a disk works again.
constexpr Duration kSweepRetryPause = std::chrono::minutes(1);

// A request may be waiting for the room.
constexpr Duration kSourceProbeLimit = std::chrono::seconds(5);
constexpr std::size_t kSourceProbesAtOnce = 8;
// A source may be overwritten at any moment, but it seldom gets old files back.
constexpr Duration kSourceAnswerLasts = std::chrono::seconds(10);
constexpr Duration kChangedSourceAnswerLasts = std::chrono::minutes(10);

placement::SourceProbe accepted_probe(const placement::NamedDigests& named,
                                      const std::string& digest) {
  const bool is_accepted =
      !named.serving.empty() && adapter::hex_of_digest(named.serving.front()) == digest;
  return is_accepted ? named.probe : placement::SourceProbe();
}

// A copy records its URI without secrets. That is enough if its model has read it on no terms.
placement::SourceProbe public_probe(const adapter::ModelRecord& record,
                                    const std::optional<adapter::CachedAdapter>& copy) {
  if (!copy) return {};
  const auto read =
      adapter::find_read(record, {.source = sha256_hex(copy->uri), .digest = copy->digest});
  return {.uri = read && read->bounds.empty() ? copy->uri : ""};
}

}  // namespace

CacheKeeper::CacheKeeper(adapter::Store& store, Offload& offload)
    : store_(store), cache_(store.cache()), offload_(offload) {
  cache_.board().take_questions_from_now();
}

Task<placement::RetentionAnswer> CacheKeeper::take(placement::RetentionUpdate update,
                                                   SteadyTime now) {
  now_ = now;
  has_first_ |= update.is_first;
  current_at_.reset();
  if (has_first_ && update.is_current) current_at_ = now;
  knows_fleet_ |= current_at_.has_value();
  sent_at_ = update.at;
  is_due_ |= !update.named.empty() || !update.deleted.empty();
  for (placement::NamedDigests& named : std::exchange(update.named, {})) {
    placement::NamedDigests& known = names_[*unstored_.insert(named.uid).first];
    known = std::move(named);
  }
  for (const std::string& uid : std::exchange(update.deleted, {})) {
    names_.erase(uid);
    deleted_.add(uid);
    unstored_.insert(uid);
  }
  const AsyncMutex::Lock lock = co_await working_.lock();
  (void)co_await store(std::move(update));
  co_return placement::RetentionAnswer{.needs_all = !has_first_,
                                       .evicted = cache_.board().take_evicted()};
}

// Adds what is not stored yet to `update`, and applies it.
Async<> CacheKeeper::store(placement::RetentionUpdate update) {
  std::set<std::string> uids = std::exchange(unstored_, {});
  update.at = sent_at_;
  for (const std::string& uid : uids) {
    const auto named = names_.find(uid);
    if (named == names_.end()) {
      update.deleted.push_back(uid);
    } else {
      update.named.push_back(named->second);
    }
  }
  auto apply = [this, &update] { return adapter::apply_retention(cache_, update); };
  const Result<> applied = co_await offload(offload_, std::move(apply));
  if (!applied) unstored_.merge(uids);
  co_return applied;
}

// Stored names are left alone, because another agent of this cache may have newer ones.
Task<> CacheKeeper::note_read(std::string uid, bool may_be_new) {
  is_due_ |= may_be_new;
  if (deleted_.contains(uid)) unstored_.insert(uid);
  const auto named = names_.find(uid);
  if (named == names_.end()) co_return;
  auto write = [root = cache_.root(), names = named->second, at = sent_at_] -> Result<> {
    if (adapter::load_record(root, names.uid).names) return {};
    return adapter::update_record(root, names.uid, [&names, at](adapter::ModelRecord& record) {
      if (!record.names) adapter::set_names(record, names, at);
    });
  };
  const Result<> written = co_await offload(offload_, std::move(write));
  if (!written) unstored_.insert(std::move(uid));
}

Task<> CacheKeeper::note_load(std::string uid, std::string digest, placement::SourceProbe probe) {
  if (uid.empty() || names_.contains(uid)) co_return;
  probe.terms.digest.clear();
  probe.terms.trust.clear();
  load_sources_.put(uid + digest, std::move(probe));
  auto write = [root = cache_.root(), &uid, &digest] {
    return adapter::update_record(root, uid, [&uid, &digest](adapter::ModelRecord& record) {
      adapter::add_load(record, uid, digest);
    });
  };
  (void)co_await offload(offload_, std::move(write));
}

Task<> CacheKeeper::check_sources() {
  const AsyncMutex::Lock lock = co_await checking_.lock();
  const adapter::EvictionBoard::Questions asked = cache_.board().take_questions();
  if (asked.empty()) co_return;
  auto check = [this, &asked](std::size_t index) {
    const auto& [digest, uids] = *std::next(asked.begin(), static_cast<std::ptrdiff_t>(index));
    return check_source(digest, uids);
  };
  (void)co_await for_each_index(asked.size(), kSourceProbesAtOnce, std::move(check));
  ++finished_checks_;
}

// A source that cannot be read does not have the content.
Async<> CacheKeeper::check_source(std::string digest, std::vector<std::string> uids) {
  Result<bool> has_content = true;
  for (const std::string& uid : uids) {
    if (has_content.value_or(false)) has_content = co_await source_has(digest, uid);
  }
  const bool has_changed = !has_content.value_or(true);
  cache_.board().answer(digest, has_content.value_or(false),
                        now_ + (has_changed ? kChangedSourceAnswerLasts : kSourceAnswerLasts));
  co_return Result<>();
}

// Where a source identifies no versions, it is enough that it has an adapter.
Async<bool> CacheKeeper::source_has(std::string digest, std::string uid) {
  auto load = [this, digest, uid] {
    return std::pair(adapter::load_record(cache_.root(), uid), cache_.read(digest));
  };
  const auto [record, copy] = co_await offload(offload_, std::move(load));
  const auto named = names_.find(uid);
  const bool is_foreign = named == names_.end();
  placement::SourceProbe probe;
  if (!is_foreign) {
    probe = accepted_probe(named->second, digest);
  } else if (const placement::SourceProbe* loaded = load_sources_.find(uid + digest)) {
    probe = *loaded;
  } else if (knows_fleet_) {
    probe = public_probe(record, copy.value_or(std::nullopt));
  } else {
    co_return fail(Error::Kind::kUnavailable, "no operator has named its source yet");
  }
  // Another fleet's catalogue must not take the whole cache for good.
  if (probe.uri.empty()) co_return is_foreign;
  if (probe.uri.starts_with("file:")) {
    CO_TRY(lora::SourceUri uri, lora::parse_source_uri(probe.uri));
    auto read = [path = std::move(uri.path)] { return adapter::read_local_content(path); };
    const std::optional<adapter::LocalContent> content =
        co_await offload(offload_, std::move(read));
    co_return content.has_value() && adapter::hex_of_digest(content->digest) == digest;
  }
  std::set<std::string> revisions{probe.revision};
  for (const adapter::ContentRead& read : record.reads) {
    if (read.digest == digest) revisions.insert(read.revision);
  }
  revisions.erase("");
  revisions.erase(adapter::content_revision(digest));
  adapter::Pin pin;
  pin.terms = probe.terms;
  pin.listing_limit = kSourceProbeLimit;
  pin.only_lists = true;
  pin.follows = !revisions.empty();  // This also finds an archive whose name lacks an ending.
  const Result<adapter::Resolved> listed = co_await store_.resolve_for(probe.uri, pin);
  if (listed) {
    // The hub keeps every commit.
    co_return revisions.empty() || revisions.contains(listed->revision) ||
        probe.uri.starts_with("hf://");
  }
  if (listed.error().kind == Error::Kind::kNotFound) co_return false;
  if (is_foreign && listed.error().kind == Error::Kind::kForbidden) co_return true;
  co_return std::unexpected(listed.error());
}

// A download that has only missed the target of free space leaves its questions to this call.
Async<> CacheKeeper::sweep(SteadyTime now) {
  now_ = now;
  cache_.board().expire_answers(now);
  CO_CHECK(co_await sweep_if_due(now));
  if (checking_.is_locked()) co_return Result<>();
  const std::uint64_t checks_before = finished_checks_;
  co_await check_sources();
  if (finished_checks_ == checks_before) co_return Result<>();
  auto evict = [this] { return cache_.make_room(0); };
  CO_CHECK(co_await offload(offload_, std::move(evict)));
  co_return Result<>();
}

Async<> CacheKeeper::sweep_if_due(SteadyTime now) {
  const AsyncMutex::Lock lock = working_.try_lock();
  if (!lock || now < rests_until_) co_return Result<>();
  Result<> stored;
  if (!unstored_.empty()) {
    stored = co_await store(placement::RetentionUpdate());
    is_due_ = true;
  }
  const bool is_current =
      unstored_.empty() && current_at_ && now - *current_at_ < kNamesStayCurrent;
  is_due_ |= (is_current && !was_current_) || (due_at_ && *due_at_ <= now);
  was_current_ = is_current;
  if (!std::exchange(is_due_, false)) co_return stored;
  auto job = [this, is_current, now] -> Result<adapter::Sweeper::Outcome> {
    if (is_current) return sweeper_.sweep(cache_, now);
    if (!adapter::has_deleted_records(cache_.root())) return adapter::Sweeper::Outcome();
    return sweeper_.sweep(cache_, std::nullopt);
  };
  awaits_release_ = true;  // A release during the sweep may come too late for it.
  const Result<adapter::Sweeper::Outcome> swept = co_await offload(offload_, std::move(job));
  if (!swept || !stored) {
    due_at_ = rests_until_ = now + kSweepRetryPause;
    CO_CHECK(swept);
    co_return stored;
  }
  rests_until_ = now + (kSweepRestPerRecord * static_cast<Duration::rep>(swept->records));
  due_at_ = swept->next;
  awaits_release_ = swept->awaits_release;
  if (awaits_release_)
    due_at_ = std::min(due_at_.value_or(SteadyTime::max()), now + kSweepRetryPause);
  co_return Result<>();
}

}  // namespace dynamod::agent
