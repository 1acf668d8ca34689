// Reads and writes the DynamoModels in a data directory's database while no API server runs on it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/system/offload.h"
#include "base/system/process_doors.h"
#include "local/apiserver/store/store.h"
#include "local/serve/remembered_models.h"

namespace dynamod::cli {

// `serve` hides the models of other base models there, with their history. An object's namespace is
// its own collection, and its name is its UID.
inline constexpr const char* kHiddenCollection = "parked-1";

// Error kInvalid if the database is damaged. `doors` and `pool` outlive the store.
[[nodiscard]] Async<std::unique_ptr<apiserver::Store>> open_database(ProcessDoors* doors,
                                                                     Offload* pool,
                                                                     std::string path);

[[nodiscard]] json::object document_of(const apiserver::StoredObject& object);

struct StoredModels {
  std::vector<serve::RememberedModel> models = {};  // The hidden ones come last.
  // It has the models and their revisions. The key is the UID.
  std::map<std::string, apiserver::ObjectPtr> objects = {};
};

// Reads those of `ns`, or of all namespaces if it is "", and the hidden ones.
[[nodiscard]] StoredModels read_stored_models(const apiserver::Store& store, std::string_view ns);

// Replaces the document's annotations, generation, spec and status with those of `model`.
void update_document(const kinds::DynamoModel& model, json::object& document);

// Gives each object its resourceVersion, and stores them in order.
[[nodiscard]] Async<> commit_all(apiserver::Store* store, std::vector<apiserver::Write> writes);

}  // namespace dynamod::cli
