// Orders of many workers, who share the places of this process.
#include "controllers/model/workers/worker_pool.h"

#include <gtest/gtest.h>

#include "testing/fake_worker.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::controllers::model {
namespace {

using namespace std::chrono_literals;
using dynamod::testing::FakeWorker;

class WorkerPoolTest : public ::testing::Test {
 protected:
  WorkerPoolTest() {
    first_.options().load_latency = 1s;
    second_.options().load_latency = 1s;
    add("a", first_);
    add("b", second_);
    loop_.run_for(1s);
  }

  ~WorkerPoolTest() override {
    loop_.await(pool_.stop());
    loop_.await(first_.stop());
    loop_.await(second_.stop());
  }

  void load(const std::string& pod, int adapters) {
    for (int i = 0; i < adapters; ++i) {
      pool_.submit({.pod_uid = pod,
                    .kind = Operation::Kind::kLoad,
                    .name = "lora-" + std::to_string(i),
                    .uri = "s3://b/" + std::to_string(i),
                    .source = "",
                    .model = "ns/model"});
    }
  }

  dynamod::testing::SimLoop loop_;
  dynamod::testing::SimNet net_{loop_};
  FakeWorker first_{loop_.executor(), loop_};
  FakeWorker second_{loop_.executor(), loop_};
  Log log_{loop_, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics_;
  Faults faults_;
  worker::WorkerClient client_{net_};
  WorkerPool pool_{{{loop_.executor(), loop_, loop_.rng(), log_, metrics_}, faults_, client_},
                   four_places(),
                   [](const WorkerIdentity&, const std::vector<std::string>&) {}};

 private:
  static WorkerPoolOptions four_places() {
    WorkerPoolOptions options;
    options.orders_per_worker = 4;
    options.orders_in_all = 4;
    return options;
  }

  void add(const std::string& pod, FakeWorker& worker) {
    const std::string host = pod == "a" ? "10.0.1.1" : "10.0.1.2";
    net_.listen(host + ":9090", worker);
    pool_.set({.name_space = "ns",
               .pod_name = pod,
               .pod_uid = pod,
               .incarnation = "1",
               .address = {"http", host, 9090, "/"},
               .callable = true});
  }
};

// 4 places and a second for each load: a worker with one adapter need not wait for the hundred of
// another.
TEST_F(WorkerPoolTest, PlacesGoRound) {
  load("a", 100);
  load("b", 1);
  loop_.run_for(2500ms);
  EXPECT_EQ(second_.adapters().size(), 1u);
  loop_.run_for(30s);
  EXPECT_EQ(first_.adapters().size(), 100u);
  EXPECT_EQ(first_.count("POST"), 100u);
}

}  // namespace
}  // namespace dynamod::controllers::model
