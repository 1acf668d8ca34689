#include "adapter/weights/model_store.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapter/revision.h"
#include "adapter/signature/fetch_signature.h"
#include "adapter/verify/integrity.h"
#include "adapter/weights/file_choice.h"
#include "adapter/weights/model_check.h"
#include "adapter/weights/model_listing.h"
#include "adapter/weights/model_volume.h"
#include "base/text/size.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kOtherAgentPause = std::chrono::seconds(1);

std::string digits_of(const std::string& digest) {
  return digest.substr(digest.find(':') + 1);
}

std::vector<FileDigest> digests_of(const std::vector<SourceFile>& files) {
  std::vector<FileDigest> digests;
  for (const SourceFile& file : files) digests.push_back({file.name, file.size, file.sha256});
  return digests;
}

// Copies each SHA-256 from `known` to `files`. If the lists describe different files, it changes
// nothing and returns false.
bool merge_digests(std::vector<SourceFile>& files, const std::vector<FileDigest>& known) {
  const auto is_alike = [](const SourceFile& file, const FileDigest& other) {
    return file.name == other.name && file.size == other.size &&
           (file.sha256.empty() || file.sha256 == other.sha256);
  };
  if (!std::ranges::equal(files, known, is_alike)) return false;
  for (std::size_t i = 0; i < files.size(); ++i) files[i].sha256 = known[i].sha256;
  return true;
}

CacheOptions with_own_checks(CacheOptions options) {
  options.is_verified_by_caller = true;
  return options;
}

// Returns the digests of the choice's files, or fewer if `known` lacks some.
std::vector<FileDigest> digests_within(const ModelChoice& choice, std::vector<FileDigest> known) {
  std::erase_if(known, [&](const FileDigest& file) {
    return !std::ranges::binary_search(choice.files, file.name, {}, &SourceFile::name);
  });
  return known;
}

bool has_same_files(ModelChoice choice, const std::vector<FileDigest>& known) {
  return merge_digests(choice.files, known);
}

}  // namespace

// Holds the state of one call of resolve() or fetch().
struct ModelStore::ModelJob {
  ModelRequest request;
  SourceJob job = {};
  std::shared_ptr<ModelTransfer> transfer = {};
  std::string digest = {};  // the wanted one, in hexadecimal; "" if it is not pinned yet
  ContentRead like = {};    // the reads that may stand in for the source

  std::vector<SourceFile> files = {};  // the source's, else those of a holder or of a damaged copy
  weights::Pin found = {};             // Describes what was found at the source.
  std::string listed_as = {};          // the fingerprint of the source's list
  std::optional<Error> source_error = {};
  ModelListing listing = {};
  std::optional<ModelFailure> problem = {};  // The content fails its digest or its signature.

  template <class T>
  [[nodiscard]] ModelResult<T> outcome(Result<T> result) const {
    if (!result) return std::unexpected(model_failure(result.error()));
    if (problem) return std::unexpected(*problem);
    return *std::move(result);
  }

  // Identifies the download in the cache. It does not depend on the listing, so a download can
  // resume while the source is down.
  [[nodiscard]] std::string fingerprint() const {
    return job.scoped(fingerprint_of_pin(job.uri, {request.order.pin.revision, job.owner}));
  }

  [[nodiscard]] weights::Pin pin_for(const ModelChoice& choice) const {
    return pin_of(job.parsed.scheme, listing.snapshot.revision, choice);
  }

  // A digest does not say which rule it was computed by. If the source's checksums do not tell,
  // the larger choice is pinned, and narrow() decides after the download.
  [[nodiscard]] bool prefers_other_rule() const {
    if (!listing.other || !request.order.pin.revision.empty()) return false;
    if (request.verified) return has_same_files(*listing.other, request.verified->files);
    const std::string& named = request.order.named_digest;
    const std::string other = pin_for(*listing.other).digest;
    if (named.empty() || pin_for(listing.chosen).digest == named) return false;
    return other.empty() ? files_outside(listing.chosen.files, listing.other->files).empty()
                         : other == named;
  }

