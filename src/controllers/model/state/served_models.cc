// Ranks the served names by similarity, and writes the sentence.
#include "controllers/model/state/served_models.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <vector>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kube/validation.h"
#include "protocol/lora/base_model.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kNamesInMessage = 5;

// Lower is more similar. The second number counts the characters between the common prefix and the
// common suffix, as a share of both names, which finds typos and suffixes in linear time.
std::tuple<bool, double> name_distance(std::string_view wanted, std::string_view served) {
  const std::string a = lora::model_stem(wanted);
  const std::string b = lora::model_stem(served);
  const auto prefix = std::ranges::mismatch(a, b).in1 - a.begin();
  const auto suffix =
      std::mismatch(a.rbegin(), a.rend() - prefix, b.rbegin(), b.rend() - prefix).first -
      a.rbegin();
  const double shared = 2.0 * static_cast<double>(prefix + suffix);
  return {lower(wanted) != lower(served),
          1 - (shared + 1) / static_cast<double>(a.size() + b.size() + 1)};
}

template <class Names>
std::string first_names(const Names& names) {
  std::string text;
  for (const auto& name : names | std::views::take(kNamesInMessage))
    text += (text.empty() ? "" : ", ") + kube::quote(name);
  if (names.size() > kNamesInMessage)
    text += fmt::format(" and {} more", names.size() - kNamesInMessage);
  return text;
}

std::string describe_served(std::string_view base_model, const ServedModels& served) {
  std::vector<std::pair<std::tuple<bool, double>, std::string_view>> ranked;
  for (const std::string& name : served.base_models)
    ranked.emplace_back(name_distance(base_model, name), name);
  std::ranges::sort(ranked);
  return fmt::format(
      "workers in this namespace serve {}: baseModelName must equal a worker's modelRef.name "
      "exactly",
      first_names(ranked | std::views::values));
}

}  // namespace

std::string explain_no_endpoints(std::string_view base_model, const ServedModels& served) {
  if (served.base_models.contains(base_model))
    return "its workers have no pod with an address yet: check their replicas and their pods";
  std::string text = served.base_models.empty() ? "" : describe_served(base_model, served);
  if (!served.without_ref.empty()) {
    text += fmt::format("{}modelRef is missing on {}: set modelRef.name to the model served there",
                        text.empty() ? "" : "; ", first_names(served.without_ref));
  }
  if (!text.empty()) return text;
  return "no worker in this namespace has a modelRef: deploy one here, or run `dynamod inject` on "
         "a plain engine";
}

}  // namespace dynamod::controllers::model
