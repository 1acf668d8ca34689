// Keeps a digest that dynamod has pinned from getting in the user's way on one machine. A model
// must react to kubectl as it would without that digest.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "adapter/local_files.h"
#include "base/document/json.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::cli {

using ReadLocalContent = std::function<std::optional<adapter::LocalContent>(const std::string&)>;

// Completes a write of a DynamoModel; `old` is null for a new one. It drops such a digest if the
// write changes the URI or adds an interval. A new value of dynamod.dev/reconcile pins the
// directory's present files, and only that case calls `read`.
void complete_snapshots(const ReadLocalContent& read, json::object& object,
                        const json::object* old);

// Returns whether the model should take its directory's present files, because the pinned ones
// have served and are now neither in a cache nor in the directory.
[[nodiscard]] bool has_lost_snapshot(const kinds::DynamoModel& model);

}  // namespace dynamod::cli
