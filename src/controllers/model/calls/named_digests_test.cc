#include "controllers/model/calls/named_digests.h"

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "controllers/model/state/applied.h"
#include "controllers/model/state/record.h"
#include "kinds/model/proposal.h"

namespace dynamod::controllers::model {
namespace {

std::string version_digest(char digit) {
  return "sha256:" + std::string(64, digit);
}

void annotate_model(kinds::DynamoModel& model, std::string_view key, std::string value) {
  model.metadata.annotations[std::string(key)] = std::move(value);
}

void set_past_digests(kinds::DynamoModel& model, std::string_view digits) {
  HistoryRecord record{.uid = "uid"};
  record.digests.emplace();
  for (const char digit : digits) record.digests->push_back(version_digest(digit));
  annotate_model(model, kinds::kHistoryAnnotation, encode_history(record));
}

// Version 4 serves, after 1, 2 and 3.
kinds::DynamoModel retrained_model() {
  kinds::DynamoModel model;
  model.metadata.uid = "uid";
  model.spec.source.emplace().uri = "s3://bucket/a";
  model.status.accepted.emplace().digest = version_digest('4');
  model.status.accepted->source_hash = source_hash("s3://bucket/a");
  set_past_digests(model, "321");
  return model;
}

// Returns "SERVING/PREVIOUS/HISTORY", with one digit for each version.
std::string names_summary(const kinds::DynamoModel& model) {
  const std::optional<placement::NamedDigests> named = named_digests(model);
  if (!named) return "unnamed";
  const auto digits = [](const std::vector<std::string>& digests) {
    std::string text;
    for (const std::string& digest : digests) text += digest.back();
    return text;
  };
  return fmt::format("{}/{}/{}{}{}", digits(named->serving), digits(named->previous),
                     digits(named->history), named->is_only_copy ? " only" : "",
                     named->probe.uri.empty() ? " unasked" : "");
}

TEST(NamedDigests, FollowTheStoredModel) {
  using Model = kinds::DynamoModel;
  const std::pair<std::function<void(Model&)>, const char*> rows[] = {
      {[](Model&) {}, "4/3/21"},
      {[](Model& m) { m.status.canary.emplace().accepted.emplace().digest = version_digest('5'); },
       "45/3/21"},
      {[](Model& m) { set_past_digests(m, "4321"); }, "4/3/21"},
      {[](Model& m) { annotate_model(m, kinds::kParkedAnnotation, "now"); }, "4/3/21"},
      {[](Model& m) { annotate_model(m, kinds::kPublisherAnnotation, "trainer"); }, "4/3/ only"},
      {[](Model& m) { m.status.gone.emplace(); }, "/43/21 only"},
      {[](Model& m) { m.status.source_cause = "Credentials"; }, "4/3/21 only"},
      {[](Model& m) { m.status.accepted->loads_denied = true; }, "4/3/21 unasked"},
      {[](Model& m) { m.spec.source->uri = "s3://bucket/b"; }, "4/3/21 unasked"},
      {[](Model& m) { m.spec.source->digest = version_digest('6'); }, "4/3/216"},
      {[](Model& m) { m.spec.source->digest = "invalid"; }, "4/3/21"},
      {[](Model& m) {
         annotate_model(
             m, kinds::kReconcileAnnotation,
             kinds::encode_proposal(
                 {.kind = kinds::Proposal::Kind::kFiles, .digest = version_digest('7')}, "token"));
       },
       "4/37/21"},
      {[](Model& m) { m.status.accepted->digest.clear(); }, "unnamed"},
      {[](Model& m) { m.status.accepted.reset(); }, "unnamed"},
      {[](Model& m) {
         annotate_model(m, kinds::kHistoryAnnotation,
                        encode_history({.uid = "uid", .generation = 2}));
       },
       "unnamed"}};
  for (const auto& [change, expected] : rows) {
    Model model = retrained_model();
    change(model);
    EXPECT_EQ(names_summary(model), expected);
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
