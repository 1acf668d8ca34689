// What all our CustomResourceDefinitions have in common, around the schemas of their versions.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "kube/resource.h"

namespace dynamod::kinds {

// One that `kubectl get` prints.
struct Column {
  std::string_view name;
  std::string_view type;
  std::string_view path;
  bool wide = false;  // only with `kubectl get -o wide`
};

enum class Subresources : std::uint8_t { kNone, kStatus, kStatusAndScale };

struct CrdVersion {
  std::string_view name;
  json::object schema;  // openAPIV3Schema
  std::span<const Column> columns;
  bool stored = true;
};

struct CrdNames {
  kube::ResourceType type;
  std::string_view singular;
  std::string_view short_name;
  Subresources subresources = Subresources::kStatus;
  std::string_view replicas_path = ".spec.replicas";  // of the scale subresource
};

[[nodiscard]] json::object make_crd(const CrdNames& names, std::vector<CrdVersion> versions);

}  // namespace dynamod::kinds
