// Keeps the view of `dynamod up` short when there are many DynamoModels. Pure.
#pragma once

#include <cstddef>

#include "ui/object_watch.h"

namespace dynamod::cli {

// With more models than this, they are counted instead of listed.
inline constexpr std::size_t kListedModelsMax = 100;

// Above that limit, replaces the models with one entry, "dynamomodel/*", and the first few that
// have failed or have a warning. Its count moves in steps of a tenth, so that a log gets few
// lines.
[[nodiscard]] ObjectWatch::Objects summarize_models(const ObjectWatch::Objects& objects);

}  // namespace dynamod::cli
