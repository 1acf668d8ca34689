// Whole events pass at once, and an error event never follows a part of one.
#include "protocol/inference/event_framer.h"

#include <gtest/gtest.h>

namespace dynamod::inference {
namespace {

TEST(EventFramer, ReleasesAnEventWithItsLastByte) {
  for (const std::string event : {"data: 1\n\n", "event: a\ndata: 1\n\n", "data: 1\r\r"}) {
    EventFramer framer;
    for (const char c : event.substr(0, event.size() - 1)) EXPECT_EQ(framer.put({c}), "");
    EXPECT_EQ(framer.put({event.back()}), event);
  }
}

TEST(EventFramer, DoesNotTakeCrlfForAnEmptyLine) {
  EventFramer framer;
  EXPECT_EQ(framer.put("event: a\r\n"), "");
  EXPECT_EQ(framer.put("data: 1\r\n\r\nda"), "event: a\r\ndata: 1\r\n\r\n");
  EXPECT_EQ(framer.finish(), "da");
}

TEST(EventFramer, DropsAPartialEventBeforeTheError) {
  EventFramer framer;
  EXPECT_EQ(framer.put("data: 1\n\ndata: {\"te"), "data: 1\n\n");
  EXPECT_EQ(framer.fail("error\n\n"), "error\n\n");
  EXPECT_EQ(framer.finish(), "");
}

TEST(EventFramer, PassesAHugeEventInPartsAndTurnsItIntoTheError) {
  EventFramer framer;
  const std::string huge(EventFramer::kHeldBytesMax + 1, 'x');
  EXPECT_EQ(framer.put(huge).size(), huge.size());
  EXPECT_EQ(framer.put("y"), "y");
  EXPECT_EQ(EventFramer(framer).fail("error\n\n"), "\nerror\n\n");
  EXPECT_EQ(framer.put("\n"), "\n");
  EXPECT_EQ(EventFramer(framer).fail("error\n\n"), "error\n\n");
  EXPECT_EQ(framer.put("\nda"), "\n");
  EXPECT_EQ(framer.fail("error\n\n"), "error\n\n");
}

TEST(IsEventStream, IgnoresCaseAndParameters) {
  EXPECT_TRUE(is_event_stream({{"Content-Type", "Text/Event-Stream; charset=utf-8"}}));
  EXPECT_FALSE(is_event_stream({{"Content-Type", "application/json"}}));
  EXPECT_FALSE(is_event_stream({}));
}

}  // namespace
}  // namespace dynamod::inference
