// Applies one trainer's load or unload to its DynamoModel. A load writes the source with its
// digest, and waits until workers keep that version. If it fails, it restores the previous source,
// or deletes the object if no version was ever accepted. Another publisher's object is never
// changed.
//
// The digest is the trainer's pin, like one in a user's manifest. A version that is lost therefore
// fails, and is never replaced by whatever the trainer has saved at its path since.
//
// If the gateway is killed during a call, or cannot write, nothing is restored. The new version
// then stays in the spec, and if it cannot be loaded, the previous one serves until the next load
// or a rollback. Calls through several gateways at once can exceed a publisher's limit by a few
// models.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "gateway/publishing/failures.h"
#include "gateway/shared_state.h"
#include "kinds/model/dynamo_model.h"
#include "kube/client/kube_client.h"
#include "protocol/placement/replacement.h"

namespace dynamod::gateway {

class Publication {
 public:
  // The references must outlive the object. A load stops waiting for workers at `end`.
  Publication(const Context& context, SharedState& shared, client::KubeClient& client,
              const TrainerCall& call, SteadyTime end);

  // Remembers the object's current state. Call it before the files are read, so that load() can
  // tell whether a later call has overtaken this one.
  Task<> begin();
  // Succeeds once this gateway serves the version and each role has a worker that keeps it. It
  // waits a few seconds for a second copy. `digest` is that of the files at the call's URI.
  [[nodiscard]] Task<CallResult> load(BasePtr base, std::string digest);

  // Describes the version that a successful load() has published.
  [[nodiscard]] placement::Replacement replacement() const {
    return {written_.metadata.uid, written_.metadata.generation, written_.spec.source->digest};
  }

  // Deletes the object, and waits until this gateway no longer serves it. Fails with 404 if the
  // publisher has no such model.
  [[nodiscard]] Task<CallResult> unload();

 private:
  using Step = std::expected<void, ApiError>;

  // Says what an edit does to the object that it was shown.
  struct Change {
    enum class Kind : std::uint8_t { kNone, kLater, kStore, kDelete };

    Kind kind = Kind::kNone;
    kinds::DynamoModelSpec spec = {};
    bool needs_undo = false;  // The call must take it back if it fails.
  };

  // Says whether a failed call reverts its write. With kUnlessRepeated, the write stays if another
  // call has since published the same source, because that call may have succeeded. kAlways is for
  // a version that cannot be loaded.
  enum class Undo : std::uint8_t { kNothing, kUnlessRepeated, kAlways };

  using Found = std::optional<kinds::DynamoModel>;
  using Decision = std::expected<Change, ApiError>;

  // Reads the object and applies the change that `edit` returns. After a conflict or a transient
  // error it starts over, for a limited time. Returns the object if it has stored one.
  Task<std::expected<Found, ApiError>> update_object(std::function<Decision(const Found&)> edit);
  Async<Found> apply(Found found, Change change);
  [[nodiscard]] Decision plan_write(const Found& found, const kinds::DynamoModelSpec& wanted);
  // Returns nothing if the object does not exist.
  Async<std::optional<kinds::DynamoModel>> read();
  Task<Step> write(kinds::DynamoModelSpec wanted);
  Async<kinds::DynamoModel> create(kinds::DynamoModelSpec spec);
  Async<kinds::DynamoModel> patch(kinds::DynamoModel model, kinds::DynamoModelSpec spec);
  [[nodiscard]] kube::Labels call_annotations() const;
  Task<Step> await_copies(BasePtr base);
  // Reads the model's status, and fails if further waiting for copies is pointless.
  Task<Step> check_progress(const BaseWorkers* base, bool has_copy);
  // Reverts this call's write. Returns false if the failed version may still be served.
  Task<bool> restore();
  // Waits until this gateway's catalogue has the status of that generation, or no longer has the
  // model. Returns false after a timeout.
  Task<bool> await_catalogue(std::int64_t generation);

  // Returns whether, since begin(), the object was deleted or a later call wrote other content.
  [[nodiscard]] bool is_overtaken(const std::optional<kinds::DynamoModel>& model) const;
  // Returns the source that is being served, or nothing if the model has no accepted version.
  [[nodiscard]] std::optional<kinds::ModelSource> serving_source(
      const kinds::DynamoModel& model) const;

  [[nodiscard]] bool is_own(const kinds::DynamoModel& model) const;
  // Returns whether the object still has the source that write() stored.
  [[nodiscard]] bool is_written(const std::optional<kinds::DynamoModel>& model) const;
  // Returns the catalogue's model of the call's name, or null unless it is this call's object.
  [[nodiscard]] ModelPtr served() const;
  [[nodiscard]] ApiError failed(const Error& error) const;

  const Context& context_;
  SharedState& shared_;
  client::KubeClient& client_;
  const TrainerCall& call_;
  const kube::ObjectKey key_;
  const SteadyTime end_;
  const std::string id_;  // The call's start time, for kinds::kLastCallAnnotation.
  std::optional<kinds::DynamoModel> at_begin_;
  kinds::DynamoModel written_;
  Undo undo_ = Undo::kNothing;
  // The source that restore() writes back. Without one, it deletes the object.
  std::optional<kinds::ModelSource> previous_;
  SteadyTime written_at_ = {};
  std::vector<kinds::ModelEndpoint> endpoints_;  // The status had these for the written version.
  kinds::ModelWait wait_;
};

}  // namespace dynamod::gateway
