// Names, their precedence and near matches, and what is read from a DynamoModel.
#include "gateway/catalogue/catalogue.h"

#include <tuple>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/text/hash.h"

namespace dynamod::gateway {
namespace {

ModelPtr entry(const std::string& name, const std::string& object, int created = 0,
               bool is_accepted = true) {
  return std::make_shared<const Model>(Model{.name = name,
                                             .object = object,
                                             .created = WallTime(std::chrono::seconds(created)),
                                             .is_accepted = is_accepted});
}

TEST(Catalogue, AnAcceptedModelWinsThenTheOldestThenTheSmallerObjectName) {
  const std::vector<ModelPtr> by_precedence = {entry("a", "z", 1), entry("a", "x", 2),
                                               entry("a", "y", 2), entry("a", "w", 0, false)};
  Catalogue catalogue;
  for (const std::size_t index : {2U, 0U, 3U, 1U}) catalogue.replace(nullptr, by_precedence[index]);
  EXPECT_THAT(catalogue.page("", 10), ::testing::ElementsAre(by_precedence[0]));
  for (const ModelPtr& model : by_precedence) {
    EXPECT_EQ(catalogue.find("a"), model);
    catalogue.replace(model, nullptr);
  }
  EXPECT_EQ(catalogue.find("a"), nullptr);
  EXPECT_EQ(catalogue.accepted(), 0);
}

TEST(Catalogue, FindsANearMatchAmongAFewNeighbours) {
  Catalogue catalogue;
  for (int index = 0; index < 2000; ++index) {
    const std::string name = fmt::format("acme/customer-{:04}", index);
    catalogue.replace(nullptr, entry(name, name));
  }
  catalogue.replace(nullptr, entry("acme/support", "support"));
  catalogue.replace(nullptr, entry("acme/pending", "pending", 0, false));
  for (const auto& [typed, meant] : {std::pair("acme/suport", "acme/support"),
                                     {"acme/supportt", "acme/support"},
                                     {"ACME/Support", "acme/support"},
                                     {"support", "acme/support"},
                                     {"acme/custmer-1234", "acme/customer-1234"},
                                     {"xcme/customer-0007", "acme/customer-0007"},
                                     {"acme/pendin", ""},
                                     {"gpt-4o", ""},
                                     {"x", ""}}) {
    const std::vector<std::string> candidates = catalogue.neighbours(typed);
    EXPECT_LE(candidates.size(), 16);
    EXPECT_EQ(near_match(typed, candidates).value_or(""), meant) << typed;
  }
}

TEST(ReadModel, HasAFailureOnlyIfWaitingWillNotHelp) {
  for (const auto& [status, failure] :
       {std::pair(R"("endpoints":[{"reason":"RankTooHigh"},{"reason":"LoadFailed"}])",
                  "RankTooHigh"),
        {R"("endpoints":[{"reason":"RankTooHigh"},{"reason":"Loading"}])", ""},
        {R"("endpoints":[{"reason":"Unreachable"}])", ""},
        {R"("endpoints":[{"cause":"ContainerFails"},{"reason":"SourceChanged"}])", "SourceChanged"},
        {R"("endpoints":[{"reason":"PodNotReady"},{"reason":"SourceChanged"}])", ""},
        {R"("endpoints":[{"reason":"PodNotReady","cause":"ContainerFails"}])", ""},
        {R"("conditions":[{"type":"Stalled","status":"True","reason":"InvalidSpec"}])",
         "InvalidSpec"},
        {R"("conditions":[{"type":"Ready","status":"False","reason":"NoEndpoints"}])", ""},
        {R"("conditions":[{"type":"Ready","status":"False","reason":"RequestsFailing"}])", ""},
        {R"("conditions":[{"type":"Ready","status":"False","reason":"ScaledToZero"}])",
         "ScaledToZero"},
        {R"("observedGeneration":1,"endpoints":[{"reason":"RankTooHigh"}])", ""},
        {R"("endpoints":[7],"conditions":[null])", ""}}) {
    const json::value object =
        decode_json(fmt::format(R"({{"spec":{{"modelType":"lora"}},"status":{{{}}}}})", status))
            .value();
    TextPool texts;
    EXPECT_EQ(read_model(object.as_object(), texts)->failure.view(), failure) << status;
  }
}

TEST(ReadModel, AFailedUpdateIsNoFailureOfTheVersionThatStillHasCopies) {
  for (const auto& [accepted_uri, outdated, failure] : {std::tuple("s3://b/old", 1, ""),
                                                        {"s3://b/old", 0, "SourceNotFound"},
                                                        {"s3://b/new", 1, "SourceNotFound"}}) {
    const json::value object =
        decode_json(fmt::format(R"({{"spec":{{"modelType":"lora","source":{{"uri":"s3://b/new"}}}},
            "status":{{"accepted":{{"modelName":"a","sourceHash":"{}"}},"outdatedEndpoints":{},
            "endpoints":[{{"reason":"SourceNotFound"}}]}}}})",
                                sha256_hex(accepted_uri), outdated))
            .value();
    TextPool texts;
    EXPECT_EQ(read_model(object.as_object(), texts)->failure.view(), failure) << outdated;
  }
}

TEST(ReadModel, IgnoresOtherTypes) {
  TextPool texts;
  EXPECT_FALSE(read_model(decode_json(R"({"spec":{"modelType":"base"}})")->as_object(), texts));
}

}  // namespace
}  // namespace dynamod::gateway
