// One Flight per content: callers wait for it and read its progress.
#include "adapter/store.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "adapter/download/fetch_template.h"
#include "adapter/download/layers.h"
#include "adapter/signature/fetch_signature.h"
#include "adapter/verify/inspect.h"
#include "adapter/verify/integrity.h"
#include "adapter/verify/needed_rank.h"
#include "base/notifier.h"
#include "base/task_scope.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kOtherAgentPeriod = std::chrono::seconds(1);
// Of remembered signatures, each counted as at least the second number: 16,000 ordinary ones.
constexpr std::uint64_t kSignaturesBytesMax = std::uint64_t{32} << 20;
constexpr std::uint64_t kSignatureEntryBytes = 2048;

bool names_its_content(const SourceFile& file) {
  return !file.version.empty() || !file.sha256.empty();
}

bool names_its_content(const Snapshot& snapshot) {
  return std::ranges::all_of(snapshot.files,
                             [](const SourceFile& file) { return names_its_content(file); });
}

std::string weights_sha256(const CachedAdapter& adapter) {
  const auto found = std::ranges::find(adapter.files, kWeightsFile, &FileDigest::name);
  return found == adapter.files.end() ? "" : found->sha256;
}

// The files are not lost if a peer has them, whatever the source says.
std::unexpected<Error> explain_miss(const SourceJob& job, std::optional<Error> no_room, Error error) {
  if (no_room && error.kind != Error::Kind::kCancelled) return std::unexpected(*std::move(no_room));
  return job.explain(std::move(error));
}

struct Start {
  std::optional<CachedAdapter> cached;
  std::shared_ptr<Partial> partial;  // ours to fill; neither: another agent's
};

// Interrupts work on another loop when its caller ends. That does nothing after the work's end.
struct RemoteInterrupt {
  Executor loop;
  std::shared_ptr<Interruption> interruption;  // may be null

  ~RemoteInterrupt() {
    if (interruption) net::post(loop, [work = interruption] { work->interrupt(); });
  }
};

}  // namespace

// The files of a snapshot, when all have come.
struct Store::Arrival {
  std::vector<FileDigest> on_disk;
  std::vector<SmallFile> in_memory;
  std::uint64_t memory_left = kSmallFilesBytesMax;
};

// From another loop.
template <class T>
struct Store::Call {
  explicit Call(Executor caller) : home(std::move(caller)), came(home) {}

  Executor home;
  std::optional<Result<T>> result;
  Notifier came;
  std::shared_ptr<Interruption> interruption =
      std::make_shared<Interruption>();  // of the store's loop
};

struct Store::Flight {
  std::string uri;  // redacted
  Job job;          // of the first caller
  Snapshot snapshot;
  std::string fingerprint;
  // Callers share a flight, and its refusal, only if they have the same credentials and guard.
  std::string key;
  std::optional<SignatureFile> signature;  // of an archive, if the callers need it
  std::shared_ptr<Progress> progress = std::make_shared<Progress>();
  std::optional<Result<Fetched>> result;
  Broadcast done;
  bool is_started = false;
  std::size_t waiters = 0;
  // Of the running attempt. One is interrupted when its last waiter leaves, and another follows if
  // a new waiter arrives before it has ended.
  std::shared_ptr<Interruption> interruption = std::make_shared<Interruption>();
  std::optional<TaskGroup> streams;
};

class Store::Waiter {
 public:
  explicit Waiter(FlightPtr flight) : flight_(std::move(flight)) { ++flight_->waiters; }

  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;

  ~Waiter() {
    if (--flight_->waiters == 0) std::shared_ptr(flight_->interruption)->interrupt();
  }

 private:
  FlightPtr flight_;
};

bool breaks_integrity(const std::vector<Problem>& problems) {
  using enum lora::EndpointReason;
  return !problems.empty() && (problems.front().reason == kDigestMismatch ||
                               problems.front().reason == kSignatureInvalid);
}

Store::Store(Services services, Sources sources, StoreOptions options)
    : services_(std::move(services)),
      options_(std::move(options)),
      access_(services_, std::move(sources),
              {options_.pool, options_.cache.root, options_.other_cache}),
      cache_(options_.cache),
      tasks_(services_.executor) {}

Result<> Store::open() {
  const std::scoped_lock lock(opening_);
  return cache_.open();
}

Task<> Store::stop() {
  co_await tasks_.stop();
  for (const auto& [key, flight] : std::exchange(flights_, {})) {
    if (flight->streams) co_await flight->streams->stop();
  }
}

