#include "cli/serve/serve_memory.h"

#include <algorithm>
#include <array>
#include <climits>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "adapter/cache/disk.h"
#include "adapter/copies/record_files.h"
#include "base/document/json_fields.h"
#include "base/system/folders.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "cli/serve/serve_directory.h"
#include "install/install_names.h"
#include "kinds/model/assessment.h"
#include "kinds/names.h"
#include "kube/decode.h"
#include "kube/encode.h"
#include "local/apiserver/store/sqlite_journal.h"

namespace dynamod::cli {

namespace {

// An object's namespace there is its own collection, and its name is its UID.
constexpr const char* kParkedCollection = "parked-1";
// An object there has a model's UID as its name, and its base model's directory as `path`. The one
// that is named kLastRun stands for the models that the last run has served.
constexpr const char* kBasePathsCollection = "base-paths-1";
constexpr const char* kLastRun = "last-run";
constexpr const char* kTrainedBases = "serve/bases-1";
constexpr const char* kSecretsCollection = "secrets";
constexpr std::size_t kLastStartBytesMax = std::size_t{64} << 20;
constexpr std::size_t kWritesAtOnce = 1024;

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

// The live objects come first.
template <class T>
std::vector<apiserver::ObjectPtr> stored_objects(const apiserver::Store& store) {
  std::vector<apiserver::ObjectPtr> objects =
      store.list(T::kType.resource_name(), kDefaultNamespace);
  std::ranges::copy(store.list(kParkedCollection, T::kType.resource_name()),
                    std::back_inserter(objects));
  return objects;
}

json::object document_of(const apiserver::StoredObject& object) {
  Result<json::value> document = decode_json(object.bytes);
  return document && document->is_object() ? std::move(document->get_object()) : json::object();
}

template <class T>
T typed_object(const json::object& document) {
  std::vector<kube::Problem> ignored;
  return kube::from_json<T>(document, ignored);
}

serve::RememberedModel remembered_model(const json::object& document) {
  serve::RememberedModel one{typed_object<kinds::DynamoModel>(document)};
  for (const json::value& entry : array_at(document, "metadata.managedFields"))
    one.is_from_command_line |= string_at(entry, "manager") == serve::kServeManager;
  one.is_from_manifest =
      !one.model.metadata.annotation("kubectl.kubernetes.io/last-applied-configuration").empty();
  return one;
}

// What the last run has refused or failed to load says nothing about this one.
void prepare_for_start(const kinds::DynamoModel& model, json::object& document) {
  json::object& metadata = make_object(document, "metadata");
  json::object& annotations = make_object(metadata, "annotations");
  for (const auto& [name, value] : model.metadata.annotations) annotations[name] = value;
  annotations.erase(kinds::kRefusedCheckpointAnnotation);
  annotations.erase(kinds::kAwaitedAnnotation);
  annotations.erase(kinds::kRestoringAnnotation);
  if (model.spec.policy() != kinds::PlacementPolicy::kOnDemand)
    annotations[kinds::kRestoringAnnotation] = "true";
  if (model.spec != typed_object<kinds::DynamoModel>(document).spec) {
    metadata["generation"] = model.metadata.generation + 1;
    document["spec"] = kube::to_json(model.spec);
  }
  if (kinds::assess(model).health != kinds::Health::kReady && document.contains("status"))
    make_object(document, "status").erase("conditions");
}

bool has_log(const std::string& database) {
  return make_real_folders()->status(database + "-wal").value_or(FileStatus()).size_bytes > 0;
}

Result<> remove_database(const std::string& path) {
  for (const char* ending : {"-wal", "-shm", ""})
    CHECK_OK(make_real_folders()->remove(path + ending));
  return {};
}

// A directory that no longer exists may have been moved to `own`.
std::set<std::string> other_base_paths(const std::vector<serve::RememberedModel>& models,
                                       const std::string& own) {
  std::set<std::string> paths;
  if (own.empty()) return paths;
  for (const serve::RememberedModel& one : models) paths.insert(one.base_path);
  std::erase_if(paths, [&own](const std::string& path) {
    std::error_code error;
    return !std::filesystem::exists(path, error) || std::filesystem::equivalent(path, own, error);
  });
  return paths;
}

// The default data directories lie side by side, and each has its port as its name.
std::string find_other_data_dir(const std::filesystem::path& own, const std::string& record) {
  const auto is_port = [](const std::string& name) { return std::ranges::all_of(name, is_digit); };
  if (!is_port(own.filename())) return "";
  const std::filesystem::path parent = own.parent_path();
  for (const std::string& name :
       adapter::list_folder(parent).value_or(std::vector<std::string>())) {
    std::error_code error;
    if (is_port(name) && std::filesystem::exists(parent / name / record, error))
      return parent / name;
  }
  return "";
}

Error with_fresh_advice(Error error, const std::string& what) {
  error.message =
      fmt::format("the adapters of the last start cannot be read from {}: {}", what, error.message);
  if (error.kind == Error::Kind::kInvalid) error.message += ". --fresh starts without them";
  return error;
}

}  // namespace

Async<> ServeMemory::recall(ProcessDoors* doors, serve::RecallFor start, std::string base_path) {
  if (data_dir_.empty()) co_return Result<>();
  std::vector<serve::RememberedModel> models;
  const Result<> read = co_await read_database(doors, &models);
  if (!read && !(start.is_fresh && read.error().kind == Error::Kind::kInvalid))
    co_return std::unexpected(with_fresh_advice(read.error(), data_dir_));
  if (!read) CO_CHECK(remove_database(data_dir_ + "/dynamod.db"));
  base_path_ = std::move(base_path);
  start.other_base_paths = other_base_paths(models, base_path_);
  recalled = serve::recall(std::move(models), start);

  const std::string record = fmt::format(
      "serve/starts-1/{}.json", sha256_hex(base_path_.empty() ? start.base_name : base_path_));
  last_start_path_ = data_dir_ + "/" + record;
  const bool has_record = !start.is_fresh && doors->files->exists(last_start_path_);
  if (!has_record && !start.is_fresh && recalled.live.empty())
    other_data_dir = find_other_data_dir(data_dir_, record);
  last_start = serve::infer_last_start(recalled.live);
  if (has_record) {
    const auto text = doors->files->read(last_start_path_, kLastStartBytesMax);
    auto decoded = text ? serve::decode_last_start(*text) : std::unexpected(text.error());
    if (!decoded) co_return std::unexpected(with_fresh_advice(decoded.error(), last_start_path_));
    // Without the database, its adapters would count as deleted.
    if (doors->files->exists(data_dir_ + "/dynamod.db")) last_start = *std::move(decoded);
  }
  for (serve::RememberedModel& one : recalled.live) note_loads(one, !has_record);
  for (serve::RememberedModel& one : recalled.of_other_bases)
    note_loads(one, one.is_from_command_line);
  co_return protect_snapshots();
}

Async<> ServeMemory::read_database(ProcessDoors* doors,
                                   std::vector<serve::RememberedModel>* models) {
  const std::string path = data_dir_ + "/dynamod.db";
  if (!doors->files->exists(path)) co_return Result<>();
  const auto pool = make_thread_offload(doors->executor, 1);
  CO_TRY(const auto store, co_await open_database(doors, pool.get(), path));
  std::map<std::string, std::vector<kinds::SourceRevision>> histories;
  for (const apiserver::ObjectPtr& object : stored_objects<kinds::SourceRevision>(*store)) {
    auto revision = typed_object<kinds::SourceRevision>(document_of(*object));
    stored_[object->uid] = object;
    std::vector<kinds::SourceRevision>& history =
        histories[std::string(revision.metadata.label(kinds::kModelUidLabel))];
    history.push_back(std::move(revision));
  }
  std::map<std::string, std::string> base_paths;
  for (const apiserver::ObjectPtr& object : store->list(kBasePathsCollection, kDefaultNamespace))
    base_paths[object->key.name] = text_in(document_of(*object), "path");
  for (const apiserver::ObjectPtr& object : stored_objects<kinds::DynamoModel>(*store)) {
    serve::RememberedModel& one = models->emplace_back(remembered_model(document_of(*object)));
    stored_[object->uid] = object;
    one.base_path = base_paths[object->key.ns == kDefaultNamespace ? kLastRun : object->uid];
    one.history = std::move(histories[object->uid]);
    std::ranges::sort(one.history, {}, &kinds::SourceRevision::revision);
  }
  secrets_ = store->list(kSecretsCollection, kDefaultNamespace);
  std::erase_if(secrets_, [](const apiserver::ObjectPtr& secret) {
    return !array_at(document_of(*secret), "metadata.ownerReferences").empty();
  });
  co_await store->close();
  co_return Result<>();
}

// The last run may have ended between a load and its note.
void ServeMemory::note_loads(serve::RememberedModel& remembered, bool adopts) const {
  kinds::DynamoModel& model = remembered.model;
  std::optional<kinds::Snapshots> snapshots = kinds::snapshots_of(model);
  if (!snapshots && adopts) snapshots = serve::adopted_snapshots(remembered);
  if (!snapshots) return;
  serve::note_first_loads(model, remembered.history,
                          adapter::load_record(serve_cache_dir(data_dir_), model.metadata.uid),
                          adapter::local_stamp, *snapshots);
  model.metadata.annotations[std::string(kinds::kSnapshotsAnnotation)] =
      kinds::encode_snapshots(*snapshots);
}

Result<> ServeMemory::protect_snapshots() const {
  adapter::SnapshotList live;
  adapter::SnapshotList parked;
  for (const serve::RememberedModel& one : recalled.live)
    serve::list_snapshots(one.model, one.history, live);
  for (const auto* models : {&recalled.unpublished, &recalled.of_other_bases}) {
    for (const serve::RememberedModel& one : *models)
      serve::list_snapshots(one.model, one.history, parked);
  }
  CHECK_OK(adapter::write_snapshot_list(serve_cache_dir(data_dir_), kParkedSnapshots, parked));
  return adapter::write_snapshot_list(serve_cache_dir(data_dir_), kLiveSnapshots, live);
}

Async<> ServeMemory::commit(ProcessDoors* doors) {
  const std::string path = data_dir_ + "/dynamod.db";
  const std::string draft = path + ".new";
  // Old versions in the cache may be what has filled the disk.
  const Result<> written = co_await write_draft(doors, path);
  if (!written) {
    prune_cache();
    CO_CHECK(co_await write_draft(doors, path));
  }
  // After --fresh, the old record would make its adapters count as deleted.
  CO_CHECK(write_last_start());
  CO_CHECK(adapter::rename_path(draft, path));
  const UniqueFd directory(::open(data_dir_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  (void)::fsync(directory.get());
  prune_cache();
  stored_.clear();
  secrets_.clear();
  recalled = {};
  co_return Result<>();
}

// SQLite would apply a log that it could not fold into the old database to the new one. It folds
// the log when the database is closed.
Async<> ServeMemory::write_draft(ProcessDoors* doors, std::string path) const {
  if (has_log(path)) {
    const auto pool = make_thread_offload(doors->executor, 1);
    CO_TRY(const auto store, co_await open_database(doors, pool.get(), path));
    co_await store->close();
  }
  if (has_log(path)) {
    co_return fail(Error::Kind::kUnavailable,
                   fmt::format("{} cannot be written: free some disk space there", path));
  }
  const std::string draft = path + ".new";
  CO_CHECK(remove_database(draft));
  const Result<> written = co_await write_database(doors, draft);
  if (!written) (void)remove_database(draft);
  co_return written;
}

std::vector<apiserver::Write> ServeMemory::objects_to_store() const {
  std::vector<apiserver::Write> writes;
  const auto add_base_path = [&writes](const std::string& name, const std::string& path) {
    if (path.empty()) return;
    writes.emplace_back(
        kBasePathsCollection,
        apiserver::StoredObject{.key = {std::string(kDefaultNamespace), name},
                                .uid = "base-path-" + name,
                                .bytes = encode_json(json::object{{"path", path}})});
  };
  const auto add = [&](const kube::ResourceType& type, const kube::ObjectMeta& metadata,
                       bool is_live) {
    apiserver::Write& write = writes.emplace_back(
        is_live ? type.resource_name() : kParkedCollection, *stored_.at(metadata.uid));
    write.object.key =
        is_live ? metadata.key() : kube::ObjectKey{type.resource_name(), metadata.uid};
  };
  for (const auto* models : {&recalled.live, &recalled.unpublished, &recalled.of_other_bases}) {
    const bool is_live = models == &recalled.live;
    for (const serve::RememberedModel& one : *models) {
      add(kinds::DynamoModel::kType, one.model.metadata, is_live);
      json::object document = document_of(writes.back().object);
      if (is_live) prepare_for_start(one.model, document);
      writes.back().object.bytes = encode_json(document);
      for (const kinds::SourceRevision& past : one.history)
        add(kinds::SourceRevision::kType, past.metadata, is_live);
      if (!is_live) add_base_path(one.model.metadata.uid, one.base_path);
    }
  }
  // Nothing needs the Secrets once all models are forgotten.
  if (!writes.empty()) {
    for (const apiserver::ObjectPtr& secret : secrets_)
      writes.emplace_back(kSecretsCollection, *secret);
  }
  add_base_path(kLastRun, base_path_);
  return writes;
}

Async<> ServeMemory::write_database(ProcessDoors* doors, std::string path) const {
  const auto pool = make_thread_offload(doors->executor, 1);
  CO_TRY(const auto store, co_await open_database(doors, pool.get(), path));
  std::vector<apiserver::Write> writes = objects_to_store();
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
  co_await store->close();
  if (written && has_log(path))
    written = fail(Error::Kind::kUnavailable, path + " cannot be written: free some disk space");
  co_return written;
}

void ServeMemory::prune_cache() const {
  std::set<std::string> needed = fetched;
  const std::string root = serve_cache_dir(data_dir_);
  for (const auto* models : {&recalled.live, &recalled.unpublished, &recalled.of_other_bases}) {
    for (const serve::RememberedModel& one : *models) {
      for (const kinds::ModelSource& source : serve::needed_sources(one.model, one.history))
        needed.insert(source.digest);
      const kinds::Snapshots snapshots =
          kinds::snapshots_of(one.model).value_or(kinds::Snapshots());
      for (const kinds::SourceRevision& past : one.history)
        needed.insert({past.data.digest, snapshots.digest_of(past.data.source)});
      for (const std::string& digest : adapter::load_record(root, one.model.metadata.uid).served)
        needed.insert("sha256:" + digest);
    }
  }
  adapter::Cache cache({.root = root});
  for (const adapter::CachedAdapter& one :
       cache.list().value_or(std::vector<adapter::CachedAdapter>())) {
    if (!needed.contains("sha256:" + one.digest)) (void)cache.remove(one.digest);
  }
}

std::string ServeMemory::recall_trained_base(const std::string& uri) const {
  if (data_dir_.empty()) return "";
  return adapter::read_small(fmt::format("{}/{}/{}", data_dir_, kTrainedBases, sha256_hex(uri)),
                             PATH_MAX)
      .value_or("");
}

// Without the file, the user names the base model once the directory is empty.
void ServeMemory::note_trained_base(const std::string& uri, const std::string& base) const {
  if (data_dir_.empty() || recall_trained_base(uri) == base) return;
  const std::string directory = fmt::format("{}/{}", data_dir_, kTrainedBases);
  if (make_real_folders()->make(directory))
    (void)make_real_files()->write(directory + "/" + sha256_hex(uri), base);
}

Result<> ServeMemory::write_last_start() const {
  CHECK_OK(make_real_folders()->make(last_start_path_.substr(0, last_start_path_.rfind('/'))));
  // A URI may hold a secret.
  return make_real_files()->write(last_start_path_, serve::encode_last_start(last_start), 0600);
}

}  // namespace dynamod::cli
