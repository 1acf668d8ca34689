// The public test suite of RFC 6902 (npm's json-patch-test-suite), word for word, also the rows it
// has disabled. tests/apiserver/oracle/merge.py puts the same rows to Kubernetes' own package.
#include <algorithm>
#include <array>
#include <string_view>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/system/files.h"
#include "kube/patch/json_patch.h"

namespace dynamod::kube {
namespace {

constexpr std::string_view kRefused = "refused";

// Where kube-apiserver departs from the suite, and what it answers instead.
struct Departure {
  std::string_view patch;
  std::string_view answer;
  std::string_view reason;
};

constexpr std::array kDepartures = {
    Departure{R"([{"op":"replace","path":"","value":"bar"}])", kRefused,
              "a document is an object or a list"},
    Departure{R"([{"op":"add","path":"/bar/-1","value":"5"}])", R"({"bar":[1,2,"5"]})",
              "negative indices count from the end"},
    Departure{R"([{"op":"add","path":"","value":{"baz":"qux"}}])", kRefused,
              "only replace and test know the whole document"},
    Departure{R"([{"op":"add","path":"/-"}])", "[1,null]", "no value is null"},
    Departure{R"([{"op":"replace","path":"/0"}])", "[null]", "no value is null"},
    Departure{R"([{"op":"test","path":"/0"}])", "[null]", "no value is null"},
    Departure{R"([{"op":"move","path":"/baz","value":"qux","from":"/foo"}])", R"({"baz":"bar"})",
              "of two fields with one name the last counts"},
};

// The document after the patch, or kRefused.
json::value answer_to(const json::object& row) {
  const auto patch = decode_json_patch(row.at("patch"));
  if (!patch) return json::value(kRefused);
  const auto result = apply_json_patch(row.at("doc"), patch->operations);
  return result ? *result : json::value(kRefused);
}

// Rows without a result are tests that hold, which change nothing.
json::value wanted_by(const json::object& row) {
  if (row.contains("error")) return json::value(kRefused);
  return row.contains("expected") ? row.at("expected") : row.at("doc");
}

bool is_departure(const json::object& row, const json::value& answer) {
  const std::string patch = encode_json(row.at("patch"));
  const std::string text =
      answer.is_string() ? std::string(answer.get_string()) : encode_json(answer);
  return std::ranges::any_of(kDepartures, [&](const Departure& departure) {
    return departure.patch == patch && departure.answer == text;
  });
}

// How many rows are answered as kube-apiserver does and the suite does not.
std::size_t run_suite(std::string_view name, std::size_t rows) {
  const auto path = fmt::format("testdata/json-patch-test-suite/{}.json", name);
  const auto suite = decode_json_strict(make_real_files()->read(path).value()).value().value;
  EXPECT_EQ(suite.get_array().size(), rows);
  std::size_t departures = 0;
  for (const json::value& element : suite.get_array()) {
    const json::object& row = element.get_object();
    const json::value answer = answer_to(row);
    if (equal_json(answer, wanted_by(row))) continue;
    EXPECT_TRUE(is_departure(row, answer)) << encode_json(row) << "\n  got " << encode_json(answer);
    ++departures;
  }
  return departures;
}

TEST(JsonPatchSuite, HoldsButForWhatKubernetesDoesOtherwise) {
  EXPECT_EQ(run_suite("tests", 78), kDepartures.size());
}

TEST(JsonPatchSuite, HoldsForEveryExampleOfTheRfc) {
  EXPECT_EQ(run_suite("spec_tests", 17), 0U);
}

}  // namespace
}  // namespace dynamod::kube