Async<Fetched> Store::fetch(std::string uri, std::shared_ptr<Watch> watch) {
  return fetch(std::move(uri), Pin(), std::move(watch));
}

Async<Fetched> Store::fetch(std::string uri, Pin pin, std::shared_ptr<Watch> watch) {
  auto start = [this, uri, pin = std::move(pin), watch = std::move(watch)] {
    return fetch_here({uri}, pin, watch);
  };
  return on_own_loop<Fetched>(std::move(uri), OnCancel::kEnd, std::move(start));
}

Async<Resolved> Store::resolve(std::string uri, lora::SourceTerms terms) {
  return resolve_for(std::move(uri), {.terms = std::move(terms)});
}

Async<Resolved> Store::resolve_for(std::string uri, Pin pin) {
  pin.revision.clear();
  auto start = [this, uri, pin = std::move(pin)] { return resolve_here(uri, pin); };
  return on_own_loop<Resolved>(std::move(uri), OnCancel::kContinue, std::move(start));
}

Async<FileOffer> Store::offer(FileQuery query) {
  auto start = [this, query = std::move(query)] { return offer_here(query); };
  return on_own_loop<FileOffer>("", OnCancel::kEnd, std::move(start));
}

Async<std::vector<std::string>> Store::sample(std::string uri) {
  auto start = [this, uri] { return sample_here(uri); };
  return on_own_loop<std::vector<std::string>>(std::move(uri), OnCancel::kEnd, std::move(start));
}

Async<std::vector<std::string>> Store::sample_here(std::string uri) {
  uri += uri.ends_with('/') ? "*" : "/*";  // A bucket alone is no valid URI.
  CO_TRY(Job job, co_await access_.admit(std::move(uri), lora::SourceTerms()));
  co_return co_await job.source().sample_below(job.parsed);
}

// Each loop touches only what is its own: the result goes home in a post.
template <class T>
Async<T> Store::on_own_loop(std::string uri, OnCancel on_cancel, std::function<Async<T>()> start) {
  const Executor home = co_await net::this_coro::executor;
  const auto call = std::make_shared<Call<T>>(home);
  RemoteInterrupt at_end{services_.executor, nullptr};
  if (home == services_.executor) {
    call->result = co_await start();
  } else {
    if (on_cancel == OnCancel::kEnd) at_end.interruption = call->interruption;
    net::post(services_.executor, [this, call, start = std::move(start)] {
      tasks_.spawn("work for another loop", answer<T>(call, start()));
    });
  }
  while (!call->result) co_await call->came.wait();
  at_end.interruption.reset();
  if (*call->result) co_return *std::move(call->result);
  co_return std::unexpected(explain_fetch_error(std::move(*call->result).error(), uri));
}

template <class T>
Async<> Store::answer(std::shared_ptr<Call<T>> call, Async<T> work) {
  std::optional<Result<T>> result = co_await interruptible<T>(call->interruption, std::move(work));
  if (!result) co_return Result<>();
  net::post(call->home, [call, result = std::move(result)] mutable {
    call->result = std::move(result);
    call->came.notify();
  });
  co_return Result<>();
}

Async<std::vector<Candidate>> Store::expand(std::string pattern) {
  if (!pattern.ends_with("/*")) co_return std::vector<Candidate>{{std::move(pattern)}};
  CO_TRY(Job job, co_await access_.admit(std::move(pattern), lora::SourceTerms()));
  co_return co_await access_.look_below(std::move(job));
}

Async<Fetched> Store::fetch_candidate(Candidate candidate, std::shared_ptr<Watch> watch) {
  const std::string uri = candidate.uri;
  Result<Fetched> fetched = co_await fetch_here(std::move(candidate), Pin(), std::move(watch));
  if (fetched) co_return fetched;
  co_return std::unexpected(explain_fetch_error(std::move(fetched).error(), uri));
}

Async<Fetched> Store::fetch_here(Candidate candidate, Pin pin, std::shared_ptr<Watch> watch) {
  const Reading reading{candidate.uri, pin, watch, readings_};
  if (pin.peers.empty()) readings_.insert(&reading);
  CO_TRY(Job job, co_await access_.admit(candidate.uri, pin.terms));
  job.owner = pin.owner;
  CopyResult found = co_await fetch_copy(job, pin, watch);
  if (found.copy) {
    std::string& revision = found.copy->adapter.revision;
    if (!pin.revision.empty() || (pin.owner.empty() && is_derived_revision(revision)))
      revision = pin.revision;
    inspector_.compare_template(found.copy->report);
    co_return *std::move(found.copy);
  }
  readings_.insert(&reading);
  if (found.snapshot) candidate.snapshot = std::move(found.snapshot);
  auto work = pin.revision.empty() ? fetch_current(job, std::move(candidate.snapshot), watch)
                                   : fetch_pinned(job, pin, watch);
  Result<Fetched> fetched = co_await std::move(work);
  if (!fetched) co_return explain_miss(job, std::move(found.no_room), std::move(fetched).error());
  inspector_.compare_template(fetched->report);
  co_return fetched;
}

