// One call's change to its DynamoModel. A load writes the pinned source, waits until workers keep
// it, and otherwise puts back what was there. It touches only an object of the call's publisher.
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

namespace dynamod::gateway {

class Publication {
 public:
  // All outlive it.
  Publication(const Context& context, SharedState& shared, client::KubeClient& client,
              const TrainerCall& call, SteadyTime end);

  // Before the files are read, so that load() can tell whether a later call has overtaken it.
  Task<> begin();
  // `digest` is that of the files at the call's URI.
  [[nodiscard]] Task<CallResult> load(BasePtr base, std::string digest);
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

  // A call that has repeated this one may have succeeded, unless the version cannot be loaded.
  enum class Undo : std::uint8_t { kNothing, kUnlessRepeated, kAlways };

  using Found = std::optional<kinds::DynamoModel>;
  using Decision = std::expected<Change, ApiError>;

  // Reads, decides and writes, until no other write has come between. Returns what it has stored.
  Task<std::expected<Found, ApiError>> update_object(std::function<Decision(const Found&)> edit);
  Async<Found> apply(Found found, Change change);
  [[nodiscard]] Decision plan_write(const Found& found, const kinds::DynamoModelSpec& wanted);
  // Nothing if there is no such object.
  Async<std::optional<kinds::DynamoModel>> read();
  Task<Step> write(kinds::DynamoModelSpec wanted);
  Async<kinds::DynamoModel> create(kinds::DynamoModelSpec spec);
  Async<kinds::DynamoModel> patch(kinds::DynamoModel model, kinds::DynamoModelSpec spec);
  [[nodiscard]] kube::Labels call_annotations() const;
  Task<Step> await_copies(BasePtr base);
  Task<Step> check_progress(const BaseWorkers* base, bool has_copy);
  // Returns false if the failed version may still be served.
  Task<bool> restore();
  // Waits until this gateway has the status of that generation, or no such model. Returns whether
  // it has.
  Task<bool> await_catalogue(std::int64_t generation);

  [[nodiscard]] bool is_overtaken(const std::optional<kinds::DynamoModel>& model) const;
  // The source that serves, or nothing if none was ever accepted.
  [[nodiscard]] std::optional<kinds::ModelSource> serving_source(
      const kinds::DynamoModel& model) const;

  [[nodiscard]] bool is_own(const kinds::DynamoModel& model) const;
  // Whether it still is what write() has stored.
  [[nodiscard]] bool is_written(const std::optional<kinds::DynamoModel>& model) const;
  // Null unless the name stands for this call's object.
  [[nodiscard]] ModelPtr served() const;
  [[nodiscard]] ApiError failed(const Error& error) const;

  const Context& context_;
  SharedState& shared_;
  client::KubeClient& client_;
  const TrainerCall& call_;
  const kube::ObjectKey key_;
  const SteadyTime end_;
  const std::string id_;  // for kinds::kLastCallAnnotation
  std::optional<kinds::DynamoModel> at_begin_;
  kinds::DynamoModel written_;
  Undo undo_ = Undo::kNothing;
  std::optional<kinds::ModelSource> previous_;  // nothing if a failure deletes the object
  SteadyTime written_at_ = {};
  std::vector<kinds::ModelEndpoint> endpoints_;  // The status had these for the written version.
  kinds::ModelWait wait_;
};

}  // namespace dynamod::gateway
