// Which keys a folder's model serves if its links may lead beyond their directories.
#include <string>
#include <utility>

#include "base/document/json_fields.h"
#include "gateway/folders/folder_fixture.h"

namespace dynamod::gateway {
namespace {

// The folder is a directory, so its adapters may be links.
class LinkedFolderTest : public FolderModelsTest {
 protected:
  static constexpr const char* kName = "acme/sales/x";

  LinkedFolderTest() {
    options_.folders = {kinds::parse_folder("acme/=/l").value()};
    start_with_worker();
    agents_[0].usual.pieces = {R"({"revision":"r1"})"};
  }

  void admit(const std::string& tenants) {
    ASSERT_TRUE(gateway_->shared().keys.replace("version: 1\nkeys: [all]\ntenants: " + tenants));
  }

  void serve_to(const char* key) {
    ClientCall& call = begin_and_wait(with_key(key, kName));
    loop.run_for(seconds(2));
    json::object version = accepted(kName);
    version["sourceHash"] = sha256_hex("file:///l/sales/x");
    write_status(kName, {{"accepted", std::move(version)}, {"gone", nullptr}});
    ASSERT_EQ(finish(call).status, 200) << call.body;
  }

  [[nodiscard]] json::value stored() { return api.all("dynamomodels").at(0); }

  [[nodiscard]] std::string within() {
    return encode_json(stored().at("spec").at("source").at("within"));
  }
};

constexpr const char* kSalesTenant = "[{name: sales, keys: [sales], models: [acme/sales/*]}]";

TEST_F(LinkedFolderTest, AModelIsConfinedToItsTenantsDirectoryWhoeverAsksFirst) {
  admit(kSalesTenant);
  serve_to("all");
  EXPECT_EQ(within(), R"(["file:///l/./sales"])");
  EXPECT_EQ(send(with_key("sales", kName)).status, 200);
  EXPECT_EQ(listings(), 1);
}

TEST_F(LinkedFolderTest, ALinkOutOfATenantsDirectoryServesOnlyKeysThatCoverTheFolder) {
  admit(kSalesTenant);
  agents_[0].replies = {failed_listing("SourceDenied")};
  serve_to("all");
  EXPECT_EQ(within(), R"(["file:///l"])");

  agents_[0].replies = {failed_listing("SourceDenied")};
  EXPECT_EQ(send(with_key("sales", kName)).error("code"), "SourceDenied");
  EXPECT_THAT(agents_[0].seen.back().body, HasSubstr(R"("within":["file:///l/./sales"])"));
  EXPECT_THAT(send({.target = "/v1/models", .headers = {{"x-api-key", "sales"}}}).body,
              Not(HasSubstr(kName)));
  EXPECT_EQ(send(with_key("all", kName)).status, 200);
}

TEST_F(LinkedFolderTest, ANarrowerKeyConfinesTheModelAndKeepsItsVersions) {
  admit("[]");
  serve_to("all");
  const std::string uid = string_at(stored(), "metadata.uid");
  admit(kSalesTenant);
  serve_to("sales");
  EXPECT_EQ(within(), R"(["file:///l/./sales"])");
  EXPECT_EQ(string_at(stored(), "metadata.uid"), uid);
  EXPECT_EQ(send(with_key("all", kName)).status, 200);
}

TEST_F(LinkedFolderTest, ANarrowerKeyGetsNoVersionThatItsDirectoryLacks) {
  admit("[]");
  serve_to("all");
  write_status(kName,
               {{"accepted", json::object{{"revision", "linked"}}}, {"declinedRevision", "r1"}});
  propagate();
  admit(kSalesTenant);
  EXPECT_THAT(send(with_key("sales", kName)).error("message"),
              HasSubstr("is not the one in its directory"));
  EXPECT_EQ(within(), R"(["file:///l"])");
  EXPECT_EQ(send(with_key("all", kName)).status, 200);
}

TEST_F(LinkedFolderTest, AModelThatServesNothingFollowsAWiderKey) {
  admit(kSalesTenant);
  serve_to("sales");
  report_gone(kName);
  admit("[{name: sales, keys: [sales], models: [acme/*]}]");
  loop.run_for(seconds(1));
  serve_to("sales");
  EXPECT_EQ(within(), R"(["file:///l"])");
}

}  // namespace
}  // namespace dynamod::gateway
