// Runs beside `dynamod serve`, and follows which versions its models need. It notes the content of
// each first load on its model, and lists the snapshots that the cache must not lose.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/runtime/informer.h"
#include "local/serve/remembered_models.h"
#include "local/up/one_machine.h"

namespace dynamod::cli {

class SnapshotKeeper {
 public:
  // Both outlive it.
  SnapshotKeeper(MachineDoors& doors, client::KubeClient& client, std::string cache_dir);

  // Runs until it is cancelled.
  [[nodiscard]] Async<> run();

  // Required before destruction.
  Task<> stop();

 private:
  // Returns whether everything was written.
  Task<bool> review();

  MachineDoors& doors_;
  client::KubeClient& client_;
  std::string cache_dir_;
  runtime::Informer<kinds::DynamoModel> models_;
  runtime::Informer<kinds::SourceRevision> revisions_;
  bool has_changed_ = true;
};

}  // namespace dynamod::cli
