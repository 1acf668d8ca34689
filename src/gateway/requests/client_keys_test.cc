// The key file, and the two headers that carry a key.
#include "gateway/requests/client_keys.h"

#include <gmock/gmock.h>

namespace dynamod::gateway {
namespace {

TEST(ClientKeys, AdmitOnlyAWholeKeyInEitherHeader) {
  ClientKeys keys;
  EXPECT_TRUE(keys.admits({}));
  EXPECT_EQ(keys.replace("# team a\r\n sk-one \r\n\nsk-two"), 2);
  EXPECT_FALSE(keys.admits({}));
  for (const auto& [name, value, is_admitted] : {std::tuple("Authorization", "Bearer sk-one", true),
                                                 {"authorization", "bearer  sk-two", true},
                                                 {"X-Api-Key", "sk-two", true},
                                                 {"Authorization", "sk-one", false},
                                                 {"Authorization", "Bearer sk-on", false},
                                                 {"Authorization", "Bearer ", false},
                                                 {"x-api-key", "", false},
                                                 {"x-api-key", "# team a", false}}) {
    EXPECT_EQ(keys.admits({{name, value}}), is_admitted) << name << ": " << value;
  }
}

TEST(ClientKeys, AFileWithoutKeysAdmitsNoOne) {
  ClientKeys keys;
  EXPECT_EQ(keys.replace("\n"), 0);
  EXPECT_FALSE(keys.admits({{"x-api-key", ""}}));
}

}  // namespace
}  // namespace dynamod::gateway
