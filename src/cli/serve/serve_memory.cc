#include "cli/serve/serve_memory.h"

#include <algorithm>
#include <climits>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "adapter/cache/disk.h"
#include "adapter/cache/retention.h"
#include "adapter/copies/record_files.h"
#include "base/document/json_fields.h"
#include "base/system/folders.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "controllers/model/calls/named_digests.h"
#include "install/install_names.h"
#include "kinds/model/assessment.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"
#include "local/up/directories.h"
#include "local/up/stored_models.h"

namespace dynamod::cli {

namespace {

// An object there has a model's UID as its name, and its base model's directory as `path`. The one
// that is named kLastRun stands for the models that the last run has served.
constexpr const char* kBasePathsCollection = "base-paths-1";
constexpr const char* kLastRun = "last-run";
constexpr const char* kTrainedBases = "serve/bases-1";
constexpr const char* kSecretsCollection = "secrets";
constexpr std::size_t kLastStartBytesMax = std::size_t{64} << 20;

// What the last run has refused or failed to load says nothing about this one.
void prepare_for_start(kinds::DynamoModel model, json::object& document) {
  kube::Labels& annotations = model.metadata.annotations;
  for (const std::string_view name : {kinds::kRefusedCheckpointAnnotation,
                                      kinds::kAwaitedAnnotation, kinds::kRestoringAnnotation})
    annotations.erase(std::string(name));
  if (model.spec.policy() != kinds::PlacementPolicy::kOnDemand && !kinds::is_parked(model.metadata))
    annotations.emplace(kinds::kRestoringAnnotation, "true");
  if (kinds::assess(model).health != kinds::Health::kReady) model.status.conditions.clear();
  update_document(model, document);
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

// A run may end between accepting a version and naming it to the cache. This start's check would
// then evict that version first, and no operator would ever name it if its model is now hidden.
Result<> catch_up_names(const std::string& cache_dir, const serve::Recalled& recalled,
                        WallTime now) {
  placement::RetentionUpdate update{.at = now};
  for (const auto* models : {&recalled.live, &recalled.of_other_bases}) {
    for (const serve::RememberedModel& one : *models) {
      const std::string accepted = serve::accepted_digest(one.model);
      if (accepted.empty()) continue;
      const auto stored = adapter::load_record(cache_dir, one.model.metadata.uid).names;
      const auto served = stored ? stored->serving : std::vector<std::string>();
      if (served == std::vector{accepted} && !one.model.status.canary) continue;
      auto names = controllers::model::named_digests(one.model);
      if (!names) continue;
      // The model's history may lag too.
      if (!served.empty() && std::ranges::count(names->all(), served.front()) == 0)
        names->previous.push_back(served.front());
      update.named.push_back(*std::move(names));
    }
  }
  adapter::Cache cache({.root = cache_dir});
  return adapter::apply_retention(cache, update);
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
  const std::string cache_dir = machine_cache_dir(data_dir_);
  if (!read) {
    CO_CHECK(remove_database(data_dir_ + "/dynamod.db"));
    CO_CHECK(adapter::remove_tree(cache_dir));
  }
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
  for (serve::RememberedModel& one : recalled.live) {
    if (serve::accepted_digest(one.model).empty())
      serve::adopt_first_load(one.model, adapter::load_record(cache_dir, one.model.metadata.uid));
  }
  CO_CHECK(make_deleted_evictable());
  co_return catch_up_names(cache_dir, recalled, start.now);
}

Async<> ServeMemory::read_database(ProcessDoors* doors,
                                   std::vector<serve::RememberedModel>* models) {
  const std::string path = data_dir_ + "/dynamod.db";
  if (!doors->files->exists(path)) co_return Result<>();
  const auto pool = make_thread_offload(doors->executor, 1);
  CO_TRY(const auto store, co_await open_database(doors, pool.get(), path));
  StoredModels stored = read_stored_models(*store, kDefaultNamespace);
  *models = std::move(stored.models);
  stored_ = std::move(stored.objects);
  std::map<std::string, std::string> base_paths;
  for (const apiserver::ObjectPtr& object : store->list(kBasePathsCollection, kDefaultNamespace))
    base_paths[object->key.name] = text_in(document_of(*object), "path");
  for (serve::RememberedModel& one : *models) {
    const std::string& uid = one.model.metadata.uid;
    one.base_path = base_paths[stored_.at(uid)->key.ns == kDefaultNamespace ? kLastRun : uid];
  }
  secrets_ = store->list(kSecretsCollection, kDefaultNamespace);
  std::erase_if(secrets_, [](const apiserver::ObjectPtr& secret) {
    return !array_at(document_of(*secret), "metadata.ownerReferences").empty();
  });
  co_await store->close();
  co_return Result<>();
}

// They may be what fills the cache, but a start that fails must not have erased them.
Result<> ServeMemory::make_deleted_evictable() const {
  adapter::Cache cache({.root = machine_cache_dir(data_dir_)});
  CHECK_OK(cache.open());
  placement::RetentionUpdate update;
  for (const std::string& uid : recalled.deleted) {
    if (const auto names = adapter::load_record(cache.root(), uid).names)
      update.named.push_back({.uid = uid, .history = names->all()});
  }
  return adapter::apply_retention(cache, update);
}

// The command line may name the files of a model that --fresh deletes, and their new model has no
// UID yet. The deleted model lets go of those first.
Result<> ServeMemory::erase_deleted() const {
  adapter::Cache cache({.root = machine_cache_dir(data_dir_)});
  CHECK_OK(cache.open());
  const auto is_fetched = [this](const std::string& hex) {
    return fetched.contains("sha256:" + hex);
  };
  for (const std::string& uid : recalled.deleted) {
    const auto digests = adapter::digests_in_record(adapter::load_record(cache.root(), uid));
    if (std::ranges::none_of(digests, is_fetched)) continue;
    // A record stores retired digests only together with names.
    adapter::ModelRecord rest{.names = placement::NamedDigests{.uid = uid},
                              .retired = {digests.begin(), digests.end()}};
    std::erase_if(rest.retired, is_fetched);
    CHECK_OK(adapter::update_record(cache.root(), uid,
                                    [&rest](adapter::ModelRecord& record) { record = rest; }));
  }
  return adapter::apply_retention(cache, {.deleted = recalled.deleted});
}

Async<> ServeMemory::commit(ProcessDoors* doors) {
  const std::string path = data_dir_ + "/dynamod.db";
  const std::string draft = path + ".new";
  // Once the database has forgotten a model, nothing would erase its files.
  CO_CHECK(erase_deleted());
  CO_CHECK(co_await write_draft(doors, path));
  // After --fresh, the old record would make its adapters count as deleted.
  CO_CHECK(write_last_start());
  CO_CHECK(adapter::rename_path(draft, path));
  const UniqueFd directory(::open(data_dir_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  (void)::fsync(directory.get());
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
        is_live ? type.resource_name() : kHiddenCollection, *stored_.at(metadata.uid));
    write.object.key =
        is_live ? metadata.key() : kube::ObjectKey{type.resource_name(), metadata.uid};
  };
  for (const auto* models : {&recalled.live, &recalled.of_other_bases}) {
    const bool is_live = models == &recalled.live;
    for (const serve::RememberedModel& one : *models) {
      add(kinds::DynamoModel::kType, one.model.metadata, is_live);
      if (is_live) {
        json::object document = document_of(writes.back().object);
        prepare_for_start(one.model, document);
        writes.back().object.bytes = encode_json(document);
      }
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
  Result<> written = co_await commit_all(store.get(), objects_to_store());
  co_await store->close();
  if (written && has_log(path))
    written = fail(Error::Kind::kUnavailable, path + " cannot be written: free some disk space");
  co_return written;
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
