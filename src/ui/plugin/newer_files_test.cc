#include "ui/plugin/newer_files.h"

#include <filesystem>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/local_files.h"
#include "adapter/revision.h"
#include "adapter/sources/file_source.h"
#include "base/text/hash.h"
#include "kinds/model/proposal.h"
#include "testing/sim_loop.h"

namespace dynamod::ui {
namespace {

class NewerFiles : public ::testing::Test {
 protected:
  NewerFiles() {
    adapter::write_text(folder.path() + "/adapter_config.json", "{}");
    adapter::write_text(weights, "first");
    const kinds::SeenFiles first = present();
    model.spec.source = kinds::ModelSource{.uri = uri};
    model.status.accepted = kinds::AcceptedVersion{
        .source_hash = first.source, .revision = first.revision, .digest = first.digest};
  }

  kinds::SeenFiles present() {
    const auto listed = loop.await(directories.look(lora::parse_source_uri(uri).value()));
    return {.source = sha256_hex(uri),
            .revision = adapter::revision_of(lora::SourceScheme::kFile, listed.value()),
            .digest = adapter::read_local_content(folder.path()).value().digest};
  }

  bool is_newer(std::uint64_t hashed_bytes_max = kHashedBytesMax) {
    return !loop.await(find_newer_files(&directories, {model}, hashed_bytes_max)).empty();
  }

  adapter::TemporaryFolder folder;
  std::string uri = "file://" + folder.path();
  std::string weights = folder.path() + "/adapter_model.safetensors";
  testing::SimLoop loop;
  adapter::FileSource directories{loop};
  kinds::DynamoModel model;
};

TEST_F(NewerFiles, AreThoseWithOtherContent) {
  EXPECT_FALSE(is_newer());
  std::filesystem::last_write_time(weights, {});
  EXPECT_FALSE(is_newer());
  adapter::write_text(weights, "second");
  EXPECT_TRUE(is_newer());
  model.status.accepted->digest = "";  // Its first load takes the present files.
  EXPECT_FALSE(is_newer());
}

TEST_F(NewerFiles, AreNotThoseThatWereRejected) {
  adapter::write_text(weights, "second");
  model.metadata.annotations["dynamod.dev/seen"] = kinds::encode_seen({present()});
  EXPECT_FALSE(is_newer());
  std::filesystem::last_write_time(weights, {});
  EXPECT_FALSE(is_newer());
  adapter::write_text(weights, "the third");
  EXPECT_TRUE(is_newer());
}

TEST_F(NewerFiles, AreNotThoseThatWereRefused) {
  adapter::write_text(weights, "second");
  for (const auto& [proposal, is_offered] : {std::pair("files 2200-01-01T00:00:00.000000Z", false),
                                             {"canary 2200-01-01T00:00:00.000000Z", false},
                                             {"files 2000-01-01T00:00:00.000000Z", true},
                                             {"1", true}}) {
    model.metadata.annotations["dynamod.dev/reconcile"] = proposal;
    model.status.last_handled_reconcile_at = proposal;
    EXPECT_EQ(is_newer(), is_offered) << proposal;
  }
}

TEST_F(NewerFiles, AreJudgedByTheirListingBeyondTheLimit) {
  EXPECT_FALSE(is_newer(1));
  std::filesystem::last_write_time(weights, {});
  EXPECT_TRUE(is_newer(1));
}

}  // namespace
}  // namespace dynamod::ui
