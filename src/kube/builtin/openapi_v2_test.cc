// Version 2 as kubectl and tools read it. That kubectl reads the protobuf is for tests/apiserver/conformance.
#include "kube/builtin/openapi_v2.h"

#include <gtest/gtest.h>

#include "base/document/protobuf_wire.h"
#include "kube/builtin/openapi.h"

namespace dynamod::kube {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::string_view kDocument = R"({"openapi":"3.0.0","info":{},"paths":{"/x/{name}":{
    "patch":{"description":"d","parameters":[{"in":"query","name":"dryRun","schema":{"type":"string"}}],
      "requestBody":{"content":{"a/b":{"schema":{"$ref":"#/components/schemas/X"}}},"required":true},
      "responses":{"200":{"description":"OK","content":{"c/d":{"schema":{"type":"string"}}}}}},
    "parameters":[{"in":"path","name":"name","required":true,"schema":{"type":"string"}}]}},
  "components":{"schemas":{"X":{"type":"object","properties":{
    "meta":{"allOf":[{"$ref":"#/components/schemas/M"}],"default":{},"description":"its"},
    "size":{"oneOf":[{"type":"string"},{"type":"number"}]},
    "free":{"type":"object","nullable":true,"properties":{"a":{"type":"string"}}},
    "many":{"type":"array","items":{"$ref":"#/components/schemas/M"}}}},
    "M":{"type":"object","additionalProperties":{"type":"integer","minimum":1}}}}})";

std::string converted(OpenApiV2Form form) {
  OpenApiV2 all(form);
  all.add(kDocument);
  all.add(kDocument);  // its definitions are there once
  return std::move(all).finish();
}

TEST(OpenApiV2, SaysTheSameInTheWordsOfVersion2) {
  const auto decoded = decode_json_strict(converted(OpenApiV2Form::kJson));
  ASSERT_TRUE(decoded) << decoded.error().message;
  const json::value& document = decoded->value;
  EXPECT_EQ(string_at(document, "swagger"), "2.0");
  EXPECT_EQ(encode_json(document.at("definitions")),
            R"({"X":{"type":"object","properties":{)"
            R"("meta":{"description":"its","$ref":"#/definitions/M"},)"
            R"("size":{"type":"string"},"free":{},)"
            R"("many":{"type":"array","items":{"$ref":"#/definitions/M"}}}},)"
            R"("M":{"type":"object","additionalProperties":{"type":"integer","minimum":1}}})");
  EXPECT_EQ(encode_json(document.at("paths").at("/x/{name}").at("patch")),
            R"({"description":"d","responses":{"200":{"description":"OK",)"
            R"("schema":{"type":"string"}}},"consumes":["a/b"],"parameters":[)"
            R"({"in":"body","name":"body","schema":{"$ref":"#/definitions/X"},"required":true},)"
            R"({"in":"query","name":"dryRun","type":"string"}],"produces":["c/d"]})");
}

// The bytes of the fields `numbers`, each inside the one before.
std::string_view inside(std::string_view message, std::initializer_list<std::uint32_t> numbers) {
  for (const std::uint32_t number : numbers) {
    WireReader reader(message);
    std::string_view found;
    while (!reader.done()) {
      const auto field = reader.next();
      if (!field) return "not a message";
      if (field->number == number && found.empty()) found = field->bytes;
    }
    message = found;
  }
  return message;
}

TEST(OpenApiV2, ProtobufHasTheNumbersOfGnostic) {
  const std::string document = converted(OpenApiV2Form::kProtobuf);
  EXPECT_EQ(inside(document, {1}), "2.0");
  EXPECT_EQ(inside(document, {2, 1}), "Kubernetes");
  EXPECT_EQ(inside(document, {8, 2, 1}), "/x/{name}");
  // Paths.path, its value, patch, parameters, parameter, body, name.
  EXPECT_EQ(inside(document, {8, 2, 2, 8, 8, 1, 1, 2}), "body");
  EXPECT_EQ(inside(document, {9, 1, 1}), "X");
  EXPECT_EQ(inside(document, {9, 1, 2, 22, 1}), "object");
  EXPECT_EQ(inside(document, {9, 1, 2, 25, 1, 2, 1}), "#/definitions/M");
}

TEST(OpenApiV2, HoldsAllBuiltInKinds) {
  OpenApiV2 all(OpenApiV2Form::kJson);
  visit_openapi_documents([&](std::string_view document) { all.add(document); });
  const std::string text = std::move(all).finish();
  EXPECT_THAT(text, HasSubstr(R"("io.k8s.api.core.v1.PodList":{)"));
  EXPECT_THAT(text, HasSubstr(R"("/apis/apps/v1/namespaces/{namespace}/deployments/{name}")"));
  EXPECT_THAT(text, Not(HasSubstr("#/components/")));
}

}  // namespace
}  // namespace dynamod::kube
