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

bool is_serving(const placement::NamedDigests& named, const std::string& digest) {
  return std::ranges::count(named.serving, "sha256:" + digest) > 0;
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
  fleet_ = update.fleet;
  if (update.is_first) logged_.clear();
  is_due_ |= !update.named.empty() || !update.deleted.empty();
  for (placement::NamedDigests& named : std::exchange(update.named, {})) {
    logged_.insert(named.uid);
    placement::NamedDigests& known = names_[*unstored_.insert(named.uid).first];
    known = std::move(named);
  }
  for (const std::string& uid : std::exchange(update.deleted, {})) {
    names_.erase(uid);
    logged_.erase(uid);
    deleted_.add(uid);
    downloading_.push_back(uid);
    unstored_.insert(uid);
  }
  const bool wants_unnamed = update.wants_unnamed && has_first_;
  const AsyncMutex::Lock lock = co_await working_.lock();
  (void)co_await store(std::move(update));
  placement::RetentionAnswer answer{.needs_all = !has_first_};
  if (wants_unnamed) {
    auto find = [root = cache_.root(), fleet = fleet_, logged = logged_] {
      return adapter::other_models_of(root, fleet, logged);
    };
    answer.unnamed = co_await offload(offload_, std::move(find));
    answer.unnamed.resize(std::min(answer.unnamed.size(), placement::kUnnamedModelsMax));
  }
  if (!unowned_.empty()) co_await store_owners();
  auto take_evicted = [this] { return adapter::take_evicted(cache_.root()); };
  answer.evicted = co_await offload(offload_, std::move(take_evicted));
  co_return answer;
}

// A record gets its owner with its names. This is for the models that have none, as when all their
// files were refused.
Task<> CacheKeeper::store_owners() {
  std::set<std::string> uids = std::exchange(unowned_, {});
  std::erase_if(uids, [this](const std::string& uid) { return names_.contains(uid); });
  auto write = [root = cache_.root(), fleet = fleet_, uids = std::move(uids)] -> Result<> {
    for (const std::string& uid : uids) {
      if (adapter::load_record(root, uid) == adapter::ModelRecord()) continue;
      CHECK_OK(adapter::update_record(
          root, uid, [&](adapter::ModelRecord& record) { record.owner = {uid, fleet}; }));
    }
    return {};
  };
  (void)co_await offload(offload_, std::move(write));
}

// Adds what is not stored yet to `update`, and applies it.
Async<> CacheKeeper::store(placement::RetentionUpdate update) {
  std::set<std::string> uids = std::exchange(unstored_, {});
  update.at = sent_at_;
  update.fleet = fleet_;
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
  if (named == names_.end()) {
    if (!uid.empty() && unowned_.size() < kUnnamedLoadsMax) unowned_.insert(std::move(uid));
    co_return;
  }
  auto write = [root = cache_.root(), names = named->second, at = sent_at_,
                fleet = fleet_] -> Result<> {
    if (adapter::load_record(root, names.uid).names) return {};
    return adapter::update_record(root, names.uid, [&](adapter::ModelRecord& record) {
      if (!record.names) adapter::set_names(record, names, at);
      record.owner = {names.uid, fleet};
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

Task<std::vector<placement::Version>> CacheKeeper::unnamed_loads() {
  auto read = [this] { return adapter::unnamed_loads(cache_.root()); };
  const std::vector<adapter::ModelRecord> records = co_await offload(offload_, std::move(read));
  std::vector<placement::Version> versions;
  for (const adapter::ModelRecord& record : records) {
    for (const adapter::ContentRead& load : record.reads) {
      if (std::ranges::count(record.served, load.digest) > 0 && !load.revision.empty())
        versions.push_back(
            {record.loaded_for, load.source, load.revision, "sha256:" + load.digest});
    }
  }
  co_return versions;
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
  using enum adapter::SourceAnswer;
  Result<adapter::SourceAnswer> said = kHasContent;
  for (const std::string& uid : uids) {
    if (said.value_or(kLacksContent) == kLacksContent) break;
    const adapter::SourceAnswer before = *said;
    said = co_await ask_for_model(digest, uid);
    if (said) said = std::max(*said, before);
  }
  const bool lasts = said.value_or(kHasContent) != kHasContent;
  cache_.board().answer(digest, said.value_or(kLacksContent),
                        now_ + (lasts ? kChangedSourceAnswerLasts : kSourceAnswerLasts));
  co_return Result<>();
}

// The operator sends only the source of an accepted version. For an earlier version and for another
// fleet's model, the agent knows no more than the copy's URI.
Async<adapter::SourceAnswer> CacheKeeper::ask_for_model(std::string digest, std::string uid) {
  using enum adapter::SourceAnswer;
  auto load = [this, digest, uid] {
    return std::pair(adapter::load_record(cache_.root(), uid), cache_.read(digest));
  };
  const auto [record, copy] = co_await offload(offload_, std::move(load));
  const auto named = names_.find(uid);
  const bool is_foreign = named == names_.end();
  const bool is_previous = !is_foreign && !is_serving(named->second, digest);
  const placement::SourceProbe* loaded = is_foreign ? load_sources_.find(uid + digest) : nullptr;
  placement::SourceProbe probe;
  if (loaded != nullptr) {
    probe = *loaded;
  } else if (is_foreign && !knows_fleet_) {
    co_return fail(Error::Kind::kUnavailable, "no operator has named its source yet");
  } else if (is_foreign || is_previous) {
    probe = public_probe(record, copy.value_or(std::nullopt));
  } else if (named->second.serving.front() == "sha256:" + digest) {
    probe = named->second.probe;
  }
  // Another fleet's catalogue must not take the whole cache for good.
  if (probe.uri.empty()) co_return is_foreign ? kCannotAsk : kLacksContent;
  const Result<bool> has_content = co_await source_has(std::move(probe), digest, record);
  if (has_content.value_or(false)) co_return kHasContent;
  if (has_content || is_previous) co_return kLacksContent;
  if (is_foreign && has_content.error().kind == Error::Kind::kForbidden) co_return kCannotAsk;
  co_return std::unexpected(has_content.error());
}

// Where a source identifies no versions, it is enough that it has an adapter.
Async<bool> CacheKeeper::source_has(placement::SourceProbe probe, std::string digest,
                                    adapter::ModelRecord record) {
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
  co_return std::unexpected(listed.error());
}

// A download that has only missed the target of free space leaves its questions to this call.
Async<> CacheKeeper::sweep(SteadyTime now) {
  now_ = now;
  cache_.board().expire_answers(now);
  CO_CHECK(co_await sweep_if_due(now));
  CO_CHECK(co_await discard_downloads());
  if (checking_.is_locked()) co_return Result<>();
  const std::uint64_t checks_before = finished_checks_;
  co_await check_sources();
  if (finished_checks_ == checks_before) co_return Result<>();
  auto evict = [this] { return cache_.make_room(0); };
  CO_CHECK(co_await offload(offload_, std::move(evict)));
  co_return Result<>();
}

// A deletion ends its model's download, but that may take longer than storing the deletion.
Async<> CacheKeeper::discard_downloads() {
  if (downloading_.empty()) co_return Result<>();
  auto discard = [this, uids = std::exchange(downloading_, {})] {
    return cache_.discard_downloads(uids);
  };
  CO_TRY(const std::vector<std::string> running, co_await offload(offload_, std::move(discard)));
  downloading_.insert(downloading_.end(), running.begin(), running.end());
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
