// One call's change to its DynamoModel. A load writes the pinned source, waits until workers keep
// it, and otherwise puts back what was there. It touches only an object of the call's publisher.
#pragma once

#include <expected>
#include <optional>
#include <string>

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

  // Nothing if there is no such object.
  Async<std::optional<kinds::DynamoModel>> read();
  Task<Step> write(kinds::DynamoModelSpec wanted);
  Async<kinds::DynamoModel> create(kinds::DynamoModelSpec spec);
  Async<kinds::DynamoModel> patch(kinds::DynamoModel model, kinds::DynamoModelSpec spec);
  [[nodiscard]] kube::Labels call_annotations() const;
  Async<> remove(kinds::DynamoModel model);
  Task<Step> await_copies(BasePtr base);
  Task<Step> check_progress(const BaseWorkers* base);
  Async<> restore();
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
  bool has_changed_ = false;                    // a write was sent, which may have arrived
  std::optional<kinds::ModelSource> previous_;  // nothing if a failure deletes the object
  SteadyTime written_at_ = {};
  Tolerance tolerance_;
  bool has_load_failed_ = false;
};

}  // namespace dynamod::gateway
