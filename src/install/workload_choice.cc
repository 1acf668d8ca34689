// First excludes what is no engine, and then assigns base models to the rest.
#include "install/workload_choice.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::install {

namespace {

constexpr std::size_t kListedMax = 10;  // workloads in one message

bool is_location(std::string_view model) {
  return model.starts_with('/') || model.starts_with('.') || model.contains("://");
}

bool is_hub_name(std::string_view model) {
  return !is_location(model) && std::ranges::count(model, '/') == 1;
}

std::string short_name(std::string_view model) {
  while (model.ends_with('/')) model.remove_suffix(1);
  return lower(model.substr(model.rfind('/') + 1));
}

// A directory is taken for the model that it is named after.
bool serves(const EngineFacts& engine, const std::string& name) {
  return engine.model == name || std::ranges::count(engine.served_names, name) != 0 ||
         (is_location(engine.model) && short_name(engine.model) == short_name(name));
}

// Charts mount different models at one path, so a path identifies a model only with its name.
std::string own_name(const EngineFacts& engine) {
  const bool has_name = !engine.model.empty() && !is_location(engine.model);
  return has_name || engine.served_names.empty() ? engine.model : engine.served_names.front();
}

// Equal for engines that load the same model. One path may be on different volumes.
std::string model_identity(const Candidate& candidate) {
  const std::string name = own_name(candidate.engine);
  return is_location(name) ? name + "\n" + candidate.model_source : name;
}

class Chooser {
 public:
  Chooser(const std::vector<Candidate>& candidates, const InjectOptions& options)
      : candidates_(candidates), options_(options), choices_(candidates.size()) {}

  Result<std::vector<Choice>> choose() {
    CHECK_OK(find_engines());
    if (options_.base_model.empty()) {
      assign_own_models();
    } else {
      CHECK_OK(assign_given_model());
    }
    return std::move(choices_);
  }

 private:
  [[nodiscard]] bool names_workloads() const { return !options_.workloads.empty(); }

  [[nodiscard]] std::string exclusion(const Candidate& candidate, Evidence best) const {
    if (names_workloads() && std::ranges::count(options_.workloads, candidate.name) == 0)
      return "--workload does not name it";
    const Evidence evidence = candidate.engine.evidence;
    const bool is_stated = !candidate.label.empty() && candidate.labelled_model;
    if (evidence == Evidence::kOtherProgram && !is_stated &&
        (!names_workloads() || options_.engine.empty()))
      return fmt::format(
          "its program is not an engine's server: if it is one, add --workload {} and --engine",
          lora::worker_text(candidate.name));
    if (!candidate.obstacle.empty()) return candidate.obstacle;
    if (names_workloads() || evidence == best || !candidate.label.empty()) return "";
    return fmt::format("its command does not show an engine: if it is one, add --workload {}",
                       lora::worker_text(candidate.name));
  }

  Result<> find_engines() {
    Evidence best = Evidence::kNone;
    for (const Candidate& candidate : candidates_) best = std::max(best, candidate.engine.evidence);
    for (std::size_t i = 0; i < candidates_.size(); ++i) {
      choices_[i].reason = exclusion(candidates_[i], best);
      if (choices_[i].reason.empty()) engines_.push_back(i);
    }
    const bool is_ambiguous = best == Evidence::kAssumed && !names_workloads() &&
                              options_.container.empty() && engines_.size() > 1;
    const auto is_labelled = [this](std::size_t i) { return !candidates_[i].label.empty(); };
    if (!is_ambiguous || std::ranges::all_of(engines_, is_labelled)) return {};
    return fail(Error::Kind::kInvalid,
                fmt::format("each of these may be the engine: {}. Name it with --workload",
                            listed_engines()));
  }

  [[nodiscard]] std::string listed_engines() const {
    std::vector<std::string> items;
    for (const std::size_t i : engines_) {
      const std::string model = own_name(candidates_[i].engine);
      items.push_back(candidates_[i].title +
                      (model.empty() ? "" : " (" + lora::worker_text(model) + ")"));
    }
    if (items.size() > kListedMax) {
      items.resize(kListedMax);
      items.emplace_back("...");
    }
    return fmt::format("{}", fmt::join(items, ", "));
  }

  // Returns "" if the engine has got another model since. Versions that left no record gave all
  // engines of a file the same label.
  [[nodiscard]] std::string valid_label(const Candidate& candidate) const {
    const EngineFacts& engine = candidate.engine;
    if (candidate.label.empty() || engine.model.empty() || serves(engine, candidate.label))
      return candidate.label;
    if (candidate.labelled_model) {
      const std::string& earlier = *candidate.labelled_model;
      return earlier.empty() || earlier == engine.model ? candidate.label : "";
    }
    const std::string own = own_name(engine);
    const bool is_shared = std::ranges::any_of(candidates_, [&](const Candidate& other) {
      return other.label == candidate.label && !other.engine.model.empty() &&
             own_name(other.engine) != own;
    });
    return is_shared ? "" : candidate.label;
  }

