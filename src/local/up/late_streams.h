// The API server is there before the node whose pods it reaches: this stands between them.
#pragma once

#include <utility>

#include "kube/pod_streams.h"

namespace dynamod::cli {

class LateStreams final : public kube::PodStreams {
 public:
  // Null: no node. `streams` outlives its place here.
  void use(kube::PodStreams* streams) { streams_ = streams; }

  Async<std::unique_ptr<kube::LogReader>> logs(kube::ObjectKey pod, kube::LogQuery query) override {
    if (!streams_) co_return none();
    co_return co_await streams_->logs(std::move(pod), std::move(query));
  }

  Async<std::unique_ptr<kube::ExecSession>> exec(kube::ObjectKey pod,
                                                 kube::ExecQuery query) override {
    if (!streams_) co_return none();
    co_return co_await streams_->exec(std::move(pod), std::move(query));
  }

  Async<std::unique_ptr<Stream>> connect(kube::ObjectKey pod, std::uint16_t port) override {
    if (!streams_) co_return none();
    co_return co_await streams_->connect(std::move(pod), port);
  }

 private:
  static std::unexpected<Error> none() {
    return fail(Error::Kind::kUnavailable, "the node is not running: try again in a moment");
  }

  kube::PodStreams* streams_ = nullptr;
};

}  // namespace dynamod::cli
