// Listing and closing this process's descriptors.
#include "base/system/descriptors.h"

#include <vector>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace dynamod::base {
namespace {

TEST(Descriptors, ListsWhatIsOpenAndClosesOnlyTheRange) {
  constexpr int kFirst = 700;
  std::vector<int> expected = open_descriptors();
  for (int number = kFirst; number < kFirst + 4; ++number)
    ASSERT_EQ(::dup2(STDERR_FILENO, number), number);

  close_descriptors(kFirst + 1, kFirst + 2);

  expected.insert(expected.end(), {kFirst, kFirst + 3});
  EXPECT_THAT(open_descriptors(), ::testing::UnorderedElementsAreArray(expected));
  close_descriptors(kFirst, kFirst + 3);
  EXPECT_EQ(::fcntl(kFirst, F_GETFD), -1);
}

}  // namespace
}  // namespace dynamod::base