Async<Resolved> Store::resolve_here(std::string uri, Pin pin) {
  CO_TRY(Job job, co_await access_.admit(std::move(uri), pin.terms));
  job.owner = pin.owner;
  CopyResult found;
  // No copy can stand in for the source's present files.
  if (!pin.only_lists && (!pin.wants_digest || !job.terms.digest.empty()))
    found = co_await fetch_copy(job, pin, std::make_shared<Watch>());
  if (const std::optional<Fetched>& copy = found.copy) {
    const bool is_checked = !lora::integrity_hash(job.terms).empty();
    Resolved cached{copy->adapter.revision, {}, is_checked ? "sha256:" + copy->adapter.digest : ""};
    add_report(copy->report, cached);
    co_return cached;
  }
  auto work = pin.only_lists ? list_job(job, pin) : resolve_job(job, pin);
  Result<Resolved> resolved = co_await std::move(work);
  if (!resolved) co_return explain_miss(job, std::move(found.no_room), std::move(resolved).error());
  co_return resolved;
}

void Store::add_report(AdapterReport report, Resolved& resolved) {
  inspector_.compare_template(report);
  resolved.rank = needed_rank(report);
  resolved.summary = report.summary();
  resolved.targets = std::move(report.targets);
  resolved.problems = std::move(report.problems);
  resolved.notes = std::move(report.notes);
}

Task<std::optional<std::string>> Store::read_template(Job job, std::optional<SourceFile> file) {
  if (!inspector_.compares_templates()) co_return std::nullopt;
  if (!file) co_return std::string();
  const auto read = co_await fetch_template(access_.remote_of(job), *std::move(file));
  if (!read) co_return std::nullopt;
  co_return encode_template(*read);
}

// Without a file of its own, the template is that of tokenizer_config.json.
void Store::take_template(const std::optional<std::string>& encoded, AdapterReport& report) {
  if (auto decoded = decode_template(encoded.value_or(""))) report.chat_template = decoded;
}

Async<Fetched> Store::fetch_current(Job job, std::optional<Snapshot> known,
                                    std::shared_ptr<Watch> watch) {
  if (!known) {
    CO_TRY(known, co_await access_.look(job));
  }
  co_return co_await fetch_listed(std::move(job), *std::move(known), std::move(watch));
}

Async<Fetched> Store::fetch_listed(Job job, Snapshot snapshot, std::shared_ptr<Watch> watch) {
  for (SourceFile& file : snapshot.files) {
    // Its parts could be those of two versions.
    if (!names_its_content(file)) file.ranges = SourceFile::Ranges::kNo;
  }
  if (job.set->secret) {
    CO_CHECK(co_await access_.check_readable(job, snapshot));
  }
  SignatureFile signature;
  if (!job.terms.trust.empty() && snapshot.form == Snapshot::Form::kFiles) {
    CO_TRY(signature, co_await fetch_signature(access_.remote_of(job), snapshot));
  }
  const std::string revision = snapshot.revision;
  std::string recorded = revision_of(job.parsed.scheme, snapshot);
  const std::optional<SourceFile> template_file = snapshot.chat_template;
  CO_TRY(const FlightPtr flight, join_flight(job, std::move(snapshot)));
  const Waiter waiter(flight);
  if (!std::exchange(flight->is_started, true)) tasks_.spawn("fetch " + flight->uri, fly(flight));
  watch->progress = flight->progress;
  const std::optional<std::string> chat_template = co_await read_template(job, template_file);
  while (!flight->result) co_await flight->done.wait();
  CO_TRY(Fetched fetched, *flight->result);
  take_template(chat_template, fetched.report);
  fetched.adapter.revision = revision;  // others know this content under theirs
  if (auto problem =
          check_integrity(job.terms, fetched.adapter.files, flight->signature.value_or(signature),
                          services_.clock.wall())) {
    fetched.report.problems.insert(fetched.report.problems.begin(), *std::move(problem));
    co_return fetched;
  }
  if (job.set->secret) job.set->readable_pins.put(job.access_key());
  if (recorded.empty()) recorded = content_revision(fetched.adapter.digest);
  // The operator asks for this revision again after a change of name or placement.
  if (!job.owner.empty()) fetched.adapter.revision = recorded;
  ContentRead read = job.read_of(fetched.adapter.digest, std::move(recorded));
  read.chat_template = chat_template;
  co_await access_.record_read(job, std::move(read));
  co_return fetched;
}

