// The store has the fields that could be selected when an object was written. A definition may
// offer others since, or offer them in another version than the stored one.
#include "local/apiserver/selection.h"

#include "local/apiserver/object_codec.h"

namespace dynamod::apiserver {

bool selects(const ListOptions& options, const Resource& resource, const StoredObject& object) {
  if (!options.labels.matches(object.labels)) return false;
  if (options.fields.knows(object)) return options.fields.matches(object);
  const auto shown = read_object(resource, object);
  if (!shown) return true;
  return options.fields.matches({.key = object.key, .fields = resource.strategy->fields(*shown)});
}

}  // namespace dynamod::apiserver
