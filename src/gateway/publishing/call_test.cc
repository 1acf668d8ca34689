// Paths, prefixes, callers and bodies.
#include "gateway/publishing/call.h"

#include <gmock/gmock.h>

#include "base/text/host_names.h"

namespace dynamod::gateway {
namespace {

PublishOptions publishing_from(std::initializer_list<const char*> values) {
  PublishOptions options;
  for (const char* value : values) options.sources.push_back(parse_publish_source(value).value());
  return options;
}

// The URI and its prefixes, or the status.
std::string located(const PublishOptions& options, const TenantPtr& tenant,
                    const std::string& path) {
  const std::string body = encode_json(json::object{{"lora_name", "a"}, {"lora_path", path}});
  const auto call = read_call(options, Action::kLoad, tenant, body);
  if (!call) return std::to_string(call.error().status);
  std::string text = call->uri;
  for (const std::string& prefix : call->within) text += " " + prefix;
  return text;
}

TEST(PublishSource, HasThreeForms) {
  const std::pair<const char*, PublishSource> cases[] = {
      {"/run/./a//", {"/run/a", "file:///run/a"}},
      {"file:///run", {"/run", "file:///run"}},
      {"/run/lr=0.1", {"/run/lr=0.1", "file:///run/lr=0.1"}},
      {"/", {"", "file:///"}},
      {"s3://b/a=1", {"", "s3://b/a=1"}},
      {"/mnt/lr=1/=s3://b/a=1", {"/mnt/lr=1", "s3://b/a=1"}},
      {"/mnt=file:///shared", {"/mnt", "file:///shared"}}};
  for (const auto& [text, source] : cases) {
    EXPECT_EQ(parse_publish_source(text), source) << text;
    EXPECT_EQ(parse_publish_source(source.text()), source) << text;
  }
  for (const char* text : {"", "run", "/run/*", "ftp://a", "/=s3://b", "/a=s3://b/../c"})
    EXPECT_FALSE(parse_publish_source(text)) << text;
}

TEST(TrainerCall, StaysUnderTheGatewaysPrefixes) {
  const PublishOptions options = publishing_from({"/run", "/mnt=s3://b/", "/mnt/deep=s3://c/d"});
  const std::pair<const char*, const char*> cases[] = {
      {"/run/x/../step 1/", "file:///run/step 1 file:///run"},
      {"file:///run", "file:///run file:///run"},
      {"/mnt/x", "s3://b/x s3://b/ s3://c/d"},
      {"/mnt/deep/x", "s3://c/d/x s3://b/ s3://c/d"},
      {"/mnt/deeper", "s3://b/deeper s3://b/ s3://c/d"},
      {"s3://c/d/x", "s3://c/d/x s3://b/ s3://c/d"},
      {"/run/../etc", "403"},
      {"/run-2/x", "403"},
      {"/run/%2e%2e/etc", "403"},
      {"s3://c/d/../e", "403"},
      {"https://b/x", "403"},
      {"/mnt/x?region=y", "400"},
      {"run/x", "400"},
      {"/run/\n", "400"},
      {"", "400"}};
  for (const auto& [path, expected] : cases)
    EXPECT_EQ(located(options, nullptr, path), expected) << path;
}

TEST(TrainerCall, NeedsBothTheTenantsPrefixAndTheGateways) {
  const PublishOptions options = publishing_from({"/run", "/mnt=s3://b", "gs://g/runs"});
  const PublishRights rights{ModelAccess::everything(),
                             {"/run/acme", "/mnt/acme", "gs://", "/etc"}};
  const auto tenant = std::make_shared<const Tenant>(Tenant{.publish = rights});
  const std::pair<const char*, const char*> cases[] = {
      {"/run/acme/1", "file:///run/acme/1 file:///run/acme"},
      {"/mnt/acme/1", "s3://b/acme/1 s3://b/acme"},
      {"gs://g/runs/1", "gs://g/runs/1 gs://g/runs"},
      {"gs://g/1", "403"},
      {"/run/rival/1", "403"},
      {"/etc/1", "403"}};
  for (const auto& [path, expected] : cases)
    EXPECT_EQ(located(options, tenant, path), expected) << path;
}

TEST(TrainerCall, NamesTheMemberThatIsWrong) {
  const std::pair<std::string, const char*> cases[] = {
      {"[]", ""},
      {R"({"lora_path":"/run/a"})", "lora_name"},
      {R"({"lora_name":1,"lora_path":"/run/a"})", "lora_name"},
      {R"({"lora_path":"/run/a","lora_name":")" + std::string(257, 'a') + "\"}", "lora_name"},
      {R"({"lora_name":"a"})", "lora_path"},
      {R"({"lora_name":"a","lora_path":"/run/a","base_model_name":[]})", "base_model_name"}};
  for (const auto& [body, member] : cases) {
    const ApiError error =
        read_call(publishing_from({"/run"}), Action::kLoad, nullptr, body).error();
    EXPECT_EQ(std::pair(error.status, error.param), std::pair(400, std::string(member))) << body;
  }
}

TEST(TrainerCall, WithoutKeysNeedsLoopbackOrTheTrainersPort) {
  const Tenant reader;
  const Tenant trainer{.publish = PublishRights()};

  const struct {
    const Tenant* tenant;
    Port port;
    const char* peer;
    const char* header;
    bool is_allowed;
  } cases[] = {{nullptr, Port::kClients, "127.0.0.1:1", "accept", true},
               {nullptr, Port::kClients, "[::1]:1", "accept", true},
               {nullptr, Port::kClients, "10.0.0.1:1", "accept", false},
               {nullptr, Port::kClients, "127.0.0.1:1", "X-Forwarded-For", false},
               {nullptr, Port::kClients, "127.0.0.1:1", "Origin", false},
               {nullptr, Port::kTrainer, "10.0.0.1:1", "accept", true},
               {nullptr, Port::kTrainer, "10.0.0.1:1", "Sec-Fetch-Site", false},
               {&reader, Port::kClients, "127.0.0.1:1", "accept", false},
               {&reader, Port::kTrainer, "127.0.0.1:1", "accept", false},
               {&trainer, Port::kClients, "10.0.0.1:1", "accept", true}};

  for (const auto& one : cases) {
    const http::Request request{.headers = {{one.header, "x"}}, .peer = one.peer};
    EXPECT_EQ(check_caller(one.tenant, one.port, request).has_value(), one.is_allowed)
        << &one - cases;
  }
}

// Stored objects are found by this name.
TEST(PublishedObject, NeverChangesAndIsValid) {
  EXPECT_EQ(published_object("abc"), "abc-ba7816bf8f01");
  EXPECT_THAT(published_object("Acme/Run@3"), ::testing::StartsWith("acme-run-3-"));
  for (const std::string& name : {std::string("-"), std::string("客服"), std::string(256, 'a')})
    EXPECT_TRUE(is_dns_label(published_object(name))) << name;
}

}  // namespace
}  // namespace dynamod::gateway