Result<Store::FlightPtr> Store::join_flight(const Job& job, Snapshot snapshot) {
  TRY(const std::uint64_t size_bytes, adapter_size(snapshot));
  const std::string fingerprint = job.scoped(fingerprint_of(job.parsed, snapshot));
  const bool unpacks_signature =
      !job.terms.trust.empty() && snapshot.form != Snapshot::Form::kFiles;
  const std::string key = fmt::format("{} {} {}", fingerprint, job.set->id, unpacks_signature);
  if (const Error* refused = refused_.find(key)) return std::unexpected(*refused);
  FlightPtr& slot = flights_[key];
  if (!slot) {
    slot = std::make_shared<Flight>();
    slot->uri = lora::redact_uri(job.uri);
    slot->job = job;
    slot->snapshot = std::move(snapshot);
    slot->fingerprint = fingerprint;
    slot->key = key;
    if (unpacks_signature) slot->signature.emplace();
    slot->progress->total_bytes = size_bytes;
  }
  return slot;
}

Async<std::optional<Fetched>> Store::find_cached(std::string fingerprint) {
  auto find = [this, fingerprint = std::move(fingerprint)] -> Result<std::optional<Fetched>> {
    TRY(std::optional<CachedAdapter> cached, cache_.find(fingerprint));
    if (!cached) return std::nullopt;
    TRY(AdapterReport report, inspector_.inspect(cached->folder, weights_sha256(*cached)));
    return Fetched{*std::move(cached), std::move(report), true};
  };
  return offload(services_.offload, std::move(find));
}

Async<> Store::fly(FlightPtr flight) {
  std::optional<Result<Fetched>> ended;
  while (!ended && flight->waiters > 0) {
    flight->interruption = std::make_shared<Interruption>();
    flight->streams.emplace(services_.executor);
    flight->progress->done_bytes = 0;
    ended = co_await interruptible<Fetched>(flight->interruption, fetch_snapshot(flight));
    co_await flight->streams->stop();
  }
  Result<Fetched> fetched =
      std::move(ended).value_or(fail(Error::Kind::kCancelled, "the download was stopped"));
  const bool content = !fetched && source_reason(fetched.error()) == lora::Reason::kInvalidAdapter;
  if (content && names_its_content(flight->snapshot)) {
    refused_.put(flight->key, fetched.error());
  }
  if (fetched && flight->signature && signatures_.find(flight->fingerprint) == nullptr) {
    const auto cost = [](const SignatureFile& file) {
      return std::max<std::uint64_t>(file.bytes.size(), kSignatureEntryBytes);
    };
    while (signature_bytes_ >= kSignaturesBytesMax)
      signature_bytes_ -= cost(signatures_.take_oldest());
    signature_bytes_ += cost(signatures_.put(flight->fingerprint, *flight->signature));
  }
  flight->result = std::move(fetched);
  flights_.erase(flight->key);
  flight->done.notify_all();
  co_return Result<>();
}

Async<Fetched> Store::fetch_snapshot(FlightPtr flight) {
  bool may_be_cached = names_its_content(flight->snapshot);
  if (may_be_cached && flight->signature) {  // the cache does not keep it
    const SignatureFile* known = signatures_.find(flight->fingerprint);
    may_be_cached = known != nullptr;
    if (may_be_cached) flight->signature = *known;
  }
  for (;;) {
    auto start = [this, flight, may_be_cached] -> Result<Start> {
      Start made;
      if (may_be_cached) {
        TRY(made.cached, cache_.find(flight->fingerprint));
      }
      if (made.cached) return made;
      const Job& job = flight->job;
      TRY(auto partial, cache_.begin(flight->fingerprint, flight->progress->total_bytes,
                                     job.owner.empty() ? job.copied_for : job.owner));
      if (partial) made.partial = std::make_shared<Partial>(*std::move(partial));
      return made;
    };
    CO_TRY(Start made, co_await offload(services_.offload, std::move(start)));
    if (made.cached) {
      flight->progress->done_bytes = flight->progress->total_bytes.load();
      CachedAdapter adapter = *std::move(made.cached);
      co_return co_await inspect(std::move(adapter));
    }
    if (made.partial) co_return co_await fetch_into(flight, std::move(made.partial));
    // Another agent of this machine is fetching it.
    co_await services_.clock.sleep_for(kOtherAgentPeriod);
  }
}

