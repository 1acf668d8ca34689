// The requests that S3 and hub clients make of the demo's store.
#include "local/demo/demo_store.h"

#include <gmock/gmock.h>

#include "local/bundle/bundle.h"
#include "testing/sim_loop.h"

namespace dynamod::local {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

struct Fetched {
  int status = 0;
  std::string body;
};

Fetched fetch(const std::string& target, const std::string& range = "",
              const char* method = "GET") {
  testing::SimLoop loop;
  DemoStore store;
  auto response = loop.await(store.handle({method, target, {{"Range", range}}}));
  return {response->status, *loop.await(http::read_all(std::move(response->body), 1 << 20))};
}

TEST(DemoStore, ListsByPrefix) {
  const std::string list = fetch("/any?list-type=2&prefix=loras%2Fmy-lora%2F").body;
  EXPECT_THAT(list, HasSubstr("<Key>loras/my-lora/adapter_model.safetensors</Key>"));
  EXPECT_THAT(list, Not(HasSubstr("my-lora-v2")));
  EXPECT_THAT(fetch("/api/models/org/code-lora/revision/v1").body,
              HasSubstr(R"("rfilename":"adapter_config.json")"));
}

TEST(DemoStore, ServesTheBundledBytesWholeOrInRanges) {
  const std::string_view weights =
      bundled_file("examples/adapters/robot/adapter_model.safetensors");
  const std::string key = "/b/loras/robot/adapter_model.safetensors";
  EXPECT_TRUE(fetch(key).body == weights);
  EXPECT_TRUE(fetch("/org/code-lora/resolve/abc/adapter_model.safetensors").body == weights);
  EXPECT_EQ(fetch(key, "bytes=8-11").body, weights.substr(8, 4));
  EXPECT_TRUE(fetch(key, "bytes=8-").body == weights.substr(8));
  EXPECT_TRUE(fetch(key, "bytes=8-99999999999999999999999").body == weights.substr(8));
  EXPECT_EQ(fetch(key, "bytes=9999999-").status, 416);
}

TEST(DemoStore, RefusesEverythingElse) {
  EXPECT_EQ(fetch("/b/../../etc/passwd").status, 404);
  EXPECT_EQ(fetch("/api/models/org/none/revision/main").status, 404);
  EXPECT_EQ(fetch("/b/%zz").status, 400);
  EXPECT_EQ(fetch("/b/my-lora/adapter_config.json", "", "PUT").status, 405);
}

}  // namespace
}  // namespace dynamod::local
