// Creates and deletes the DynamoModels of the adapters under --adapters-from.
//
// A lookup has an agent list the adapter's directory, and creates the model if the files are there.
// The operator then checks and accepts it like a declared one, and its interval notices new files.
// If a request finds the accepted files overwritten, a lookup tells the operator at once.
// All lasting state is in the models, and the API server decides between gateways that race.
//
// A model is deleted when it has expired, when another needs its room, when its directory stays
// missing, when a declared model has its name, or when the flag gives its name another URI.
#pragma once

#include <chrono>
#include <cstddef>
#include <expected>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/broadcast.h"
#include "base/mutex.h"
#include "base/task_group.h"
#include "gateway/attempts/upstream_client.h"
#include "gateway/folders/folder_target.h"
#include "gateway/folders/lookup_queue.h"
#include "gateway/publishing/expiry.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

inline constexpr std::size_t kFolderModelsMax = 1000;
// At the limit of models, the agents read 33 directories a second.
inline constexpr std::chrono::seconds kFolderInterval{30};
// Polling an unused model has a price, and creating it again takes only a moment.
inline constexpr Duration kFolderExpiry = std::chrono::hours(1);

class FolderModels {
 public:
  // `shared`, `client` and `agents` must outlive the object. Call stop() before destroying it.
  FolderModels(const Context& context, SharedState& shared, client::KubeClient& client,
               http::Transport& agents);

  void start();

  Task<> stop() { return tasks_.stop(); }

  // Has the name looked up if a worker is usable, and returns at once with what is known. The
  // router wakes the name's held requests when there is more. Call it if needs_lookup() is true, or
  // if no worker can get the accepted files any more. Any thread may call it.
  [[nodiscard]] LookupResult look_up(const Target& target, const Tenant* tenant,
                                     const std::string& connection, SteadyTime now);

 private:
  Async<> start_lookups();
  Async<> run_lookup(Lookup lookup);
  // Returns the revision of the adapter's files, which is "" if a listing does not show it.
  Task<std::expected<std::string, LookupResult>> list_directory(FolderAdapter adapter);
  Task<LookupResult> create(FolderAdapter adapter);
  // Asks the operator to look at the files now, if `revision` is not the accepted one. Returns the
  // operator's error once it has done so and cannot use them.
  Task<LookupResult> request_update(ModelPtr model, std::string revision);
  // Deletes the model if a listing confirms that its adapter is gone. Fails if none can be made.
  Async<> remove_if_gone(ModelPtr model);
  // Deletes one unused model if there are too many. Fails with kTooLarge if all are in use.
  Async<> make_room();
  Async<> review();
  // Returns why the model must be deleted, or "".
  [[nodiscard]] std::string_view obsolescence(const Model& model) const;
  Async<> remove(ModelPtr model, std::string why);

  Context context_;
  SharedState& shared_;
  client::KubeClient& client_;
  UpstreamClient upstream_;
  Expiry expiry_;
  Mutex mutex_;
  LookupQueue lookups_ DYN_GUARDED_BY(mutex_);
  // A post from another thread may outlive the object.
  std::shared_ptr<Broadcast> lookups_changed_ = std::make_shared<Broadcast>();
  // The catalogue lags behind this gateway's own writes, so these two correct its count.
  std::map<std::string, SteadyTime> created_at_;  // The key is the model's name.
  std::set<std::string> deleted_;                 // These are UIDs.
  // When to list the directories of the models whose files have failed. The key is the UID.
  std::map<std::string, SteadyTime> check_at_;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
