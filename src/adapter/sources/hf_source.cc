// The hub's answers, and where its storage is.
#include "adapter/sources/hf_source.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/inspect.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kStorageMax = 10'000;
constexpr std::size_t kTokenMax = 4096;
constexpr int kTreePagesMax = 200;  // of 1,000 files

std::string trimmed(std::string text) {
  const auto end = text.find_last_not_of(" \t\r\n");
  text.erase(end == std::string::npos ? 0 : end + 1);
  return text;
}

std::string without_quotes(std::string text) {
  std::erase(text, '"');
  return text;
}

// Of a large file the hub tells the SHA-256 as it sends us to its storage; else "".
std::string linked_sha256(const http::Headers& redirect) {
  const std::string digest = from_hex(without_quotes(redirect.get("X-Linked-ETag")));
  return digest.size() == digest_bytes(OfferedDigest::Kind::kSha256) ? digest : "";
}

bool is_on(const std::string& value) {
  return value == "1" || value == "true" || value == "TRUE" || value == "yes" || value == "ON" ||
         value == "on" || value == "YES" || value == "True";
}

std::string repository(const lora::SourceUri& uri) {
  return uri.authority + "/" + uri.path;
}

std::string revision(const lora::SourceUri& uri) {
  return uri.revision.empty() ? "main" : uri.revision;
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
  const std::string name(text_in(entry, words.name));
  if (name.empty() || name.contains('/')) return {};
  const bool is_folder = text_in(entry, "type") == "directory";
  listing.names.push_back(is_folder ? name + "/" : name);
  if (is_folder || !is_adapter_file(name)) return {};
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
  listing.files.push_back(std::move(file));
  return {};
}

// Of `<https://huggingface.co/api/...?cursor=...>; rel="next"`, which mirrors pass on as it is;
// "" after the last page.
std::string next_query(const std::string& link) {
  const auto end = link.find(">; rel=\"next\"");
  if (end == std::string::npos) return "";
  const std::string url = link.substr(0, end);
  const auto mark = url.find('?', url.rfind('<') + 1);
  return mark == std::string::npos ? "" : url.substr(mark);
}

}  // namespace

HubAccess hub_access(const Env& env, const Files& files) {
  HubAccess access;
  std::string home = env.get("HF_HOME");
  if (home.empty()) {
    home = env.get("XDG_CACHE_HOME", env.get("HOME") + "/.cache") + "/huggingface";
  }
  access.endpoint = env.get("HF_ENDPOINT", access.endpoint);
  while (access.endpoint.ends_with('/')) access.endpoint.pop_back();
  access.cache = env.get("HF_HUB_CACHE", home + "/hub");
  if (is_on(env.get("HF_HUB_OFFLINE"))) access.reach = HubAccess::Reach::kOffline;
  for (const char* name : {"HF_TOKEN", "HUGGING_FACE_HUB_TOKEN"}) {
    access.token = trimmed(env.get(name));
    access.token_place = name;
    if (!access.token.empty()) return access;
  }
  access.token_place = env.get("HF_TOKEN_PATH", home + "/token");
  access.token = trimmed(files.read(access.token_place, kTokenMax).value_or(""));
  return access;
}

Result<HubListing> parse_hub_description(std::string_view text) {
  TRY(const json::value value, decode_json(text, {kTextAnswerMax, 64}));
  if (!value.is_object()) return fail(Error::Kind::kInvalid, "the hub's answer is no JSON object");
  const json::object& object = value.get_object();
  HubListing listing{.commit = std::string(text_in(object, "sha")), .files = {}, .names = {}};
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
                              ? std::string("no token was sent: set HF_TOKEN")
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
    why = "there is no such file";
  } else if (status == 403) {
    why += ": " + who;
  }
  Error error = status_error(status, headers, fmt::format("{}: {}", what, why));
  if (code == "RepoNotFound" && !access_.token.empty()) error.kind = Error::Kind::kNotFound;
  return error;
}

