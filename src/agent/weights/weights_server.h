// The agent's HTTP routes for base weights. It runs one WeightsKeeper for each model that the pod
// names, passes the operator's orders to them, and serves files to peers. The startup probe
// succeeds only when every keeper is ready. An order that is invalid, or is for a model that the
// pod does not name, is answered with 400. Other requests go to the next handler.
//
// It does not authenticate callers: put it behind a token check, or turn copying off.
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
  // The services must outlive the server. Those in `keeper` belong to the store's event loop, which
  // may run on another thread.
  struct Services {
    WeightsKeeper::Services keeper;
    Executor store_loop;
    // Runs a task on the store's loop, and returns on the caller's.
    std::function<Async<>(Async<>)> on_store_loop;
    Offload& offload;  // belongs to the server's loop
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
  // Stops the keepers as a crash would: their files stay protected from eviction.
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
