// /openapi/v3: documents of the built-in kinds, and of custom resources as they come and go. Made
// when they are first asked for, off the core thread, and kept. /openapi/v2 is made from them.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kube/builtin/openapi.h"
#include "kube/builtin/openapi_v2.h"
#include "local/apiserver/api_request.h"
#include "local/apiserver/custom_resources.h"

namespace dynamod::apiserver {

class OpenApi {
 public:
  // Both outlive the object.
  OpenApi(const Core& core, const CustomResources& customs) : core_(core), customs_(customs) {}

  // `path` is behind /openapi/v3: "" for the index, "api/v1", "apis/apps/v1". `hash` is the
  // query's.
  [[nodiscard]] HandlerTask handle(std::string path, std::string hash,
                                   std::string if_none_match) const;
  // The headers of the request: JSON or gnostic's protobuf, 304 for the document they have.
  [[nodiscard]] HandlerTask version2(std::string accept, std::string if_none_match) const;

 private:
  struct Document {
    std::string hash = {};
    std::string text = {};
  };

  using Documents = std::map<std::string, Document>;

  [[nodiscard]] HandlerTask index() const;
  [[nodiscard]] Task<std::shared_ptr<const Documents>> custom_documents() const;
  [[nodiscard]] Task<std::vector<kube::OpenApiEntry>> entries() const;
  [[nodiscard]] Task<std::string> text_of(std::string path) const;

  using Version2 = std::shared_ptr<const kube::OpenApiV2>;

  [[nodiscard]] Task<std::string> version2_text(kube::OpenApiV2Form form) const;

  const Core& core_;
  const CustomResources& customs_;
  // The built-in kinds in version 2, once they were asked for.
  mutable std::map<kube::OpenApiV2Form, Version2> version2_;
  // Of the registry at `generation_`; made again when it changed.
  mutable std::shared_ptr<const Documents> documents_;
  mutable std::uint64_t generation_ = 0;
};

}  // namespace dynamod::apiserver
