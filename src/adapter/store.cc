// One Flight per content: callers wait for it and read its progress.
#include "adapter/store.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "adapter/download/archive.h"
#include "adapter/download/file_limits.h"
#include "adapter/download/outline.h"
#include "adapter/verify/inspect.h"
#include "base/notifier.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kOtherAgentPeriod = std::chrono::seconds(1);
constexpr std::size_t kRefusedMax = 1000;
constexpr unsigned kLookTries = 4;
constexpr Duration kLookPause = std::chrono::seconds(1);
constexpr Duration kLookLimit = std::chrono::minutes(2);  // of one try: a prefix may be long
constexpr std::uint64_t kSourceBytesMax = std::uint64_t{1} << 50;  // a thousand disks
constexpr std::uint64_t kUnpackedTimes = 10;
constexpr std::uint64_t kUnpackedSpare = std::uint64_t{64} << 20;

bool names_its_content(const SourceFile& file) {
  return !file.version.empty() || !file.sha256.empty();
}

bool names_its_content(const Snapshot& snapshot) {
  return std::ranges::all_of(snapshot.files,
                             [](const SourceFile& file) { return names_its_content(file); });
}

// The same for the same content of the same place; no secret of the URI can be read from it.
std::string fingerprint_of(const lora::SourceUri& uri, const Snapshot& snapshot) {
  const std::string path = uri.path.substr(0, uri.path.find_last_not_of('/') + 1);
  std::string text = fmt::format("{}://{}/{}\n", to_string(uri.scheme), uri.authority, path);
  // A SHA-256 is the content's own name, however it is asked for. An ETag or a date tells only
  // versions of one address apart, and the query or the user may say which content is there.
  const bool has_digests = std::ranges::none_of(
      snapshot.files, [](const SourceFile& file) { return file.sha256.empty(); });
  if (!has_digests) text += fmt::format("{}\t{}\n", uri.user_info, uri.query);
  for (const SourceFile& file : snapshot.files) {
    text += fmt::format("{}\t{}\t{}\t{}\n", file.name, file.size, file.version, file.sha256);
  }
  return sha256_hex(text);
}

std::string weights_sha256(const CachedAdapter& adapter) {
  const auto found = std::ranges::find(adapter.files, kWeightsFile, &FileDigest::name);
  return found == adapter.files.end() ? "" : found->sha256;
}

struct Start {
  std::optional<CachedAdapter> cached;
  std::shared_ptr<Partial> partial;  // ours to fill; neither: another agent's
};

// Sizes are a stranger's word, and all that follows counts with them.
Result<std::uint64_t> size_of(const Snapshot& snapshot) {
  std::uint64_t bytes = 0;
  for (const SourceFile& file : snapshot.files) {
    CHECK_OK(check_file_size(file.name, file.size));
    if (file.size > kSourceBytesMax - bytes) {
      return fail(Error::Kind::kInvalid,
                  fmt::format("the source says that {} has {} bytes: no adapter is that large",
                              file.name, file.size));
    }
    bytes += file.size;
  }
  return bytes;
}

// Weights hardly shrink, so an archive that grows tenfold is no adapter's.
Result<std::vector<FileDigest>> unpack(const Partial& partial, const FileDigest& archive) {
  const std::string path = partial.file(archive.name);
  const std::uint64_t limit = archive.size * kUnpackedTimes + kUnpackedSpare;
  TRY(auto files, unpack_adapter(path, partial.folder(), limit));
  CHECK_OK(remove_tree(path));
  return files;
}

}  // namespace

// The files of a snapshot, when all have come.
struct Store::Arrival {
  std::vector<FileDigest> on_disk;
  std::vector<SmallFile> in_memory;
};

// From another loop.
template <class T>
struct Store::Call {
  explicit Call(Executor caller) : home(std::move(caller)), came(home) {}

  Executor home;
  std::optional<Result<T>> result;
  Notifier came;
};

struct Store::Flight {
  std::string uri;  // redacted
  lora::SourceUri parsed;
  Snapshot snapshot;
  std::string fingerprint;
  std::shared_ptr<Progress> progress = std::make_shared<Progress>();
  std::optional<Result<Fetched>> result;
  Broadcast done;
};