  // Files that a digest of release 0.3.0 does not cover must not keep its model from starting.
  [[nodiscard]] bool fall_back_to_old_rule(std::uint64_t room_bytes) {
    if (!listing.other || request.order.named_digest.empty()) return false;
    const weights::Pin other = pin_for(*listing.other);
    if (!other.digest.empty() || other.size_bytes > room_bytes) return false;
    listing.chosen = *listing.other;
    found = other;
    listed_as.clear();
    return true;
  }

  // Returns the downloaded files to keep: those of the other rule if they have the named digest,
  // and otherwise all.
  [[nodiscard]] std::vector<FileDigest> narrow(std::vector<FileDigest> arrived) {
    if (!listing.other) return arrived;
    std::vector<FileDigest> fewer = digests_within(*listing.other, arrived);
    if (content_digest(fewer) != digits_of(request.order.named_digest)) return arrived;
    listed_as.clear();
    return fewer;
  }

  [[nodiscard]] weights::Selection selection_of(const CachedAdapter& content) const {
    if (has_same_files(listing.chosen, content.files)) return listing.chosen.selection;
    if (listing.other && has_same_files(*listing.other, content.files))
      return listing.other->selection;
    return {};
  }

  Async<Snapshot> list(RemoteFile remote) {
    CO_TRY(listing, co_await list_model(std::move(remote), request.order));
    co_return listing.snapshot;
  }

  void learn(const std::vector<FileDigest>& known) {
    if (merge_digests(files, known)) return;
    if (!source_error)
      source_error = source_changed(job.uri, request.order.pin.revision, found.revision).error();
    files = files_of(known);
  }
};

ModelStore::ModelStore(StoreServices services, Sources sources, ModelStoreOptions options)
    : services_(std::move(services)),
      options_(std::move(options)),
      access_(services_, std::move(sources),
              {options_.pool, options_.cache.root, options_.other_cache}),
      cache_(with_own_checks(options_.cache)) {}

Result<> ModelStore::open(const std::string& pod) {
  const std::scoped_lock lock(opening_);
  CHECK_OK(cache_.open());
  return register_pod(cache_, pod);
}

std::shared_ptr<ModelTransfer> ModelStore::transfer_of(const std::string& name) {
  std::shared_ptr<ModelTransfer>& transfer = transfers_[name];
  if (!transfer)
    transfer = std::make_shared<ModelTransfer>(services_.clock, options_.download.files);
  return transfer;
}

void ModelStore::direct(const std::string& name, const weights::Origins& origins) {
  transfer_of(name)->direct(origins);
}

void ModelStore::hand_over(const std::string& name) {
  transfer_of(name)->leave_partial();
}

Task<std::optional<std::string>> ModelStore::verify(std::string name, CachedAdapter content) {
  const std::shared_ptr<ModelTransfer> transfer = transfer_of(name);
  transfer->set_files(files_of(content.files));
  const Result<bool> is_intact = co_await transfer->verify(&services_.offload, content.folder);
  if (!is_intact.value_or(false)) co_return std::nullopt;
  co_return transfer->stamps();
}

Async<FileOffer> ModelStore::offer(FileQuery query) {
  CO_CHECK(co_await access_.check_allowed(query.uri));
  for (const auto& [name, transfer] : transfers_) {
    if (std::optional<FileOffer> offer = transfer->offer(query)) co_return *std::move(offer);
  }
  co_return fail(Error::Kind::kNotFound, "this agent has no such file");
}

Task<ModelResult<weights::Pin>> ModelStore::resolve(ModelRequest request) {
  const auto model = std::make_shared<ModelJob>(ModelJob{std::move(request)});
  Result<weights::Pin> pin = co_await resolve_job(model);
  co_return model->outcome(std::move(pin));
}

Task<ModelResult<FetchedModel>> ModelStore::fetch(ModelRequest request) {
  const auto model = std::make_shared<ModelJob>(ModelJob{std::move(request)});
  model->transfer = transfer_of(model->request.order.name);
  Result<FetchedModel> fetched = co_await fetch_job(model);
  co_return model->outcome(std::move(fetched));
}

Async<> ModelStore::admit(ModelJobPtr model) {
  weights::Order& order = model->request.order;
  // The digest is compared here, and by the caller.
  model->digest = digits_of(order.pin.digest.empty() ? order.terms.digest : order.pin.digest);
  order.terms.digest.clear();
  if (!model->digest.empty()) order.named_digest = "sha256:" + model->digest;
  CO_TRY(model->job, co_await access_.admit(order.uri, order.terms,
                                            std::bind_front(&ModelJob::list, model.get())));
  model->job.owner = order.uid;
  co_return Result<>();
}

