// Has agents list sources for the requests that depend on what is there now.
//
// A lookup of a name under a folder creates its model if the files are there. For a model that
// exists, it compares the files with the accepted version, and asks the operator to look if they
// differ. The operator decides what is served, so a lookup only tells a request what to wait for.
#pragma once

#include <chrono>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "base/broadcast.h"
#include "base/mutex.h"
#include "base/task_group.h"
#include "gateway/attempts/upstream_client.h"
#include "gateway/folders/folder_models.h"
#include "gateway/folders/lookup_queue.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

// After this long, the accepted version is better than no answer.
inline constexpr Duration kOverdueWait = std::chrono::seconds(5);

class SourceLookups {
 public:
  // `shared`, `client` and `agents` must outlive the object. Call stop() before destroying it.
  SourceLookups(const Context& context, SharedState& shared, client::KubeClient& client,
                http::Transport& agents);

  void start();
  Task<> stop();

  // Has the target's source listed, and returns its result, or nothing while there is none yet. The
  // router then wakes the name's held requests. A worker must be usable. Any thread may call it.
  [[nodiscard]] std::optional<LookupResult> look_up(Lookup::Purpose purpose, const Target& target,
                                                    const Tenant* tenant,
                                                    const std::string& connection, SteadyTime now);

 private:
  struct Listable;
  struct ListingFailure;
  // The value is the revision of the files, which is "" if a listing does not show it.
  using Listed = std::expected<std::string, ListingFailure>;

  Async<> start_lookups();
  Async<> run_lookup(Lookup lookup);
  Task<Listed> list(Listable source);
  // Narrows `adapter->within` to the first of reaches_to_try() that the agents do not refuse.
  Task<Listed> list_confined(FolderAdapter* adapter, TenantPtr tenant);
  Task<LookupResult> find_files(std::string name, std::string tenant_name);
  Task<LookupResult> change_reach(ModelPtr model, std::string within, std::string revision);
  Task<LookupResult> compare_files(std::string name);
  // Returns the operator's error once it has judged `revision` and cannot use it.
  Task<LookupResult> request_update(ModelPtr model, std::string revision);
  Task<> request_look(ModelPtr model, std::string revision);

  Context context_;
  SharedState& shared_;
  UpstreamClient upstream_;
  FolderModels models_;
  Mutex mutex_;
  LookupQueue lookups_ DYN_GUARDED_BY(mutex_);
  // A post from another thread may outlive the object.
  std::shared_ptr<Broadcast> lookups_changed_ = std::make_shared<Broadcast>();
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
