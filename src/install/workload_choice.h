// Decides which workloads of a file get the agent, and for which base model. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "install/engine_evidence.h"
#include "install/inject.h"

namespace dynamod::install {

// The choice compares workloads in pairs.
inline constexpr std::size_t kCandidatesMax = 5000;

struct Candidate {
  std::string name = {};
  std::string title = {};  // "Deployment llm"
  EngineFacts engine = {};
  std::string model_source = {};     // It comes from model_source().
  bool has_several_engines = false;  // containers that are equally likely
  std::string obstacle = {};         // why it cannot take the agent; "" if it can
  std::string label = {};            // the base model of an earlier injection
  // The engine's model at that time. Empty if the injection left no record.
  std::optional<std::string> labelled_model = {};
};

struct Choice {
  std::string base_model = {};  // "" if the workload is skipped
  std::string reason = {};      // why it is skipped
  std::string warning = {};
};

// One choice for each candidate. Error kInvalid if the options fit no workload, or are ambiguous.
[[nodiscard]] Result<std::vector<Choice>> choose_workloads(const std::vector<Candidate>& candidates,
                                                           const InjectOptions& options);

}  // namespace dynamod::install
