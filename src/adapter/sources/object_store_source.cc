#include "adapter/sources/object_store_source.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "adapter/download/archive.h"
#include "adapter/download/archive_signs.h"
#include "adapter/verify/inspect.h"
#include "adapter/verify/template_files.h"

namespace dynamod::adapter {

namespace {

constexpr int kObjectPagesMax = 200;  // A page has 1,000 objects; an adapter's directory has ten.
constexpr std::size_t kObjectNamesKept = 100;
// The stores allow 1,024 characters. A server that a Secret names could fill each page with one.
constexpr std::size_t kObjectNameBytesMax = 4096;

bool belongs_to_snapshot(std::string_view name) {
  return name == kSignatureName || name == kTemplateFile || is_adapter_file(name);
}

// A server that repeats an object cannot make the snapshot grow.
void add_to_snapshot(Snapshot& snapshot, SourceFile file) {
  if (file.name == kSignatureName) {
    snapshot.signature = std::move(file);
  } else if (file.name == kTemplateFile) {
    snapshot.chat_template = std::move(file);
  } else if (!has_file(snapshot.files, file.name)) {
    snapshot.files.push_back(std::move(file));
  }
}

}  // namespace

struct ObjectStoreSource::Listing {
  Snapshot snapshot;
  std::vector<std::string> names;  // Messages show these names of the first entries.
};

std::string object_name(const std::string& key) {
  return key.substr(key.rfind('/') + 1);
}

std::string ObjectStoreSource::place(const std::string& bucket, const std::string& key) const {
  return fmt::format("{}://{}/{}", to_string(scheme_), bucket, key);
}

bool ObjectStoreSource::needs_details(const SourceFile& /*file*/) const {
  return false;
}

Async<SourceFile> ObjectStoreSource::with_details(std::string /*bucket*/, SourceFile file) {
  co_return file;
}

Async<Snapshot> ObjectStoreSource::look(lora::SourceUri uri) {
  Snapshot snapshot;
  if (is_archive_name(uri.path)) {
    CO_TRY(SourceFile archive, co_await describe_object(uri.authority, uri.path));
    snapshot.form = Snapshot::Form::kArchive;
    snapshot.files.push_back(std::move(archive));
  } else {
    CO_TRY(snapshot, co_await look_in_directory(uri));
    if (snapshot.form == Snapshot::Form::kArchive) co_return snapshot;  // it has its details
  }
  for (SourceFile& file : snapshot.files) {
    if (!needs_details(file)) continue;
    CO_TRY(file, co_await with_details(uri.authority, std::move(file)));
  }
  co_return snapshot;
}

// A wrong name costs one request, because nothing is read to explain it.
Async<Snapshot> ObjectStoreSource::look_in_folder(lora::SourceUri uri, std::string /*root*/) {
  if (is_archive_name(uri.path)) co_return co_await look(std::move(uri));
  const std::string prefix = uri.path.substr(0, uri.path.find_last_not_of('/') + 1) + '/';
  const std::string where = place(uri.authority, prefix);
  Result<Listing> listing = co_await list(uri.authority, prefix, kObjectPagesMax);
  // An empty prefix has a listing too, so the bucket is missing.
  if (!listing && listing.error().kind == Error::Kind::kNotFound)
    co_return fail(Error::Kind::kUnavailable, listing.error().message);
  if (!listing) co_return std::unexpected(listing.error());
  std::vector<SourceFile>& files = listing->snapshot.files;
  if (!has_file(files, kAdapterConfigFile) && !has_file(files, kWeightsFile))
    co_return fail(Error::Kind::kNotFound, where + ": no adapter is there");
  CO_CHECK(check_names(where, files, listing->names));
  for (SourceFile& file : files) {
    CO_TRY(file, co_await detail(uri, file));
  }
  co_return std::move(listing->snapshot);
}

Async<Snapshot> ObjectStoreSource::list_tree(lora::SourceUri uri,
                                             std::vector<std::string> /*guesses*/) {
  if (is_archive_name(uri.path)) co_return refuse_packed_model(place(uri.authority, uri.path));
  const std::string prefix =
      uri.path.empty() ? "" : uri.path.substr(0, uri.path.find_last_not_of('/') + 1) + '/';
  const std::string where = place(uri.authority, prefix);
  Snapshot snapshot;
  std::string next;
  for (int pages = 0; pages == 0 || !next.empty(); ++pages) {
    CO_TRY(ObjectPage page, co_await list_page(uri.authority, prefix, Depth::kAll, next));
    for (StoredObject& object : page.objects) {
      if (!object.key.starts_with(prefix) || object.key.size() > kObjectNameBytesMax) continue;
      object.file.name = object.key.substr(prefix.size());
      snapshot.files.push_back(std::move(object.file));
    }
    if (pages == kObjectPagesMax || snapshot.files.size() > kTreeFilesMax)
      co_return refuse_large_tree(where);
    next = std::move(page.next);
  }
  if (!snapshot.files.empty() || prefix.empty()) co_return snapshot;
  const std::string beside = co_await neighbours(uri.authority, prefix);
  co_return fail(Error::Kind::kNotFound, where + ": nothing is there" + beside);
}

Async<SourceFile> ObjectStoreSource::detail(lora::SourceUri uri, SourceFile file) {
  if (!needs_details(file)) co_return file;
  co_return co_await with_details(uri.authority, std::move(file));
}

Async<std::optional<SourceFile>> ObjectStoreSource::find_signature(
    lora::SourceUri uri, std::optional<SourceFile> listed) {
  if (!listed || !needs_details(*listed)) co_return listed;
  co_return co_await with_details(uri.authority, *std::move(listed));
}

Async<Snapshot> ObjectStoreSource::look_at_unnamed_archive(lora::SourceUri uri) {
  const auto none = fail(Error::Kind::kNotFound, "no archive");
  if (object_name(uri.path).empty()) co_return none;
  CO_TRY(SourceFile file, co_await describe_object(uri.authority, uri.path));
  if (needs_details(file)) {
    CO_TRY(file, co_await with_details(uri.authority, std::move(file)));
  }
  if (file.size == 0) co_return none;
  const bool has_ranges = file.ranges == SourceFile::Ranges::kYes;
  const ByteRange range{0, has_ranges ? std::min(file.size, kArchiveStartBytes) : file.size};
  CO_TRY(OpenRange start, co_await open(uri, file, range));
  CO_TRY(const bool is_archive, co_await body_starts_like_archive(std::move(start.body)));
  if (!is_archive) co_return none;
  file.name = kUnnamedArchive;
  co_return Snapshot{.form = Snapshot::Form::kArchive, .files = {std::move(file)}};
}

Async<Snapshot> ObjectStoreSource::look_in_directory(lora::SourceUri uri) {
  const std::string prefix = uri.path.substr(0, uri.path.find_last_not_of('/') + 1) + '/';
  CO_TRY(Listing listing, co_await list(uri.authority, prefix, kObjectPagesMax));
  const std::string where = place(uri.authority, prefix);
  if (listing.names.empty()) {
    Result<Snapshot> object = co_await look_at_unnamed_archive(uri);
    if (object || is_worth_a_try(object.error())) co_return object;
    const std::string beside = co_await neighbours(uri.authority, prefix);
    co_return fail(Error::Kind::kNotFound, where + ": nothing is there" + beside);
  }
  CO_CHECK(check_names(where, listing.snapshot.files, listing.names));
  co_return std::move(listing.snapshot);
}

Async<ObjectStoreSource::Listing> ObjectStoreSource::list(std::string bucket, std::string prefix,
                                                          int pages_max) {
  Listing listing;
  // Some servers list more than they are asked for.
  const auto note_name = [&](const std::string& key) {
    std::string name = key.starts_with(prefix) ? key.substr(prefix.size()) : "";
    if (name.size() > kObjectNameBytesMax) return std::string();
    if (!name.empty() && listing.names.size() < kObjectNamesKept) listing.names.push_back(name);
    return name;
  };
  std::string next;
  for (int pages = 0; pages < pages_max; ++pages) {
    CO_TRY(ObjectPage page, co_await list_page(bucket, prefix, Depth::kTop, next));
    for (StoredObject& object : page.objects) {
      const std::string name = note_name(object.key);
      if (belongs_to_snapshot(name)) add_to_snapshot(listing.snapshot, std::move(object.file));
    }
    for (const std::string& directory : page.directories) note_name(directory);
    next = std::move(page.next);
    if (next.empty()) break;
  }
  // At the limit, the adapter may be complete. If it is not, check_names() says what is missing.
  co_return listing;
}

Task<std::string> ObjectStoreSource::neighbours(std::string bucket, std::string prefix) {
  prefix.pop_back();
  const std::string parent = prefix.substr(0, prefix.rfind('/') + 1);
  if (may_list_ && !may_list_(place(bucket, parent))) co_return "";
  const auto listing = co_await list(bucket, parent, 1);
  if (!listing || listing->names.empty()) co_return "";
  co_return fmt::format("; {} has {}", place(bucket, parent), names_text(listing->names));
}

// One request covers a thousand objects, whereas look() takes one for each adapter.
Async<std::vector<std::string>> ObjectStoreSource::sample_below(lora::SourceUri uri) {
  const std::string prefix = uri.path.substr(0, uri.path.size() - 1);
  CO_TRY(const ObjectPage page, co_await list_page(uri.authority, prefix, Depth::kAll, ""));
  const std::string config = fmt::format("/{}", kAdapterConfigFile);
  std::vector<std::string> uris;
  for (const StoredObject& object : page.objects) {
    if (!object.key.starts_with(prefix) || !object.key.ends_with(config)) continue;
    uris.push_back(place(uri.authority, object.key.substr(0, object.key.size() - config.size())));
  }
  co_return uris;
}

Async<std::vector<Candidate>> ObjectStoreSource::look_below(lora::SourceUri uri) {
  const std::string prefix = uri.path.substr(0, uri.path.size() - 1);
  const std::string where = place(uri.authority, prefix);
  std::map<std::string, Snapshot> directories;
  std::string next;
  for (int pages = 0; pages == 0 || !next.empty(); ++pages) {
    if (pages == kObjectPagesMax) {
      co_return fail(Error::Kind::kBadRequest,
                     fmt::format("{} has more than {} pages of objects: name a longer prefix",
                                 where, kObjectPagesMax));
    }
    CO_TRY(ObjectPage page, co_await list_page(uri.authority, prefix, Depth::kAll, next));
    for (StoredObject& object : page.objects) {
      const auto slash = object.key.find('/', prefix.size() + 1);
      if (!object.key.starts_with(prefix) || slash == std::string::npos) continue;
      if (!belongs_to_snapshot(object.key.substr(slash + 1))) continue;
      add_to_snapshot(directories[object.key.substr(0, slash)], std::move(object.file));
    }
    next = std::move(page.next);
  }
  const auto lacks_details = [this](const SourceFile& file) { return needs_details(file); };
  std::vector<Candidate> candidates;
  for (auto& [directory, snapshot] : directories) {
    if (!has_file(snapshot.files, kAdapterConfigFile)) continue;
    candidates.push_back({place(uri.authority, directory)});
    // Without a snapshot, look() gets the details or says what is wrong.
    if (has_file(snapshot.files, kWeightsFile) &&
        std::ranges::none_of(snapshot.files, lacks_details)) {
      candidates.back().snapshot = std::move(snapshot);
    }
  }
  if (!candidates.empty()) co_return candidates;
  co_return fail(Error::Kind::kNotFound,
                 fmt::format("{}: no directory there has an {}", where, kAdapterConfigFile));
}

}  // namespace dynamod::adapter
