// Creates and deletes the DynamoModels of the adapters under --adapters-from, and stores their
// uses.
//
// The operator checks, accepts and follows such a model like a declared one. All lasting state is
// in the models, and the API server decides between gateways that race.
//
// A model stays however long it is quiet, because it has the last good version and the history. It
// is deleted when another needs its room, when its source has been gone for a day, or when a
// declared model has its name. If the flags no longer give its name this URI, it is only parked,
// because they may be mistyped. A request under the earlier flags brings it back.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/context.h"
#include "gateway/folders/folder_target.h"
#include "gateway/folders/lookup_queue.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

inline constexpr std::chrono::seconds kFolderInterval{30};
// A model's stored use is renewed when its last one is later by this much.
inline constexpr Duration kStoredUseLag = std::chrono::minutes(5);
// A deletion erases the copies, so a directory that was deleted by mistake can be restored so long.
inline constexpr Duration kGoneModelLife = std::chrono::hours(24);

class FolderModels {
 public:
  // `shared` and `client` must outlive the object.
  FolderModels(const Context& context, SharedState& shared, client::KubeClient& client)
      : context_(context), shared_(shared), client_(client) {}

  // These two run until they are cancelled.
  [[nodiscard]] Async<> review();
  [[nodiscard]] Async<> store_uses();

  // The result says what the request waits for, or why it cannot be served.
  Task<LookupResult> create(FolderAdapter adapter);
  // A failure of these two is only logged.
  Task<> confine(ModelPtr model, const std::string& within);
  Task<> annotate(ModelPtr model, std::string_view key, const std::string& value);

 private:
  Task<> patch(ModelPtr model, json::value change);
  // Deletes one unused model if there are too many. Fails with kTooLarge if all are in use.
  Async<> make_room();
  // These return why the model must be deleted or parked, or "".
  [[nodiscard]] std::string_view obsolescence(const Model& model) const;
  [[nodiscard]] std::string_view flag_change(const Model& model) const;
  Async<> remove(ModelPtr model, std::string why);

  Context context_;
  SharedState& shared_;
  client::KubeClient& client_;
  // The catalogue lags behind this gateway's own writes, so these two correct its count.
  std::map<std::string, SteadyTime> created_at_;  // The key is the model's name.
  std::set<std::string> deleted_;                 // These are UIDs.
};

}  // namespace dynamod::gateway