Async<Fetched> Store::fetch_into(FlightPtr flight, std::shared_ptr<Partial> partial) {
  const std::vector<SourceFile>& files = flight->snapshot.files;
  // A released peer has room for few streams, and is known by its lack of ranges.
  const bool has_ranges =
      std::ranges::count(files, SourceFile::Ranges::kNo, &SourceFile::ranges) == 0;
  Arrival arrival;
  auto fetch = [&](std::size_t i) { return fetch_file(flight, partial, i, &arrival); };
  Result<> arrived = co_await for_each_index(files.size(), has_ranges ? options_.download.files : 1,
                                             std::move(fetch));
  if (!arrived) co_return co_await give_up(std::move(partial), std::move(arrived).error());
  auto job = [this, flight, partial = std::move(partial), arrival = std::move(arrival)] mutable {
    // The job closes what is gone then, which costs more than a moment.
    const auto ours = std::move(partial);
    Result<Fetched> fetched = publish(*flight, *ours, std::move(arrival));
    if (!fetched) (void)cache_.discard(*ours);
    return fetched;
  };
  co_return co_await offload(services_.offload, std::move(job));
}

Async<> Store::fetch_file(FlightPtr flight, std::shared_ptr<Partial> partial, std::size_t index,
                          Arrival* arrival) {
  const SourceFile& file = flight->snapshot.files[index];
  RemoteFile remote{flight->job.source(), services_.clock, services_.rng, flight->job.parsed, file,
                    flight->progress};
  if (file.size <= std::min(arrival->memory_left, options_.download.part_bytes)) {
    arrival->memory_left -= file.size;
    CO_TRY(SmallFile small, co_await download_small(std::move(remote)));
    arrival->in_memory.push_back(std::move(small));
  } else {
    const DownloadServices services{services_.offload, *flight->streams, downloads_};
    CO_TRY(std::string sha256, co_await download(services, std::move(remote),
                                                 partial->file(file.name), options_.download));
    arrival->on_disk.push_back({file.name, file.size, std::move(sha256)});
  }
  co_return Result<>();
}

// What has come is used when the same is fetched again, unless it is wrong or was too much.
Async<Fetched> Store::give_up(std::shared_ptr<Partial> partial, Error error) {
  using enum Error::Kind;
  if (error.kind == kInvalid || error.kind == kConflict || error.kind == kTooLarge) {
    auto job = [this, partial = std::move(partial)] { return cache_.discard(*partial); };
    (void)co_await offload(services_.offload, std::move(job));
  }
  co_return std::unexpected(std::move(error));
}

// Blocking. Only what can be read as an adapter becomes visible.
Result<Fetched> Store::publish(Flight& flight, const Partial& partial, Arrival arrival) {
  CachedAdapter about;
  about.uri = flight.uri;
  about.revision = flight.snapshot.revision;
  about.files = std::move(arrival.on_disk);
  for (const FileDigest& file : about.files) {
    CHECK_OK(remove_tree(partial.file(file.name) + ".parts"));
  }
  KnownFiles known;
  for (const SmallFile& small : arrival.in_memory) {
    TRY(about.files.emplace_back(), keep_small(small, partial.folder()));
    known.emplace(small.file.name, small.bytes);
  }
  if (flight.snapshot.form != Snapshot::Form::kFiles) {
    // The archive stays until its files are unpacked. Without room for both, it is still tried.
    if (options_.cache.bytes_max != 0) (void)cache_.make_room(partial.bytes());
    SignatureFile signature;
    const Layering layering =
        flight.snapshot.form == Snapshot::Form::kImage ? Layering::kStacked : Layering::kSideBySide;
    TRY(about.files, unpack_layers(partial.folder(), about.files, layering, signature));
    if (flight.signature) flight.signature = std::move(signature);
  }
  std::ranges::sort(about.files, {}, &FileDigest::name);
  for (const FileDigest& file : about.files) about.bytes += file.size;
  TRY(AdapterReport report, inspector_.inspect(partial.folder(), weights_sha256(about), known));
  TRY(CachedAdapter adapter, cache_.publish(partial, flight.fingerprint, std::move(about)));
  return Fetched{std::move(adapter), std::move(report)};
}

Async<Fetched> Store::inspect(CachedAdapter adapter) {
  auto job = [this, adapter] {
    return inspector_.inspect(adapter.folder, weights_sha256(adapter));
  };
  CO_TRY(AdapterReport report, co_await offload(services_.offload, std::move(job)));
  co_return Fetched{std::move(adapter), std::move(report), true};
}

}  // namespace dynamod::adapter
