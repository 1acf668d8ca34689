// The redirects of hubs and registries against a Secret's prefixes.
#include "adapter/sources/secrecy/redirect_scope.h"

#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

TEST(RedirectScope, AtTheHubIsTheRepositoryAndThePrefixes) {
  const std::vector<std::string> prefixes{"hf://org/a/dir@v1", "hf://team"};
  const std::pair<const char*, bool> rows[] = {
      {"/api/resolve-cache/models/org/a/c0/dir%2Ff?%2Forg%2Fa=&etag=1", true},
      {"/Org/A/resolve/c0/dir/f", true},
      {"/team/renamed/resolve/c0/f", true},
      {"/storage/ab/cd/ef", true},
      {"/org/b/resolve/c0/f", false},
      {"/mirror/org/b//%72esolve/c0/f", false},
      {"/api/models/org/b/revision/main", false},
      {"/api/resolve-cache/models/org/b/c0/f", false},
      {"/org/a/resolve/%2e%2e/../b/resolve/c0/f", false},
  };
  for (const auto& [to, stays] : rows) {
    EXPECT_EQ(redirect_stays_in_scope("hf://", "/org/a/resolve/c0/dir/f", to, prefixes), stays)
        << to;
    EXPECT_TRUE(redirect_stays_in_scope("hf://", "/org/a/resolve/c0/dir/f", to, {})) << to;
  }
}

TEST(RedirectScope, AtARegistryIsTheRepositoryAndThePrefixes) {
  const std::vector<std::string> prefixes{"oci://r.test/a:v1", "oci://r.test/team"};
  const std::pair<const char*, bool> rows[] = {
      {"/v2/a/manifests/sha256:1", true},
      {"/v2/team/x/y/blobs/sha256:1", true},
      {"/artifacts-downloads/namespaces/p/repositories/r/downloads/1", true},
      {"/v2/b/manifests/v1", false},
      {"/v2/a/blobs/b/blobs/sha256:1", false},
      {"/v2/team-2/blobs/sha256:1", false},
  };
  for (const auto& [to, stays] : rows)
    EXPECT_EQ(redirect_stays_in_scope("oci://r.test/", "/v2/a/manifests/v1", to, prefixes), stays)
        << to;
}

}  // namespace
}  // namespace dynamod::adapter
