// One object in the versions its managers have written it in. Their fields are paths of that
// version.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/document/json.h"
#include "base/result.h"
#include "local/apiserver/apply/apply.h"
#include "local/apiserver/apply/type_ref.h"

namespace dynamod::apiserver {

// Cheap to copy: copies share the object, which never changes.
struct TypedObject {
  std::shared_ptr<const json::value> shared = {};
  TypeRef type = {};
  std::string api_version = {};

  // An object; null when nothing is left of it.
  [[nodiscard]] const json::value& value() const { return *shared; }

  [[nodiscard]] TypedObject with(json::value value) const;
};

// Of `kind`'s own version.
[[nodiscard]] TypedObject typed_object(json::object object, const ManagedKind& kind);

// nullopt: the version is not served any more.
[[nodiscard]] Result<std::optional<TypedObject>> in_version(const TypedObject& object,
                                                            std::string_view api_version,
                                                            const ManagedKind& kind);

}  // namespace dynamod::apiserver
