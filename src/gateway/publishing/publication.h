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
  Async<> remove(kinds::DynamoModel model);
  Task<Step> await_copies(BasePtr base);
  Task<Step> check_progress(const BaseWorkers* base);
  Async<> restore();
  // Until this gateway serves that digest under the call's name, or with "" nothing.
  Task<> await_catalogue(std::string digest);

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
  kinds::DynamoModel written_;
  bool has_changed_ = false;                        // a write was sent, which may have arrived
  std::optional<kinds::DynamoModelSpec> previous_;  // nothing if that write creates the object
  SteadyTime written_at_ = {};
  std::optional<SteadyTime> failing_since_;
};

}  // namespace dynamod::gateway
