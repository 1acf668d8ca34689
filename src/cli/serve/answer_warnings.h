// What `dynamod serve` says about its adapters' answers once they are served. Pure.
#pragma once

#include <string>
#include <vector>

#include "kinds/model/dynamo_model.h"

namespace dynamod::cli {

// Returns indented lines with the warnings of the first few models that have any, and a count of
// the others.
[[nodiscard]] std::vector<std::string> answer_warning_lines(
    const std::vector<kinds::DynamoModel>& models);

}  // namespace dynamod::cli