Store::Store(Services services, Sources sources, StoreOptions options)
    : services_(std::move(services)),
      sources_(std::move(sources)),
      options_(std::move(options)),
      cache_(options_.cache),
      tasks_(services_.executor) {}

Async<Fetched> Store::fetch(std::string uri, std::shared_ptr<Watch> watch) {
  return fetch(std::move(uri), Pin(), std::move(watch));
}

Async<Fetched> Store::fetch(std::string uri, Pin pin, std::shared_ptr<Watch> watch) {
  return on_own_loop<Fetched>(uri, [this, uri, pin = std::move(pin), watch = std::move(watch)] {
    return pin.revision.empty() ? resolve_and_fetch({uri}, watch) : fetch_pinned(uri, pin, watch);
  });
}

Async<Resolved> Store::resolve(std::string uri) {
  return on_own_loop<Resolved>(uri, [this, uri] { return resolve_here(uri); });
}

// Each loop touches only what is its own: the result goes home in a post.
template <class T>
Async<T> Store::on_own_loop(std::string uri, std::function<Async<T>()> start) {
  const Executor home = co_await net::this_coro::executor;
  const auto call = std::make_shared<Call<T>>(home);
  if (home == services_.executor) {
    call->result = co_await start();
  } else {
    net::post(services_.executor, [this, call, start = std::move(start)] {
      tasks_.spawn("work for another loop", answer<T>(call, start()));
    });
  }
  while (!call->result) co_await call->came.wait();
  if (*call->result) co_return *std::move(call->result);
  co_return std::unexpected(explain_fetch_error(std::move(*call->result).error(), uri));
}

template <class T>
Async<> Store::answer(std::shared_ptr<Call<T>> call, Async<T> work) {
  Result<T> result = co_await std::move(work);
  net::post(call->home, [call, result = std::move(result)] mutable {
    call->result = std::move(result);
    call->came.notify();
  });
  co_return Result<>();
}

Result<lora::SourceUri> Store::parse(const std::string& uri) const {
  auto parsed = lora::parse_source_uri(uri);
  if (!parsed) {
    return fail(Error::Kind::kBadRequest, "source.uri " + std::move(parsed).error().message);
  }
  if (sources_.contains(parsed->scheme)) return parsed;
  return fail(Error::Kind::kBadRequest,
              fmt::format("{}:// is not served by this agent", to_string(parsed->scheme)));
}

Async<std::vector<Candidate>> Store::expand(std::string pattern) {
  if (!pattern.ends_with("/*")) co_return std::vector<Candidate>{{std::move(pattern)}};
  CO_TRY(lora::SourceUri uri, parse(pattern));
  co_return co_await ask(&Source::look_below, std::move(uri));
}

Async<Fetched> Store::fetch_candidate(Candidate candidate, std::shared_ptr<Watch> watch) {
  const std::string uri = candidate.uri;
  Result<Fetched> fetched = co_await resolve_and_fetch(std::move(candidate), std::move(watch));
  if (fetched) co_return fetched;
  co_return std::unexpected(explain_fetch_error(std::move(fetched).error(), uri));
}

Async<Fetched> Store::resolve_and_fetch(Candidate candidate, std::shared_ptr<Watch> watch) {
  CO_TRY(lora::SourceUri uri, parse(candidate.uri));
  if (!candidate.snapshot) {
    CO_TRY(candidate.snapshot, co_await ask(&Source::look, uri));
  }
  Snapshot snapshot = *std::move(candidate.snapshot);
  CO_TRY(const std::uint64_t size_bytes, size_of(snapshot));
  for (SourceFile& file : snapshot.files) {
    // Its parts could be those of two versions.
    if (!names_its_content(file)) file.ranges = SourceFile::Ranges::kNo;
  }
  const std::string fingerprint = fingerprint_of(uri, snapshot);
  if (const auto refused = refused_.find(fingerprint); refused != refused_.end()) {
    co_return std::unexpected(refused->second);
  }
  const std::string revision = snapshot.revision;
  FlightPtr& slot = flights_[fingerprint];
  if (!slot) {
    slot = std::make_shared<Flight>();
    slot->uri = lora::redact_uri(candidate.uri);
    slot->parsed = std::move(uri);
    slot->snapshot = std::move(snapshot);
    slot->fingerprint = fingerprint;
    slot->progress->total_bytes = size_bytes;
    tasks_.spawn("fetch " + slot->uri, fly(slot));
  }
  const FlightPtr flight = slot;
  watch->progress = flight->progress;
  while (!flight->result) co_await flight->done.wait();
  Result<Fetched> fetched = *flight->result;
  if (fetched) fetched->adapter.revision = revision;  // others know this content under theirs
  co_return fetched;
}