Async<bool> ModelStore::has_model(std::string uri) {
  const auto list = [](const RemoteFile& remote) {
    return remote.source.list_tree(remote.uri,
                                   {std::string(kModelConfigFile), "adapter_config.json"});
  };
  CO_TRY(SourceJob job, co_await access_.admit(std::move(uri), lora::SourceTerms(), list));
  CO_TRY(const Snapshot tree, co_await access_.look(std::move(job)));
  co_return (has_file(tree.files, kModelConfigFile) || has_file(tree.files, "model.safetensors") ||
             find_index(tree.files) || has_file(tree.files, kMistralConfigFile)) &&
      !has_file(tree.files, "adapter_config.json");
}

// Gives the chosen files their signed SHA-256. A signature may cover only the older rule's files.
Async<> ModelStore::apply_signature(ModelJobPtr model) {
  const SourceJob& job = model->job;
  ModelListing& listing = model->listing;
  CO_TRY(const SignatureFile signature,
         co_await fetch_signature(access_.remote_of(job), listing.snapshot));
  // Once the operator has pinned the files, a new signature may cover further ones.
  const auto is_needed =
      model->request.order.is_pinned ? +[](std::string_view) { return false; } : is_companion_file;
  const auto problem_of = [&](ModelChoice& choice) -> std::optional<ModelFailure> {
    const auto covered = signed_files(job.terms, digests_of(choice.files), signature,
                                      services_.clock.wall(), is_needed);
    if (!covered) return ModelFailure{weights::Reason::kSignatureInvalid, covered.error().message};
    merge_digests(choice.files, *covered);
    return std::nullopt;
  };
  model->problem = problem_of(listing.chosen);
  if (listing.other && problem_of(*listing.other)) listing.other.reset();
  if (model->problem && listing.other && model->request.order.pin.revision.empty()) {
    listing.chosen = *std::exchange(listing.other, std::nullopt);
    model->problem.reset();
  }
  co_return Result<>();
}

Async<> ModelStore::check_files(ModelJobPtr model) {
  const weights::Needs& needs = model->request.order.needs;
  if (const Error* refused = refused_.find(model->listed_as)) co_return std::unexpected(*refused);
  if (std::string unmet = weights::unmet_need(needs, model->found.selection); !unmet.empty()) {
    model->problem = {weights::Reason::kWeightsMismatch, std::move(unmet)};
    co_return Result<>();
  }
  Result<> checked =
      co_await check_model(access_.remote_of(model->job), model->listing.chosen, needs.weights);
  if (!checked && checked.error().kind == Error::Kind::kInvalid && !model->listed_as.empty())
    refused_.put(model->listed_as, checked.error());
  co_return checked;
}

// Sets the job's files, or its problem. If `has_stand_in`, a source that is down is given up soon.
// The error may quote the Secret, so it must pass SourceJob::explain() before it leaves the store.
Async<> ModelStore::check_model_source(ModelJobPtr model, bool has_stand_in) {
  const SourceJob& job = model->job;
  const weights::Pin& pin = model->request.order.pin;
  auto listing = has_stand_in ? access_.consult_source(job, pin.revision, true)
                              : access_.probe(job, pin.revision, true);
  Result<Snapshot> snapshot = co_await std::move(listing);
  if (!snapshot) co_return std::unexpected(std::move(snapshot).error());
  if (const std::vector<std::string>& lost = model->listing.lost; !lost.empty()) {
    co_return fail(
        Error::Kind::kGone,
        fmt::format("{} no longer has {}: restore the files, or create a new DynamoModel",
                    lora::source_text(job.uri), names_text(lost)));
  }
  if (!job.terms.trust.empty()) CO_CHECK(co_await apply_signature(model));
  if (model->prefers_other_rule()) std::swap(model->listing.chosen, *model->listing.other);
  snapshot->files = model->listing.chosen.files;
  model->found = model->pin_for(model->listing.chosen);
  const weights::Pin& found = model->found;
  // With a digest the content decides: the same bytes may have been uploaded again.
  const bool has_same_size = found.files == pin.files && found.size_bytes == pin.size_bytes;
  const bool is_pinned_one =
      (found.revision == pin.revision || !model->digest.empty()) && has_same_size;
  if (!pin.revision.empty() && !is_pinned_one) {
    model->problem.reset();  // Peers may still have the pinned files.
    co_return fail(
        Error::Kind::kGone,
        fmt::format("{} has revision {} with {} files, and the model is pinned to {} with {}: "
                    "restore the files, or create a new DynamoModel for the new ones",
                    lora::source_text(job.uri), found.revision, found.files, pin.revision,
                    pin.files));
  }
  if (!weights::is_valid(found))
    co_return fail(Error::Kind::kInvalid, "the source names no usable revision");
  if (!model->digest.empty() && !found.digest.empty() && digits_of(found.digest) != model->digest) {
    model->problem = {
        weights::Reason::kDigestMismatch,
        fmt::format("the source's files have the digest {}, and sha256:{} is required: restore "
                    "the files, or correct the digest",
                    found.digest, model->digest)};
  }
  // Without versions, the list does not show whether the content is still the same.
  if (!revision_of(job.parsed.scheme, *snapshot).empty())
    model->listed_as = job.scoped(fingerprint_of(job.parsed, *snapshot));
  model->files = std::move(snapshot->files);
  co_return Result<>();
}

