#include "ui/view/graph_items.h"

#include <gtest/gtest.h>

#include "kinds/names.h"

namespace dynamod::view {
namespace {

// The graph "g" has the frontend "f", and the worker "w" with the adapter "a".
class GraphItemsTest : public ::testing::Test {
 protected:
  GraphItemsTest() {
    worker_->spec.containers.push_back(
        {.env = {{"DYN_NAMESPACE", "n"}, {"DYN_COMPONENT", "worker"}}});
    auto model = std::make_shared<kinds::DynamoModel>();
    model->status.accepted = {.model_name = "a"};
    kinds::ModelEndpoint& endpoint = model->status.endpoints.emplace_back();
    endpoint.pod_name = "w";
    endpoint.ready = true;
    graph_->metadata.name = "g";
    graph_->spec.components.emplace_back().type = "frontend";
    observation_ = {.time = WallTime() + std::chrono::hours(1),
                    .models = {model},
                    .workers = Pods{worker_},
                    .graphs = Graphs{graph_},
                    .graph_parts = {frontend_}};
    view_.models = {{.name = "a", .health = Health::kReady}};
  }

  static std::shared_ptr<kube::Pod> ready_pod(const std::string& name, const std::string& type) {
    auto pod = std::make_shared<kube::Pod>();
    pod->metadata.name = name;
    pod->metadata.labels = {{std::string(kinds::kGraphDeploymentLabel), "g"},
                            {std::string(kinds::kComponentTypeLabel), type}};
    pod->status.conditions = {{.type = "Ready", .status = kube::ConditionStatus::kTrue}};
    return pod;
  }

  [[nodiscard]] std::string items(worker::ServedNames served = {"a"}) const {
    std::vector<Attention> found;
    add_graph_items(view_, observation_, {{{"", "f"}, {.served = std::move(served)}}}, found);
    std::string text;
    for (const Attention& item : found)
      text +=
          (item.severity == Attention::Severity::kError ? "error: " : "warning: ") + item.summary;
    return text;
  }

  std::shared_ptr<kube::Pod> worker_ = ready_pod("w", "worker");
  std::shared_ptr<kube::Pod> frontend_ = ready_pod("f", "frontend");
  std::shared_ptr<kinds::DynamoGraphDeployment> graph_ =
      std::make_shared<kinds::DynamoGraphDeployment>();
  Observation observation_;
  View view_;
};

TEST_F(GraphItemsTest, ComparesWhatAFrontendListsWithWhatIsLoaded) {
  EXPECT_EQ(items({"base", "a"}), "");
  EXPECT_EQ(items({"base", "a@0123"}), "");
  EXPECT_EQ(items({"base", "ab"}), "error: Its frontend f does not serve a.");
  EXPECT_EQ(items({}), "error: Its frontend f serves no model, so requests fail for a.");
  frontend_->status.conditions[0].last_transition_time = observation_.time;
  EXPECT_EQ(items({}), "");
}

TEST_F(GraphItemsTest, NamesAFailingFrontendButNotOneThatStartsBesideAnother) {
  frontend_->status.conditions.clear();
  EXPECT_EQ(items(), "error: Its frontend f is not ready. Requests for a fail.");
  observation_.graph_parts.push_back(ready_pod("other", "frontend"));
  EXPECT_EQ(items(), "warning: Its frontend f is not ready.");
  frontend_->metadata.creation_timestamp = observation_.time;
  EXPECT_EQ(items(), "");
  observation_.graph_parts.clear();
  EXPECT_EQ(items(), "error: No frontend is ready. Requests for a fail.");
}

TEST_F(GraphItemsTest, NamesAGraphThatStaysUnreadyButNotALongUpdate) {
  graph_->status.conditions = {{.type = "Ready", .status = kube::ConditionStatus::kFalse}};
  EXPECT_EQ(items(), "warning: The graph stays unready.");
  worker_->status.conditions[0].last_transition_time = observation_.time;
  EXPECT_EQ(items(), "");
}

TEST_F(GraphItemsTest, ShowsAPauseInPlaceOfTheProgress) {
  using enum kube::ConditionStatus;
  graph_->status.rolling_update = {.progress = "1/1"};
  graph_->status.conditions = {{.type = "Ready", .status = kFalse},
                               {.type = "UpdatePaused", .status = kTrue, .message = "cause"}};
  EXPECT_EQ(items(), "warning: Its update is paused, and the old workers keep serving.");
  add_graph_notes(observation_, {}, view_);
  EXPECT_TRUE(view_.graph_notes.empty());
  for (const auto& [models, command] :
       {std::pair(std::vector<std::string>{"a"}, " why a "), {{"a", "b"}, " why dgd/g "}}) {
    graph_->status.paused_by = models;
    std::vector<Attention> found;
    add_graph_items(view_, observation_, {}, found);
    EXPECT_EQ(found.at(0).message, "cause");
    EXPECT_TRUE(found.at(0).command.contains(command)) << found.at(0).command;
  }
}

TEST_F(GraphItemsTest, WarnsOfOtherBaseWeights) {
  graph_->status.conditions = {
      {.type = "BaseWeightsChanged", .status = kube::ConditionStatus::kTrue}};
  EXPECT_EQ(items(), "warning: An update has given its adapters other base weights.");
}

TEST_F(GraphItemsTest, StaysCalmWhileAnUpdateLoadsAdapters) {
  graph_->status.rolling_update = {.progress = "1/2"};
  graph_->status.conditions = {{.type = "Ready",
                                .status = kube::ConditionStatus::kFalse,
                                .message = "Rolling update in progress: g-w: w loads adapters"}};
  EXPECT_EQ(items(), "warning: The graph stays unready.");
  const auto model = std::make_shared<kinds::DynamoModel>(*observation_.models[0]);
  model->status.endpoints[0].since = observation_.time - std::chrono::minutes(1);
  observation_.models = {model};
  EXPECT_EQ(items(), "");
  add_graph_notes(observation_, {}, view_);
  EXPECT_EQ(view_.graph_notes.at(0),
            "Graph g is being updated: 1/2 workers are new and ready. g-w: w loads adapters.");
  graph_->status.restart = {.phase = "Restarting"};
  add_graph_notes(observation_, {}, view_);
  EXPECT_EQ(view_.graph_notes.at(1), "Graph g is being restarted. g-w: w loads adapters.");
}

TEST_F(GraphItemsTest, SaysWhatItMayNotAsk) {
  observation_.graphs.reset();
  add_graph_notes(observation_, {{{"", "f"}, {.state = Reading::State::kForbidden}}}, view_);
  EXPECT_TRUE(view_.unasked_frontend.contains("forbidden"));
  EXPECT_EQ(view_.graph_notes.size(), 2);
}

TEST_F(GraphItemsTest, NamesThePodThatHoldsUpAnUpdate) {
  graph_->status.rolling_update = {.start_time = observation_.time};
  graph_->status.rolling_update->progress = "0/1";
  worker_->metadata.creation_timestamp = observation_.time;
  worker_->status.conditions.clear();
  add_graph_notes(observation_, {}, view_);
  EXPECT_FALSE(view_.graph_notes.back().contains("held up"));
  observation_.time += std::chrono::minutes(6);
  add_graph_notes(observation_, {}, view_);
  EXPECT_TRUE(view_.graph_notes.back().contains("held up by w"));
}

}  // namespace
}  // namespace dynamod::view
