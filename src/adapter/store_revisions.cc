// Resolving a source to a revision, and fetching a pinned revision.
#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapter/download/outline.h"
#include "adapter/signature/fetch_signature.h"
#include "adapter/store.h"
#include "adapter/verify/integrity.h"
#include "adapter/verify/template_files.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

bool has_integrity_terms(const lora::SourceTerms& terms) {
  return !terms.digest.empty() || !terms.trust.empty();
}

// The allow-lists that bound where the content came from: its redirects and symbolic links.
std::string binding_lists(lora::SourceScheme scheme, const SourceGuard& guard) {
  using enum lora::SourceScheme;
  std::string text;
  if (scheme != kHttp && scheme != kHttps && scheme != kFile) return text;
  for (const SourceGuard::AllowList& list : guard.lists()) {
    text += fmt::format("{}\n\n", fmt::join(list.prefixes, "\n"));
  }
  return text;
}

// Whether a resolve can tell the digest without downloading the weights, and gains by it. Their
// hash in a signature is not enough: a model would move to a version whose weights do not match it.
bool can_skip_weights(const Snapshot& snapshot) {
  std::uint64_t bytes = 0;
  bool is_stated = true;
  for (const SourceFile& file : snapshot.files) {
    bytes += file.size;
    if (file.sha256.empty() && file.size > kSmallFilesBytesMax) is_stated = false;
  }
  return snapshot.form == Snapshot::Form::kFiles && bytes > kPartBytes && is_stated;
}

// The files with their SHA-256: the source's word, or measured for small files.
Async<std::vector<FileDigest>> listed_digests(RemoteFile remote, Snapshot snapshot) {
  std::vector<FileDigest> files;
  for (const SourceFile& file : snapshot.files) {
    std::string sha256 = file.sha256;
    if (sha256.empty() && file.size <= kSmallFilesBytesMax) {
      remote.file = file;
      CO_TRY(const SmallFile small, co_await download_small(remote));
      sha256 = sha256_hex(small.bytes);
    }
    files.push_back({file.name, file.size, std::move(sha256)});
  }
  co_return files;
}

}  // namespace

// Serves a pinned revision from the cache if it can. The cache key covers the model, its Secret and
// the terms, so content that met weaker terms is not reused for stricter ones.
Async<Fetched> Store::fetch_pinned(Job job, Pin pin, std::shared_ptr<Watch> watch) {
  const bool must_be_current = job.must_be_current(pin.revision);
  const std::string pinned = narrow_fingerprint(
      job.scoped(fingerprint_of_pin(job.uri, pin)),
      must_be_current ? "was current" : binding_lists(job.parsed.scheme, job.set->guard));
  // Records that the content met the terms: the cache keeps no signatures. Content that a digest
  // chose may be of another revision, so it is recorded under this alias alone.
  const std::string verified = narrow_fingerprint(pinned, lora::integrity_hash(job.terms));
  CO_TRY(std::optional<Fetched> fetched, co_await find_cached(verified));
  if (fetched && !job.terms.digest.empty() &&
      job.terms.digest != "sha256:" + fetched->adapter.digest) {
    fetched.reset();
  }
  if (fetched && job.set->secret && job.set->readable_pins.find(pinned) == nullptr) {
    CO_TRY(Snapshot snapshot, co_await access_.look_for(job, pin.revision));
    CO_CHECK(co_await access_.check_readable(job, std::move(snapshot)));
  }
  if (fetched) {  // an earlier release may have cached it without a record
    const std::string revision = job.terms.digest.empty() ? pin.revision : "";
    co_await access_.record_read(job, job.read_of(fetched->adapter.digest, revision));
  } else {
    CO_TRY(fetched, co_await fetch_revision(job, pin, std::move(watch)));
    if (breaks_integrity(fetched->report.problems)) co_return *std::move(fetched);
    const bool is_of_revision = job.terms.digest.empty() && verified != pinned;
    auto alias = [=, this, digest = fetched->adapter.digest] -> Result<> {
      if (is_of_revision) CHECK_OK(cache_.alias(pinned, digest));
      return cache_.alias(verified, digest);
    };
    (void)co_await offload(services_.offload, std::move(alias));  // else the source is asked again
  }
  if (job.set->secret) job.set->readable_pins.put(pinned);
  fetched->adapter.revision = pin.revision;
  co_return *std::move(fetched);
}

