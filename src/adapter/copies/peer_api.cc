// A query is percent-encoded JSON. An offer is {"read":{...},"files":[...]} or {"pendingBytes":N}.
#include "adapter/copies/peer_api.h"

#include <set>
#include <utility>

#include "adapter/verify/inspect.h"
#include "adapter/weights/file_choice.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/url.h"

namespace dynamod::adapter {

namespace {

Result<json::object> object_of(std::string_view text, std::size_t size_bytes_max) {
  Result<json::value> value = decode_json(text, {.size_bytes_max = size_bytes_max});
  if (!value || !value->is_object()) {
    return fail(Error::Kind::kBadRequest, "it is not a JSON object, or too long");
  }
  return std::move(value->get_object());
}

}  // namespace

bool is_files_path(std::string_view path) {
  return path.starts_with(kFilesPath) &&
         (path.size() == kFilesPath.size() || path[kFilesPath.size()] == '/');
}

std::string encode_file_query(const FileQuery& query) {
  json::object object = encode_read(query.like);
  object.erase("source");
  object["uid"] = query.uid;
  object["uri"] = query.uri;
  if (query.kind == ContentKind::kBaseModel) object["kind"] = "base";
  if (!query.file.empty()) object["file"] = query.file;
  return percent_encode(encode_json(object), ":/,{}\"");
}

Result<FileQuery> parse_file_query(std::string_view header) {
  const std::string text =
      header.size() <= kFileQueryBytesMax ? percent_decode(header).value_or("") : "";
  TRY(const json::object object, object_of(text, kFileQueryBytesMax));
  const auto member = [&object](std::string_view name) {
    return std::string(text_in(object, name));
  };
  FileQuery query{member("uid"),
                  member("uri"),
                  {sha256_hex(member("uri")), member("digest"), member("revision"), member("trust"),
                   member("bounds"), true_in(object, "secret")},
                  member("kind") == "base" ? ContentKind::kBaseModel : ContentKind::kAdapter,
                  member("file")};
  if (query.uid.empty() || query.uri.empty() ||
      (query.like.digest.empty() && query.like.revision.empty())) {
    return fail(Error::Kind::kBadRequest, "it needs uid, uri, and digest or revision");
  }
  return query;
}

std::string encode_offer(const FileOffer& offer) {
  if (offer.pending_bytes) return encode_json(json::object{{"pendingBytes", *offer.pending_bytes}});
  json::array files;
  for (const FileDigest& file : offer.files) {
    files.emplace_back(
        json::object{{"name", file.name}, {"size", file.size}, {"sha256", file.sha256}});
  }
  json::object object{{"read", encode_read(offer.read)}, {"files", std::move(files)}};
  if (offer.has_ranges) object["ranges"] = true;
  return encode_json(object);
}

std::size_t offer_bytes_max(const FileQuery& query) {
  return query.kind == ContentKind::kBaseModel && query.file.empty() ? kModelOfferBytesMax
                                                                     : kOfferBytesMax;
}

Result<FileOffer> parse_offer(std::string_view text, const FileQuery& query) {
  TRY(const json::object object, object_of(text, offer_bytes_max(query)));
  if (const std::int64_t bytes = integer_in(object, "pendingBytes", -1); bytes >= 0) {
    return FileOffer{.pending_bytes = static_cast<std::uint64_t>(bytes)};
  }
  FileOffer offer{decode_read(object_in(object, "read")).value_or(ContentRead())};
  offer.has_ranges = true_in(object, "ranges");
  const auto is_permitted =
      query.kind == ContentKind::kBaseModel ? is_model_file_name : is_adapter_file;
  std::set<std::string> names;
  for (const json::value& entry : array_in(object, "files")) {
    const std::int64_t size = entry.is_object() ? integer_in(entry.get_object(), "size", -1) : -1;
    FileDigest file{string_at(entry, "name"), static_cast<std::uint64_t>(size),
                    string_at(entry, "sha256")};
    if (size < 0 || !is_permitted(file.name) || !is_digest(file.sha256) ||
        !names.insert(file.name).second) {
      return fail(Error::Kind::kBadRequest, "it offers a file that no adapter has");
    }
    offer.files.push_back(std::move(file));
  }
  if (!query.file.empty()) {
    if (names.size() == 1 && names.contains(query.file)) return offer;
    return fail(Error::Kind::kBadRequest, "it offers another file");
  }
  if (offer.files.empty() || content_digest(offer.files) != offer.read.digest) {
    return fail(Error::Kind::kBadRequest, "the files that it offers do not have their digest");
  }
  return offer;
}

}  // namespace dynamod::adapter
