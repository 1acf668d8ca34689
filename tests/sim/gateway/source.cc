// Each operation takes a random time, so that a kill can come between any two.
#include "sim/gateway/source.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"

namespace dynamod::sim {

namespace {

constexpr std::string_view kCacheDirectory = "/cache/";
constexpr Duration kDiskTime = std::chrono::milliseconds(5);
constexpr Duration kListingTime = std::chrono::milliseconds(50);
constexpr Duration kDownloadTime = std::chrono::milliseconds(500);
constexpr Duration kRetriesTime = std::chrono::seconds(7);  // of adapter::Store, in an outage

std::vector<adapter::Problem> pin_problems(const Upload& upload, const lora::SourceTerms& terms) {
  if (terms.digest.empty() || terms.digest == "sha256:" + upload.digest) return {};
  return {{lora::EndpointReason::kDigestMismatch, "the content is not the pinned one"}};
}

}  // namespace

void ObjectStore::upload(const std::string& uri, Content content) {
  if (content == Content::kMissing) return;
  const std::string revision = fmt::format("upload-{}", uploads_.size());
  const std::string digest = sha256_hex(revision);
  if (current_.contains(uri)) uploads_.at(current_.at(uri)).replaced_at = clock_.now();
  uploads_.emplace(digest, Upload{uri, revision, digest, content, clock_.now()});
  current_[uri] = digest;
}

void ObjectStore::remove(const std::string& uri) {
  uploads_.at(current_.at(uri)).replaced_at = clock_.now();
  current_.erase(uri);
}

const Upload* ObjectStore::current(const std::string& uri) const {
  const auto found = current_.find(uri);
  return found == current_.end() ? nullptr : with_digest(found->second);
}

const Upload* ObjectStore::with_digest(const std::string& digest) const {
  const auto found = uploads_.find(digest);
  return found == uploads_.end() ? nullptr : &found->second;
}

bool ObjectStore::was_overwritten(const std::string& uri) const {
  return std::ranges::count_if(uploads_, [&](const auto& one) { return one.second.uri == uri; }) >
         1;
}

std::string digest_in(std::string_view directory) {
  if (!directory.starts_with(kCacheDirectory)) return "";
  return std::string(directory.substr(kCacheDirectory.size()));
}

// A dead process waits here until its tasks are cancelled.
Task<> SimStorage::take(Duration max) {
  co_await environment_.loop.sleep_for(environment_.between(Duration::zero(), max));
  while (is_dead_) co_await environment_.loop.sleep_for(std::chrono::hours(24));
}

Async<const Upload*> SimStorage::read_source(std::string uri, lora::SourceTerms terms) {
  ++store_.reads;
  co_await take(kListingTime);
  if (store_.is_down) co_await environment_.loop.sleep_for(kRetriesTime);
  co_await take(kDiskTime);
  if (store_.is_down) co_return fail(Error::Kind::kUnavailable, "503 Service Unavailable");
  if (store_.refused_secrets.contains(terms.secret))
    co_return fail(Error::Kind::kForbidden, "403 Access Denied");
  const Upload* upload = store_.current(uri);
  if (upload == nullptr) co_return fail(Error::Kind::kNotFound, "no such key");
  co_return upload;
}

const Upload* SimStorage::find_recorded(const std::string& uri, const adapter::Pin& pin) const {
  std::vector<const Volume*> volumes = {&volume_};
  for (const std::string& peer : pin.peers) {
    if (environment_.options.is_strict && store_.peers.contains(peer))
      volumes.push_back(store_.peers.at(peer));
  }
  const auto is_wanted = [&](const Upload& upload) {
    const std::string digest = "sha256:" + upload.digest;
    if (!pin.terms.digest.empty()) return digest == pin.terms.digest;
    return pin.revision.empty() ? digest == pin.known_digest : upload.revision == pin.revision;
  };
  for (const Volume* volume : volumes) {
    for (auto read = volume->reads.lower_bound({pin.owner, uri, ""}); read != volume->reads.end();
         ++read) {
      const auto& [owner, read_uri, digest] = *read;
      if (owner != pin.owner || read_uri != uri) break;
      const Upload* upload = store_.with_digest(digest);
      if (volume->files.contains(digest) && is_wanted(*upload)) return upload;
    }
  }
  return nullptr;
}

Async<const Upload*> SimStorage::choose(std::string uri, adapter::Pin pin) {
  const bool is_pinned = !pin.revision.empty() || !pin.terms.digest.empty();
  const Upload* recorded = find_recorded(uri, pin);
  if (recorded != nullptr && is_pinned && pin.terms.secret.empty()) co_return recorded;
  if (recorded == nullptr && pin.listing_limit == Duration::zero())
    co_return fail(Error::Kind::kUnavailable, "this agent's cache does not have the content");
  // A checkpoint is first read before its model exists, so only --publish-from limits that.
  // The same holds for a folder's adapter and --adapters-from.
  const bool is_from_gateway =
      pin.owner.empty() && (pin.wants_digest || pin.only_lists) && !pin.follows;
  const bool is_limited = !(is_from_gateway ? pin.terms.within : pin.terms.allowed).empty();
  if (environment_.options.is_strict && !is_limited)
    environment_.violate(uri + " is read without the allow-list");
  const Result<const Upload*> current = co_await read_source(uri, pin.terms);
  const bool is_outage = !current && current.error().kind == Error::Kind::kUnavailable;
  recorded = find_recorded(uri, pin);
  if (recorded != nullptr && (is_outage || (current && is_pinned))) co_return recorded;
  co_return current;
}

Async<adapter::Fetched> SimStorage::fetch(std::string uri, adapter::Pin pin,
                                          std::shared_ptr<adapter::Watch> /*watch*/) {
  co_await take(kDiskTime);
  const std::string key = fmt::format("{} {} {} {} {}", pin.owner, uri, pin.revision,
                                      pin.terms.digest, pin.terms.secret);
  const Upload* upload = checked_.contains(key) ? find_recorded(uri, pin) : nullptr;
  if (upload == nullptr) {
    CO_TRY(upload, co_await choose(uri, pin));
  }
  if (!pin.revision.empty() && upload->revision != pin.revision &&
      pin.terms.digest != "sha256:" + upload->digest) {
    co_return adapter::source_changed(uri, pin.revision, upload->revision);
  }
  adapter::Fetched fetched;
  fetched.adapter.digest = upload->digest;
  fetched.adapter.folder = folder_of(upload->digest);
  fetched.adapter.revision = pin.revision.empty() ? upload->revision : pin.revision;
  fetched.was_cached =
      environment_.options.has_warm_disks || volume_.files.contains(upload->digest);
  if (volume_.is_broken) co_return adapter::disk_error("write", fetched.adapter.folder, EACCES);
  if (volume_.is_slow) co_await environment_.loop.sleep_for(kSlowDownloadTime);
  if (!fetched.was_cached) {
    if (volume_.is_full) co_return fail(Error::Kind::kTooLarge, "no space left on device");
    const bool is_from_store = find_recorded(uri, pin) != upload;
    if (is_from_store) ++store_.downloads;
    if (is_from_store && store_.is_slow) co_await environment_.loop.sleep_for(kSlowDownloadTime);
    co_await take(kDownloadTime);
  }
  fetched.report.problems = pin_problems(*upload, pin.terms);
  if (upload->content == Content::kNotFinite)
    fetched.report.problems.push_back({.message = "the weights are not finite"});
  volume_.files.insert(upload->digest);
  volume_.holds.insert(upload->digest);
  if (!pin.owner.empty()) volume_.reads.emplace(pin.owner, uri, upload->digest);
  if (!pin.revision.empty()) checked_.insert(key);
  co_await take(kDiskTime);
  co_return fetched;
}

Async<adapter::Resolved> SimStorage::resolve(std::string uri, adapter::Pin pin) {
  // A gateway's read is for no model, and the simulation leaves its files out of the cache.
  if (pin.wants_digest && !pin.owner.empty()) {
    CO_TRY(adapter::Fetched fetched, co_await fetch(uri, pin, nullptr));
    co_return adapter::Resolved{fetched.adapter.revision, std::move(fetched.report.problems),
                                "sha256:" + fetched.adapter.digest};
  }
  CO_TRY(const Upload* const upload, co_await choose(uri, pin));
  adapter::Resolved resolved{upload->revision, pin_problems(*upload, pin.terms)};
  if (pin.wants_digest || !pin.terms.digest.empty()) resolved.digest = "sha256:" + upload->digest;
  const Duration age = environment_.loop.now() - upload->uploaded_at;
  resolved.listing = {.weights = upload->revision, .age = age, .weights_age = age};
  co_return resolved;
}

Async<bool> SimStorage::is_intact(std::string digest) {
  co_await take(kDiskTime);
  if (!volume_.files.contains(digest)) co_return false;
  volume_.holds.insert(digest);
  co_return true;
}

Async<std::set<std::string>> SimStorage::holds() {
  co_await take(kDiskTime);
  co_return volume_.holds;
}

Async<> SimStorage::hold_only(std::set<std::string> digests) {
  co_await take(kDiskTime);
  if (const unsigned percent = environment_.options.cache_eviction_percent; percent > 0) {
    std::erase_if(volume_.files, [&](const std::string& digest) {
      return !digests.contains(digest) && environment_.chance(percent);
    });
  }
  std::erase_if(digests, [&](const std::string& one) { return !volume_.files.contains(one); });
  volume_.holds = std::move(digests);
  co_await take(kDiskTime);
  co_return Result<>();
}

Async<> SimStorage::keep_alive() {
  co_return Result<>();
}

std::string SimStorage::folder_of(const std::string& digest) const {
  return std::string(kCacheDirectory) + digest;
}

std::string SimStorage::digest_of(std::string_view folder) const {
  return digest_in(folder);
}

Async<std::string> SimStorage::read_journal() {
  co_return volume_.journal;
}

Async<> SimStorage::replace_journal(std::string text) {
  co_await take(kDiskTime);
  volume_.journal = std::move(text);
  co_return Result<>();
}

Async<> SimStorage::append_journal(std::string text) {
  co_await take(kDiskTime);
  volume_.journal += text;
  co_await take(kDiskTime);
  co_return Result<>();
}

Async<std::string> SimStorage::read_demand_names() {
  co_return volume_.demand_names;
}

Async<> SimStorage::write_demand_names(std::string text) {
  co_await take(kDiskTime);
  volume_.demand_names = std::move(text);
  co_return Result<>();
}

}  // namespace dynamod::sim
