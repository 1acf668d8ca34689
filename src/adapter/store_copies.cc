// Content that a model gets without downloading it from its source: from this cache, or from a
// peer's. The holder's record must say that it was read for the model's UID and URI. Whatever fails
// here is left to the ordinary fetch, which then reports the source's own error or a lack of room.
#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapter/cache/private_content.h"
#include "adapter/copies/record_files.h"
#include "adapter/store.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kDirectoryLimit = std::chrono::seconds(2);

// The digits of the content that a pin or its hint names; "" if it names none.
std::string named_digest(const Pin& pin) {
  return hex_of_digest(pin.terms.digest.empty() ? pin.known_digest : pin.terms.digest);
}

// A revision identifies this agent's own content, whatever the hint says.
std::optional<ContentRead> find_own(const ModelRecord& record, ContentRead like) {
  if (!like.revision.empty()) like.digest.clear();
  return find_read(record, like);
}

}  // namespace

// Tries this cache, and then the peers. The source is asked first, unless the load is pinned and
// this model is already known to have access. Otherwise a copy could be stale, or could reach a
// model whose credentials the source refuses.
Task<Store::CopyResult> Store::fetch_copy(Job job, Pin pin, std::shared_ptr<Watch> watch) {
  CopyResult result;
  if (job.owner.empty()) co_return result;
  const bool has_digest = !job.terms.digest.empty();
  CopyCase facts{.is_pinned = has_digest || !pin.revision.empty()};
  ContentRead like = job.read_of(named_digest(pin), has_digest ? "" : pin.revision);
  like.had_secret = true;
  ModelRecord record = co_await access_.record_of(job);
  std::optional<ContentRead> own = find_own(record, like);
  if (!own && has_digest && job.parsed.scheme == lora::SourceScheme::kFile) {
    own = co_await adopt_local_copy(job);
    if (own) add_read(record, *own);
  }
  if (options_.peers.transport == nullptr) pin.peers.clear();
  if (!own && pin.peers.empty()) co_return result;

  const bool is_known_readable =
      own && (job.is_public(*own) || job.set->readable_pins.find(job.access_key()) != nullptr);
  const bool consults_source = !facts.is_pinned || !is_known_readable;
  if (consults_source) {
    Result<Snapshot> seen = co_await access_.consult_source(job, pin.revision, !is_known_readable);
    if (!seen) facts.state = state_after(seen.error());
    // A local file may have been replaced with its old time, and is no slower than a peer.
    const bool is_local = job.parsed.scheme == lora::SourceScheme::kFile;
    const std::string current = seen ? revision_of(job.parsed.scheme, *seen) : "";
    if (!is_local) facts.current_revision = current;
    if (is_local && seen && current == pin.revision) pin.peers.clear();
    if (seen) result.snapshot = *std::move(seen);
  }
  const std::optional<ContentRead> permitted = job.permitted_reads(std::move(like), facts);
  if (!permitted) co_return result;
  own = find_own(record, *permitted);
  if (own) own = co_await with_current_template(job, *own, result.snapshot);
  if (own) result.copy = co_await take_copy(*own);
  const bool is_named = !permitted->digest.empty() || !permitted->revision.empty();
  if (result.copy || !is_named || pin.peers.empty()) co_return result;
  // The files were evicted, and the record alone does not entitle a model to a peer's.
  if (!consults_source) {
    const Result<Snapshot> seen = co_await access_.consult_source(job, pin.revision, true);
    if (!seen) facts.state = state_after(seen.error());
    if (!job.permitted_reads(*permitted, facts)) co_return result;
  }
  Result<Fetched> copied = co_await copy_from_peers(job, *permitted, pin.peers, std::move(watch));
  if (copied) {
    result.copy = *std::move(copied);
  } else if (copied.error().kind == Error::Kind::kTooLarge) {
    result.no_room = std::move(copied).error();
  }
  co_return result;
}

// Another process may have read a directory into this cache before its model existed. A model that
// may read any path could name that copy itself, so it needs no record. Returns the new record.
Task<std::optional<ContentRead>> Store::adopt_local_copy(Job job) {
  const std::string digest = hex_of_digest(job.terms.digest);
  ContentRead read = job.read_of(digest, content_revision(digest));
  if (!read.trust.empty() || !read.bounds.empty()) co_return std::nullopt;
  auto check = [this, digest, uri = lora::redact_uri(job.uri)] {
    const std::optional<CachedAdapter> cached = cache_.read(digest).value_or(std::nullopt);
    return cached && (cached->uri == uri ||
                      check_outside_private_cache(cache_.root(), {cached->folder}).has_value());
  };
  const bool may_take = co_await offload(services_.offload, std::move(check));
  if (!may_take) co_return std::nullopt;
  auto listing = access_.look(job);
  const Result<Snapshot> seen =
      co_await with_timeout(services_.clock, kDirectoryLimit, "the source", std::move(listing));
  if (seen) {
    auto find = [this, fingerprint = fingerprint_of(job.parsed, *seen)] {
      return cache_.digest_for(fingerprint);
    };
    const Result<std::string> present = co_await offload(services_.offload, std::move(find));
    if (present.value_or("") == digest) read.revision = revision_of(job.parsed.scheme, *seen);
  }
  co_await access_.record_read(job, read);
  co_return read;
}

