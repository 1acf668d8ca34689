// Which name the scanner finds in a body, and which bodies it refuses.
#include "protocol/inference/request_body.h"

#include <gmock/gmock.h>

namespace dynamod::inference {
namespace {

using namespace std::string_literals;
using ::testing::HasSubstr;
using Cases = std::initializer_list<std::pair<std::string, std::string>>;

const Route& chat() {
  return *find_route("/v1/chat/completions");
}

const Route& audio() {
  return *find_route("/v1/audio/transcriptions");
}

// The name, "none", or the error.
std::string outcome(const ScanResult& result) {
  if (!result) return std::to_string(result.error().status) + " " + result.error().message;
  return result->model ? result->model->name : "none";
}

ScanResult scan_form(const std::string& body) {
  return scan_request(audio(), {{"Content-Type", "multipart/form-data; boundary=B"}}, body);
}

std::string form_part(const std::string& parameters, const std::string& value) {
  return "--B\r\nContent-Disposition: form-data; " + parameters + "\r\n\r\n" + value + "\r\n";
}

std::string user_in(const Route& route, const http::Headers& headers, const std::string& body) {
  return decode_user(route, scan_request(route, headers, body).value().user);
}

TEST(ScanRequest, FindsTheTopLevelUserIfItIsAString) {
  const std::string longest(kUserBytesMax, 'u');
  for (const auto& [body, user] : Cases{{R"({"user":"ann","model":"m"})", "ann"},
                                        {R"({"model":"m","us\u0065r" : "caf\u00e9"})", "café"},
                                        {R"({"user":"first","user":"last"})", "last"},
                                        {R"({"user":")" + longest + R"(more"})", longest},
                                        {R"({"user":")" + longest + R"(\n"})", longest},
                                        {R"({"user":""})", ""},
                                        {R"({"user":7})", ""},
                                        {R"({"users":"x","a":{"user":"x"}})", ""}}) {
    EXPECT_EQ(user_in(chat(), {}, body), user) << body;
  }
  const http::Headers form{{"Content-Type", "multipart/form-data; boundary=B"}};
  EXPECT_EQ(user_in(audio(), form, form_part(R"(name="user")", "ann") + "--B--"), "ann");
  EXPECT_EQ(user_in(audio(), form, form_part(R"(name="user"; filename="f")", "x") + "--B--"), "");
}

TEST(ScanRequest, FindsTheLimitOfOutputTokens) {
  for (const auto& [body, tokens] :
       {std::pair(R"({"max_tokens": 5})", 5U),
        {R"({"max_tokens":null,"max_completion_tokens":32000})", 32'000U},
        {R"({"max_output_tokens":7})", 7U},
        {R"({"max_tokens":-1})", 0U},
        {R"({"max_tokens":99999999999})", 0U},
        {R"({"a":{"max_tokens":5}})", 0U}}) {
    EXPECT_EQ(scan_request(chat(), {}, body).value().output_tokens_max, tokens) << body;
  }
}

TEST(ScanRequest, FindsAUuidOnlyInAPartWithMedia) {
  for (const char* body :
       {R"({"messages":[{"content":[{"type":"image_url","image_url":null,"uuid":"a"}]}]})",
        R"({"messages":[{"content":[{"uuid":7,"type":"text","video_url":{"url":""}}]}]})",
        R"({"messages":[[{"c\u006fntent":[{"input\u005faudio":{},"uu\u0069d":"a"}]}]]})",
        R"({"messages":[{"reasoning":{"type":"prompt_embeds","uuid":"a","image_url":"b"}}]})",
        R"({"input":[{"output":[{"type":"input_image","uuid":"a"}]}]})",
        R"({"query":{"content":[{"audio_embeds":null,"uuid":["a"]}]}})"}) {
    EXPECT_TRUE(scan_request(chat(), {}, body).value().names_media) << body;
  }
  for (const char* body :
       {R"({"messages":[{"uuid":"a","content":[{"image_url":"b","uuid":null}]}]})",
        R"({"messages":[{"content":[{"type":"text","uuid":"a"},{"image_url":"b"}]}]})",
        R"({"messages":[{"content":[{"input":{"uuid":"a","image_url":"b"}}]}]})",
        R"({"documents":[{"uuid":"a","image_url":"b"}]})",
        R"({"tools":[{"parameters":{"properties":{"uuid":{},"image_url":{}}}}]})"}) {
    EXPECT_FALSE(scan_request(chat(), {}, body).value().names_media) << body;
  }
}

TEST(ScanRequest, FindsTheTopLevelModel) {
  for (const auto& [body, name] :
       Cases{{R"({"model":"a/b"})", "a/b"},
             {R"( { "n" : [1, -0.5e+3, true, null, {"model":"x"}] , "model" : "last" } )", "last"},
             {R"({"mod\u0065l":"a\/\u00e9\ud83d\ude00"})", "a/é😀"},
             {R"({"text":"\"model\":\"x\" é \ud83d","a":1,"a":1e999,"model":"m"})", "m"},
             {R"({"models":"x","extra":{"lora_path":"y"},"lora_paths":1})", "none"},
             {"\xef\xbb\xbf{\"model\":\"m\"}", "m"},
             {R"({"a":[NaN,Infinity,-Infinity],"lora_path":null,"model":"m"})", "m"},
             {R"({"model":null})", "none"},
             {R"({"model":"","lora_path":""})", "none"},
             {"{}", "none"}}) {
    EXPECT_EQ(outcome(scan_request(chat(), {}, body)), name) << body;
  }
}

TEST(ScanRequest, RefusesWhatAnEngineCouldReadDifferently) {
  for (const auto& [body, cause] : Cases{
           {R"({"model":"a","model":"a"})", "twice"},
           {R"({"model":"a","\u006dodel":"b"})", "twice"},
           {R"({"model":"a","Model":"b"})", "lower case"},
           {R"({"model":null,"model":"a"})", "twice"},
           {R"({"model":["a"]})", "must be a string"},
           {R"({"model":"a","model":""})", "twice"},
           {R"({"model":"\ud800"})", "not valid Unicode"},
           {R"({"model":")" + std::string(kModelNameBytesMax + 1, 'a') + "\"}", "longer than 1024"},
           {R"({"model":"a","lora\u005fpath":"b"})", "`lora_path` is not allowed"},
           {R"({"model":"a"}{"model":"b"})", "at byte 13"},
           {R"({"model":"a",})", "at byte 13"},
           {R"({"model":"a","n":nan})", "at byte 17"},
           {R"({"model":"a","n":01})", "at byte 18"},
           {"{\"model\":\"a\",\"t\":\"\xc0\xa2\"}", "at byte 18"},
           {"{\"model\":\"a\nb\"}", "at byte 11"},
           {R"({"model":"a)", "ends too early"},
           {"{\0\"\0m\0"s, "at byte 1"},
           {"[]", "must be an object"},
           {"", "must be an object"},
           {"{\"a\":" + std::string(100'000, '['), "512 levels"}}) {
    const std::string error = outcome(scan_request(chat(), {}, body));
    EXPECT_TRUE(error.starts_with("400 ")) << error;
    EXPECT_THAT(error, HasSubstr(cause));
  }
}

TEST(ScanRequest, RefusesOtherEncodings) {
  const auto with = [](const http::Headers& headers) {
    return outcome(scan_request(chat(), headers, "{}")).substr(0, 4);
  };
  EXPECT_EQ(with({{"Content-Type", "application/json; charset=UTF-8"}}), "none");
  EXPECT_EQ(with({{"Content-Type", "application/json;charset=ISO-8859-1; v=1"}}), "none");
  EXPECT_EQ(with({{"Content-Type", "application/json; charset=utf-7"}}), "415 ");
  EXPECT_EQ(with({{"Content-Type", "application/json"}, {"content-type", "text/xml"}}), "415 ");
  EXPECT_EQ(with({{"Content-Encoding", "identity"}, {"content-encoding", "gzip"}}), "415 ");
}

TEST(ReplaceModel, ChangesOnlyTheValue) {
  std::string body = R"({"a":"model", "model" : "o\u006cd" ,"b":1})";
  replace_model(chat(), *scan_request(chat(), {}, body)->model, "n\"ew", body);
  EXPECT_EQ(body, R"({"a":"model", "model" : "n\"ew" ,"b":1})");

  const std::string file = form_part(R"(name="file"; filename="model.wav")", "\r\n\r\n\xff--");
  std::string form = file + form_part(R"(name="model")", "old") + "--B--\r\n";
  ASSERT_EQ(outcome(scan_form(form)), "old");
  replace_model(audio(), *scan_form(form)->model, "newer", form);
  EXPECT_EQ(form, file + form_part(R"(name="model")", "newer") + "--B--\r\n");
}

TEST(ScanRequest, AllowsOneWayToSelectAnAdapter) {
  struct Case {
    const char* path;
    const char* body;
    const char* outcome;
  };

  for (const Case& each : std::initializer_list<Case>{
           {"/generate", R"({"lora_path":"pirate","model":null})", "pirate"},
           {"/generate", R"({"lora_path":null,"model":"pirate"})", "pirate"},
           {"/generate", R"({"lora_path":"a","model":"b"})", "differ"},
           {"/generate", R"({"lora_path":"a","lora_path":null})", "twice"},
           {"/generate", R"({"lora_path":["a","b"]})", "must be a string"},
           {"/encode", R"({"lora_id":"1"})", "`lora_id` is not allowed"},
           {"/classify", R"({"lora_id":"1"})", "`lora_id` is not allowed"},
           {"/vertex_generate", R"({"parameters":{"model":"a","parameters":{}}})", "none"},
           {"/vertex_generate", R"({"parameters": {"lora_path":"a"}})", "not allowed"}}) {
    EXPECT_THAT(outcome(scan_request(*find_route(each.path), {}, each.body)),
                HasSubstr(each.outcome))
        << each.body;
  }
  EXPECT_THAT(
      outcome(scan_request(*find_route("/invocations"),
                           {{"X-Amzn-SageMaker-Adapter-Identifier", "a"}}, R"({"model":"b"})")),
      HasSubstr("differ"));
}

TEST(ScanRequest, FindsWhatAResponseContinues) {
  const auto facts = [](std::string_view body) {
    return scan_request(*find_route("/v1/responses"), {}, body).value();
  };
  EXPECT_EQ(facts(R"({"previous_response_id":"\u0072"})").previous_response,
            (BodyField{"r", 24, 8}));
  EXPECT_FALSE(
      facts(R"({"previous_response_id":"r","previous_response_id":null})").previous_response);
  EXPECT_FALSE(facts(R"({"previous_response_ids":"r"})").previous_response);
  EXPECT_TRUE(facts(R"({"background":true})").is_background);
  EXPECT_FALSE(facts(R"({"background":false})").is_background);
  EXPECT_EQ(outcome(scan_request(*find_route("/v1/responses/r/cancel"), {}, "")), "none");
}

TEST(ScanRequest, AcceptsTheFormsOfHttpLibraries) {
  for (const auto& [model, file] :
       Cases{{"name=\"model\"\r\nContent-Type: text/plain; charset=utf-8",
              R"(name="file"; filename="a%20b")"},
             {"name=model", "name=file; filename=a.wav; filename*=utf-8''a.wav"},
             {"name=\"model\"\r\nContent-Length: 1", R"(name="file"; filename="a \"b\"; name\\")"},
             {"name=\"model\"\r\nContent-Transfer-Encoding: 8bit",
              "name=\"file\"; filename=\"é\"\r\ncontent-transfer-encoding: BINARY"},
             {R"(NAME="model";)", R"(filename="";size=4;name="the file[]")"}}) {
    EXPECT_EQ(outcome(scan_form(form_part(file, "x--B\r\n") + form_part(model, "m") + "--B--")),
              "m")
        << file;
  }
  const std::string form = form_part("name=model", "m") + "--B--";
  EXPECT_EQ(outcome(scan_form("\r\n" + form + "\r\n\r\n")), "m");
  EXPECT_EQ(outcome(scan_form("preamble\r\n" + form + "\r\nepilogue")), "m");
  EXPECT_EQ(outcome(scan_form(form_part("name=model", "") + "--B--")), "none");
  for (const auto& [type, start] :
       Cases{{"multipart/form-data; charset=ISO-8859-1; boundary=B", "m"},
             {R"(Multipart/Form-Data;Boundary="B";charset=UTF-8)", "m"},
             {"multipart/form-data; boundary=B; charset=utf-16", "415"},
             {"multipart/form-data; boundary=B; boundary=C", "415"}}) {
    EXPECT_EQ(outcome(scan_request(audio(), {{"Content-Type", type}}, form)).substr(0, 3), start)
        << type;
  }
}

TEST(ScanRequest, RefusesUnusualForms) {
  const std::string model = form_part(R"(name="model")", "a");
  for (const auto& [rest, cause] : Cases{
           {model + "--B--", "twice"},
           {form_part(R"(name="lora_path")", "b") + "--B--", "`lora_path` is not allowed"},
           {form_part("name*=utf-8''model", "b") + "--B--", "needs one Content-Disposition"},
           {form_part(R"(name="x"; name="model")", "b") + "--B--", "needs one Content-Disposition"},
           {form_part(R"(name="mod\el")", "b") + "--B--", "needs one Content-Disposition"},
           {form_part("name=\"x\"\r\nContent-Transfer-Encoding: base64", "b") + "--B--", "only"},
           {form_part(R"(name="x")", "b\n" + model) + "--B--", "alone on its line"},
           {"--B--\r\n" + model, "alone on its line"},
           {form_part(R"(name=x; filename="a\"; name=model; b=\"")", "b") + "--B--", "needs one"},
           {form_part("name=x;\r\n name=model", "b") + "--B--", "must be one line"},
           {form_part("name=x\r\nContent-Disposition: form-data; name=y", "b") + "--B--",
            "needs one"},
           {"", "closing boundary"}}) {
    EXPECT_THAT(outcome(scan_form(model + rest)), HasSubstr(cause)) << rest;
  }
  EXPECT_THAT(outcome(scan_form(form_part(R"(name="model"; filename="a")", "a") + "--B--")),
              HasSubstr("must be a text field"));
  EXPECT_THAT(outcome(scan_request(audio(), {{"Content-Type", "application/json"}}, "{}")),
              HasSubstr("415 This path takes a form"));
}

}  // namespace
}  // namespace dynamod::inference
