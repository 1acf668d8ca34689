// HTTP dates, compared with those of the C library.
#include "base/text/http_date.h"

#include <array>
#include <chrono>
#include <ctime>

#include <gtest/gtest.h>

namespace dynamod::base {
namespace {

TEST(HttpDate, DropsTheFractionOfASecond) {
  const WallTime time(std::chrono::milliseconds(784'111'777'999));
  EXPECT_EQ(format_http_date(time), "Sun, 06 Nov 1994 08:49:37 GMT");
}

TEST(HttpDate, PrintsAndReadsWhatStrftimePrints) {
  constexpr std::time_t kYear2101 = 4'133'980'800;
  constexpr std::time_t kStep = 1'000'003;  // It meets every weekday, month and hour.
  for (std::time_t seconds = 0; seconds < kYear2101; seconds += kStep) {
    std::tm parts{};
    ASSERT_NE(::gmtime_r(&seconds, &parts), nullptr);
    std::array<char, 32> text{};
    ASSERT_NE(std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &parts), 0U);
    const WallTime time{std::chrono::seconds(seconds)};
    ASSERT_EQ(format_http_date(time), text.data());
    ASSERT_TRUE(parse_http_date(text.data()) == time) << text.data();
  }
}

TEST(HttpDate, ReadsNoOtherText) {
  for (const char* text : {"", "Sunday, 06-Nov-94 08:49:37 GMT", "Sun Nov  6 08:49:37 1994",
                           "Sun, 31 Nov 1994 08:49:37 GMT", "Sun, 06 Nox 1994 08:49:37 GMT"})
    EXPECT_FALSE(parse_http_date(text)) << text;
}

}  // namespace
}  // namespace dynamod::base
