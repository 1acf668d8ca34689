// Archives as trainers and people pack them.
#include "adapter/download/archive_layout.h"

#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

// Each directory gets a config and weights. Returns the selected directories, or the error.
std::string selected_of(const std::vector<std::string>& directories) {
  std::vector<ArchiveEntry> entries;
  for (const std::string& directory : directories) {
    for (const char* name : {"adapter_config.json", "adapter_model.safetensors"})
      entries.push_back(entry_at(entries.size(), directory + name));
  }
  const auto selected = select_adapter(entries);
  if (!selected) return selected.error().message;
  std::string text;
  for (const ArchiveEntry& entry : *selected) text += "[" + entry.directory + "]";
  return text;
}

TEST(SelectAdapter, TakesTheOutermostAdapterThatIsNoCheckpoint) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> rows = {
      {{""}, "[][]"},
      {{"./checkpoint-10/", "./", "./checkpoint-20/"}, "[][]"},
      {{"out/", "out/checkpoint-10/", "out/ref/"}, "[out/][out/]"},
      {{"out/checkpoint-10/", "out//final/"}, "[out/final/][out/final/]"},
      {{"out/checkpoint-10/"}, "[out/checkpoint-10/][out/checkpoint-10/]"},
      {{"checkpoint-10/", "checkpoint-10/ref/"}, "[checkpoint-10/][checkpoint-10/]"},
      {{"checkpoint-10/", "checkpoint-20/"},
       "the archive holds 2 adapters, in checkpoint-10/, checkpoint-20/: pack the one to serve "
       "alone"},
      {{"a/", "a-b/", "a/c/"},
       "the archive holds 2 adapters, in a-b/, a/: pack the one to serve alone"},
  };
  for (const auto& [directories, expected] : rows) EXPECT_EQ(selected_of(directories), expected);
}

TEST(SelectAdapter, TakesTheLastOfARepeatedPath) {
  const auto selected =
      select_adapter({entry_at(0, "adapter_config.json"), entry_at(7, "./adapter_config.json")});
  ASSERT_TRUE(selected);
  ASSERT_EQ(selected->size(), 1U);
  EXPECT_EQ(selected->front().index, 7U);
}

TEST(SelectAdapter, TakesNoFileOfACheckpoint) {
  const auto selected = select_adapter({entry_at(0, "adapter_config.json"),
                                        entry_at(1, "checkpoint-1/adapter_config.json"),
                                        entry_at(2, "checkpoint-1/adapter_model.safetensors")});
  ASSERT_TRUE(selected);
  EXPECT_EQ(selected->size(), 1U);
}

}  // namespace
}  // namespace dynamod::adapter
