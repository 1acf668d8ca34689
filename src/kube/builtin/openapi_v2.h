// /openapi/v2 made from the documents of /openapi/v3: kubectl reads it, as protobuf, to check an
// object of kind List; other tools read its JSON.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::kube {

enum class OpenApiV2Form : std::uint8_t { kJson, kProtobuf };

// A document that grows by one group and version at a time, so that no more than one of them is in
// memory as values.
class OpenApiV2 {
 public:
  explicit OpenApiV2(OpenApiV2Form form) : form_(form) {}

  // `v3_document` is one of ours. Definitions it shares with those before are not repeated.
  void add(std::string_view v3_document);
  [[nodiscard]] std::string finish() &&;

 private:
  OpenApiV2Form form_;
  json::object seen_ = {};  // the names of definitions
  std::string paths_ = {};
  std::string definitions_ = {};
};

// A part of a swagger 2.0 document as an openapi.v2.Document of github.com/google/gnostic-models:
// parts that follow each other are one document.
[[nodiscard]] std::string encode_gnostic(const json::object& document);

}  // namespace dynamod::kube
