// Deletes published models that are no longer used, such as those of a trainer that has crashed.
// Gateways share the time of a model's last use through an annotation on its DynamoModel.
//
// A gateway records only its own requests, so every gateway that serves these models needs
// --publish-expiry. A model is deleted between one and one and a half times the expiry after its
// last use.
#pragma once

#include <map>
#include <string>

#include "base/context.h"
#include "gateway/shared_state.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

class Expiry {
 public:
  // The references must outlive the object.
  Expiry(const Context& context, SharedState& shared, client::KubeClient& client, Duration expiry)
      : context_(context), shared_(shared), client_(client), expiry_(expiry) {}

  // Runs until it is cancelled.
  [[nodiscard]] Async<> run();
  // Stores the uses that only this gateway knows of, before it stops.
  Task<> flush();

 private:
  // Reviews the models whose last use is later than the stored one by more than `lead`.
  Async<> review(Duration lead);
  // Stores the model's last use if this gateway knows a later one. Otherwise it deletes the model
  // if that has expired.
  Async<> review_use(ModelPtr known);

  const Context& context_;
  SharedState& shared_;
  client::KubeClient& client_;
  Duration expiry_;
  std::map<std::string, WallTime> stored_;  // The key is the model's name.
};

}  // namespace dynamod::gateway