Async<weights::Pin> ModelStore::resolve_job(ModelJobPtr model) {
  CO_CHECK(co_await admit(model));
  Result<> listed = co_await check_model_source(model, false);
  if (listed && !model->problem && model->request.order.pin.revision.empty()) {
    listed = co_await check_files(model);
    const std::uint64_t room =
        options_.cache.bytes_max == 0 ? UINT64_MAX : options_.cache.bytes_max;
    const bool is_unusable =
        listed ? model->found.size_bytes > room : listed.error().kind == Error::Kind::kInvalid;
    if (is_unusable && model->fall_back_to_old_rule(room)) listed = co_await check_files(model);
  }
  if (!listed) co_return model->job.explain(listed.error());
  weights::Pin pin = model->found;
  if (!model->request.order.pin.revision.empty()) pin.revision = model->request.order.pin.revision;
  if (!model->digest.empty()) pin.digest = "sha256:" + model->digest;
  co_return pin;
}

Async<FetchedModel> ModelStore::fetch_job(ModelJobPtr model) {
  CO_CHECK(co_await admit(model));
  const SourceJob& job = model->job;
  const std::string& revision = model->request.order.pin.revision;
  const std::shared_ptr<ModelTransfer>& transfer = model->transfer;
  model->like = job.read_of(model->digest, revision);
  model->like.had_secret = true;
  CO_TRY(std::optional<CachedAdapter> content, co_await find_model(model));
  if (model->problem) co_return FetchedModel();
  transfer->set_read(job.owner, job.read_of("", revision));
  if (!content) {
    co_await ask_holders(model);
    if (model->files.empty() && model->source_error) co_return job.explain(*model->source_error);
    Result<CachedAdapter> fetched = co_await transfer_model(model);
    if (!fetched) co_return job.explain(std::move(fetched).error());
    content = *std::move(fetched);
  }
  if (model->digest.empty() || content->digest == model->digest) {
    transfer->set_complete(*content);
    co_await access_.record_read(job, job.read_of(content->digest, revision));
  }
  weights::Selection selection = model->selection_of(*content);
  co_return FetchedModel{*std::move(content), transfer->stamps(), std::move(selection)};
}

