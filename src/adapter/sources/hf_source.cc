// The hub's answers, and where its storage is.
#include "adapter/sources/hf_source.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/hub_layout.h"
#include "adapter/verify/inspect.h"
#include "adapter/verify/template_files.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"

namespace dynamod::adapter {

namespace {

constexpr int kTreePagesMax = 200;  // of 1,000 files
// The names are kept for messages. A model's Secret may name the hub, so its lists are not trusted.
constexpr std::size_t kHubNamesMax = 10'000;
constexpr std::size_t kHubNameBytesMax = 1024;

// Before the locator of a file in the local cache; the others are targets at the hub.
constexpr std::string_view kCachedMark = "file:";

std::string without_quotes(std::string text) {
  std::erase(text, '"');
  return text;
}

// Returns the SHA-256 that the hub states when it redirects a large file to its storage, or "".
std::string linked_sha256(const http::Headers& redirect) {
  const std::string digest = from_hex(without_quotes(redirect.get("X-Linked-ETag")));
  return digest.size() == digest_bytes(OfferedDigest::Kind::kSha256) ? digest : "";
}

bool is_resolver(const Url& url) {
  return url.target.substr(0, url.target.find('?')).contains("/resolve/");
}

std::string revision(const lora::SourceUri& uri) {
  return uri.revision.empty() ? "main" : uri.revision;
}

std::string hub_place(const lora::SourceUri& uri) {
  return fmt::format("hf://{}/{}@{}", uri.authority, uri.path, revision(uri));
}

// "/a/b" for the directory a/b, as the end of a URL's path; "" for the top.
std::string directory_target(const std::string& directory) {
  return directory.empty() ? "" : "/" + percent_encode(directory, "/");
}

// What the hub's answers call the same things.
struct EntryWords {
  const char* name;
  const char* blob;    // git's id
  const char* sha256;  // in "lfs"
};

constexpr EntryWords kSibling{"rfilename", "blobId", "sha256"};
constexpr EntryWords kTreeEntry{"path", "oid", "oid"};

Result<> add_entry(const json::value& value, const EntryWords& words, HubListing& listing) {
  if (!value.is_object()) return {};
  const json::object& entry = value.get_object();
  std::string name(text_in(entry, words.name));
  if (!listing.directory.empty()) {
    if (!name.starts_with(listing.directory + "/")) return {};
    name.erase(0, listing.directory.size() + 1);
  }
  if (name.empty() || name.size() > kHubNameBytesMax) return {};
  // A description has no directories, only the files in them.
  const bool is_folder = text_in(entry, "type") == "directory" || name.contains('/');
  const std::string shown = is_folder ? name.substr(0, name.find('/')) + "/" : name;
  const bool is_new = listing.names.empty() || listing.names.back() != shown;
  if (is_new && listing.names.size() < kHubNamesMax) listing.names.push_back(shown);
  if (listing.scope == HubScope::kTree) {
    if (text_in(entry, "type") == "directory") return {};
    if (listing.files.size() > kTreeFilesMax) return {};
  } else if (is_folder ||
             (!is_adapter_file(name) && name != kSignatureName && name != kTemplateFile) ||
             has_file(listing.files, name)) {
    return {};
  }
  const json::object& large = object_in(entry, "lfs");
  const std::int64_t size = integer_in(large, "size", integer_in(entry, "size"));
  if (size < 0) return fail(Error::Kind::kInvalid, "the hub's answer has a file below zero bytes");
  const std::string_view id = text_in(entry, words.blob);
  SourceFile file{.name = name, .size = static_cast<std::uint64_t>(size)};
  file.version = id.empty() ? std::string_view(listing.commit) : id;
  const std::string_view digest = text_in(large, words.sha256);
  if (digest.size() == 64) {
    file.sha256 = digest;
  } else if (std::string blob = from_hex(id); blob.size() == 20) {
    file.offered = {.kind = OfferedDigest::Kind::kGitBlob, .value = std::move(blob)};
  }
  if (name == kSignatureName) {
    listing.signature = std::move(file);
  } else if (name == kTemplateFile && listing.scope != HubScope::kTree) {
    listing.chat_template = std::move(file);
  } else {
    listing.files.push_back(std::move(file));
  }
  return {};
}

Result<> check_listing(const std::string& what, const HubListing& listing) {
  Result<> checked = check_names(what, listing.files, listing.names);
  const bool has_directories =
      std::ranges::any_of(listing.names, [](const std::string& name) { return name.ends_with('/'); });
  if (!checked && has_directories && !has_file(listing.files, kAdapterConfigFile)) {
    checked.error().message += "; name an adapter in a directory as hf://org/model/directory";
  }
  return checked;
}

// Reads `<https://huggingface.co/api/...?cursor=...>; rel="next"`, which mirrors pass on unchanged.
// The result is "" after the last page.
std::string next_query(const std::string& link) {
  const auto end = link.find(">; rel=\"next\"");
  if (end == std::string::npos) return "";
  const std::string url = link.substr(0, end);
  const auto mark = url.find('?', url.rfind('<') + 1);
  return mark == std::string::npos ? "" : url.substr(mark);
}

}  // namespace

Result<HubListing> parse_hub_description(std::string_view text, std::string directory,
                                         HubScope scope) {
  TRY(const json::value value, decode_json(text, {kTextAnswerMax, 64}));
  if (!value.is_object()) return fail(Error::Kind::kInvalid, "the hub's answer is no JSON object");
  const json::object& object = value.get_object();
  HubListing listing{.commit = std::string(text_in(object, "sha")), .files = {}, .names = {}};
  listing.directory = std::move(directory);
  listing.scope = scope;
  if (const auto time = parse_time(text_in(object, "lastModified"))) listing.committed_at = *time;
  const bool plain = !listing.commit.empty() &&
                     listing.commit.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (!plain) return fail(Error::Kind::kInvalid, "the hub's answer names no commit");
  for (const json::value& file : array_in(object, "siblings")) {
    CHECK_OK(add_entry(file, kSibling, listing));
  }
  return listing;
}

Result<> add_hub_page(std::string_view text, HubListing& listing) {
  TRY(const json::value value, decode_json(text, {kTextAnswerMax, 64}));
  if (!value.is_array()) return fail(Error::Kind::kInvalid, "the hub's answer is no JSON array");
  for (const json::value& entry : value.get_array()) {
    CHECK_OK(add_entry(entry, kTreeEntry, listing));
  }
  return {};
}

Result<WebRequest> HfSource::request(const std::string& target) const {
  auto url = parse_url(access_.endpoint + target);
  if (!url) return server_fault(std::move(url).error(), "HF_ENDPOINT");
  WebRequest made{.url = *std::move(url)};
  if (!access_.token.empty()) made.secret.set("Authorization", "Bearer " + access_.token);
  return made;
}

Error HfSource::refusal(const std::string& what, int status, const http::Headers& headers) const {
  const std::string code = headers.get("X-Error-Code");
  const std::string who = access_.token.empty()
                              ? "no token was sent: " + access_.token_advice
                              : "the token of " + access_.token_place + " was sent";
  std::string why =
      fmt::format("{} answers {} {}", access_.endpoint, status, http::reason_phrase(status));
  if (code == "GatedRepo") {
    why = "its owner must grant access first: ask for it on the repository's page; " + who;
  } else if (code == "RepoNotFound" || status == 401) {
    why = "there is no such repository, or it is private: " + who;
  } else if (code == "RevisionNotFound") {
    why = "there is no such revision";
  } else if (code == "EntryNotFound") {
    why = "there is no such file or directory";
  } else if (status == 403) {
    why += ": " + who;
  }
  Error error = status_error(status, headers, fmt::format("{}: {}", what, why));
  if (code == "RepoNotFound" && !access_.token.empty()) error.kind = Error::Kind::kNotFound;
  return error;
}

Async<Snapshot> HfSource::look(lora::SourceUri uri) {
  return look_for(std::move(uri), HubScope::kAdapter);
}

Async<Snapshot> HfSource::list_tree(lora::SourceUri uri, std::vector<std::string> /*guesses*/) {
  return look_for(std::move(uri), HubScope::kTree);
}

Async<SourceFile> HfSource::detail(lora::SourceUri /*uri*/, SourceFile file) {
  if (file.size > 0 || file.locator.starts_with(kCachedMark)) co_return file;
  co_return co_await measure(std::move(file));
}

Async<Snapshot> HfSource::look_for(lora::SourceUri uri, HubScope scope) {
  access_ = read_access_();
  if (access_.reach == HubAccess::Reach::kOffline) {
    const std::string context = fmt::format("{} is enabled and {} is not fully cached",
                                            access_.offline_variable, hub_place(uri));
    Result<Snapshot> cached = co_await look_in_cache(std::move(uri), scope);
    if (!cached) co_return std::unexpected(std::move(cached).error().within(context));
    co_return cached;
  }
  if (!access_.unsupported.empty()) co_return fail(Error::Kind::kUnauthorized, access_.unsupported);
  Result<Snapshot> found = co_await look_at_hub(uri, scope);
  if (found) co_return found;
  // As in huggingface_hub, its cache stands in for a hub that is out of reach. It may have only
  // some of a base model's files, which must not become its pin.
  if (files_ && scope == HubScope::kAdapter && is_worth_a_try(found.error())) {
    Result<Snapshot> cached = co_await look_in_cache(uri, scope);
    if (cached) co_return cached;
  }
  co_return found;
}

Async<Snapshot> HfSource::look_at_hub(lora::SourceUri uri, HubScope scope) {
  const std::string what = hub_place(uri);
  const std::string repository = lora::hub_repository(uri);
  const std::string target = fmt::format("/api/models/{}/revision/{}?expand=sha{}", repository,
                                         percent_encode(revision(uri)),
                                         scope == HubScope::kAdapter ? "&expand=lastModified" : "");
  CO_TRY(WebRequest asked, request(target));
  // huggingface_hub's own URIs have the directory after the revision.
  const bool may_end_in_directory =
      uri.revision.contains('/') && !uri.revision.starts_with("refs/") && !uri.path.contains('/');
  Web::ErrorOf error_of = [=, this](int status, const http::Headers& headers, std::string) {
    Error error = refusal(what, status, headers);
    if (may_end_in_directory && headers.get("X-Error-Code") == "RevisionNotFound")
      error.message += "; a directory goes before it: hf://org/model/directory@revision";
    return error;
  };
  CO_TRY(const std::string text, co_await web_.text(std::move(asked), std::move(error_of)));
  auto listing = parse_hub_description(text, lora::hub_directory(uri), scope);
  if (listing && listing->names.empty()) {
    HubListing empty = *std::move(listing);
    listing = co_await list(repository, std::move(empty));
  }
  if (!listing) co_return server_fault(std::move(listing).error(), what);
  if (listing->files.size() > kTreeFilesMax) co_return refuse_large_tree(what);
  std::ranges::sort(listing->files, {}, &SourceFile::name);
  if (scope == HubScope::kAdapter) CO_CHECK(check_listing(what, *listing));
  Snapshot snapshot{.revision = listing->commit, .signature = std::move(listing->signature),
                    .chat_template = std::move(listing->chat_template)};
  const std::string directory = fmt::format("/{}/resolve/{}{}/", repository, listing->commit,
                                            directory_target(listing->directory));
  if (snapshot.signature) snapshot.signature->locator = directory + snapshot.signature->name;
  if (snapshot.chat_template) snapshot.chat_template->locator = directory + snapshot.chat_template->name;
  for (SourceFile& file : listing->files) {
    file.locator = directory + percent_encode(file.name, "/");
    if (file.size == 0 && scope == HubScope::kAdapter) {
      CO_TRY(file, co_await measure(std::move(file)));
    }
    file.written_at = listing->committed_at;
    snapshot.files.push_back(std::move(file));
  }
  co_return snapshot;
}

// One directory alone, by pages: the hub's description of a model names all of its files, and of a
// large one not even those.
Async<HubListing> HfSource::list(std::string repository, HubListing listing) {
  const std::string tree = fmt::format("/api/models/{}/tree/{}{}", repository, listing.commit,
                                       directory_target(listing.directory));
  std::string query = listing.scope == HubScope::kTree ? "?recursive=true" : "";
  for (int page = 0; page < kTreePagesMax; ++page) {
    CO_TRY(WebRequest asked, request(tree + query));
    CO_TRY(WebAnswer answer, co_await web_.send(std::move(asked)));
    const int status = answer.response.status;
    if (status != 200) {
      co_return std::unexpected(refusal("its list", status, answer.response.headers));
    }
    CO_TRY(const std::string text,
           co_await http::read_all(std::move(answer.response.body), kTextAnswerMax));
    CO_CHECK(add_hub_page(text, listing));
    query = next_query(answer.response.headers.get("Link"));
    if (query.empty() || listing.files.size() > kTreeFilesMax) break;
  }
  co_return listing;
}

// Some mirrors leave the sizes out.
Async<SourceFile> HfSource::measure(SourceFile file) {
  const ByteRange first{0, 1};
  CO_TRY(const WebAnswer answer, co_await ask(file, first));
  if (answer.response.status == 416) co_return file;  // it is really empty
  auto measured = describe_file(answer.response);
  if (!measured) co_return std::unexpected(std::move(measured).error().within(file.name));
  file.size = measured->size;
  file.ranges = measured->ranges;
  if (file.sha256.empty()) file.sha256 = to_hex(linked_sha256(answer.first));
  co_return file;
}

Async<std::optional<SourceFile>> HfSource::find_signature(lora::SourceUri /*uri*/,
                                                          std::optional<SourceFile> listed) {
  if (listed && listed->size == 0 && !listed->locator.starts_with(kCachedMark)) {
    CO_TRY(listed, co_await measure(*listed));
  }
  co_return listed;
}

Async<WebAnswer> HfSource::ask(SourceFile file, ByteRange range) {
  CO_TRY(WebRequest asked, request(file.locator));
  // The hub signs a redirect for the range that it is asked with, and limits the number of these
  // requests. So the first stream of a file asks without a range, and the others wait for it.
  const bool shares_redirect = !serves_files_ && file.size > kPartBytes;
  AsyncMutex::Lock resolving;
  if (shares_redirect && storage_.find(file.locator) == nullptr) resolving = co_await resolving_.at(std::hash<std::string>()(file.locator) % resolving_.size()).lock();
  http::Headers redirect;
  const Redirect* known = storage_.find(file.locator);
  const bool is_storage = known != nullptr;
  if (is_storage) {
    asked.url = known->url;
    redirect.set("X-Linked-ETag", known->linked_etag);
    asked.secret = {};
  }
  const bool omits_range = shares_redirect && !serves_files_ && !is_storage;
  if (omits_range) asked.omits_range = is_resolver;
  if (!omits_range) resolving.reset();
  if (file.ranges == SourceFile::Ranges::kYes) asked.headers.set("Range", range_header(range));
  Result<WebAnswer> sent = co_await web_.send(std::move(asked));
  if (!sent) storage_.erase(file.locator);  // the hub may name another host for the next attempt
  CO_TRY(WebAnswer answer, std::move(sent));
  const int status = answer.response.status;
  if (omits_range && status == 200 && is_resolver(answer.url) && range.size() < file.size) {
    serves_files_ = true;
    resolving.reset();
    answer.response.body.reset();
    co_return co_await ask(std::move(file), range);
  }
  if (is_storage && status >= 400 && status != 416) {  // the signed address has ended
    storage_.erase(file.locator);
    co_return co_await ask(std::move(file), range);
  }
  if (status >= 400 && status != 416) {
    co_return std::unexpected(refusal(file.locator.substr(1), status, answer.response.headers));
  }
  if (is_storage) {
    answer.first = std::move(redirect);
  } else if (answer.first.find("Location")) {
    storage_.put(file.locator, {answer.url, answer.first.get("X-Linked-ETag")});
  }
  co_return answer;
}

Async<OpenRange> HfSource::open(lora::SourceUri uri, SourceFile file, ByteRange range) {
  if (file.locator.starts_with(kCachedMark)) {
    file.locator.erase(0, kCachedMark.size());
    co_return co_await files_->open(std::move(uri), std::move(file), range);
  }
  CO_TRY(WebAnswer answer, co_await ask(file, range));
  // The commit names the content; storage has ETags of its own.
  SourceFile expected = file;
  expected.version.clear();
  CO_CHECK(check_range(answer.response, expected, range));
  OpenRange opened{std::move(answer.response.body)};
  const std::string linked = linked_sha256(answer.first);
  if (!linked.empty() && to_hex(linked) != file.sha256) {
    opened.offered = {.kind = OfferedDigest::Kind::kSha256, .value = linked};
  }
  co_return opened;
}

Async<Snapshot> HfSource::look_in_cache(lora::SourceUri uri, HubScope scope) {
  const HubLayout layout(access_.cache, lora::hub_repository(uri));
  const std::string name = layout.find_commit(*make_real_files(), revision(uri));
  const std::string directory = lora::hub_directory(uri);
  lora::SourceUri local;
  local.scheme = lora::SourceScheme::kFile;
  local.path = layout.snapshot(name) + (directory.empty() ? "" : "/" + directory);
  auto looking = scope == HubScope::kTree ? files_->list_tree(local, {}) : files_->look(local);
  CO_TRY(Snapshot found, co_await std::move(looking));
  for (SourceFile& file : found.files) file.locator.insert(0, kCachedMark);
  if (found.signature) found.signature->locator.insert(0, kCachedMark);
  if (found.chat_template) found.chat_template->locator.insert(0, kCachedMark);
  found.revision = name;
  co_return found;
}

}  // namespace dynamod::adapter
