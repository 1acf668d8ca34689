#include "ui/diagnosis/why/version.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "kinds/model/warnings.h"
#include "ui/plugin/new_model.h"

namespace dynamod::diagnosis {

std::optional<Finding> check_content(const Scene& scene) {
  const auto& accepted = scene.model.status.accepted;
  if (!accepted || !scene.assessment.serves) return std::nullopt;
  if (!scene.facts.digest.empty()) return passed("digest", scene.facts.digest);
  if (!ui::awaits_first_load(scene.model)) return std::nullopt;
  return passed("digest", "none yet: its weights are not checked before its first request");
}

std::optional<Finding> check_answers(const Scene& scene) {
  const std::vector<std::string> warnings = kinds::warnings_of(scene.model);
  if (warnings.empty()) return std::nullopt;
  return Finding{"answers",
                 Verdict::kWarning,
                 std::string(view::kAnswerWarning),
                 fmt::format("{}", fmt::join(warnings, "; also, ")),
                 {.advice = "It is served, but may not answer as it was trained. Compare a few of "
                            "its answers with those in your trainer."}};
}

}  // namespace dynamod::diagnosis
