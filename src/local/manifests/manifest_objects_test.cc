// Manifests as editors, shells and kubectl write them.
#include "local/manifests/manifest_objects.h"

#include <gmock/gmock.h>

#include "base/document/json_fields.h"

namespace dynamod::local {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using namespace std::string_literals;

std::string yaml_map(const std::string& name) {
  return "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: " + name + "\n";
}

std::string json_map(const std::string& name) {
  return R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":")" + name + "\"}}";
}

std::string with_line_ends(std::string_view text, std::string_view end) {
  std::string out;
  for (const char c : text) out += c == '\n' ? std::string(end) : std::string(1, c);
  return out;
}

std::string utf16(std::u16string_view text, std::endian order) {
  std::string bytes;
  for (const char16_t unit : u"\uFEFF" + std::u16string(text)) {
    const auto high = static_cast<char>(unit / 256);
    const auto low = static_cast<char>(unit % 256);
    bytes += order == std::endian::big ? std::string{high, low} : std::string{low, high};
  }
  return bytes;
}

Manifests parsed(std::string_view bytes) {
  Manifests manifests;
  const Result<> added = add_manifests("f.yaml", bytes, manifests);
  EXPECT_TRUE(added) << added.error().message;
  return manifests;
}

std::string object_names(const Manifests& manifests) {
  std::string names;
  for (const Manifest& manifest : manifests.objects)
    names += text_at(manifest.object, "metadata.name");
  return names;
}

TEST(AddManifests, ReadsEveryStreamFormatWithoutWarnings) {
  const std::string bom = "\xEF\xBB\xBF";
  const std::string two = yaml_map("a") + "---\n" + yaml_map("b");
  const std::string rows[] = {
      two,
      "# comment\n---\n---\n" + yaml_map("a") + "--- # next\n" + yaml_map("b") + "...\n",
      with_line_ends(two, "\r\n"),
      with_line_ends(two, "\r"),
      bom + yaml_map("a") + bom + "---\n" + bom + yaml_map("b"),
      json_map("a") + json_map("b"),
      bom + json_map("a") + "\r\n" + bom + json_map("b") + "\r\n",
      json_map("a") + "\n---\n" + json_map("b"),
      json_map("a") + "\n---\n" + yaml_map("b"),
      "{apiVersion: v1, kind: ConfigMap,\n\tmetadata: {name: a}}\n---\n" + yaml_map("b"),
      yaml_map("a") + "data:\n  make: |\n    all:\n    \tkey: value\n---\n" + yaml_map("b"),
      R"({"apiVersion":"v1","kind":"List","items":[)" + json_map("a") +
          R"(,{"apiVersion":"v1","kind":"List","items":[)" + json_map("b") + "]}]}",
      "apiVersion: v1\nkind: ConfigMapList\nitems: [metadata: {name: a}, metadata: {name: b}]\n"};
  for (const std::string& text : rows) {
    SCOPED_TRACE(text);
    const Manifests manifests = parsed(text);
    EXPECT_EQ(object_names(manifests), "ab");
    EXPECT_THAT(manifests.warnings, ElementsAre());
    for (const Manifest& one : manifests.objects) EXPECT_EQ(one.object.at("kind"), "ConfigMap");
  }
}

TEST(AddManifests, BracesInJsonStringsDoNotEndAnObject) {
  EXPECT_EQ(object_names(parsed(json_map(R"(}\"\\)") + json_map("{"))), "}\"\\{");
}

TEST(AddManifests, DecodesUtf16InBothByteOrders) {
  const std::u16string text =
      u"apiVersion: v1\r\nkind: X\r\nmetadata: {name: \u00e4\U0001F600}\r\n";
  for (const std::endian order : {std::endian::little, std::endian::big})
    EXPECT_EQ(object_names(parsed(utf16(text, order))), "\u00e4\U0001F600");
}

TEST(AddManifests, DropsTheMetadataOfAnExportedObject) {
  const Manifests manifests =
      parsed(yaml_map("a") + "  uid: u\n  resourceVersion: '7'\n  managedFields: [{}]\n");
  EXPECT_EQ(encode_json(manifests.objects.at(0).object.at("metadata")), R"({"name":"a"})");
}

