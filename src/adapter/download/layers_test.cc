// Which files several archives yield, side by side and as a container image.
#include "adapter/download/layers.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "adapter/adapter_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;

// "NAME=CONTENT " for each file and the signature, or the error.
std::string unpacked_layers(const std::vector<std::string>& archives, Layering layering) {
  const TemporaryFolder folder;
  std::vector<FileDigest> layers;
  for (const std::string& entries : archives) {
    layers.push_back({fmt::format("layer-{}.tar", layers.size()), entries.size(), ""});
    write_text(folder.path() + "/" + layers.back().name, entries + std::string(1024, '\0'));
  }
  SignatureFile signature;
  const auto files = unpack_layers(folder.path(), layers, layering, signature);
  if (!files) return files.error().message;
  const std::vector<std::string> names = list_folder(folder.path()).value();
  EXPECT_EQ(names.size(), files->size());
  std::string text;
  for (const std::string& name : names)
    text += fmt::format("{}={} ", name, read_small(folder.path() + "/" + name, 9).value());
  return text + signature.bytes;
}

std::string adapter_entries(const std::string& directory, const std::string& content) {
  return tar_entry(directory + "adapter_config.json", content) +
         tar_entry(directory + "adapter_model.safetensors", content);
}

TEST(UnpackLayers, TakesTheFinalAdapterOfOneLayerForEachFile) {
  EXPECT_EQ(unpacked_layers(
                {tar_entry("adapter_model.safetensors", "1"), adapter_entries("checkpoint-5/", "2"),
                 tar_entry("adapter_config.json", "1"), tar_entry("model.sig", "signed"),
                 tar_entry("checkpoint-5/adapter_model.bin", "2")},
                Layering::kSideBySide),
            "adapter_config.json=1 adapter_model.safetensors=1 signed");
  EXPECT_THAT(
      unpacked_layers({adapter_entries("", "1"), adapter_entries("", "2")}, Layering::kSideBySide),
      HasSubstr("two layers have adapter_config.json"));
}

TEST(UnpackLayers, TakesASignatureFromALayerOfItsOwn) {
  EXPECT_EQ(unpacked_layers({adapter_entries("plain/", "1"), tar_entry("model.sig", "signed")},
                            Layering::kSideBySide),
            "adapter_config.json=1 adapter_model.safetensors=1 signed");
}

TEST(UnpackLayers, AnImageYieldsWhatAContainerWouldSee) {
  const std::string old = adapter_entries("data/", "1") + tar_entry("data/vocab.json", "1");
  const std::string fresh = "adapter_config.json=2 adapter_model.safetensors=2 ";
  const std::pair<std::vector<std::string>, std::string> rows[] = {
      {{tar_entry("usr/lib/vocab.json", "x"), "", adapter_entries("data/", "2")}, fresh},
      {{old, adapter_entries("./data/", "2")}, fresh + "vocab.json=1 "},
      {{old, adapter_entries("data/", "2") + tar_entry("data/.wh.vocab.json", "")}, fresh},
      {{old, adapter_entries("data/", "2") + tar_entry("data/.wh..wh..opq", "")}, fresh},
      {{old, tar_entry(".wh.data", ""), adapter_entries("models/", "2")}, fresh},
  };
  for (const auto& [layers, expected] : rows)
    EXPECT_EQ(unpacked_layers(layers, Layering::kStacked), expected);
  EXPECT_THAT(unpacked_layers({old, adapter_entries("models/", "2")}, Layering::kStacked),
              HasSubstr("2 adapters, in data/"));
  EXPECT_THAT(unpacked_layers({old, tar_entry(".wh.data", "")}, Layering::kStacked),
              HasSubstr("has no adapter_config.json"));
}

}  // namespace
}  // namespace dynamod::adapter
