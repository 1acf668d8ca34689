// Answers as they were recorded from ai-dynamo-runtime 1.6.1.
#include "agent/answers.h"

#include <gtest/gtest.h>

namespace dynamod::agent {
namespace {

TEST(Answers, AreThoseOfAStockWorker) {
  EXPECT_EQ(
      loaded("alpha").body,
      R"({"status":"success","message":"LoRA adapter 'alpha' loaded successfully","lora_name":"alpha","lora_id":2086691810})");
  EXPECT_EQ(listed({}, {}, {"mock"}).body,
            R"({"status":"success","loras":{},"count":0,"adapters":[],"engine":"mock",)"
            R"("capabilities":[],"hostSlots":0,"batchSlots":0,"gateway":false,"resident":[],"loading":[],)"
            R"("progress":"normal","failures":[]})");
  EXPECT_EQ(plain(404, "Route not found").content_type, "text/plain; charset=utf-8");
  EXPECT_EQ(
      health(Readiness::kStarting, std::chrono::milliseconds(1500)).body,
      R"({"status":"notready","uptime":{"secs":1,"nanos":500000000},"endpoints":{"generate":"notready"}})");
}

TEST(Answers, RefuseBodiesAsItsFrameworkDoes) {
  struct Row {
    const char* type;
    const char* body;
    int status;
    const char* text;
  };

  const Row rows[] = {
      {"text/plain", "{}", 415, "Expected request with `Content-Type: application/json`"},
      {"application/json", "{bad", 400,
       "Failed to parse the request body as JSON: key must be a string at line 1 column 2"},
      {"application/json", "", 400,
       "Failed to parse the request body as JSON: EOF while parsing a value at line 1 column 0"},
      {"application/json", R"({"lora_name":"x"})", 422,
       "Failed to deserialize the JSON body into the target type: missing field `source` at line 1 "
       "column 17"},
  };
  for (const Row& row : rows) {
    const auto load = read_load_request(row.type, row.body);
    ASSERT_FALSE(load) << row.body;
    EXPECT_EQ(load.error().status, row.status);
    EXPECT_EQ(load.error().body, row.text);
  }
  const auto load = read_load_request("application/json",
                                      R"({"lora_name":"x","source":{"uri":"s3://b/x"},"more":1})");
  ASSERT_TRUE(load);
  EXPECT_EQ(*load, (worker::LoadRequest{"x", "s3://b/x"}));
}

}  // namespace
}  // namespace dynamod::agent
