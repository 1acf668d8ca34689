// Gets base models into their cache, and decides who may have which content. It owns the transfer
// of each model, which outlasts single attempts. All calls belong to the store's loop.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "adapter/copies/peer_source.h"
#include "adapter/source_access.h"
#include "adapter/weights/model_transfer.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::adapter {

struct ModelStoreOptions {
  CacheOptions cache;  // It holds no adapters, because released agents would misread a mixed one.
  DownloadOptions download = {};
  SourcePoolOptions pool = {};
  PeerOptions peers = {};
  std::string other_cache = {};  // This is the directory of the agent's adapters.
};

struct ModelRequest {
  weights::Order order;
  // The caller has verified this content of the same source and revision, and holds it.
  std::optional<CachedAdapter> verified = {};
};

struct FetchedModel {
  // The cache holds it. The caller compares its digest with the pin's, which may have been set
  // since, and its files with `stamps`, because the cache may have kept a copy that it already had.
  CachedAdapter content = {};
  std::string stamps = {};            // Each file had this file_stamp() when it was verified.
  weights::Selection selection = {};  // It has names if the source was listed, and has these files.
};

class ModelStore {
 public:
  ModelStore(StoreServices services, Sources sources, ModelStoreOptions options);

  // These block, and are meant for Offload jobs. open() may be repeated.
  [[nodiscard]] Result<> open(const std::string& pod = "");

  [[nodiscard]] Cache& cache() { return cache_; }

  // Lists the source, at the pin's revision if the order has one. Otherwise it checks the files.
  [[nodiscard]] Task<ModelResult<weights::Pin>> resolve(ModelRequest request);
  // Returns whether the URI has a base model's config, and no adapter's.
  [[nodiscard]] Async<bool> has_model(std::string uri);
  // Gets the pinned files from where direct() says. Files that are on the volume are read and
  // verified. This cache and the holders stand in for a source that is down, but not for one that
  // refuses.
  [[nodiscard]] Task<ModelResult<FetchedModel>> fetch(ModelRequest request);
  // Returns what a peer may copy, or fails with kNotFound.
  [[nodiscard]] Async<FileOffer> offer(FileQuery query);

  // The rest concerns the transfer of the model with this weights::Order::name.
  [[nodiscard]] const ModelTransfer& progress(const std::string& name) {
    return *transfer_of(name);
  }

  void direct(const std::string& name, const weights::Origins& origins);
  // Reads all files of `content`, and returns their stamps if they are intact.
  [[nodiscard]] Task<std::optional<std::string>> verify(std::string name, CachedAdapter content);
  // Lets another agent on the volume go on. A later attempt verifies the files again.
  void hand_over(const std::string& name);

  // Discards the progress. An attempt that is still ending keeps its own.
  void forget(const std::string& name) { transfers_.erase(name); }

 private:
  struct ModelJob;
  using ModelJobPtr = std::shared_ptr<ModelJob>;

  std::shared_ptr<ModelTransfer> transfer_of(const std::string& name);
  Async<> admit(ModelJobPtr model);
  Async<weights::Pin> resolve_job(ModelJobPtr model);
  Async<FetchedModel> fetch_job(ModelJobPtr model);
  Async<> check_model_source(ModelJobPtr model, bool has_stand_in);
  Async<> apply_signature(ModelJobPtr model);
  Async<> check_files(ModelJobPtr model);
  Async<std::optional<CachedAdapter>> take_model(ModelJobPtr model, std::string digest);
  Async<std::optional<CachedAdapter>> find_model(ModelJobPtr model);
  Task<> ask_holders(ModelJobPtr model);
  Async<std::shared_ptr<Source>> open_peer(std::string address, FileQuery query);
  Async<CachedAdapter> transfer_model(ModelJobPtr model);
  Async<CachedAdapter> publish_model(ModelJobPtr model, std::vector<FileDigest> files);

  StoreServices services_;
  ModelStoreOptions options_;
  SourceAccess access_;
  Cache cache_;
  std::mutex opening_;
  std::map<std::string, std::shared_ptr<ModelTransfer>> transfers_;
  // A retry reads no header again while the listing keeps its fingerprint.
  base::LruMap<std::string, Error> refused_{weights::kReferencesMax};
  std::size_t downloads_ = 0;  // This many files share the streams.
};

}  // namespace dynamod::adapter