  void skip_unknown_model(std::size_t i) {
    choices_[i].reason = fmt::format(
        "its command does not show its model as the first argument or in a flag: add --workload {} "
        "with its --base-model",
        lora::worker_text(candidates_[i].name));
  }

  void assign_own_models() {
    std::map<std::string, std::set<std::string>> identities;
    for (const std::size_t i : engines_)
      identities[own_name(candidates_[i].engine)].insert(model_identity(candidates_[i]));
    for (const std::size_t i : engines_) {
      const std::string own = own_name(candidates_[i].engine);
      choices_[i].base_model = valid_label(candidates_[i]);
      if (choices_[i].base_model.empty() && identities[own].size() == 1)
        choices_[i].base_model = own;
      if (choices_[i].base_model.empty()) skip_unknown_model(i);
    }
  }

  Result<> assign_given_model() {
    const std::string& base = options_.base_model;
    std::set<std::size_t> matches;
    std::set<std::string> matching_models;
    for (const std::size_t i : engines_) {
      if (!serves(candidates_[i].engine, base) && valid_label(candidates_[i]) != base) continue;
      matches.insert(i);
      matching_models.insert(model_identity(candidates_[i]));
    }
    if (matches.empty()) return assign_alias();
    for (const std::size_t i : engines_) {
      const std::string model = own_name(candidates_[i].engine);
      if (matches.contains(i) ||
          (model.empty() ? names_workloads()
                         : matching_models.contains(model_identity(candidates_[i])))) {
        choices_[i].base_model = base;
      } else if (model.empty()) {
        skip_unknown_model(i);
      } else {
        skip_other_model(i, model);
      }
    }
    return {};
  }

  void skip_other_model(std::size_t i, const std::string& model) {
    choices_[i].reason = fmt::format("it serves {}: without --base-model, each engine gets its own",
                                     lora::worker_text(model));
    if (candidates_[i].label != options_.base_model) return;
    choices_[i].warning =
        "it has the label of another base model, whose adapters and requests it gets: run inject "
        "without --base-model";
  }

  // No engine shows the given name, so it is the user's name for their one model.
  Result<> assign_alias() {
    const std::string& base = options_.base_model;
    std::set<std::string> models;
    for (const std::size_t i : engines_)
      models.insert(names_workloads() ? own_name(candidates_[i].engine)
                                      : model_identity(candidates_[i]));
    if (names_workloads()) models.erase("");
    if (models.size() > 1) {
      return fail(Error::Kind::kInvalid,
                  fmt::format("no engine's command shows {}, and they may serve different models: "
                              "{}. Leave out --base-model, or choose with --workload",
                              lora::worker_text(base), listed_engines()));
    }
    for (const std::size_t i : engines_) {
      const Candidate& candidate = candidates_[i];
      if (const std::string label = valid_label(candidate); !label.empty() && !names_workloads()) {
        return fail(Error::Kind::kInvalid,
                    fmt::format("{}: it is already injected for base model {}: to change that, add "
                                "--workload {}",
                                candidate.title, lora::worker_text(label),
                                lora::worker_text(candidate.name)));
      }
      choices_[i].base_model = base;
      const std::string& model = candidate.engine.model;
      if (is_hub_name(model) && is_hub_name(base)) {
        choices_[i].warning = fmt::format("it loads {}, and gets the adapters of {}",
                                          lora::worker_text(model), lora::worker_text(base));
      } else if (model.empty() && engines_.size() > 1 && !names_workloads()) {
        choices_[i].warning =
            "its command does not show its model as the first argument or in a flag: check that it "
            "is --base-model";
      }
    }
    return {};
  }

  const std::vector<Candidate>& candidates_;
  const InjectOptions& options_;
  std::vector<Choice> choices_;
  std::vector<std::size_t> engines_;  // the indexes of the candidates that are not excluded
};

}  // namespace

Result<std::vector<Choice>> choose_workloads(const std::vector<Candidate>& candidates,
                                             const InjectOptions& options) {
  if (candidates.size() > kCandidatesMax) {
    return fail(Error::Kind::kInvalid,
                fmt::format("it has more than {} engines: split the file", kCandidatesMax));
  }
  for (const std::string& name : options.workloads) {
    if (std::ranges::find(candidates, name, &Candidate::name) != candidates.end()) continue;
    return fail(
        Error::Kind::kInvalid,
        fmt::format("--workload {}: no workload of this name runs vLLM or SGLang. If neither "
                    "the command nor the image names the engine, add --engine",
                    lora::worker_text(name)));
  }
  return Chooser(candidates, options).choose();
}

}  // namespace dynamod::install
