// Names, patterns and selectors.
#include "gateway/tenants/model_access.h"

#include <gmock/gmock.h>

namespace dynamod::gateway {
namespace {

TEST(ModelAccess, APatternMatchesTheWholeName) {
  for (const auto& [pattern, name, matches] : {std::tuple("*", "a/b", true),
                                               {"acme/*", "acme/a/b", true},
                                               {"acme/*", "acme", false},
                                               {"acme/*", "not-acme/a", false},
                                               {"*-v2", "a-v2", true},
                                               {"*-v2", "a-v20", false},
                                               {"a*a", "a", false},
                                               {"a**b*c", "axbxbc", true},
                                               {"a*b*b", "ab", false},
                                               {"a?*", "ab", false}}) {
    EXPECT_EQ(ModelAccess{.patterns = {pattern}}.allows_base(name), matches) << pattern << name;
  }
}

TEST(ModelAccess, AReachNeedsAPatternForEveryNameInIt) {
  for (const auto& [model, start, is_allowed] : {std::tuple("*", "", true),
                                                 {"a/*", "a/", true},
                                                 {"a/s*", "a/s/", true},
                                                 {"*/s/*", "a/s/", true},
                                                 {"a/s/x", "a/s/x", true},
                                                 {"a/*x", "a/s/x", true},
                                                 {"a/s/*", "a/", false},
                                                 {"a/s/x", "a/s/", false},
                                                 {"a/s/x*", "a/s/", false},
                                                 {"a/*/", "a/s/", false},
                                                 {"a/*x", "a/s/", false}}) {
    ModelAccess access;
    access.add(model);
    EXPECT_EQ(access.allows_reach("a/s/x", "", std::string_view(start).size()), is_allowed)
        << model << " " << start;
  }
}

TEST(ModelAccess, ASelectorAllowsAdaptersOnly) {
  const ModelAccess access{.names = {"one"},
                           .selector = kube::parse_label_selector("team!=b,!old").value()};
  EXPECT_TRUE(access.allows_adapter("x", labels_text({{"empty", ""}, {"team", "a"}})));
  EXPECT_FALSE(access.allows_adapter("x", labels_text({{"old", ""}, {"team", "a"}})));
  EXPECT_TRUE(access.allows_adapter("one", labels_text({{"team", "b"}})));
  EXPECT_FALSE(access.allows_base("x"));
  EXPECT_FALSE(ModelAccess().allows_adapter("x", ""));
}

}  // namespace
}  // namespace dynamod::gateway
