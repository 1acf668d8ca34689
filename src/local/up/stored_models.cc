#include "local/up/stored_models.h"

#include <algorithm>
#include <utility>

#include "base/document/json_fields.h"
#include "kube/decode.h"
#include "kube/encode.h"
#include "local/apiserver/store/sqlite_journal.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kWritesAtOnce = 1024;

template <class T>
std::vector<apiserver::ObjectPtr> stored_objects(const apiserver::Store& store,
                                                 std::string_view ns) {
  std::vector<apiserver::ObjectPtr> objects = store.list(T::kType.resource_name(), ns);
  std::ranges::copy(store.list(kHiddenCollection, T::kType.resource_name()),
                    std::back_inserter(objects));
  return objects;
}

template <class T>
T typed_object(const json::object& document) {
  std::vector<kube::Problem> ignored;
  return kube::from_json<T>(document, ignored);
}

}  // namespace

Async<std::unique_ptr<apiserver::Store>> open_database(ProcessDoors* doors, Offload* pool,
                                                       std::string path) {
  // Clients may still hold versions of the last run. No store takes a write in each microsecond, so
  // no version is used twice.
  const apiserver::StoreLimits limits{
      .first_revision = static_cast<apiserver::Revision>(doors->clock->wall().time_since_epoch() /
                                                         std::chrono::microseconds(1))};
  return apiserver::open_store(
      doors->executor, *doors->clock,
      apiserver::make_sqlite_journal(*doors->clock, *pool, {.path = std::move(path)}), limits);
}

json::object document_of(const apiserver::StoredObject& object) {
  Result<json::value> document = decode_json(object.bytes);
  return document && document->is_object() ? std::move(document->get_object()) : json::object();
}

StoredModels read_stored_models(const apiserver::Store& store, std::string_view ns) {
  StoredModels stored;
  std::map<std::string, std::vector<kinds::SourceRevision>> histories;
  for (const apiserver::ObjectPtr& object : stored_objects<kinds::SourceRevision>(store, ns)) {
    auto revision = typed_object<kinds::SourceRevision>(document_of(*object));
    stored.objects[object->uid] = object;
    std::vector<kinds::SourceRevision>& history =
        histories[std::string(revision.metadata.label(kinds::kModelUidLabel))];
    history.push_back(std::move(revision));
  }
  for (const apiserver::ObjectPtr& object : stored_objects<kinds::DynamoModel>(store, ns)) {
    const json::object document = document_of(*object);
    serve::RememberedModel& one =
        stored.models.emplace_back(typed_object<kinds::DynamoModel>(document));
    for (const json::value& entry : array_at(document, "metadata.managedFields"))
      one.is_from_command_line |= string_at(entry, "manager") == serve::kServeManager;
    stored.objects[object->uid] = object;
    one.history = std::move(histories[object->uid]);
    std::ranges::sort(one.history, {}, &kinds::SourceRevision::revision);
  }
  return stored;
}

void update_document(const kinds::DynamoModel& model, json::object& document) {
  json::object& metadata = make_object(document, "metadata");
  json::object& annotations = make_object(metadata, "annotations");
  annotations.clear();
  for (const auto& [name, value] : model.metadata.annotations) annotations[name] = value;
  metadata["generation"] = model.metadata.generation;
  const auto before = typed_object<kinds::DynamoModel>(document);
  if (model.spec != before.spec) document["spec"] = kube::to_json(model.spec);
  if (model.status != before.status) document["status"] = kube::to_json(model.status);
}

Async<> commit_all(apiserver::Store* store, std::vector<apiserver::Write> writes) {
  Result<> written;
  for (std::size_t first = 0; written && first < writes.size(); first += kWritesAtOnce) {
    // The store groups the writes that are decided before one is awaited.
    std::vector<Async<apiserver::ObjectPtr>> commits;
    for (std::size_t i = first; i < std::min(writes.size(), first + kWritesAtOnce); ++i) {
      apiserver::StoredObject& object = writes[i].object;
      object.revision = store->next_revision();
      json::object document = document_of(object);
      make_object(document, "metadata")["resourceVersion"] = std::to_string(object.revision);
      object.bytes = encode_json(document);
      commits.push_back(store->commit(std::move(writes[i])));
    }
    for (Async<apiserver::ObjectPtr>& commit : commits) {
      const Result<apiserver::ObjectPtr> stored = co_await std::move(commit);
      if (!stored && written) written = std::unexpected(stored.error());
    }
  }
  co_return written;
}

}  // namespace dynamod::cli
