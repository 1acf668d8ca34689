// Errors and output in the events of a stream.
#include "protocol/inference/stream_events.h"

#include <gtest/gtest.h>

namespace dynamod::inference {
namespace {

TEST(StatusOfEvents, IsThatOfTheFirstError) {
  const std::pair<const char*, int> rows[] = {
      {"", 200},
      {R"(data: {"text":"error","error":null})", 200},
      {"data: {}\n\ndata: {\"error\":{\"code\":503}}\n\ndata: {\"error\":{\"code\":500}}\n\n", 503},
      {R"(data: {"type":"error","error":{"type":"overloaded_error"}})", 503},
      {R"(data: {"type":"response.failed","response":{"error":{}}})", 500},
  };
  for (const auto& [events, status] : rows) EXPECT_EQ(status_of_events(events), status) << events;
}

TEST(ModelOutput, ExcludesWhatTheServerSendsByItself) {
  for (const char* piece :
       {": keep-alive\n\n", "event: response.created\ndata: {}\n\n", "event: message_start\n",
        R"(data: {"error":{}})", "data: [DONE]\n\n", "event: response.failed\n"}) {
    EXPECT_FALSE(is_model_output(piece)) << piece;
  }
  for (const char* piece : {R"({"id":"c"})", R"(data: {"id":"c"})", "event: content_block_delta"}) {
    EXPECT_TRUE(is_model_output(piece)) << piece;
  }
}

}  // namespace
}  // namespace dynamod::inference
