// Which revisions stay.
#include "controllers/model/state/revisions.h"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"
#include "kube/selector.h"

namespace dynamod::controllers::model {
namespace {

// A letter names a source; a capital one was served.
kinds::PastSource past_source(char letter) {
  const bool served = letter < 'a';
  return {
      .source = {.uri = std::string(1, served ? static_cast<char>(letter + 'a' - 'A') : letter)},
      .served = served};
}

class RevisionList {
 public:
  // Makes at most `writes` of the changes, and returns how many there were.
  std::size_t record(char letter, std::size_t writes = 100) {
    const RevisionChanges changes = plan_revisions(model.get(), past_source(letter), all);
    std::size_t count = 0;
    if (!changes.create.empty() && count++ < writes) all.push_back(changes.create.front());
    for (const kube::ObjectKey& key : changes.remove) {
      if (count++ < writes)
        std::erase_if(all, [&](const auto& one) { return one.metadata.key() == key; });
    }
    return count;
  }

  [[nodiscard]] std::string letters() const {
    std::string text;
    for (const kinds::SourceRevision& one : all)
      text += static_cast<char>(one.data.source.uri.front() - (one.data.served ? 'a' - 'A' : 0));
    return text;
  }

  ModelBuilder model = lora("x");
  std::vector<kinds::SourceRevision> all;
};

TEST(PlanRevisions, KeepsFiveSourcesAndTheTwoLastGoodOnesAcrossInterruptions) {
  const std::pair<std::string, std::string> cases[] = {
      {"A", "A"},           {"ABCDEFG", "CDEFG"}, {"AA", "A"},           {"ABA", "BA"},
      {"AbAb", "Ab"},       {"ABa", "Ba"},        {"Abcdefgh", "Aefgh"}, {"ABcdefgH", "BefgH"},
      {"abcdefg", "cdefg"}, {"ABCDEC", "ABDEC"},  {"ABcdeb", "Acdeb"},   {"ABcdefg", "ABefg"}};
  for (const auto& [replaced, expected] : cases) {
    for (const std::size_t writes : {0U, 1U, 2U}) {
      RevisionList list;
      for (const char letter : replaced) {
        list.record(letter, writes);
        list.record(letter);
        EXPECT_EQ(list.record(letter), 0U) << replaced;
      }
      EXPECT_EQ(list.letters(), expected) << replaced;
      EXPECT_TRUE(std::ranges::is_sorted(list.all, {}, &kinds::SourceRevision::revision));
    }
  }
}

TEST(PlanRevisions, ARevisionBelongsToItsModelAndHasAValidName) {
  RevisionList list;
  list.model.named(std::string(199, 'a') + "." + std::string(53, 'b'));
  list.record('A');
  const kube::ObjectMeta& metadata = list.all.at(0).metadata;
  EXPECT_TRUE(kube::is_dns_subdomain(metadata.name)) << metadata.name;
  EXPECT_EQ(metadata.ns, "prod");
  EXPECT_EQ(metadata.label(kinds::kModelUidLabel), "model-uid");
  EXPECT_EQ(metadata.controller_owner()->uid, "model-uid");
  EXPECT_EQ(list.all.at(0).revision, 1);
}

TEST(PlanRevisions, NeverDeletesWhatTheModelDoesNotOwn) {
  RevisionList list;
  list.record('A');
  list.all.at(0).metadata.owner_references.at(0).uid = "a-stateful-set";
  EXPECT_TRUE(plan_revisions(list.model.get(), past_source('a'), list.all).remove.empty());
}

TEST(PlanRestore, TakesOverOnlyTheOwnerlessRevisionsOfTheSameName) {
  RevisionList list;
  list.record('A');
  list.record('B');
  kube::ObjectMeta restored = list.model.get().metadata;
  restored.uid = "new-uid";
  EXPECT_TRUE(plan_restore(restored, list.all).create.empty()) << "the original still owns them";
  for (kinds::SourceRevision& one : list.all) one.metadata.owner_references.clear();
  EXPECT_TRUE(plan_restore({.name = "copy", .uid = "copy-uid"}, list.all).remove.empty());
  const RevisionChanges changes = plan_restore(restored, list.all);
  ASSERT_EQ(changes.create.size(), 2U);
  for (std::size_t i = 0; i < changes.create.size(); ++i) {
    EXPECT_EQ(changes.create[i].metadata.controller_owner()->uid, "new-uid");
    EXPECT_EQ(changes.create[i].revision, list.all[i].revision);
    EXPECT_EQ(changes.create[i].data, list.all[i].data);
    EXPECT_EQ(changes.remove.at(i), list.all[i].metadata.key());
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
