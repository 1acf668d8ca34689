// Finds the DynamoModel that a word on the command line refers to.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kinds/model/dynamo_model.h"
#include "kube/client/kube_client.h"
#include "ui/shell_command.h"

namespace dynamod::ui {

// NAME of "dynamomodel/NAME", in each spelling of the resource that kubectl accepts; otherwise
// `word`.
[[nodiscard]] std::string_view without_model_resource(std::string_view word);

// The one of `names` that `word` most likely means; "" if none is close.
[[nodiscard]] std::string nearest_name(std::string_view word,
                                       const std::vector<std::string_view>& names);

// The same among the object names and modelNames of `models`.
[[nodiscard]] std::string nearest_model_name(std::string_view word,
                                             const std::vector<kinds::DynamoModel>& models);

// `word` is an object name, dynamomodel/NAME or a spec.modelName, in this order. `models` are those
// of `ns`. On one base model, a modelName means the declared model before a folder's, and either
// before one that is only kept. Error kNotFound names a near match, and kInvalid the objects that
// still share a modelName.
[[nodiscard]] Result<const kinds::DynamoModel*> pick_model(
    const std::string& word, const std::vector<kinds::DynamoModel>& models, const std::string& ns,
    const ShellCommands& commands);

// The same in a cluster. It lists the namespace only if no object has that name.
[[nodiscard]] Async<kinds::DynamoModel> find_model(client::KubeClient& client, std::string ns,
                                                   std::string word, ShellCommands commands);

// What kNotFound means for a list or a creation of DynamoModels.
[[nodiscard]] Error missing_crd_error(const ShellCommands& commands);

}  // namespace dynamod::ui
