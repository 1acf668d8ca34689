#include "ui/overview/model_list.h"

#include <ranges>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/document/json.h"
#include "ui/model_routes.h"
#include "ui/view/view.h"

namespace dynamod::overview {
namespace {

view::View view_to_list() {
  return {.bases = {{.ns = "n", .name = "org/base", .workers = 1, .ready_workers = 1}},
          .models = {{.ns = "n",
                      .name = "object",
                      .model_name = "support",
                      .base = "org/base",
                      .is_lora = true,
                      .digest = "sha256:ab",
                      .health = view::Health::kReady,
                      .serves = true,
                      .reason = "Ready",
                      .warnings = {"the engine ignores alpha_pattern"}}},
          .attention = {{.summary = "Repeated.", .reason = view::kAnswerWarning}},
          .attention_total = 1};
}

TEST(ListText, ShowsTheNamesThatWorkAtTheUrlAndTheWarnings) {
  const view::View view = view_to_list();
  EXPECT_EQ(list_text(view, list_models(view, {{"http://e/v1", "chat", "chat:"}}), {.ns = "n"}),
            R"(NAME           TYPE      STATUS
chat           base      Ready
chat:support   adapter   Ready, 1 warning
URL: http://e/v1

Warning: chat:support: the engine ignores alpha_pattern
)");
}

TEST(ListModels, SayWhichAdapterHasNewerFilesAndHowToServeThem) {
  view::View view = view_to_list();
  view.models.front().warnings.clear();
  view.models.push_back(view.models.front());
  view::Model& retrained = view.models.back();
  retrained.uid = "uid-2";
  retrained.name = retrained.model_name = "sql";
  retrained.source = "file:///runs/my sql";
  const auto bases = list_models(view, {{"http://e/v1", "chat"}}, {"uid-2"});
  EXPECT_EQ(list_text(view, bases, {.ns = "n"}), R"(NAME      TYPE      STATUS
chat      base      Ready
support   adapter   Ready
sql       adapter   Ready, newer files on disk
URL: http://e/v1

To serve the newer files:
  kubectl dynamo set sql '/runs/my sql'
)");
  const json::object document = list_document(bases);
  std::vector<bool> newer;
  for (const json::value& model : document.at("models").as_array())
    newer.push_back(model.at("newerFiles").as_bool());
  EXPECT_THAT(newer, ::testing::ElementsAre(false, false, true));
}

TEST(ListModels, ShowKeptAndUncheckedAdaptersAndNoReplacedOne) {
  view::View view = view_to_list();
  view.models.front().warnings.clear();
  view.models.resize(4, view.models.front());
  view.models[1].is_from_folder = true;
  view.models[2].name = view.models[2].model_name = "old";
  view.models[2].is_kept = true;
  view.models[3].model_name = "rare";
  view.models[3].policy = "OnDemand";
  view.models[3].digest = "";
  EXPECT_EQ(list_text(view, list_models(view, {{"http://e/v1", "chat"}}), {.ns = "n"}),
            R"(NAME      TYPE      STATUS
chat      base      Ready
support   adapter   Ready
old       adapter   Kept, not served
rare      adapter   Ready, unchecked
URL: http://e/v1

A kept adapter serves again when `dynamod serve` or `add` names it. To erase one:
  kubectl dynamo delete old
)");
}

TEST(ListModels, AnIdleBaseModelAndItsAdaptersServe) {
  view::View view = view_to_list();
  view.bases.front() = {.ns = "n",
                        .name = "org/base",
                        .idle_state = kinds::IdleState::kIdle,
                        .idle_text = "A request starts them."};
  view::Model& model = view.models.front();
  model.warnings.clear();
  model.health = view::Health::kIdle;
  model.reason = "Idle";
  model.is_from_folder = true;
  const auto bases = list_models(view, {{"http://e/v1", "chat"}});
  EXPECT_EQ(list_text(view, bases, {.ns = "n"}), R"(NAME      TYPE      STATUS
chat      base      Idle
support   adapter   Idle, from a folder
URL: http://e/v1
A request starts them.
)");
  const json::object document = list_document(bases);
  for (const json::value& listed : document.at("models").as_array()) {
    EXPECT_EQ(listed.at("health"), "Idle");
    EXPECT_EQ(listed.at("serves"), true);
  }
}

TEST(ListText, FitsEightyColumnsAndLimitsTheWarnings) {
  view::View view = view_to_list();
  view.models.front().model_name = std::string(55, 'a');
  view.models.resize(1000, view.models.front());
  const std::string text =
      list_text(view, list_models(view, {{"http://e/v1", "org/base"}}), {.ns = "n", .columns = 80});
  for (const auto line : std::views::split(text, '\n')) EXPECT_LE(line.size(), 80U);
  EXPECT_THAT(text, ::testing::EndsWith("\n995 more have warnings; -o json shows all.\n"));
}

TEST(ListDocument, HasEveryFieldForEveryName) {
  const view::View view = view_to_list();
  const json::object document = list_document(list_models(view, {ui::ClientAddress()}));
  EXPECT_EQ(encode_json(document),
            R"({"models":[{"name":"org/base","url":null,"type":"base","namespace":"n",)"
            R"("object":null,"baseModel":"org/base","health":"Failed","reason":"Unreachable",)"
            R"("serves":false,"digest":null,"newerFiles":false,"fromFolder":false,)"
            R"("warnings":[]},)"
            R"({"name":"support","url":null,"type":"adapter","namespace":"n","object":"object",)"
            R"("baseModel":"org/base","health":"Ready","reason":"Ready","serves":true,)"
            R"("digest":"sha256:ab","newerFiles":false,"fromFolder":false,)"
            R"("warnings":["the engine ignores alpha_pattern"]}]})");
}

}  // namespace
}  // namespace dynamod::overview
