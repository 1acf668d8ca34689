// What is hidden, and what stays readable.
#include "ui/diagnosis/redactor.h"

#include <gmock/gmock.h>

#include "base/document/yaml.h"

namespace dynamod::diagnosis {

namespace {

TEST(Redactor, HidesWhatHasTheFormOfACredential) {
  const std::pair<const char*, const char*> cases[] = {
      {"GET https://me:pw@host/a?sig=x failed", "GET https://***@host/a?*** failed"},
      {"Authorization: Bearer abcdefgh123 sent", "Authorization: Bearer *** sent"},
      {"HF_TOKEN=abc next", "HF_TOKEN=*** next"},
      {R"({"api_key": "a b", "n": 1})", R"({"api_key": ***, "n": 1})"},
      {R"(error="{\"password\":\"a b\"}")", R"(error="{\"password\":***}")"},
      {"x-dynamod-token: abc", "x-dynamod-token: ***"},
      {"id AKIAABCDEFGHIJKLMNOP, hf_abcdefghijklmnopq", "id ***, ***"},
      {"with sk-0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef.", "with ***."},
      {"eyJhbGciOiJSUzI1NiJ9.e30.c2ln!", "***!"},
      {"a -----BEGIN EC PRIVATE KEY-----\nMHc\n", "a ***"},
      {"cannot get a token: forbidden", "cannot get a token: forbidden"},
      {"secret \"keys\" not found", "secret \"keys\" not found"}};
  Redactor redactor(Suspects::kCredentials);
  for (const auto& [input, shown] : cases) EXPECT_EQ(redactor.text(input), shown);
}

TEST(Redactor, FindsLearnedValuesInText) {
  const json::value pod = decode_yaml(R"(
env: [{name: DB_PASSWORD, value: "h.nter(2"}, {name: PLAIN, value: a-rather-long-value}]
args: [--api-key, from-args]
uri: "https://me:p%40ssword@host/a")")
                              .value();
  const std::string log = "h.nter(2 a-rather-long-value from-args p@ssword hunter(2";
  Redactor mild(Suspects::kCredentials);
  mild.learn(pod);
  EXPECT_EQ(mild.text(log), "*** a-rather-long-value *** *** hunter(2");
  Redactor strict(Suspects::kLongValues);
  strict.learn(pod);
  EXPECT_EQ(strict.text(log), "*** *** *** *** hunter(2");
}

TEST(Redactor, KeepsOnlyHarmlessArguments) {
  const auto arguments = [](const char* list) {
    const json::value container = decode_yaml(std::string("args: ") + list).value();
    return encode_json(Redactor(Suspects::kLongValues).document(container).at("args"));
  };
  EXPECT_EQ(arguments("[python3, -m, dynamo.vllm, --model, a/b, --max-loras=4, --enable-lora]"),
            R"(["python3","-m","dynamo.vllm","--model","a/b","--max-loras=4","--enable-lora"])");
  EXPECT_EQ(arguments("[--api-key, a, b, --other=c, --enable-lora, d, 7]"),
            R"(["--api-key","***","***","--other=***","--enable-lora","***","***"])");
  EXPECT_EQ(arguments("[sh, -c, 'X=1 vllm serve']"), R"(["sh","-c","***"])");
  EXPECT_EQ(arguments("['--model=https://me:pw@host/a']"), R"(["--model=https://***@host/a"])");
}

TEST(Redactor, HidesTheSettingsOfVolumeDrivers) {
  const json::value pod = decode_yaml(R"(
volumes:
- csi: {driver: s3, volumeAttributes: {secretAccessKey: planted-1}}
- flexVolume: {options: {password: planted-2}})")
                              .value();
  Redactor redactor(Suspects::kLongValues);
  redactor.learn(pod);
  EXPECT_THAT(encode_json(redactor.document(pod)), ::testing::Not(::testing::HasSubstr("planted")));
  EXPECT_EQ(redactor.text("mount failed with planted-1"), "mount failed with ***");
}

TEST(Redactor, WithholdsTextIfItCannotRememberEverySecret) {
  Redactor redactor(Suspects::kCredentials);
  redactor.learn(
      json::object{{"name", "TOKEN"}, {"value", std::string(std::size_t{1} << 20, 'x')}});
  EXPECT_THAT(redactor.text("anything"), ::testing::HasSubstr("withheld"));
}

}  // namespace

}  // namespace dynamod::diagnosis