// With a digest, the content decides: the same bytes may have been uploaded again.
Async<Fetched> Store::fetch_revision(Job job, Pin pin, std::shared_ptr<Watch> watch) {
  CO_TRY(Snapshot snapshot, co_await access_.look_for(job, pin.revision));
  std::string found = revision_of(job.parsed.scheme, snapshot);
  const bool has_changed = !found.empty() && found != pin.revision;
  std::string required = job.terms.digest;
  // The revision of a directory differs between machines, and changes with a mere copy. So the
  // first load decides which content it stands for, and later loads must find the same.
  const bool may_be_first = has_changed && required.empty() && !job.owner.empty() &&
                            job.parsed.scheme == lora::SourceScheme::kFile;
  if (may_be_first) {
    const ModelRecord record = co_await access_.record_of(job);
    const std::optional<ContentRead> earlier = find_read(record, job.read_of("", pin.revision));
    required = earlier ? "sha256:" + earlier->digest : pin.known_digest;
  } else if (has_changed && required.empty()) {
    co_return source_changed(job.uri, pin.revision, found);
  }
  Result<Fetched> fetched = co_await fetch_listed(job, std::move(snapshot), std::move(watch));
  // Other workers may have the files, so bad new ones must not count as this version's fault.
  if (!fetched && has_changed && !required.empty() && fetched.error().kind == Error::Kind::kInvalid)
    co_return source_changed(job.uri, pin.revision, found);
  if (!fetched) co_return fetched;
  const std::string& digest = fetched->adapter.digest;
  if (found.empty()) found = content_revision(digest);
  const bool is_wanted = required.empty() ? may_be_first : required == "sha256:" + digest;
  if (found != pin.revision && !is_wanted) co_return source_changed(job.uri, pin.revision, found);
  if (may_be_first && !breaks_integrity(fetched->report.problems))
    co_await access_.record_read(job, job.read_of(digest, pin.revision));
  co_return fetched;
}

// Reads as little as it can, usually the listing, the config and the weights' header. It downloads
// everything only if the revision or a required digest has to be computed from the files.
Async<Resolved> Store::resolve_job(Job job, Pin pin) {
  const std::optional<Duration> listing_limit = pin.listing_limit;
  if (listing_limit == Duration::zero())
    co_return fail(Error::Kind::kUnavailable, "this agent's cache does not have the content");
  auto listing =
      listing_limit ? with_timeout(services_.clock, *listing_limit, "the source", access_.look(job))
                    : access_.look(job);
  CO_TRY(Snapshot snapshot, co_await std::move(listing));
  Resolved resolved{revision_of(job.parsed.scheme, snapshot)};
  const bool is_checked = has_integrity_terms(job.terms) || pin.wants_digest;
  if (resolved.revision.empty() || pin.wants_digest ||
      (is_checked && !can_skip_weights(snapshot))) {
    CO_TRY(Fetched whole,
           co_await fetch_listed(job, std::move(snapshot), std::make_shared<Watch>()));
    if (resolved.revision.empty()) resolved.revision = content_revision(whole.adapter.digest);
    add_report(std::move(whole.report), resolved);
    if (is_checked) resolved.digest = "sha256:" + whole.adapter.digest;
    co_return resolved;
  }
  if (is_checked) {
    CO_TRY(resolved, co_await check_listed(job, snapshot));
    if (!resolved.problems.empty()) co_return resolved;
  }
  std::optional<SourceFile> template_file = snapshot.chat_template;
  const auto config = std::ranges::find(snapshot.files, kTokenizerConfigFile, &SourceFile::name);
  if (!template_file && config != snapshot.files.end()) template_file = *config;
  CO_TRY(auto outline, co_await download_outline(access_.remote_of(job), std::move(snapshot)));
  if (!outline) co_return resolved;
  auto work = [this, read = *std::move(outline)] { return inspector_.inspect_outline(read); };
  CO_TRY(AdapterReport report, co_await offload(services_.offload, std::move(work)));
  const auto chat_template = co_await read_template(job, std::move(template_file));
  take_template(chat_template, report);
  add_report(std::move(report), resolved);
  co_return resolved;
}

// Trusts what the source states about large files. Each load checks the bytes.
Async<Resolved> Store::check_listed(Job job, Snapshot snapshot) {
  Resolved resolved{revision_of(job.parsed.scheme, snapshot)};
  CO_TRY(std::vector<FileDigest> files, co_await listed_digests(access_.remote_of(job), snapshot));
  std::optional<Problem> problem;
  if (job.terms.trust.empty()) {
    problem = check_integrity(job.terms, files, {}, services_.clock.wall());
  } else {
    CO_TRY(const SignatureFile signature,
           co_await fetch_signature(access_.remote_of(job), snapshot));
    auto covered = signed_files(job.terms, files, signature, services_.clock.wall());
    if (!covered) problem = covered.error();
    files = std::move(covered).value_or(std::vector<FileDigest>());
  }
  if (problem) {
    resolved.problems.push_back(*std::move(problem));
  } else {
    resolved.digest = "sha256:" + content_digest(std::move(files));
  }
  co_return resolved;
}

}  // namespace dynamod::adapter
