// What one of Dynamo's frontends has said that it serves.
#pragma once

#include <memory>
#include <string>

#include "protocol/worker/frontend_api.h"

namespace dynamod::controllers::model {

struct FrontendList {
  std::string pod = {};
  std::string graph = {};
  bool is_current = false;                                     // A call has ended a moment ago.
  std::shared_ptr<const worker::ServedNames> names = nullptr;  // It is null if that call failed.
};

}  // namespace dynamod::controllers::model
