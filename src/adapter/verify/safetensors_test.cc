// Headers that are right, and each way in which one can be wrong.
#include "adapter/verify/safetensors.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;

TEST(Safetensors, ReadsWhatItsLibraryWrites) {
  const std::string file = safetensors({{"a", {2, 3}}, {"b", {}}});
  const auto size = safetensors_header_size(file.substr(0, 8), file.size());
  ASSERT_TRUE(size);
  const auto tensors = parse_safetensors_header(file.substr(8, *size), file.size() - 8 - *size);
  ASSERT_TRUE(tensors) << tensors.error().message;
  EXPECT_EQ((*tensors)[0], (Tensor{"a", "F32", {2, 3}, 24}));
  EXPECT_EQ((*tensors)[1], (Tensor{"b", "F32", {}, 4, 24}));
}

TEST(Safetensors, RefusesWhatCannotBeAHeader) {
  const auto problem = [](std::string_view prefix, std::uint64_t size) {
    const auto header = safetensors_header_size(prefix, size);
    return header ? std::string("fits") : header.error().message;
  };
  EXPECT_THAT(problem("abc", 3), HasSubstr("3 bytes are no safetensors file"));
  EXPECT_THAT(problem("version ", 130), HasSubstr("git lfs pull"));
  EXPECT_THAT(problem("not a safetensors file", 22), HasSubstr("not a safetensors file"));
  EXPECT_THAT(problem(std::string("\x40\0\0\0\0\0\0\0", 8), 40), HasSubstr("the file was cut"));
}

struct Row {
  std::string header;
  std::uint64_t data_size;
  std::string problem;
};

TEST(Safetensors, SaysWhatIsWrongWithATensor) {
  const std::string good = R"("x":{"dtype":"F32","shape":[2],"data_offsets":[0,8]})";
  const std::vector<Row> rows = {
      {"{" + good + "}", 7, "the file was cut: its tensors need 8 bytes, 7 are there"},
      {"{" + good + "}", 9, "1 bytes follow the last tensor"},
      {"{" + good + R"(,"y":{"dtype":"U8","shape":[2],"data_offsets":[6,8]}})", 8, "y overlaps"},
      {"{" + good + R"(,"y":{"dtype":"U8","shape":[2],"data_offsets":[9,11]}})", 11,
       "y leaves a gap"},
      {R"({"x":{"dtype":"F32","shape":[3],"data_offsets":[0,8]}})", 8, "take 12 bytes"},
      {R"({"x":{"dtype":"F99","shape":[2],"data_offsets":[0,8]}})", 8, "unknown dtype \"F99\""},
      {R"({"x":{"dtype":"F32","shape":[-2],"data_offsets":[0,8]}})", 8, "no size"},
      {R"({"x":{"dtype":"F32","shape":[2],"data_offsets":[8,0]}})", 8, "not [begin, end]"},
      {R"({"x":{"dtype":"F32","shape":[4611686018427387904,4],"data_offsets":[0,0]}})", 0,
       "larger than any file"},
      {R"({"x":{"dtype":"U8","shape":[1,1,1,1,1,1,1,1,1]}})", 1, "dynamod's limit is 8"},
      {R"({"x":1})", 8, "no object"},
      {"[]", 8, "no JSON object"},
      {R"({"x":)", 8, "safetensors header"},
      {"{" + good + "," + good + "}", 8, "safetensors header"},
  };
  for (const Row& row : rows) {
    const auto tensors = parse_safetensors_header(row.header, row.data_size);
    ASSERT_FALSE(tensors) << row.header;
    EXPECT_THAT(tensors.error().message, HasSubstr(row.problem));
  }
}

// One byte each, with all that could be taken for the end of an entry.
std::string entries(std::size_t count) {
  std::string text = R"("__metadata__":{"a":"},","b":"\\"})";
  for (std::size_t i = 0; i < count; ++i) {
    text += fmt::format(R"(,"\"}},{}":{{"dtype":"U8","shape":[1,1],"data_offsets":[{},{}]}})", i, i,
                        i + 1);
  }
  return text;
}

TEST(Safetensors, ReadsALongHeaderInPieces) {
  const auto tensors = parse_safetensors_header("{" + entries(5000) + "}  ", 5000);
  ASSERT_TRUE(tensors) << tensors.error().message;
  ASSERT_EQ(tensors->size(), 5000U);
  EXPECT_EQ(tensors->back(), (Tensor{"\"},4999", "U8", {1, 1}, 1, 4999}));
}

TEST(Safetensors, TakesWhatTheFormatAllows) {
  const std::string longest("\x00\xE1\xF5\x05\0\0\0\0", 8);
  EXPECT_EQ(safetensors_header_size(longest, 200'000'000).value_or(0), 100'000'000U);
  static_assert(kTensorsMax > kSafetensorsHeaderMax / 130);  // an entry with PEFT's names
  const std::string metadata = R"("__metadata__":{"a":")" + std::string(2 << 20, 'x') + "\"}";
  const std::string tensor = R"("x":{"dtype":"F32","shape":[2],"data_offsets":[0,8]})";
  for (const std::string& members : {metadata + "," + tensor, tensor + "," + metadata}) {
    const auto tensors = parse_safetensors_header("{" + members + "}", 8);
    ASSERT_TRUE(tensors) << tensors.error().message;
    EXPECT_EQ(tensors->size(), 1U);
  }
}

TEST(Safetensors, SaysWhatIsWrongWithALongHeader) {
  const std::string blank(70'000, ' ');
  const std::string again = R"(,"\"},0":{"dtype":"U8","shape":[0],"data_offsets":[0,0]})";
  const std::vector<Row> rows = {
      {"{" + entries(5000) + again + "}", 5000, "has tensor \"},0 twice"},
      {"{" + entries(5000), 5000, "safetensors header from byte"},
      {"{" + entries(1) + blank + ",}", 1, "no JSON object"},
      {"{" + blank + "," + entries(1) + "}", 1, "no JSON object"},
      {R"({"a":")" + std::string(2 << 20, 'x') + "\"}", 0, "dynamod's limit is 1048576"},
      {"{" + entries(6001) + "}", 6001, "6000 tensors, which is dynamod's limit"},
  };
  for (const Row& row : rows) {
    const auto tensors = parse_safetensors_header(row.header, row.data_size, 6000);
    ASSERT_FALSE(tensors) << row.problem;
    EXPECT_THAT(tensors.error().message, HasSubstr(row.problem));
  }
}

}  // namespace
}  // namespace dynamod::adapter