template <class T>
Async<T> Store::ask(Async<T> (Source::*question)(lora::SourceUri), lora::SourceUri uri) {
  Source& source = *sources_.at(uri.scheme);  // sources_ does not change
  Duration pause = kLookPause;
  for (unsigned tries = 1;; ++tries) {
    auto looking = (source.*question)(uri);
    Result<T> seen =
        co_await with_timeout(services_.clock, kLookLimit, "the source", std::move(looking));
    if (seen || !is_worth_a_try(seen.error()) || tries == kLookTries) co_return seen;
    const Duration asked = seen.error().retry_after.value_or(Duration::zero());
    if (asked > kRetryAfterMax) co_return seen;
    co_await services_.clock.sleep_for(std::max(asked, services_.rng.jitter(pause, 0.3)));
    pause *= 2;
  }
}

Async<Fetched> Store::fetch_pinned(std::string uri, Pin pin, std::shared_ptr<Watch> watch) {
  const std::string fingerprint = fingerprint_of_pin(uri, pin);
  auto find = [this, fingerprint] -> Result<std::optional<Fetched>> {
    TRY(std::optional<CachedAdapter> cached, cache_.find(fingerprint));
    if (!cached) return std::nullopt;
    TRY(AdapterReport report, inspector_.inspect(cached->folder, weights_sha256(*cached)));
    return Fetched{*std::move(cached), std::move(report), true};
  };
  CO_TRY(std::optional<Fetched> fetched, co_await offload(services_.offload, std::move(find)));
  if (!fetched) {
    CO_TRY(const lora::SourceUri parsed, parse(uri));
    CO_TRY(Snapshot snapshot, co_await look_for(parsed, pin.revision));
    std::string found = revision_of(parsed.scheme, snapshot);
    if (!found.empty() && found != pin.revision) co_return source_changed(uri, pin.revision, found);
    Candidate candidate{uri, std::move(snapshot)};
    CO_TRY(fetched, co_await resolve_and_fetch(std::move(candidate), std::move(watch)));
    if (found.empty()) found = content_revision(fetched->adapter.digest);
    if (found != pin.revision) co_return source_changed(uri, pin.revision, found);
    auto alias = [this, fingerprint, digest = fetched->adapter.digest] {
      return cache_.alias(fingerprint, digest);
    };
    (void)co_await offload(services_.offload, std::move(alias));  // else the source is asked again
  }
  fetched->adapter.revision = pin.revision;
  co_return *std::move(fetched);
}

// Only the hub keeps earlier revisions. Returns the current one if it has lost this one.
Async<Snapshot> Store::look_for(lora::SourceUri uri, std::string revision) {
  if (uri.scheme == lora::SourceScheme::kHf && is_commit(revision)) {
    lora::SourceUri pinned = uri;
    pinned.revision = std::move(revision);
    Result<Snapshot> found = co_await ask(&Source::look, std::move(pinned));
    if (found || found.error().kind != Error::Kind::kNotFound) co_return found;
  }
  co_return co_await ask(&Source::look, std::move(uri));
}

