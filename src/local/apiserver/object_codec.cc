// Versions are converted on the way in and out by the strategy.
#include "local/apiserver/object_codec.h"

#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/text/utf8.h"
#include "local/apiserver/registry/object.h"

namespace dynamod::apiserver {

namespace {

constexpr std::array<std::string_view, 3> kFirst = {"kind", "apiVersion", "metadata"};

// More than any object has: writer.cc limits them.
constexpr JsonLimits kStoredLimits{.size_bytes_max = std::size_t{64} * 1024 * 1024};

// Clients read it inside other documents (lists, tables, events, reviews), with the same limit.
constexpr std::size_t kStoredDepthMax = kJsonDepthMax - 8;

// Whatever made an object: once it is kept, every list of its kind depends on it.
Result<> check_readable(const json::value& object, std::string_view text) {
  if (json_depth(object) > kStoredDepthMax)
    return fail(Error::Kind::kInvalid, fmt::format("the object, with its managedFields, is nested "
                                                   "more than {} levels deep",
                                                   kStoredDepthMax));
  if (find_invalid_utf8(text) != std::string_view::npos)
    return fail(Error::Kind::kInvalid, "the object has text that is not UTF-8");
  return {};
}

// Without the room that a text has after it grew: there are thousands of them. An object that is
// read as a value would be copied, so it is lent.
Result<std::string> encoded_to_keep(json::object& object) {
  json::value whole(std::move(object));
  std::string text = encode_json(whole);
  const Result<> readable = check_readable(whole, text);
  object = std::move(whole.get_object());
  CHECK_OK(readable);
  text.shrink_to_fit();
  return text;
}

}  // namespace

Result<json::object> read_object(const Resource& resource, const StoredObject& stored) {
  TRY(json::value value, decode_json(stored.bytes, kStoredLimits));
  if (!value.is_object())
    return fail(Error::Kind::kInternal, fmt::format("{} {} is stored as no object",
                                                    resource.collection, stored.key.text()));
  json::object object = std::move(value.get_object());
  if (string_in(object, "apiVersion") != resource.api_version() || resource.shares_collection)
    CHECK_OK(resource.strategy->from_storage(object, resource));
  if (resource.origin == Origin::kCustom) resource.strategy->set_defaults(object, resource);
  return object;
}

Result<StoredObject> store_object(const Resource& resource, json::object& object,
                                  Revision revision) {
  metadata_of(object)["resourceVersion"] = std::to_string(revision);
  order_fields(object);
  StoredObject stored{.key = key_of(object),
                      .revision = revision,
                      .uid = string_in(object, "metadata.uid"),
                      .labels = labels_of(object)};
  if (resource.storage_api_version == resource.api_version() && !resource.shares_collection) {
    stored.fields = resource.strategy->fields(object);
    TRY(stored.bytes, encoded_to_keep(object));
    return stored;
  }
  json::object kept = object;
  CHECK_OK(resource.strategy->to_storage(kept, resource));
  order_fields(kept);
  stored.fields = resource.strategy->fields(kept);
  TRY(stored.bytes, encoded_to_keep(kept));
  if (resource.origin == Origin::kCustom) {  // what is answered is what will be read
    object = std::move(kept);
    CHECK_OK(resource.strategy->from_storage(object, resource));
  }
  return stored;
}

bool shown_as_stored(const Resource& resource) {
  return resource.origin == Origin::kBuiltin && !resource.shares_collection &&
         resource.storage_api_version == resource.api_version();
}

std::string type_prefix(const Resource& resource) {
  return fmt::format(R"({{"kind":"{}","apiVersion":"{}",)", resource.kind, resource.api_version());
}

void order_fields(json::object& object) {
  json::object ordered(object.storage());
  ordered.reserve(object.size());
  for (const std::string_view field : kFirst) {
    if (json::value* value = object.if_contains(field)) ordered[field] = std::move(*value);
  }
  for (auto& entry : object) {
    if (!ordered.contains(entry.key())) ordered[entry.key()] = std::move(entry.value());
  }
  object = std::move(ordered);
}

}  // namespace dynamod::apiserver
