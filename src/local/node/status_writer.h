// Writes the status of one object, again and again until the API server has it: the latest wanted
// state always, those in between only when there is time.
#pragma once

#include <functional>
#include <string>

#include "base/broadcast.h"
#include "base/log.h"
#include "kube/client/kube_client.h"

namespace dynamod::node {

class StatusWriter {
 public:
  // All outlive it. `written` is called from the loop after each success.
  StatusWriter(client::KubeClient& client, Clock& clock, Log& log, kube::ResourceType type,
               std::function<void()> written)
      : client_(client),
        clock_(clock),
        log_(log),
        type_(type),
        written_callback_(std::move(written)) {}

  // `document` has apiVersion, kind, metadata and status.
  void want(json::object document);

  // The API server has had one.
  [[nodiscard]] bool begun() const { return written_ > 0; }

  // The API server has the latest one.
  [[nodiscard]] bool written() const { return written_ == wanted_; }

  // To be spawned by the owner; ends only when it is cancelled.
  [[nodiscard]] Async<> run();

 private:
  client::KubeClient& client_;
  Clock& clock_;
  Log& log_;
  kube::ResourceType type_;
  std::function<void()> written_callback_;
  json::value document_;
  std::uint64_t wanted_ = 0;
  std::uint64_t written_ = 0;
  Broadcast changed_;
};

}  // namespace dynamod::node