Async<Resolved> Store::resolve_here(std::string uri) {
  CO_TRY(const lora::SourceUri parsed, parse(uri));
  CO_TRY(Snapshot snapshot, co_await ask(&Source::look, parsed));
  CO_CHECK(size_of(snapshot));
  Resolved resolved{revision_of(parsed.scheme, snapshot)};
  if (resolved.revision.empty()) {
    Candidate candidate{std::move(uri), std::move(snapshot)};
    CO_TRY(Fetched whole,
           co_await resolve_and_fetch(std::move(candidate), std::make_shared<Watch>()));
    co_return Resolved{content_revision(whole.adapter.digest), std::move(whole.report.problems)};
  }
  RemoteFile remote{*sources_.at(parsed.scheme), services_.clock, services_.rng, parsed, {},
                    std::make_shared<Progress>()};
  CO_TRY(auto outline, co_await download_outline(std::move(remote), std::move(snapshot)));
  if (!outline) co_return resolved;
  auto job = [this, read = *std::move(outline)] { return inspector_.inspect_outline(read); };
  CO_TRY(AdapterReport report, co_await offload(services_.offload, std::move(job)));
  resolved.problems = std::move(report.problems);
  co_return resolved;
}

Async<> Store::fly(FlightPtr flight) {
  Result<Fetched> fetched = co_await fetch_snapshot(flight);
  const bool content = !fetched && fetched.error().kind == Error::Kind::kInvalid;
  if (content && names_its_content(flight->snapshot)) {
    if (refused_.size() >= kRefusedMax) refused_.clear();
    refused_.emplace(flight->fingerprint, fetched.error());
  }
  flight->result = std::move(fetched);
  flights_.erase(flight->fingerprint);
  flight->done.notify_all();
  co_return Result<>();
}

Async<Fetched> Store::fetch_snapshot(FlightPtr flight) {
  const bool may_be_cached = names_its_content(flight->snapshot);
  for (;;) {
    auto start = [this, flight, may_be_cached] -> Result<Start> {
      Start made;
      if (may_be_cached) {
        TRY(made.cached, cache_.find(flight->fingerprint));
      }
      if (made.cached) return made;
      TRY(auto partial, cache_.begin(flight->fingerprint, flight->progress->total_bytes));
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
  const DownloadServices services{services_.offload, tasks_, downloads_};
  Source& source = *sources_.at(flight->parsed.scheme);  // sources_ does not change
  Arrival arrival;
  std::uint64_t memory_left = kSmallFilesBytesMax;
  for (const SourceFile& file : flight->snapshot.files) {
    RemoteFile remote{source, services_.clock, services_.rng, flight->parsed,
                      file,   flight->progress};
    if (file.size <= std::min(memory_left, options_.download.part_bytes)) {
      memory_left -= file.size;
      auto small = co_await download_small(std::move(remote));
      if (!small) co_return co_await give_up(std::move(partial), std::move(small).error());
      arrival.in_memory.push_back(*std::move(small));
    } else {
      auto digest = co_await download(services, std::move(remote), partial->file(file.name),
                                      options_.download);
      if (!digest) co_return co_await give_up(std::move(partial), std::move(digest).error());
      arrival.on_disk.push_back({file.name, file.size, *std::move(digest)});
    }
  }
  auto job = [this, flight, partial = std::move(partial), arrival = std::move(arrival)] mutable {
    // The job closes what is gone then, which costs more than a moment.
    const auto ours = std::move(partial);
    Result<Fetched> fetched = publish(*flight, *ours, std::move(arrival));
    if (!fetched) (void)cache_.discard(*ours);
    return fetched;
  };
  co_return co_await offload(services_.offload, std::move(job));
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
Result<Fetched> Store::publish(const Flight& flight, const Partial& partial, Arrival arrival) {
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
  if (flight.snapshot.form == Snapshot::Form::kArchive) {
    TRY(about.files, unpack(partial, about.files.front()));
  }
  std::ranges::sort(about.files, {}, &FileDigest::name);
  for (const FileDigest& file : about.files) about.bytes += file.size;
  TRY(AdapterReport report, inspector_.inspect(partial.folder(), weights_sha256(about), known));
  TRY(CachedAdapter adapter, cache_.publish(partial, flight.fingerprint, std::move(about)));
  return Fetched{std::move(adapter), std::move(report)};
}

Async<Fetched> Store::inspect(CachedAdapter adapter) {
  auto job = [this, adapter] { return inspector_.inspect(adapter.folder, weights_sha256(adapter)); };
  CO_TRY(AdapterReport report, co_await offload(services_.offload, std::move(job)));
  co_return Fetched{std::move(adapter), std::move(report), true};
}

}  // namespace dynamod::adapter
