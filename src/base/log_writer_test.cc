// The log's writer, on a pipe whose reader pauses.
#include "base/log_writer.h"

#include <array>
#include <string>
#include <thread>

#include <gtest/gtest.h>
#include <unistd.h>

#include "base/system/unique_fd.h"

namespace dynamod::base {
namespace {

TEST(LogWriter, DropsAndCountsWholeLinesWhileItsReaderPauses) {
  constexpr std::size_t kLines = 20'000;
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  const UniqueFd input(ends[0]);
  const std::string line(99, 'x');
  std::string received;
  std::uint64_t dropped = 0;
  std::thread reader;
  {
    const UniqueFd output(ends[1]);
    const LogWriter writer(output.get(), 100'000);
    const Log::Sink sink = writer.sink();
    for (std::size_t count = 0; count < kLines; ++count) sink(line);
    dropped = writer.dropped();
    reader = std::thread([&input, &received] {
      std::array<char, 4096> buffer{};
      for (ssize_t size = 0; (size = ::read(input.get(), buffer.data(), buffer.size())) > 0;)
        received.append(buffer.data(), static_cast<std::size_t>(size));
    });
  }
  reader.join();
  EXPECT_GT(dropped, 0);
  std::string expected;
  for (std::size_t count = dropped; count < kLines; ++count) expected += line + "\n";
  EXPECT_GE(expected.size(), 99'000);
  EXPECT_TRUE(received == expected);
}

}  // namespace
}  // namespace dynamod::base
