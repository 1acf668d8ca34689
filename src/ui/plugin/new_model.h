// The DynamoModel that `kubectl dynamo add` creates. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "kinds/model/dynamo_model.h"
#include "ui/shell_command.h"

namespace dynamod::ui {

// A text is "" if it was not given.
struct NewModel {
  std::string name = {};  // an object's name, or a modelName from which one is derived
  std::string ns = {};
  std::string model_name = {};
  std::string base = {};
  kinds::ModelSource source = {};
  std::string policy = {};  // If it is "", the numbers of replicas imply the policy.
  std::optional<std::int32_t> replicas = {};
  std::optional<std::int32_t> max_replicas = {};
  kinds::ModelType type = kinds::ModelType::kLora;
};

// Fills in a base model's names. Its modelName is the engine's model argument: that of --model-name
// or --base, else NAME if it has a slash, else the repository of an hf:// URI, else NAME.
void complete_base_model(NewModel& model);

// How to start workers from the base model.
[[nodiscard]] std::string weights_usage_text(const NewModel& model, const ShellCommands& commands);

// "My_Org/adapter" becomes "my-org-adapter". A valid name stays. "" if nothing valid is left.
[[nodiscard]] std::string object_name_for(const std::string& name);

// The manifest, with only the fields that were given. It is not validated.
[[nodiscard]] json::object model_manifest(const NewModel& model);

// Whether only a request would load the model, and no agent has read its weights yet.
[[nodiscard]] bool awaits_first_load(const kinds::DynamoModel& model);

// Returns the annotations of an adapter that `add` creates. It never gives way to other files by
// itself, and its weights are checked at once, even if it is loaded on demand.
[[nodiscard]] json::object added_annotations(const kinds::DynamoModel& model, WallTime now);

// The only one of `bases`. Otherwise error kInvalid, which asks for --base and lists them.
[[nodiscard]] Result<std::string> only_base(const std::vector<std::string>& bases,
                                            const std::string& ns);

// Says that `existing` has the name of `wanted`, and how to update it. Secrets in a URI stay out.
[[nodiscard]] std::string name_taken_text(const NewModel& wanted,
                                          const kinds::DynamoModel& existing,
                                          const ShellCommands& commands);

}  // namespace dynamod::ui
