// What came of writing several objects, in the words of a status.
#pragma once

#include <optional>
#include <string>

#include "controllers/graph/apply/applier.h"

namespace dynamod::controllers::graph {

struct Tally {
  std::optional<Error> error = {};  // the first one
  std::string foreign = {};         // a sentence that names the objects of others
  bool waiting = false;

  void count(const AppliedObject& object);
};

}  // namespace dynamod::controllers::graph
