// Judged by OpenSSL.
#include "adapter/sha256_lanes.h"

#include <random>

#include <gtest/gtest.h>

#include "base/hash.h"

namespace dynamod::adapter {
namespace {

void expect_as_openssl(const std::vector<std::size_t>& sizes) {
  std::mt19937 random(sizes.size());
  std::vector<std::string> texts;
  for (const std::size_t size : sizes) {
    for (char& c : texts.emplace_back(size, '\0')) c = static_cast<char>(random());
  }
  const std::vector<std::string_view> views(texts.begin(), texts.end());
  const std::vector<std::string> digests = sha256_in_lanes(views);
  ASSERT_EQ(digests.size(), texts.size());
  for (std::size_t i = 0; i < texts.size(); ++i) {
    EXPECT_EQ(digests[i], sha256_hex(texts[i])) << sizes[i] << " bytes, of " << sizes.size();
  }
}

TEST(Sha256InLanes, PadsEveryLength) {
  std::vector<std::size_t> sizes;
  for (std::size_t size = 0; size <= 260; ++size) sizes.push_back(size);
  expect_as_openssl(sizes);
}

TEST(Sha256InLanes, TakesAnyNumberOfTextsOfAnyLengths) {
  const std::size_t some[] = {700, 0, 70'000, 64, 55, 700, 8192, 56, 3};
  std::vector<std::size_t> sizes;
  while (sizes.size() <= 2 * kSha256Lanes + 1) {
    expect_as_openssl(sizes);
    sizes.push_back(some[sizes.size() % std::size(some)]);
  }
}

}  // namespace
}  // namespace dynamod::adapter