TEST(AddManifests, WarnsOfWhatItIgnores) {
  const std::pair<std::string, std::string> rows[] = {
      {"", "f.yaml has no objects"},
      {"# only a comment\n", "f.yaml has no objects"},
      {"apiVersion: v1\nkind: List\nitems: []\n", "f.yaml has no objects"},
      {yaml_map("a") + "# caf\xE9\n", "f.yaml: line 5 is not valid UTF-8"},
      {yaml_map("a") + "  name: b\n", "duplicate key \"name\" on lines 4 and 5"}};
  for (const auto& [text, warning] : rows)
    EXPECT_THAT(parsed(text).warnings, ElementsAre(HasSubstr(warning)));
  EXPECT_EQ(object_names(parsed(yaml_map("a") + "  name: b\n")), "b");
}

TEST(AddManifests, ErrorsNameTheFileAndTheCause) {
  struct Row {
    std::string file, text, error;
  };

  const Row rows[] = {
      {"f", "kind: ConfigMap\n", "f: an object has no apiVersion"},
      {"f", yaml_map("a") + "---\napiVersion: v1\nkind: Pod\n",
       "f, document 2: a Pod has no metadata.name"},
      {"f", yaml_map("12"), "is not a string: quote it"},
      {"f", "apiVersion: v1\nkind: Pod\nmetadata: {generateName: a}\n", "kubectl create"},
      {"f", "apiVersion: v1\nkind: List\nitems: [{kind: Pod}]\n", "f: items[0]: an object has no"},
      {"f", "apiVersion: v1\nkind: List\nitems: 1\n", "not an array"},
      {"f", yaml_map("a") + "data:\n\tk: v\n", "f: line 6 is indented with a tab"},
      {"f", yaml_map("a") + "  labels:\n  \tk: v\n", "f: line 6 is indented with a tab"},
      {"f", "a: [\n", "f: invalid YAML at line"},
      {"f", json_map("a") + "\n{\"kind\": ", "f: the JSON that starts on line 2"},
      {"f", "[" + json_map("a") + "]", "kind: List"},
      {"f", "404 Not Found", "plain text"},
      {"f", "<!DOCTYPE html>", "web page"},
      {"f", "a\0:\0"s, "save it as UTF-8"},
      {"f", "name: {{ .Values.name }}\n", "helm template"},
      {"f", "```yaml\n" + yaml_map("a") + "```\n", "Markdown fence"},
      {"f", "// a note\n{\n  \"kind\": \"Pod\"\n}\n", "Remove the comment"},
      {"f", "apiVersion:\u00A0v1\nkind: Pod\n", "Line 1 has a no-break space"},
      {"f", "images: []\n", "--image-map"},
      {"k/kustomization.yaml", "resources: [a.yaml]\n", "kubectl kustomize k | dynamod up -f -"},
      {"f", "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n", "kustomize ."},
      {"c/Chart.yaml", "apiVersion: v2\nname: c\n", "helm template c |"}};
  for (const Row& row : rows) {
    Manifests manifests;
    const Result<> added = add_manifests(row.file, row.text, manifests);
    ASSERT_FALSE(added) << row.text;
    EXPECT_THAT(added.error().message, HasSubstr(row.error));
  }
}

TEST(OrderManifests, PutsFirstWhatOthersNeed) {
  Manifests manifests =
      parsed(yaml_map("a") + "---\n{apiVersion: v1, kind: Namespace, metadata: {name: n1}}\n---\n" +
             yaml_map("b") +
             "---\n{apiVersion: x/v1, kind: CustomResourceDefinition, metadata: {name: d}}");
  order_manifests(manifests, "ns");
  EXPECT_EQ(object_names(manifests), "dn1ab");
  EXPECT_THAT(manifests.warnings, ElementsAre());
}

TEST(OrderManifests, WarnsOfAnObjectThatIsDefinedTwice) {
  Manifests manifests = parsed(yaml_map("a"));
  ASSERT_TRUE(add_manifests("other.yaml", yaml_map("a") + "  namespace: other\n", manifests));
  ASSERT_TRUE(add_manifests("copy.yaml", yaml_map("a") + "  namespace: ns\n", manifests));
  order_manifests(manifests, "ns");
  EXPECT_THAT(
      manifests.warnings,
      ElementsAre("configmap/a is defined twice: the one in copy.yaml replaces the one in f.yaml"));
}

}  // namespace
}  // namespace dynamod::local
