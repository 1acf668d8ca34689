// When sockets are polled, and when they go back to the event loop.
#include "http/pool/read_gatherer.h"

#include <array>
#include <chrono>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

using namespace std::chrono_literals;

class ReadGathererTest : public ::testing::Test, public ReadGatherer::Socket {
 protected:
  void SetUp() override {
    std::array<int, 2> ends{};
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    reader_ = UniqueFd(ends[0]);
    writer_ = UniqueFd(ends[1]);
  }

  void on_readable() override {
    std::array<char, 16> bytes{};
    pieces_read_ += ::read(reader_.get(), bytes.data(), bytes.size()) > 0 ? 1 : 0;
  }

  void on_calm() override {
    is_calm_ = true;
    gatherer_.remove(reader_.get(), *this);
  }

  // Returns whether the last read asked for its socket to be polled.
  bool read_for_a_second(int reads) {
    bool is_busy = false;
    for (int count = 0; count < reads; ++count) {
      loop_.run_for(Duration(1s) / reads);
      is_busy = gatherer_.note_read();
    }
    return is_busy;
  }

  testing::SimLoop loop_;
  ReadGatherer gatherer_{loop_};
  UniqueFd reader_;
  UniqueFd writer_;
  int pieces_read_ = 0;
  bool is_calm_ = false;
};

TEST_F(ReadGathererTest, OnlyManyReadsArePolled) {
  EXPECT_FALSE(read_for_a_second(1500));
  EXPECT_TRUE(read_for_a_second(3000));
  EXPECT_TRUE(read_for_a_second(1500));
  EXPECT_FALSE(read_for_a_second(500));
}

TEST_F(ReadGathererTest, ASocketIsReadOncePerPollAndReleasedWhenTheLoadFalls) {
  ASSERT_TRUE(read_for_a_second(3000));
  ASSERT_TRUE(gatherer_.add(reader_.get(), *this));
  for (int count = 0; count < 3; ++count) ASSERT_EQ(::write(writer_.get(), "x", 1), 1);
  loop_.run_for(2ms);
  EXPECT_EQ(pieces_read_, 1);
  EXPECT_FALSE(is_calm_);
  loop_.run_for(300ms);
  EXPECT_TRUE(is_calm_);
  ASSERT_EQ(::write(writer_.get(), "x", 1), 1);
  loop_.run_for(10ms);
  EXPECT_EQ(pieces_read_, 1);
}

}  // namespace
}  // namespace dynamod::http