Async<Snapshot> HfSource::look(lora::SourceUri uri) {
  access_ = read_access_();
  if (access_.reach == HubAccess::Reach::kOffline) co_return co_await look_in_cache(std::move(uri));
  const std::string what = "hf://" + repository(uri) + "@" + revision(uri);
  const std::string target = fmt::format("/api/models/{}/revision/{}?expand=sha", repository(uri),
                                         percent_encode(revision(uri)));
  CO_TRY(WebRequest asked, request(target));
  Web::ErrorOf error_of = [this, what](int status, const http::Headers& headers, std::string) {
    return refusal(what, status, headers);
  };
  CO_TRY(const std::string text, co_await web_.text(std::move(asked), std::move(error_of)));
  auto listing = parse_hub_description(text);
  if (listing && listing->names.empty()) {
    const std::string commit = listing->commit;
    listing = co_await list(repository(uri), commit);
  }
  if (!listing) co_return server_fault(std::move(listing).error(), what);
  std::ranges::sort(listing->files, {}, &SourceFile::name);
  CO_CHECK(check_names(what, listing->files, listing->names));
  Snapshot snapshot{.revision = listing->commit};
  for (SourceFile& file : listing->files) {
    file.locator = fmt::format("/{}/resolve/{}/{}", repository(uri), listing->commit,
                               percent_encode(file.name));
    if (file.size == 0) {
      CO_TRY(file, co_await measure(std::move(file)));
    }
    snapshot.files.push_back(std::move(file));
  }
  co_return snapshot;
}

// The top alone, by pages: the hub's description of a model names all of its files, and of a large
// one not even those.
Async<HubListing> HfSource::list(std::string name, std::string commit) {
  const std::string tree = fmt::format("/api/models/{}/tree/{}", name, commit);
  HubListing listing{.commit = std::move(commit), .files = {}, .names = {}};
  std::string query;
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
    if (query.empty()) break;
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

Async<WebAnswer> HfSource::ask(SourceFile file, ByteRange range) {
  CO_TRY(WebRequest asked, request(file.locator));
  http::Headers redirect;
  const auto known = storage_.find(file.locator);
  if (known != storage_.end()) {
    asked.url = known->second.url;
    redirect.set("X-Linked-ETag", known->second.linked_etag);
    asked.secret = {};
  }
  if (file.ranges == SourceFile::Ranges::kYes) asked.headers.set("Range", range_header(range));
  const bool is_storage = known != storage_.end();
  CO_TRY(WebAnswer answer, co_await web_.send(std::move(asked)));
  const int status = answer.response.status;
  if (is_storage && status >= 400 && status != 416) {  // the signed address has ended
    storage_.erase(file.locator);
    co_return co_await ask(std::move(file), range);
  }
  if (status >= 400 && status != 416) {
    co_return std::unexpected(refusal(file.locator.substr(1), status, answer.response.headers));
  }
  if (is_storage) {
    answer.first = std::move(redirect);
  } else if (answer.first.find("Location") && storage_.size() < kStorageMax) {
    storage_[file.locator] = {answer.url, answer.first.get("X-Linked-ETag")};
  }
  co_return answer;
}

Async<OpenRange> HfSource::open(lora::SourceUri uri, SourceFile file, ByteRange range) {
  if (file.locator.starts_with(access_.cache)) {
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

// <cache>/models--org--name/refs/<revision> names the commit, snapshots/<commit>/ has the files.
Async<Snapshot> HfSource::look_in_cache(lora::SourceUri uri) {
  const std::string folder =
      fmt::format("{}/models--{}--{}", access_.cache, uri.authority, uri.path);
  const auto commit = make_real_files()->read(folder + "/refs/" + revision(uri), kTokenMax);
  const std::string name = commit ? trimmed(*commit) : revision(uri);
  lora::SourceUri local;
  local.scheme = lora::SourceScheme::kFile;
  local.path = folder + "/snapshots/" + name;
  Result<Snapshot> found = co_await files_->look(std::move(local));
  if (!found) {
    co_return fail(found.error().kind,
                   fmt::format("HF_HUB_OFFLINE is enabled and hf://{}@{} is not fully cached: {}",
                               repository(uri), revision(uri), found.error().message));
  }
  found->revision = name;
  co_return found;
}

}  // namespace dynamod::adapter