// Returns the cached content if this model may use it, or nothing if it must be transferred or
// model->problem is set. Models with different credentials share the cache, so finding the digest
// there is not enough. The source is asked first, unless this model has read the content before and
// no Secret is involved. If the source fails, permitted_reads() decides whether a copy may stand
// in.
Async<std::optional<CachedAdapter>> ModelStore::find_model(ModelJobPtr model) {
  const SourceJob& job = model->job;
  const ModelRecord record = co_await access_.record_of(job);
  std::optional<ContentRead> own = find_read(record, model->like);
  const bool is_public = own && job.is_public(*own);
  std::optional<CachedAdapter> content;
  if (is_public) {
    CO_TRY(content, co_await take_model(model, own->digest));
    // A pin of release 0.3.0 learns its files from the source, but does not depend on it.
    if (content && !model->request.verified && model->request.order.pin.selection.names.empty()) {
      (void)co_await check_model_source(model, true);
      model->problem.reset();
    }
    if (content) co_return content;
  }
  const std::vector<FileDigest> damaged = digests_of(std::exchange(model->files, {}));
  const bool has_stand_in = own || !model->request.order.holders.empty();
  const Result<> listed = co_await check_model_source(model, has_stand_in);
  if (model->problem) co_return std::nullopt;
  if (!listed) model->source_error = listed.error();
  // kGone means that the source has other content now, so it did accept the model's credentials.
  const bool has_answered = listed || listed.error().kind == Error::Kind::kGone;
  const CopyCase facts{.state = has_answered ? SourceState::kAnswers : state_after(listed.error()),
                       .is_pinned = true};
  const std::optional<ContentRead> permitted = job.permitted_reads(model->like, facts);
  if (!permitted) co_return model->job.explain(listed.error());
  model->like = *permitted;
  if (!damaged.empty()) model->learn(damaged);
  // The digest comes from the model's own record, else from the caller's verified copy, else from
  // an earlier download of the same listing.
  own = find_read(record, model->like);
  std::string digest = own ? own->digest : "";
  const std::optional<CachedAdapter>& verified = model->request.verified;
  if (digest.empty() && listed && verified && merge_digests(model->files, verified->files))
    digest = verified->digest;
  if (digest.empty() && !model->listed_as.empty()) {
    auto find = [this, model] { return cache_.digest_for(model->listed_as); };
    CO_TRY(digest, co_await offload(services_.offload, std::move(find)));
  }
  if (digest.empty() || (!model->digest.empty() && digest != model->digest)) co_return std::nullopt;
  co_return co_await take_model(model, std::move(digest));
}

// Returns the cached content after verifying it, or nothing if it is missing or damaged. A damaged
// copy becomes a partial download, so that only its bad files are fetched again.
Async<std::optional<CachedAdapter>> ModelStore::take_model(ModelJobPtr model, std::string digest) {
  const std::optional<CachedAdapter>& verified = model->request.verified;
  if (verified && verified->digest == digest) co_return verified;
  auto take = [this, digest] { return cache_.take_unverified(digest); };
  CO_TRY(std::optional<CachedAdapter> content,
         co_await offload(services_.offload, std::move(take)));
  if (!content) co_return content;
  model->transfer->leave_partial();  // what is verified there says nothing about these files
  model->transfer->set_files(files_of(content->files));
  CO_TRY(const bool is_intact,
         co_await model->transfer->verify(&services_.offload, content->folder));
  if (is_intact) co_return content;
  auto reopen = [this, model, content] { return cache_.reopen(*content, model->fingerprint()); };
  CO_CHECK(co_await offload(services_.offload, std::move(reopen)));
  if (model->files.empty()) model->files = files_of(content->files);
  model->learn(content->files);
  co_return std::nullopt;
}

// A holder's list has each file's SHA-256, and the pinned digest vouches for it.
Task<> ModelStore::ask_holders(ModelJobPtr model) {
  const bool knows_all =
      !model->files.empty() && std::ranges::count(model->files, "", &SourceFile::sha256) == 0;
  if (model->digest.empty() || knows_all) co_return;
  FileQuery query{model->job.owner, model->job.uri, model->like, ContentKind::kBaseModel};
  query.like.had_secret = query.like.had_secret && model->job.set->secret != nullptr;
  for (const std::string& address : model->request.order.holders) {
    const Result<std::shared_ptr<Source>> holder = co_await open_peer(address, query);
    if (!holder) co_return;
    Result<Snapshot> offer = co_await (*holder)->look(model->job.parsed);
    if (offer) std::ranges::sort(offer->files, {}, &SourceFile::name);
    const Result<> usable =
        offer ? check_model_files(offer->files) : std::unexpected(offer.error());
    if (usable) co_return model->learn(digests_of(offer->files));
    if (options_.peers.report) options_.peers.report(address, usable);
  }
}

