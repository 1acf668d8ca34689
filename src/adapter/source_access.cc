#include "adapter/source_access.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapter/cache/private_content.h"
#include "adapter/copies/record_files.h"
#include "adapter/download/file_limits.h"
#include "adapter/download/small_file.h"
#include "adapter/revision.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"
#include "protocol/lora/inner_prefix.h"

namespace dynamod::adapter {
namespace {

constexpr unsigned kLookTries = 4;
constexpr Duration kLookPause = std::chrono::seconds(1);
constexpr Duration kLookLimit = std::chrono::minutes(2);  // One try may list a long prefix.
// A source that has not answered by then has an outage. A listing's retries fit into it.
constexpr Duration kOutageAfter = std::chrono::seconds(10);
// A source that has just had an outage gets only this long, so that a new worker fills quickly.
constexpr Duration kRepeatedOutageAfter = std::chrono::seconds(1);
constexpr Duration kOutageRemembered = std::chrono::seconds(30);

// A bucket's URI alone says where the content comes from. Elsewhere the allow-lists and a Secret's
// prefixes also decide, over redirects, symbolic links and revisions.
std::string bounds_of(lora::SourceScheme scheme, const SourceSet& set) {
  using enum lora::SourceScheme;
  if (scheme == kS3 || scheme == kGs || scheme == kAz) return "";
  std::string text;
  for (const SourceGuard::AllowList& list : set.guard.lists()) {
    // A gateway narrows a folder's model only for files that it has listed under the inner prefix,
    // and the model must not lose its copies by that.
    const auto outer = list.prefixes | std::views::transform(lora::outer_prefix);
    text += fmt::format("{}\n\n", fmt::join(outer, "\n"));
  }
  if (set.secret) text += fmt::format("{}", fmt::join(set.secret->prefixes, "\n"));
  return text.empty() ? "" : sha256_hex(text);
}

// Only the hub and registries keep earlier revisions.
bool can_ask_for(lora::SourceScheme scheme, std::string_view revision) {
  return (scheme == lora::SourceScheme::kHf && is_commit(revision)) ||
         (scheme == lora::SourceScheme::kOci && lora::is_content_digest(revision));
}

// A prefix may name one branch or tag. A load's revision can be any commit of the repository,
// because a model's author can edit the annotation that carries it.
bool covers_revision(const SourceSet& set, std::string_view uri, std::string_view revision) {
  const std::string at_revision = fmt::format("{}@{}", uri.substr(0, uri.find('@')), revision);
  return set.guard.check(at_revision) && (!set.secret || set.secret->check_covers(at_revision));
}

}  // namespace

Result<std::uint64_t> adapter_size(const Snapshot& snapshot) {
  constexpr std::uint64_t kSourceBytesMax = std::uint64_t{1} << 50;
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

std::optional<ContentRead> SourceJob::permitted_reads(ContentRead like, CopyCase facts) const {
  facts.has_secret = set->secret != nullptr;
  return adapter::permitted_reads(std::move(like), facts);
}

bool SourceJob::is_public(const ContentRead& read) const {
  return !read.had_secret && !set->secret;
}

std::string SourceJob::scoped(std::string fingerprint) const {
  return narrow_fingerprint(std::move(fingerprint), set->secret ? set->secret->scope : "");
}

std::unexpected<Error> SourceJob::explain(Error error) const {
  if (!set->secret) return std::unexpected(std::move(error));
  error.message = set->secret->redact(std::move(error.message), uri);
  return std::unexpected(std::move(error).within("with Secret " + set->secret->name));
}

ContentRead SourceJob::read_of(std::string digest, std::string revision) const {
  return {.source = sha256_hex(uri),
          .digest = std::move(digest),
          .revision = std::move(revision),
          .trust = lora::integrity_hash({.trust = terms.trust}),
          .bounds = bounds_of(parsed.scheme, *set),
          .had_secret = set->secret != nullptr};
}

std::string SourceJob::access_key() const {
  return fingerprint_of_pin(uri, {.owner = owner});
}

bool SourceJob::must_be_current(std::string_view revision) const {
  return can_ask_for(parsed.scheme, revision) && !covers_revision(*set, uri, revision);
}

SourceAccess::SourceAccess(StoreServices services, Sources sources, Options options)
    : services_(std::move(services)),
      options_(std::move(options)),
      pool_(services_.clock, std::move(sources), options_.pool) {}

Async<SourceJob> SourceAccess::admit(std::string uri, lora::SourceTerms terms,
                                     SourceJob::Lister list_model) {
  auto parsed = list_model ? lora::parse_model_uri(uri) : lora::parse_source_uri(uri);
  if (!parsed) {
    co_return fail(Error::Kind::kBadRequest, "source.uri " + std::move(parsed).error().message);
  }
  if (parsed->scheme == lora::SourceScheme::kFile && !terms.secret.empty()) {
    co_return fail(Error::Kind::kForbidden, "file:// takes no credentials: remove secretRef");
  }
  CO_TRY(std::shared_ptr<SourceSet> set, co_await pool_.acquire(uri, terms));
  if (!set->sources.contains(parsed->scheme)) {
    co_return fail(Error::Kind::kBadRequest,
                   fmt::format("{}:// is not served by this agent", to_string(parsed->scheme)));
  }
  if (set->secret) {
    CO_CHECK(co_await mark_private());
  }
  co_return SourceJob{
      std::move(uri),       *std::move(parsed), std::move(terms), std::move(set), "",
      std::move(list_model)};
}

Async<> SourceAccess::mark_private() {
  if (is_cache_marked_) co_return Result<>();
  auto mark = [root = options_.cache_root] { return mark_cache_private(root); };
  CO_CHECK(co_await offload(services_.offload, std::move(mark)));
  is_cache_marked_ = true;
  co_return Result<>();
}

Async<> SourceAccess::check_allowed(std::string uri) {
  CO_CHECK(co_await pool_.acquire(uri, lora::SourceTerms()));
  co_return Result<>();
}

template <class T>
Async<T> SourceAccess::ask(std::function<Async<T>()> question) {
  Duration pause = kLookPause;
  for (unsigned tries = 1;; ++tries) {
    auto looking = question();
    Result<T> seen =
        co_await with_timeout(services_.clock, kLookLimit, "the source", std::move(looking));
    if (seen || !is_worth_a_try(seen.error()) || tries == kLookTries) co_return seen;
    const Duration asked = seen.error().retry_after.value_or(Duration::zero());
    if (asked > kRetryAfterMax) co_return seen;
    co_await services_.clock.sleep_for(std::max(asked, services_.rng.jitter(pause, 0.3)));
    pause *= 2;
  }
}

Async<Snapshot> SourceAccess::look(SourceJob job) {
  const bool is_local = job.parsed.scheme == lora::SourceScheme::kFile;
  std::vector<std::string> paths{job.parsed.path};
  if (is_local) {  // This comes first, because the source's errors would show what the cache has.
    CO_CHECK(co_await check_outside_cache(paths));
  }
  const bool is_adapter = !job.list_model;
  auto question = [&] {
    if (!job.folder.empty()) return job.source().look_in_folder(job.parsed, job.folder);
    return is_adapter ? job.source().look(job.parsed) : job.list_model(remote_of(job));
  };
  CO_TRY(Snapshot snapshot, co_await ask<Snapshot>(std::move(question)));
  if (is_adapter) CO_CHECK(adapter_size(snapshot));
  if (!is_local) co_return snapshot;
  for (const SourceFile& file : snapshot.files) paths.push_back(file.locator);
  if (snapshot.chat_template) paths.push_back(snapshot.chat_template->locator);
  CO_CHECK(co_await check_outside_cache(std::move(paths)));
  co_return snapshot;
}

Async<> SourceAccess::check_outside_cache(std::vector<std::string> paths) {
  return offload(services_.offload, [this, paths = std::move(paths)] -> Result<> {
    if (!options_.other_cache.empty())
      CHECK_OK(check_outside_private_cache(options_.other_cache, paths));
    return check_outside_private_cache(options_.cache_root, paths);
  });
}

Async<> SourceAccess::check_readable(SourceJob job, Snapshot snapshot) {
  // A base model has many files, so only the largest is checked.
  if (job.list_model) snapshot.files = {std::ranges::max(snapshot.files, {}, &SourceFile::size)};
  for (const SourceFile& file : snapshot.files) {
    if (file.size == 0) continue;
    RemoteFile remote = remote_of(job);
    remote.file = file;
    if (remote.has_ranges()) {
      CO_CHECK(co_await download_prefix(std::move(remote), "", 1));
    } else {  // The body is dropped unread.
      auto opening = job.source().open(job.parsed, file, {0, file.size});
      CO_CHECK(
          co_await with_timeout(services_.clock, kLookLimit, "the source", std::move(opening)));
    }
  }
  co_return Result<>();
}

RemoteFile SourceAccess::remote_of(const SourceJob& job) const {
  return {
      job.source(), services_.clock, services_.rng, job.parsed, {}, std::make_shared<Progress>()};
}

Async<Snapshot> SourceAccess::look_for(SourceJob job, std::string revision) {
  if (can_ask_for(job.parsed.scheme, revision) && covers_revision(*job.set, job.uri, revision)) {
    SourceJob pinned = job;
    pinned.parsed.revision = std::move(revision);
    Result<Snapshot> found = co_await look(std::move(pinned));
    if (found || found.error().kind != Error::Kind::kNotFound) co_return found;
  }
  co_return co_await look(std::move(job));
}

Async<std::vector<Candidate>> SourceAccess::look_below(SourceJob job) {
  auto question = [&job] { return job.source().look_below(job.parsed); };
  co_return co_await ask<std::vector<Candidate>>(std::move(question));
}

Async<Snapshot> SourceAccess::consult_source(SourceJob job, std::string revision,
                                             bool checks_access) {
  const std::string server =
      fmt::format("{} {} {}", job.set->id, to_string(job.parsed.scheme), job.parsed.authority);
  const SteadyTime* failed_at = outages_.find(server);
  const bool was_down =
      failed_at != nullptr && services_.clock.now() < *failed_at + kOutageRemembered;
  const Duration limit = was_down ? kRepeatedOutageAfter : kOutageAfter;
  auto probing = probe(std::move(job), std::move(revision), checks_access);
  Result<Snapshot> seen =
      co_await with_timeout(services_.clock, limit, "the source", std::move(probing));
  if (seen || !is_worth_a_try(seen.error())) {
    outages_.erase(server);
  } else if (!was_down) {
    outages_.put(server, services_.clock.now());
  }
  co_return seen;
}

Async<Snapshot> SourceAccess::probe(SourceJob job, std::string revision, bool checks_access) {
  CO_TRY(Snapshot snapshot, co_await look_for(job, std::move(revision)));
  if (!checks_access && !job.set->secret) co_return snapshot;
  CO_CHECK(co_await check_readable(job, snapshot));
  job.set->readable_pins.put(job.access_key());
  co_return snapshot;
}

Task<> SourceAccess::record_read(SourceJob job, ContentRead read) {
  if (job.owner.empty()) co_return;
  auto write = [root = options_.cache_root, uid = job.owner, read = std::move(read)] {
    return update_record(root, uid, [&read](ModelRecord& record) { add_read(record, read); });
  };
  (void)co_await offload(services_.offload, std::move(write));
}

Task<ModelRecord> SourceAccess::record_of(SourceJob job) {
  auto load = [root = options_.cache_root, uid = job.owner] { return load_record(root, uid); };
  co_return co_await offload(services_.offload, std::move(load));
}

}  // namespace dynamod::adapter
