// Both ways at once, over real connections.
#include "controllers/operator/operator_clients.h"

#include "base/broadcast.h"
#include "base/task_group.h"
#include "http/server/listener.h"
#include "http/server/server.h"
#include "kube/lease.h"
#include "kube/pod.h"
#include "testing/real_loop.h"

namespace dynamod::cli {
namespace {

// An API server that is quick with leases and never done with anything else.
class BusyApi final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request request) override {
    if (request.path().contains("/leases/"))
      co_return http::json_response(200, R"({"spec":{"holderIdentity":"me"}})");
    ++held;
    co_await never_.wait();
    co_return http::Response{};
  }

  int held = 0;

 private:
  Broadcast never_;
};

Async<> get_pod(client::KubeClient* client) {
  const kube::ObjectKey key{"ns", "pod"};
  CO_CHECK(co_await client->get<kube::Pod>(key));
  co_return Result<>{};
}

TEST(OperatorClients, TheLeaseDoesNotWaitForTheControllers) {
  testing::RealLoop loop;
  BusyApi api;
  auto listener = http::make_tcp_listener(loop.executor(), "127.0.0.1", 0);
  ASSERT_TRUE(listener) << listener.error().message;
  client::ClusterAccess access;
  access.server = *parse_url("http://" + (*listener)->address());
  access.credentials = client::no_credentials();
  http::Server server(loop.executor(), loop.clock(), api, {});
  server.listen(*std::move(listener));
  runtime::LeaderGate gate(loop.clock());
  gate.open_for_good();
  OperatorClients clients(loop.executor(), loop.clock(), access, gate);

  TaskGroup tasks(loop.executor());
  for (int i = 0; i < 100; ++i) tasks.spawn("get a pod", get_pod(&clients.acting()));
  loop.run_until([&] { return api.held == 32; });
  const auto lease = loop.await(clients.standing().get<kube::Lease>({"ns", "lease"}));
  ASSERT_TRUE(lease) << lease.error().message;
  EXPECT_EQ(lease->spec.holder_identity, "me");

  loop.await(tasks.stop());
  loop.await(server.stop(Duration::zero()));
}

}  // namespace
}  // namespace dynamod::cli
