// The routes of a worker's base models, in front of its other ones: the startup probe, the
// operator's orders, and files for peers. It does not know its callers: put it behind a check of
// tokens, or turn copying off.
#pragma once

#include <functional>
#include <list>
#include <string>
#include <vector>

#include "adapter/copies/file_server.h"
#include "agent/weights/weights_keeper.h"

namespace dynamod::agent {

class WeightsServer final : public http::Handler {
 public:
  // All outlive the server. `keeper` is of the store's loop, which may be another thread's.
  struct Services {
    WeightsKeeper::Services keeper;
    Executor store_loop;
    // Runs a task on the store's loop, and returns on the caller's.
    std::function<Async<>(Async<>)> on_store_loop;
    Offload& offload;  // of the server's loop
    Metrics& metrics;
    http::Handler& next;
  };

  struct Options {
    std::vector<weights::Reference> references;
    std::string hub_root;
    bool can_copy = false;
  };

  WeightsServer(Services services, const Options& options);

  [[nodiscard]] Async<> start();
  // Call after the HTTP server has stopped. The pod is ending, so its files may then be evicted.
  [[nodiscard]] Async<> stop();
  // Ends the work as a crash would, and keeps the holds.
  [[nodiscard]] Async<> abandon();

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<http::Response> answer_probe();
  Async<http::Response> take_order(http::Request request);
  Async<adapter::FileOffer> offer(adapter::FileQuery query);
  Async<> start_here();
  Async<> stop_here(bool releases_files);

  Services services_;
  bool can_copy_;
  std::list<WeightsKeeper> keepers_;
  adapter::FileServer files_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
