// Both forms of the keys file, and the errors that name a line.
#include "gateway/tenants/keys_file.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/text/hash.h"

namespace dynamod::gateway {
namespace {

TEST(KeysFile, APublisherNeedsNamesAndPrefixes) {
  const auto read = [](const std::string& entry) {
    return parse_keys_file("version: 1\ntenants:\n- name: a\n  publish: " + entry);
  };
  EXPECT_EQ(read("{models: [one, a/*], from: [/run, 's3://b'], maxModels: 3}")->tenants[0].publish,
            (PublishRights{{{"one"}, {"a/*"}}, {"/run", "s3://b"}, 3}));
  for (const char* entry :
       {"true", "{}", "{models: [a]}", "{from: [/run]}", "{models: [], from: [/run]}",
        "{models: [a], from: [run]}", "{models: [a], from: [/run/../etc]}",
        "{models: [a], from: [/run], maxModels: 0}"})
    EXPECT_THAT(read(entry).error().message, ::testing::StartsWith("line 4: ")) << entry;
}

TEST(KeysFile, ReadsEveryFieldOfATenant) {
  const KeysFile file = parse_keys_file(fmt::format(R"(# keys
version: 1
keys: [0123]
tenants:
  - name: acme
    keys:
      - sk-one
      - sha256:{}
    models: &shared [base, "acme/*"]
    selector: team in (a, b)
    weight: 3
    limits: {{parallelRequests: 8, requestsPerMinute: 600, tokensPerMinute: 100000}}
  - {{name: other, models: *shared}}
  - {{name: all}}
  - {{name: none, models: []}}
)",
                                                    sha256_hex("sk-two")))
                            .value();
  EXPECT_EQ(file.unnamed, (std::vector<KeyEntry>{{sha256("0123"), 3}}));
  ASSERT_EQ(file.tenants.size(), 4);
  const TenantEntry acme{
      "acme",
      "",
      {{sha256("sk-one"), 7}, {sha256("sk-two"), 8}},
      {{"base"}, {"acme/*"}, kube::parse_label_selector("team in (a,b)").value()},
      3,
      {8, 600, 100'000},
      false,
      std::nullopt,
      5};
  EXPECT_EQ(file.tenants[0], acme);
  EXPECT_EQ(file.tenants[1].access, (ModelAccess{{"base"}, {"acme/*"}}));
  EXPECT_EQ(file.tenants[2].access, ModelAccess::everything());
  EXPECT_EQ(file.tenants[3].access, ModelAccess());
}

TEST(KeysFile, ReadsFilesAsEditorsSaveThem) {
  for (const std::string text : {"one\n", "version: 1\nkeys:\n  - one\n"}) {
    std::string windows = "\xEF\xBB\xBF";
    std::string utf16 = "\xFF\xFE";
    for (const char c : text) {
      windows += c == '\n' ? "\r\n" : std::string(1, c);
      utf16 += {c, '\0'};
    }
    EXPECT_EQ(parse_keys_file(windows).value(), parse_keys_file(text).value());
    EXPECT_EQ(parse_keys_file(utf16).value(), parse_keys_file(text).value());
  }
}

TEST(KeysFile, TheReleasedFormMeansWhatItMeant) {
  const KeysFile file = parse_keys_file("a:b\n# c: d\nsha256:00\n---\na:b\n").value();
  EXPECT_EQ(file.form, KeysFile::Form::kLines);
  EXPECT_EQ(
      file.unnamed,
      (std::vector<KeyEntry>{
          {sha256("a:b"), 1}, {sha256("sha256:00"), 3}, {sha256("---"), 4}, {sha256("a:b"), 5}}));
}

TEST(KeysFile, AnOddLineIsAKeyAndGetsAWarningWithoutIt) {
  for (const std::string line :
       {"KEY=sk-a", "api_key=\"sk-a\"", "\"sk-a\"", "'sk-a'", "sk-a,sk-b"}) {
    const KeysFile file = parse_keys_file("sk-first\n" + line).value();
    EXPECT_EQ(file.unnamed.at(1).digest, sha256(line));
    EXPECT_THAT(file.warnings, ::testing::ElementsAre(
                                   ::testing::AllOf(::testing::StartsWith("line 2 "),
                                                    ::testing::Not(::testing::HasSubstr("sk-")))));
  }
  EXPECT_THAT(parse_keys_file("QUJD+/8=\nQUJDRA==\nsk-a_b.c\n# a=b, \"c\"\n").value().warnings,
              ::testing::IsEmpty());
}

TEST(KeysFile, AnErrorNamesItsLineAndQuotesNoValue) {
  const std::string head = "version: 1\ntenants:\n";
  for (const auto& [text, expected] : std::initializer_list<std::pair<std::string, std::string>>{
           {"one\nSECRET two", "line 2 has a space"},
           {"tenants:\n", "line 1 has a space"},
           {R"({"version":1,"keys":["SECRET")", "check the indentation"},
           {head + "- &a {name: a, <<: [*a, *a]}", "line 3"},
           {"tenants: []", "line 1: begin the file with `version: 1`"},
           {"version: 2", "line 1: this dynamod reads only"},
           {"version: 1\n---\nversion: 1", "line 3: this is a second document"},
           {"version: 1\nSECRET: a", "line 2: unknown field"},
           {"version: 1\nkeys: SECRET", "line 2: `keys` must be a list"},
           {"version: 1\nkeys: [*SECRET]", "line 2"},
           {"version: 1\nkeys: [SECRET a]", "line 2: a key must be printable"},
           {"version: 1\nkeys: [\"sha256:SECRET\"]", "line 2: `sha256:` must be followed"},
           {"version: 1\nkeys:\n- sha256:" + sha256_hex(""), "line 3: this is the SHA-256 of an"},
           {head + "- keys: [SECRET]", "line 3: the tenant needs a `name`"},
           {head + "- SECRET", "line 3: a tenant must have the fields"},
           {head + "- name: key:SECRET", "line 3: `name` must have"},
           {head + "- name: a\n- name: a", "line 4: the tenant is also on line 3"},
           {head + "- {name: a, keys: [SECRET]}\n- {name: b, keys: [SECRET]}",
            "line 4: the key is also on line 3"},
           {head + "- name: a\n  models:\n  weight: 1", "line 4: `models` is empty"},
           {head + "- name: a\n  name: b", "line 4: `name` is repeated"},
           {head + "- name: a\n  selector: \" \"", "line 4: `selector` must be a label selector"},
           {head + "- name: a\n  selector: {team: a}", "line 4: `selector` must be text"},
           {head + "- name: a\n  allowSharedCache: 1", "line 4: `allowSharedCache` must be true"},
           {head + "- name: a\n  weight: 0", "line 4: `weight` must be a whole number"},
           {head + "- name: a\n  limits: {tokensPerMinute: 1.5}", "line 4: `tokensPerMinute`"},
           {head + "- name: a\n   keys: [SECRET]", "line 4"}}) {
    const Result<KeysFile> file = parse_keys_file(text);
    ASSERT_FALSE(file) << text;
    EXPECT_THAT(file.error().message, ::testing::HasSubstr(expected));
    EXPECT_THAT(file.error().message, ::testing::Not(::testing::HasSubstr("SECRET")));
  }
}

TEST(KeysFile, ReadsWhatEditorsAndTemplatesWrite) {
  EXPECT_EQ(parse_keys_file("# team\rone\rtwo\r").value().unnamed.size(), 2);
  for (const char* text :
       {R"({"version":1,"tenants":[{"name":"b","weight":2,"limits":{"tokensPerMinute":1e+06}}]})",
        "# team\rversion: 1\rtenants:\r- name: b\r  weight: 2\r  limits: {tokensPerMinute: "
        "1000000}\r",
        "version: 1\ntenants:\n- &usual {name: a, weight: 3, limits: {tokensPerMinute: 1e6}}\n"
        "- <<: *usual\n  name: b\n  weight: 2"}) {
    const Result<KeysFile> file = parse_keys_file(text);
    ASSERT_TRUE(file) << file.error().message;
    EXPECT_EQ(file->tenants.back().name, "b");
    EXPECT_EQ(file->tenants.back().weight, 2);
    EXPECT_EQ(file->tenants.back().limits.tokens_per_minute, 1'000'000);
  }
}

TEST(KeysFile, AliasesCannotMultiplyTheModels) {
  std::string text = "version: 1\ntenants:\n- name: a\n  models: &many [m";
  for (int count = 1; count < 2000; ++count) text += ",m";
  text += "]\n";
  for (int count = 0; count < 100; ++count)
    text += fmt::format("- {{name: t{}, models: *many}}\n", count);
  EXPECT_THAT(parse_keys_file(text).error().message, ::testing::HasSubstr("too many models"));
}

}  // namespace
}  // namespace dynamod::gateway
