// Decides at the start of `dynamod serve` what becomes of each adapter, and reports it. An adapter
// of the command line is checked and applied if it is new or has changed. All others stay as the
// last run left them, and are read only to learn what they need of the engine.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/serve/adapter_checker.h"
#include "cli/serve/serve_options.h"
#include "cli/serve/serve_setup.h"

namespace dynamod::cli {

// "NAME: what is wrong, and the fix"
[[nodiscard]] std::string refusal_text(const serve::FoundAdapter& adapter, const Error& error);

struct AdapterNeeds {
  unsigned rank = 0;
  std::set<std::string> targets = {};

  void add(unsigned other_rank, const std::set<std::string>& other_targets);
};

class AdapterIntake {
 public:
  using Say = std::function<void(const std::string&)>;

  // The references outlive the object.
  AdapterIntake(ProcessDoors& doors, const ServeOptions& options, AdapterChecker& checker,
                ServeSetup& setup, Say say);

  // Fails if adapters were named and none can be served.
  [[nodiscard]] Async<AdapterNeeds> run();

 private:
  [[nodiscard]] serve::AdapterSearch search_adapters();
  void park_and_unpark(const serve::AdapterSearch& search);
  void fit_kept_adapters(std::size_t kept_max);
  [[nodiscard]] bool is_unchanged(const serve::FoundAdapter& adapter);
  Task<> take_changed(serve::FoundAdapter adapter);
  Async<std::optional<CheckedAdapter>> check_files(serve::FoundAdapter* adapter, CheckDepth depth);
  void refuse(const std::string& name, std::string text);
  Task<> take_remembered(serve::RememberedModel* remembered);
  Async<CheckedAdapter> read_remembered(kinds::ModelSource source);
  void count(const CheckedAdapter& checked);
  void list(const std::string& name, const CheckedAdapter& checked);
  void report_memory() const;
  [[nodiscard]] serve::RememberedModel* remembered(const std::string& name) const;

  ProcessDoors& doors_;
  const ServeOptions& options_;
  AdapterChecker& checker_;
  ServeSetup& setup_;
  Say say_;
  std::map<std::string, serve::RememberedModel*> remembered_;  // The key is the adapter's name.
  serve::Absent absent_;
  AdapterNeeds needs_;
  std::size_t healthy_ = 0;
  std::size_t warned_ = 0;
  std::size_t named_and_served_ = 0;
  bool has_slow_source_ = false;
  std::vector<std::string> changes_;  // Each line says what this start changes.
  std::vector<std::string> deleted_;  // The user has deleted these adapters of the command line.
};

}  // namespace dynamod::cli
