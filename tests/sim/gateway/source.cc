// Each operation takes a random time, so that a kill can come between any two.
#include "sim/gateway/source.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"

namespace dynamod::sim {

namespace {

constexpr std::string_view kCacheDirectory = "/cache/";
constexpr Duration kDiskTime = std::chrono::milliseconds(5);
constexpr Duration kListingTime = std::chrono::milliseconds(50);
constexpr Duration kDownloadTime = std::chrono::milliseconds(500);

}  // namespace

void ObjectStore::upload(const std::string& uri) {
  const std::string revision = fmt::format("upload-{}", uploads_.size());
  const std::string digest = sha256_hex(revision);
  if (current_.contains(uri)) uploads_.at(current_.at(uri)).replaced_at = clock_.now();
  uploads_.emplace(digest, Upload{uri, revision, digest});
  current_[uri] = digest;
}

const Upload* ObjectStore::current(const std::string& uri) const {
  const auto found = current_.find(uri);
  return found == current_.end() ? nullptr : with_digest(found->second);
}

const Upload* ObjectStore::with_digest(const std::string& digest) const {
  const auto found = uploads_.find(digest);
  return found == uploads_.end() ? nullptr : &found->second;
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

Async<adapter::Fetched> SimStorage::fetch(std::string uri, adapter::Pin pin,
                                          std::shared_ptr<adapter::Watch> /*watch*/) {
  co_await take(kDiskTime);
  const std::string key = fmt::format("{} {} {}", pin.owner, uri, pin.revision);
  const auto pinned = volume_.pinned.find(key);
  const Upload* upload = nullptr;
  if (pinned != volume_.pinned.end() && volume_.files.contains(pinned->second)) {
    upload = store_.with_digest(pinned->second);
  } else {
    co_await take(kListingTime);
    upload = store_.current(uri);
  }
  if (upload == nullptr) co_return fail(Error::Kind::kNotFound, "no such key");
  if (!pin.revision.empty() && upload->revision != pin.revision) {
    co_return adapter::source_changed(uri, pin.revision, upload->revision);
  }
  adapter::Fetched fetched;
  fetched.adapter.digest = upload->digest;
  fetched.adapter.folder = folder_of(upload->digest);
  fetched.adapter.revision = pin.revision;
  fetched.was_cached = volume_.files.contains(upload->digest);
  if (!fetched.was_cached) {
    ++store_.downloads;
    co_await take(kDownloadTime);
  }
  volume_.files.insert(upload->digest);
  volume_.holds.insert(upload->digest);
  if (!pin.revision.empty()) volume_.pinned[key] = upload->digest;
  co_await take(kDiskTime);
  co_return fetched;
}

Async<adapter::Resolved> SimStorage::resolve(std::string uri, adapter::Pin /*pin*/) {
  co_await take(kListingTime);
  const Upload* upload = store_.current(uri);
  if (upload == nullptr) co_return fail(Error::Kind::kNotFound, "no such key");
  co_return adapter::Resolved{upload->revision};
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
  std::erase_if(volume_.files, [&](const std::string& digest) {
    return !digests.contains(digest) && environment_.chance(30);
  });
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
