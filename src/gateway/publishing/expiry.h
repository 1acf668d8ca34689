// Deletes published models that nobody uses any more, such as those of a trainer that has crashed.
#pragma once

#include <map>
#include <string>

#include "base/context.h"
#include "gateway/shared_state.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

class Expiry {
 public:
  // All outlive it.
  Expiry(const Context& context, SharedState& shared, client::KubeClient& client)
      : context_(context), shared_(shared), client_(client) {}

  // Runs until it is cancelled.
  [[nodiscard]] Async<> run();
  // Stores the uses that only this gateway knows of, before it stops.
  Task<> flush();

 private:
  // Reviews the models whose last use is later than the stored one by more than `lead`.
  Async<> review(Duration lead);
  Async<> review_use(ModelPtr known);

  const Context& context_;
  SharedState& shared_;
  client::KubeClient& client_;
  std::map<std::string, WallTime> stored_;  // The key is the model's name.
};

}  // namespace dynamod::gateway
