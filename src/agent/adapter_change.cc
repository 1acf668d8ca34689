// Loading, replacing, unloading: each step is in the journal before the engine is touched, so that
// an agent that is killed between two of them knows what it may find.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "agent/adapters.h"
#include "base/text/hash.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/source_uri.h"
#include "protocol/worker/meaning_table.h"

namespace dynamod::agent {

namespace {

using Reason = lora::EndpointReason;

constexpr Duration kRejectedFor = std::chrono::minutes(10);  // an engine may have had a bad moment
constexpr std::size_t kRejectedMax = 10'000;
constexpr Duration kLateLoadLimit =
    std::chrono::hours(1);  // a load without an answer is over by then

Refusal engine_refusal(const std::string& name, const Error& error) {
  const std::string start = fmt::format("Failed to add LoRA '{}': ", name);
  const bool says_so = error.message.starts_with(start);  // a Dynamo worker does
  Refusal refusal{Reason::kUnreachable, says_so ? error.message : start + error.message};
  const bool no_answer =
      error.kind == Error::Kind::kUnavailable || error.kind == Error::Kind::kMayHaveArrived;
  if (error.kind == Error::Kind::kTimeout) refusal.reason = Reason::kTimeout;
  if (no_answer || error.kind == Error::Kind::kTimeout) return refusal;
  refusal.reason =
      worker::find_text_row(worker::Said::kError, worker::Call::kLoad, refusal.message, name)
          .reason;
  return refusal;
}

// It may have happened, or happen yet.
bool is_uncertain(const Refusal& refusal) {
  return refusal.reason == Reason::kUnreachable || refusal.reason == Reason::kTimeout;
}

}  // namespace

std::optional<Refusal> Adapters::refuse_name(const std::string& name) const {
  const auto refusal = [&name](std::string_view why) {
    return Refusal{
        Reason::kNameConflict,
        fmt::format("Failed to register LoRA '{}' in discovery registry: {}", name, why)};
  };
  if (name == options_.base_model) {
    return refusal(fmt::format(
        "Cannot register model '{0}' on endpoint 'dynamo/backend/generate': a different model "
        "'{0}' is already registered there",
        name));
  }
  const std::string slug = lora::discovery_slug(name);
  if (slug.empty()) return refusal("model update cannot change discovery identity");
  for (const auto& [other, entry] : journal_) {
    if (other != name && lora::discovery_slug(other) == slug) {
      return refusal("model update can only change runtime_config.taints");
    }
  }
  return std::nullopt;
}

Reply Adapters::fail_load(const std::string& name, Refusal refusal) {
  Shown& shown = shown_[name];
  shown.state = worker::AdapterState::kFailed;
  shown.message = refusal.message;
  shown.watch.reset();
  services_.log.warning("Failed to load LoRA",
                        {{"lora", name}, {"uri", shown.uri}, {"error", refusal.message}});
  return refused(refusal, name);
}

Task<Reply> Adapters::load_now(WorkPtr work) {
  const std::string name = work->name;
  if (auto refusal = refuse_name(name)) co_return refused(*refusal, name);
  Version version{.uri = lora::source_text(work->uri), .source = sha256_hex(work->uri)};
  const auto watch = std::make_shared<adapter::Watch>();
  shown_[name] = {worker::AdapterState::kFetching, version.uri, "", watch};
  while (releasing_) co_await released_.wait();
  ++fetching_;
  Result<adapter::Fetched> fetched = co_await services_.storage.fetch(work->uri, watch);
  --fetching_;
  // Another name that Dynamo cannot tell from this one may have been faster.
  if (auto refusal = refuse_name(name)) co_return fail_load(name, *std::move(refusal));
  JournalEntry& entry = journal_[name];
  if (fetched) {
    version.digest = fetched->adapter.digest;
    version.revision = fetched->adapter.revision;
    std::optional<Version> late = std::exchange(entry.next, std::move(version));
    Reply reply = co_await swap(work, *std::move(fetched), std::move(late));
    co_return reply;
  }
  const bool same_source = entry.held && entry.held->source == version.source;
  if (entry == JournalEntry()) journal_.erase(name);
  const Error& error = fetched.error();
  const Reason reason = adapter::source_reason(error.kind);
  if (same_source && reason != Reason::kInvalidAdapter) {
    shown_.erase(name);
    services_.log.warning("The source could not be looked at again; the adapter stays",
                          {{"lora", name}, {"uri", version.uri}, {"error", error.message}});
    co_return already_loaded(name);
  }
  const Refusal refusal{reason, "Failed to download LoRA: Download failed: " + error.message};
  fail_load(name, refusal);
  co_return refused(refusal, std::nullopt);  // a stock worker names no adapter here
}

// `journal_[name].next` is what was fetched; `late` was there before: a load that was given up, and
// that may still come.
Task<Reply> Adapters::swap(WorkPtr work, adapter::Fetched fetched, std::optional<Version> late) {
  const std::string name = work->name;
  const std::string digest = fetched.adapter.digest;
  const std::optional<Version> old = journal_[name].held;
  const bool is_lost = lost_.contains(name);
  if (old && !is_lost && old->digest == digest) {
    Reply reply = co_await keep(work);
    co_return reply;
  }
  const auto refuse = [this, &name, &old, &late](Refusal refusal) {
    journal_[name].next = late;
    if (!old && !late) journal_.erase(name);
    return fail_load(name, std::move(refusal));
  };
  if (!fetched.report.problems.empty()) {
    const adapter::Problem& problem = fetched.report.problems.front();
    co_return refuse(
        {problem.reason, fmt::format("Failed to add LoRA '{}': {}", name, problem.message)});
  }
  if (auto rejected = rejection(*work, digest)) co_return refuse(*std::move(rejected));
  shown_[name].state = worker::AdapterState::kLoading;
  const Result<> written = co_await file_.save(journal_);
  if (!written) co_return refuse({Reason::kLoadFailed, written.error().message});
  if (old && !is_lost) {
    services_.faults.at("agent.before_unload");
    const Result<> dropped = co_await services_.engine.unload(name);
    if (!dropped) {
      Reply reply = refuse(engine_refusal(name, dropped.error()));
      (void)co_await file_.save(journal_);  // or the next start takes the change for one under way
      co_return reply;
    }
    part_from(old->digest);
    services_.faults.at("agent.after_unload");
  }
  const Result<> given = co_await give(name, fetched.adapter.folder);
  services_.faults.at("agent.after_load");
  std::optional<Refusal> refusal;
  if (!given) refusal = engine_refusal(name, given.error());
  if (given && work->probe) refusal = co_await prove(name);
  if (refusal) {
    reject(name, digest, *refusal);
    Reply reply = co_await put_back(name, old, *std::move(refusal));
    co_return reply;
  }
  journal_[name] = {std::exchange(journal_[name].next, std::nullopt), std::nullopt};
  lost_.erase(name);
  parting_.erase(name);
  shown_.erase(name);
  rejected_.erase(name);
  const Result<> noted = co_await file_.save(journal_);
  services_.log.info("Loaded LoRA", {{"lora", name},
                                     {"uri", journal_[name].held->uri},
                                     {"digest", digest},
                                     {"journal", noted ? "written" : noted.error().message}});
  co_return old ? swapped(name) : loaded(name);
}

// The engine has this very content.
Task<Reply> Adapters::keep(WorkPtr work) {
  const std::string name = work->name;
  Version version = *std::exchange(journal_[name].next, std::nullopt);
  version.proof = std::move(journal_[name].held->proof);
  const bool is_known = version.proof == kProven;
  journal_[name].held = std::move(version);  // where it came from may have changed
  if (work->probe && !is_known) {
    journal_[name].next = journal_[name].held;
    std::optional<Refusal> refusal = co_await prove(name);
    if (refusal) {
      Reply reply = co_await put_back(name, std::nullopt, *std::move(refusal));
      co_return reply;
    }
    journal_[name].held = std::exchange(journal_[name].next, std::nullopt);
  }
  shown_.erase(name);
  (void)co_await file_.save(journal_);
  co_return already_loaded(name);
}

// A load without an answer may have worked: the engine's list tells.
Async<> Adapters::give(std::string name, std::string folder) {
  Result<> loaded = co_await services_.engine.load(name, folder);
  const bool unknown = !loaded && (loaded.error().kind == Error::Kind::kTimeout ||
                                   loaded.error().kind == Error::Kind::kMayHaveArrived);
  if (!unknown) co_return loaded;
  const auto held = co_await services_.engine.list();
  if (!held) co_return loaded;
  for (const engine::HeldAdapter& adapter : *held) {
    const bool same = adapter.folder.empty() || adapter.folder == folder;
    if (adapter.name == name && same) co_return Result<>();
  }
  co_return loaded;
}

// What the engine had before. Since then a power cut may have damaged it, or `cache verify` found
// it so.
Async<> Adapters::give_again(std::string name, Version version) {
  if (!version.digest.empty()) {
    CO_TRY(const bool cached, co_await services_.storage.is_intact(version.digest));
    if (!cached) {
      co_return fail(Error::Kind::kNotFound,
                     "its files in the cache are damaged: the next load fetches them again");
    }
  }
  co_return co_await give(std::move(name), folder_of(version));
}

// `journal_[name].next` was refused, and is no longer in the engine.
Task<Reply> Adapters::put_back(std::string name, std::optional<Version> old, Refusal refusal) {
  // It may come as long as that: find_strays().
  if (is_uncertain(refusal)) part_from(journal_[name].next->digest, kLateLoadLimit);
  if (!old && is_uncertain(refusal)) co_return fail_load(name, std::move(refusal));
  Result<> back;
  if (old) back = co_await give_again(name, *old);
  journal_[name].next.reset();
  if (!old) {
    journal_.erase(name);
  } else if (back) {
    refusal.message += "; the adapter that was loaded before is served again";
  } else if (adapter::is_worth_a_try(back.error())) {
    refusal.message += "; the adapter that was loaded before comes back when the engine answers";
    lost_.insert(name);
  } else {
    refusal.message +=
        "; the adapter that was loaded before could not be put back: " + back.error().message;
    journal_.erase(name);
  }
  (void)co_await file_.save(journal_);
  co_return fail_load(name, std::move(refusal));
}

void Adapters::reject(const std::string& name, const std::string& digest, const Refusal& refusal) {
  if (is_uncertain(refusal)) return;
  if (rejected_.size() >= kRejectedMax) rejected_.clear();
  rejected_[name] = {digest, refusal, services_.clock.now() + kRejectedFor};
}

std::optional<Refusal> Adapters::rejection(const Work& work, const std::string& digest) const {
  const auto place = rejected_.find(work.name);
  if (place == rejected_.end()) return std::nullopt;
  const auto& [rejected, refusal, until] = place->second;
  if (rejected != digest || services_.clock.now() >= until) return std::nullopt;
  const bool has_old = journal_.at(work.name).held.has_value();
  const bool counts = refusal.reason == Reason::kNoEffect ? work.probe : has_old;
  return counts ? std::optional(refusal) : std::nullopt;
}

// The engine is told of what we do not know too: it may have come late, or from others.
Task<Reply> Adapters::unload_now(std::string name) {
  shown_.erase(name);
  const auto known = journal_.find(name);
  const JournalEntry entry = known == journal_.end() ? JournalEntry() : known->second;
  if (entry.held) {
    shown_[name] = {worker::AdapterState::kUnloading, entry.held->uri, "", nullptr};
  }
  const Result<> dropped = co_await services_.engine.unload(name);
  shown_.erase(name);
  if (!dropped) {
    Refusal refusal = engine_refusal(name, dropped.error());
    refusal.message = fmt::format("Failed to remove LoRA '{}': {}", name, dropped.error().message);
    const Error::Kind kind = dropped.error().kind;
    if (kind == Error::Kind::kTimeout || kind == Error::Kind::kMayHaveArrived)
      parting_.insert(name);
    co_return refused(refusal, name);
  }
  for (const auto& version : {entry.held, entry.next}) {
    if (version) part_from(version->digest);
  }
  lost_.erase(name);
  parting_.erase(name);
  // Without a journal the next start finds that the engine has it no more.
  if (journal_.erase(name) > 0) (void)co_await file_.save(journal_);
  if (!entry.held) {
    std::vector<std::string> others;
    for (const auto& [other, one] : journal_) {
      if (one.held) others.push_back(other);
    }
    co_return not_loaded(name, others);
  }
  services_.log.info("Unloaded LoRA", {{"lora", name}});
  // An engine may die of an unload: then nobody takes it for ready until the next look.
  const engine::EngineHealth health = co_await services_.engine.health();
  if (health.state == engine::EngineState::kStarting)
    set_readiness(Readiness::kStarting, health.message);
  co_return unloaded(name);
}

// After the engine was restarted: from the cache, whatever the source says now.
Task<Reply> Adapters::restore_now(std::string name) {
  const auto place = journal_.find(name);
  if (place == journal_.end() || !place->second.held || !lost_.contains(name)) co_return Reply();
  const Version version = *place->second.held;
  shown_[name] = {worker::AdapterState::kLoading, version.uri, "the engine was restarted", nullptr};
  const Result<> given = co_await give_again(name, version);
  if (!given && adapter::is_worth_a_try(given.error())) {
    co_return fail_load(name, engine_refusal(name, given.error()));  // the next look tries again
  }
  lost_.erase(name);
  if (given) {
    shown_.erase(name);
    services_.log.info("Loaded LoRA again: the engine was restarted", {{"lora", name}});
    co_return loaded(name);
  }
  journal_.erase(name);
  (void)co_await file_.save(journal_);
  co_return fail_load(name, engine_refusal(name, given.error()));
}

void Adapters::part_from(const std::string& digest, Duration at_least) {
  const Duration lingers = std::max(services_.engine.lingers(), at_least);
  if (lingers > Duration::zero()) lingering_[digest] = services_.clock.now() + lingers;
}

// The cache keeps what the engine may read, and nothing else for us. What a fetch that is under way
// has just found must not be let go of: then the next lane that ends does this.
Async<> Adapters::update_holds() {
  const auto loaded =
      std::ranges::count_if(journal_, [](const auto& one) { return one.second.held.has_value(); });
  held_metric_.set(static_cast<double>(loaded));
  if (fetching_ > 0 || releasing_) co_return Result<>();
  std::set<std::string> used;
  for (const auto& [name, entry] : journal_) {
    if (entry.held) used.insert(entry.held->digest);
    if (entry.next) used.insert(entry.next->digest);
  }
  const SteadyTime now = services_.clock.now();
  std::erase_if(lingering_, [now](const auto& one) { return one.second <= now; });
  for (const auto& [digest, until] : lingering_) used.insert(digest);
  used.erase("");  // not in the cache
  releasing_ = true;
  Result<> released = co_await services_.storage.hold_only(std::move(used));
  releasing_ = false;
  released_.notify_all();
  co_return released;
}

}  // namespace dynamod::agent
