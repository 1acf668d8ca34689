// The warnings about a model's answers, which every command and view shows wherever it says that
// the model is ready. They change neither its health nor an exit status. Pure.
#pragma once

#include <string>
#include <vector>

#include "kinds/model/dynamo_model.h"

namespace dynamod::kinds {

// Returns the warnings of the accepted version, and then those of the canary, which start with
// "canary: ". Each is one printable line that starts in lower case or with a name, has no final
// period and does not name the model, so "Warning: NAME: TEXT" reads well. A model that is being
// deleted has none.
[[nodiscard]] std::vector<std::string> warnings_of(const DynamoModel& model);
[[nodiscard]] std::vector<std::string> warnings_of(const DynamoModelStatus& status);

}  // namespace dynamod::kinds
