// Deletes published models that nobody uses any more, such as those of a trainer that has crashed.
#pragma once

#include "base/context.h"
#include "gateway/shared_state.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

// Runs until it is cancelled. All outlive it.
[[nodiscard]] Async<> expire_published_models(const Context* context, SharedState* shared,
                                              client::KubeClient* client);

}  // namespace dynamod::gateway