// The chat template is no part of the content, so it may have changed by itself, and a read that
// another process has recorded may lack it. It is read again while the source still has this
// content. A local directory is listed for that, and another source only if it has been listed
// anyway.
Task<ContentRead> Store::with_current_template(Job job, ContentRead read,
                                               std::optional<Snapshot> snapshot) {
  if (!inspector_.compares_templates()) co_return read;
  if (!snapshot && job.parsed.scheme == lora::SourceScheme::kFile) {
    auto listing = access_.look(job);
    Result<Snapshot> seen =
        co_await with_timeout(services_.clock, kDirectoryLimit, "the source", std::move(listing));
    if (seen) snapshot = *std::move(seen);
  }
  if (!snapshot) co_return read;
  auto find = [this, fingerprint = job.scoped(fingerprint_of(job.parsed, *snapshot))] {
    return cache_.digest_for(fingerprint);
  };
  const Result<std::string> digest = co_await offload(services_.offload, std::move(find));
  if (digest.value_or("") != read.digest) co_return read;
  const std::optional<std::string> current = co_await read_template(job, snapshot->chat_template);
  if (current && std::exchange(read.chat_template, current) != current)
    co_await access_.record_read(job, read);
  co_return read;
}

Task<std::optional<Fetched>> Store::take_copy(ContentRead read) {
  auto take = [this, digest = read.digest] { return cache_.take(digest); };
  auto cached = co_await offload(services_.offload, std::move(take));
  if (!cached || !*cached) co_return std::nullopt;
  (*cached)->revision = read.revision.empty() ? content_revision(read.digest) : read.revision;
  Result<Fetched> fetched = co_await inspect(**std::move(cached));
  if (!fetched) co_return std::nullopt;
  take_template(read.chat_template, fetched->report);
  co_return *std::move(fetched);
}

Async<Fetched> Store::copy_from_peers(Job job, ContentRead like, std::vector<std::string> peers,
                                      std::shared_ptr<Watch> watch) {
  const std::string token = co_await offload(services_.offload, options_.peers.read_token);
  Error failure{Error::Kind::kUnavailable, "no peer has given the files"};
  if (token.empty()) co_return std::unexpected(failure);
  // Only a job with a Secret has marked the cache as private.
  like.had_secret = like.had_secret && job.set->secret != nullptr;
  const FileQuery query{job.owner, job.uri, std::move(like)};
  for (const std::string& peer : peers) {
    auto source = std::make_shared<PeerSource>(services_.clock, *options_.peers.transport,
                                               parse_url(peer).value_or(Url()), token, query);
    Result<Fetched> fetched = co_await copy_from(job, std::move(source), watch);
    if (!fetched && fetched.error().cause == Error::Cause::kDiskFailed) break;  // No peer can help.
    if (options_.peers.report) {
      options_.peers.report(peer, fetched ? Result<>() : std::unexpected(fetched.error()));
    }
    if (fetched) co_return fetched;
    if (fetched.error().kind == Error::Kind::kTooLarge) failure = std::move(fetched).error();
  }
  co_return std::unexpected(std::move(failure));
}

Async<Fetched> Store::copy(std::string uri, std::shared_ptr<PeerSource> peer) {
  CO_TRY(lora::SourceUri parsed, lora::parse_source_uri(uri));
  refused_.clear();  // the peer may have repaired its files, and there is no other source
  const Job job{std::move(uri), std::move(parsed), {}, nullptr};
  co_return co_await copy_from(job, std::move(peer), std::make_shared<Watch>());
}

Async<Fetched> Store::copy_from(Job job, std::shared_ptr<PeerSource> peer,
                                std::shared_ptr<Watch> watch) {
  CO_TRY(Snapshot snapshot, co_await peer->look(job.parsed));
  const ContentRead read = peer->read();
  if (read.had_secret) {
    CO_CHECK(co_await access_.mark_private());
  }
  const auto set = std::make_shared<SourceSet>(SourceSet{.sources = {{job.parsed.scheme, peer}}});
  const Job from_peer{
      .uri = job.uri, .parsed = job.parsed, .terms = {}, .set = set, .copied_for = job.owner};
  CO_TRY(Fetched fetched, co_await fetch_listed(from_peer, std::move(snapshot), std::move(watch)));
  if (fetched.adapter.digest != read.digest) {
    co_return fail(Error::Kind::kConflict, "its files do not have the digest that it offered");
  }
  co_await access_.record_read(std::move(job), read);
  take_template(read.chat_template, fetched.report);
  fetched.adapter.revision = read.revision.empty() ? content_revision(read.digest) : read.revision;
  co_return fetched;
}

Async<FileOffer> Store::offer_here(FileQuery query) {
  CO_CHECK(co_await access_.check_allowed(query.uri));
  // Running downloads are checked before the record. A download writes its record and then ends, so
  // the other order could miss both.
  std::optional<std::uint64_t> pending_bytes;
  const auto differs = [](const std::string& one, const std::string& other) {
    return !one.empty() && !other.empty() && one != other;
  };
  for (const Reading* reading : readings_) {
    const Pin& pin = reading->pin;
    if (pin.owner != query.uid || reading->uri != query.uri ||
        differs(pin.revision, query.like.revision) ||
        differs(named_digest(pin), query.like.digest)) {
      continue;
    }
    const auto progress = reading->watch->progress.load();
    pending_bytes = std::max(pending_bytes.value_or(0), progress ? progress->done_bytes.load() : 0);
  }
  auto find = [this, query = std::move(query)] -> std::optional<FileOffer> {
    const auto read = find_read(load_record(cache_.root(), query.uid), query.like);
    const auto cached = read ? cache_.read(read->digest).value_or(std::nullopt) : std::nullopt;
    if (!cached) return std::nullopt;
    return FileOffer{.read = *read, .files = cached->files, .has_ranges = true};
  };
  std::optional<FileOffer> offer = co_await offload(services_.offload, std::move(find));
  if (offer) co_return *std::move(offer);
  if (pending_bytes) co_return FileOffer{.pending_bytes = pending_bytes};
  co_return fail(Error::Kind::kNotFound, "the cache has no such content");
}

}  // namespace dynamod::adapter
