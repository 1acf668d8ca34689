// A request for a resource, once it is known who asks and that he may: which step answers it.
#pragma once

#include "local/apiserver/pod_requests.h"
#include "local/apiserver/reader.h"
#include "local/apiserver/write_requests.h"

namespace dynamod::apiserver {

class ResourceRequests {
 public:
  // `core` outlives the object.
  explicit ResourceRequests(const Core& core)
      : core_(core), reader_(core), writes_(core), pods_(core) {}

  // `request->resource` is found; its verb is checked here.
  [[nodiscard]] HandlerTask handle(RequestPtr request) const;

  [[nodiscard]] const WriteRequests& writes() const { return writes_; }

 private:
  [[nodiscard]] HandlerTask write(RequestPtr request) const;

  const Core& core_;
  Reader reader_;
  WriteRequests writes_;
  PodRequests pods_;
};

}  // namespace dynamod::apiserver
