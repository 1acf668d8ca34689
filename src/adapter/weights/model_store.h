// Fetches base models into the cache on the weights volume. Cached content is given only to a model
// that may read its source; see copies/copy_rules.h. The store owns one ModelTransfer for each
// model, so a retry keeps the progress of earlier attempts. Unless noted, calls must be made on the
// store's event loop.
//
// A required signature is checked whenever the source is listed, before any weights are downloaded.
// It supplies the SHA-256 that each file must have. Without a listing, those come only from a copy
// that was read under the same signers.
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
  std::string other_cache = {};  // the directory of the agent's adapter cache
};

struct ModelRequest {
  weights::Order order;
  // The caller has verified this content of the same source and revision, and holds it.
  std::optional<CachedAdapter> verified = {};
};

struct FetchedModel {
  // The files, which are protected from eviction. The caller must compare their digest with the
  // pin's, which may have been set during the fetch. It must also compare the files with `stamps`,
  // because the cache may have kept a copy that it already had.
  CachedAdapter content = {};
  std::string stamps = {};  // Each file had this file_stamp() when it was verified.
  // Which of the source's files these are. It is empty unless the source's listing matched them.
  weights::Selection selection = {};
};

class ModelStore {
 public:
  ModelStore(StoreServices services, Sources sources, ModelStoreOptions options);

  // open() and the cache's methods block, so call them from Offload jobs. open() may be repeated.
  [[nodiscard]] Result<> open(const std::string& pod = "");

  [[nodiscard]] Cache& cache() { return cache_; }

  // Lists the source, and returns the pin that it would have, without downloading the weights. If
  // the order has a revision, that one is listed. Otherwise it also checks that the files are a
  // usable model.
  [[nodiscard]] Task<ModelResult<weights::Pin>> resolve(ModelRequest request);
  // Returns whether the URI has a base model's config or weights, and no adapter_config.json.
  [[nodiscard]] Async<bool> has_model(std::string uri);
  // Returns the pinned files once all are verified and in the cache. Files already on the volume
  // are hashed and reused; each other file waits for direct() to name its origin. The cache and
  // peers can stand in for a source that is down, but not for one that denies access.
  // If no Secret was or is in use, content that this model has cached needs no check of access.
  [[nodiscard]] Task<ModelResult<FetchedModel>> fetch(ModelRequest request);
  // Returns what a peer may copy, or fails with kNotFound.
  [[nodiscard]] Async<FileOffer> offer(FileQuery query);

  // The remaining methods act on the transfer of the model whose weights::Order::name is `name`.
  [[nodiscard]] const ModelTransfer& progress(const std::string& name) {
    return *transfer_of(name);
  }

  // Passes the operator's latest assignment of files to a running fetch().
  void direct(const std::string& name, const weights::Origins& origins);
  // Reads all files of `content`, and returns their stamps if they are intact.
  [[nodiscard]] Task<std::optional<std::string>> verify(std::string name, CachedAdapter content);
  // Releases the partial download, so that another agent on the volume can continue it. A later
  // attempt here verifies the files again.
  void hand_over(const std::string& name);

  // Discards the transfer's state in memory. An attempt that is still ending keeps the old
  // transfer.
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
  // Listings that failed check_model(), by fingerprint, so that a retry does not read them again.
  base::LruMap<std::string, Error> refused_{weights::kReferencesMax};
  std::size_t downloads_ = 0;  // This many files share the streams.
};

}  // namespace dynamod::adapter
