// Objects between the store (bytes in the storage version) and the pipeline (json::object in the
// version of a request).
#pragma once

#include "base/document/json.h"
#include "local/apiserver/registry/resource.h"
#include "local/apiserver/registry/strategy.h"
#include "local/apiserver/store/store.h"

namespace dynamod::apiserver {

// In the version of `resource`, with defaults.
[[nodiscard]] Result<json::object> read_object(const Resource& resource,
                                               const StoredObject& stored);
// What the store keeps of `object`; its resourceVersion becomes `revision`, in `object` too.
// kInvalid when it could not be read again: text that is no UTF-8, or nested too deep.
[[nodiscard]] Result<StoredObject> store_object(const Resource& resource, json::object& object,
                                                Revision revision);

// Whether stored bytes are what a client of `resource` gets: then nothing is decoded.
[[nodiscard]] bool shown_as_stored(const Resource& resource);
// How stored bytes of a built-in kind start: `{"kind":"Pod","apiVersion":"v1",`. Lists of such
// kinds leave it out of their items.
[[nodiscard]] std::string type_prefix(const Resource& resource);

// kind, apiVersion, metadata first, as Go prints typed objects.
void order_fields(json::object& object);

}  // namespace dynamod::apiserver