Async<std::shared_ptr<Source>> ModelStore::open_peer(std::string address, FileQuery query) {
  std::string token;
  if (options_.peers.transport != nullptr)
    token = co_await offload(services_.offload, options_.peers.read_token);
  if (token.empty()) co_return fail(Error::Kind::kPeerFailed, "this agent has no token for peers");
  co_return std::make_shared<PeerSource>(services_.clock, *options_.peers.transport,
                                         parse_url(address).value_or(Url()), std::move(token),
                                         std::move(query));
}

// Only one agent on a shared volume downloads a model. The others wait in the first loop until the
// content appears in the cache, or until they can take over the partial download.
Async<CachedAdapter> ModelStore::transfer_model(ModelJobPtr model) {
  ModelTransfer& transfer = *model->transfer;
  std::uint64_t size_bytes = 0;
  for (const SourceFile& file : model->files) size_bytes += file.size;
  for (transfer.set_files(model->files); !transfer.partial(); transfer.set_files(model->files)) {
    auto find = [this, model] { return cache_.digest_for(model->fingerprint()); };
    CO_TRY(const std::string digest, co_await offload(services_.offload, std::move(find)));
    if (!digest.empty() && (model->digest.empty() || digest == model->digest)) {
      // Another agent on this volume has fetched it meanwhile.
      CO_TRY(std::optional<CachedAdapter> content, co_await take_model(model, digest));
      if (content) co_return *std::move(content);
      transfer.set_files(model->files);
    }
    auto begin = [this, model, size_bytes] {
      auto partial = cache_.begin(model->fingerprint(), size_bytes);
      if (!partial && partial.error().kind == Error::Kind::kTooLarge)
        partial = std::unexpected(no_room_for(size_bytes, cache_));
      return partial;
    };
    CO_TRY(std::optional<Partial> partial, co_await offload(services_.offload, std::move(begin)));
    if (partial) {
      transfer.set_partial(std::make_shared<Partial>(*std::move(partial)));
      break;
    }
    transfer.wait_for_other_agent();
    co_await services_.clock.sleep_for(kOtherAgentPause);
  }
  // Peers may not know the digest yet, and each file is checked against the signature's list.
  FileQuery query{model->job.owner, model->job.uri,
                  model->job.read_of("", model->request.order.pin.revision),
                  ContentKind::kBaseModel};
  query.like.trust.clear();
  const auto open = [this, query](std::string address, std::string file) mutable {
    query.file = std::move(file);
    return open_peer(std::move(address), query);
  };
  const auto report = [this](const std::string& address, const Error& error) {
    if (options_.peers.report) options_.peers.report(address, std::unexpected(error));
  };
  const auto explain = [model](Error error) {
    return model->job.explain(std::move(error)).error();
  };
  const ModelTransfer::Attempt attempt{services_.offload,
                                       downloads_,
                                       options_.download,
                                       access_.remote_of(model->job),
                                       model->source_error,
                                       explain,
                                       open,
                                       report};
  CO_TRY(std::vector<FileDigest> files, co_await transfer.run(attempt));
  co_return co_await publish_model(model, std::move(files));
}

Async<CachedAdapter> ModelStore::publish_model(ModelJobPtr model, std::vector<FileDigest> files) {
  const std::vector<FileDigest> arrived = std::exchange(files, model->narrow(files));
  auto publish = [this, model, partial = model->transfer->partial(), arrived,
                  files = std::move(files)] -> Result<CachedAdapter> {
    CachedAdapter about{.digest = "",
                        .folder = "",
                        .uri = lora::redact_uri(model->job.uri),
                        .revision = model->request.order.pin.revision,
                        .bytes = partial->bytes(),
                        .files = files};
    for (const FileDigest& file : arrived) {
      if (std::ranges::binary_search(files, file.name, {}, &FileDigest::name)) continue;
      CHECK_OK(remove_tree(partial->file(file.name)));
      about.bytes -= file.size;
    }
    TRY(about, cache_.publish(*partial, model->fingerprint(), std::move(about)));
    const bool is_wanted = model->digest.empty() || model->digest == about.digest;
    if (is_wanted && !model->listed_as.empty()) (void)cache_.alias(model->listed_as, about.digest);
    return about;
  };
  Result<CachedAdapter> published = co_await offload(services_.offload, std::move(publish));
  if (!published) model->transfer->leave_partial();  // The files may or may not have moved.
  co_return published;
}

}  // namespace dynamod::adapter
