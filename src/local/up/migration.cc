#include "local/up/migration.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <ranges>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adapter/cache/disk.h"
#include "adapter/cache/private_content.h"
#include "adapter/cache/retention.h"
#include "adapter/cache/room_request.h"
#include "adapter/copies/record_files.h"
#include "base/system/folders.h"
#include "kube/encode.h"
#include "local/shim/pod_shim.h"
#include "local/up/directories.h"
#include "local/up/snapshot_migration.h"
#include "local/up/stored_models.h"

namespace dynamod::cli {

namespace {

namespace fs = std::filesystem;

constexpr const char* kFormatMarker = "/format-7";

struct EarlierCache {
  std::string root = {};
  bool is_replaced = false;  // No agent will use it again.
};

bool is_there(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

std::vector<std::string> names_in(const std::string& directory) {
  return adapter::list_folder(directory).value_or(std::vector<std::string>());
}

std::vector<EarlierCache> find_earlier_caches(const Env& env, const std::string& data_dir) {
  std::vector<EarlierCache> caches{{data_dir + "/serve/cache", true}};
  for (const std::string& uid : names_in(data_dir + "/node/pods")) {
    const std::string pod = fmt::format("{}/node/pods/{}", data_dir, uid);
    const bool may_run = is_there(fmt::format("{}/{}", pod, shim::kShimSocket));
    caches.push_back({pod + "/volumes/dynamod-adapters", !may_run});
    const std::string working_directory = pod + "/work";
    caches.push_back({working_directory + "/adapters"});
  }
  // Mock workers, and agents without --cache-dir, had their caches here.
  for (const std::string& directory : {data_dir + "/demo", std::string("/tmp")})
    caches.push_back({fmt::format("{}/dynamod-mock-{}", directory, ::geteuid())});
  caches.push_back({env.get("HOME") + "/.cache/dynamod/adapters"});
  std::erase_if(caches, [](const EarlierCache& cache) {
    struct stat status{};
    return ::stat(cache.root.c_str(), &status) != 0 ||
           (!cache.is_replaced && status.st_uid != ::geteuid());
  });
  return caches;
}

adapter::ModelRecord merged_record(const std::vector<EarlierCache>& caches,
                                   const std::string& uid) {
  adapter::ModelRecord merged;
  for (const EarlierCache& cache : caches) {
    const adapter::ModelRecord record = adapter::load_record(cache.root, uid);
    if (merged.served.empty()) merged.served = record.served;
    for (const adapter::ContentRead& read : record.reads | std::views::reverse)
      add_read(merged, read);
  }
  return merged;
}

Result<> link_or_copy(const fs::path& from, const fs::path& to) {
  CHECK_OK(adapter::remove_tree(to));
  std::error_code error;
  fs::copy(from, to, fs::copy_options::recursive | fs::copy_options::create_hard_links, error);
  if (!error) return {};
  CHECK_OK(adapter::remove_tree(to));
  fs::copy(from, to, fs::copy_options::recursive, error);
  if (error) return adapter::disk_error("write", to, error.value());
  return {};
}

// An adapter counts once its description is there, so that comes last.
Result<> take_files(const EarlierCache& earlier_cache, const std::string& root,
                    std::set<std::string> digests) {
  const std::string& from = earlier_cache.root;
  const std::vector<std::string> cached = names_in(from + "/adapters");
  // The first releases did not record for which model they had read an adapter.
  if (earlier_cache.is_replaced && !is_there(from + "/reads-1"))
    digests.insert(cached.begin(), cached.end());
  for (const std::string& digest : cached) {
    const std::string about = fmt::format("/about/{}.json", digest);
    if (!digests.contains(digest) || is_there(root + about) || !is_there(from + about)) continue;
    CHECK_OK(
        link_or_copy(fs::path(from) / "adapters" / digest, fs::path(root) / "adapters" / digest));
    CHECK_OK(link_or_copy(from + about, root + about));
  }
  const adapter::Cache earlier({.root = from});
  for (const std::string& fingerprint : names_in(from + "/sources")) {
    const std::string digest = earlier.digest_for(fingerprint).value_or("");
    if (digests.contains(digest))
      CHECK_OK(adapter::write_small(fmt::format("{}/sources/{}", root, fingerprint), digest));
  }
  for (const adapter::RoomRequest& request : adapter::read_room_requests(from))
    CHECK_OK(adapter::write_room_request(root, request));
  return {};
}

// The revisions come first, because only their model's annotation tells their pins apart.
void add_writes(const serve::RememberedModel& before, const serve::RememberedModel& after,
                const StoredModels& stored, std::vector<apiserver::Write>& writes) {
  const auto add = [&](const kube::ResourceType& type, const std::string& uid, const auto& edit) {
    apiserver::StoredObject object = *stored.objects.at(uid);
    json::object document = document_of(object);
    edit(document);
    object.bytes = encode_json(document);
    const bool is_hidden = object.key.name == uid;
    writes.emplace_back(is_hidden ? kHiddenCollection : type.resource_name(), std::move(object));
  };
  for (std::size_t index = 0; index < after.history.size(); ++index) {
    const kinds::SourceRevision& past = after.history[index];
    if (before.history.at(index) == past) continue;
    add(kinds::SourceRevision::kType, past.metadata.uid,
        [&data = past.data](json::object& document) { document["data"] = kube::to_json(data); });
  }
  if (before.model == after.model) return;
  add(kinds::DynamoModel::kType, after.model.metadata.uid,
      [&after](json::object& document) { update_document(after.model, document); });
}

// Fills the cache, and returns the writes that convert the models.
Result<std::vector<apiserver::Write>> convert_models(const StoredModels& stored,
                                                     const std::vector<EarlierCache>& caches,
                                                     const std::string& data_dir) {
  adapter::Cache cache({.root = machine_cache_dir(data_dir)});
  CHECK_OK(cache.open());
  const WrittenBy writer =
      is_there(data_dir + "/serve/starts-1") ? WrittenBy::kOtherRelease : WrittenBy::kRelease4;
  std::vector<apiserver::Write> writes;
  placement::RetentionUpdate update;
  std::set<std::string> digests;
  for (const serve::RememberedModel& before : stored.models) {
    const std::string& uid = before.model.metadata.uid;
    const adapter::ModelRecord record = merged_record(caches, uid);
    serve::RememberedModel after = before;
    migrate_snapshots(after, record, writer);
    add_writes(before, after, stored, writes);
    if (std::ranges::any_of(record.reads, &adapter::ContentRead::had_secret))
      CHECK_OK(adapter::mark_cache_private(cache.root()));
    if (!record.reads.empty())
      CHECK_OK(adapter::update_record(cache.root(), uid, [&](auto& one) { one = record; }));

    placement::NamedDigests named = migrated_digests(after);
    for (const std::string& digest : named.all()) digests.insert(adapter::hex_of_digest(digest));
    // These cover a version whose digest only the workers knew.
    digests.insert(record.served.begin(), record.served.end());
    if (!record.reads.empty()) digests.insert(record.reads.front().digest);
    if (!named.serving.empty() || !named.previous.empty()) update.named.push_back(std::move(named));
  }
  for (const EarlierCache& earlier : caches) CHECK_OK(take_files(earlier, cache.root(), digests));
  CHECK_OK(adapter::apply_retention(cache, update));
  return writes;
}

Async<> migrate_database(ProcessDoors* doors, std::vector<EarlierCache> caches,
                         std::string data_dir) {
  const auto pool = make_thread_offload(doors->executor, 1);
  const std::string path = data_dir + "/dynamod.db";
  CO_TRY(const auto store, co_await open_database(doors, pool.get(), path));
  auto writes = convert_models(read_stored_models(*store, ""), caches, data_dir);
  Result<> written;
  if (writes) {
    written = co_await commit_all(store.get(), *std::move(writes));
  } else {
    written = std::unexpected(writes.error());
  }
  co_await store->close();
  co_return written;
}

}  // namespace

Result<> migrate_data_directory(const Env& env, const std::string& data_dir) {
  const auto files = make_real_files();
  CHECK_OK(make_real_folders()->make(machine_cache_dir(data_dir)));
  // A data directory that the user has made may be open to others.
  if (::chmod(machine_cache_dir(data_dir).c_str(), S_IRWXU) != 0)
    return adapter::disk_error("protect", machine_cache_dir(data_dir), errno);
  CHECK_OK(adapter::mark_cache_of_machine(machine_cache_dir(data_dir)));
  if (files->exists(data_dir + kFormatMarker)) return {};
  const std::vector<EarlierCache> caches = find_earlier_caches(env, data_dir);
  if (files->exists(data_dir + "/dynamod.db")) {
    ProcessDoors doors(LogLevel::kWarning);
    const Result<> migrated = run_to_end(doors, migrate_database(&doors, caches, data_dir));
    if (!migrated) return migrated.error().kind == Error::Kind::kInvalid ? Result<>() : migrated;
    // The cache does not wait for the disk, and its earlier files are about to go.
    const UniqueFd directory(::open(data_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    (void)::syncfs(directory.get());
  }
  CHECK_OK(files->write(data_dir + kFormatMarker, ""));
  for (const EarlierCache& cache : caches) {
    if (cache.is_replaced) CHECK_OK(adapter::remove_tree(cache.root));
  }
  return {};
}

}  // namespace dynamod::cli
