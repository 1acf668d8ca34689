// The part of `dynamod serve` that runs beside `dynamod up`: it creates the models once the workers
// are ready, and follows the adapters' directories.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "cli/serve/serve_preparation.h"
#include "local/up/up_guide.h"

namespace dynamod::cli {

class ServeGuide final : public UpGuide {
 public:
  // `options` outlive the guide.
  ServeGuide(const ServeOptions& options, ServeSetup setup)
      : options_(options), setup_(std::move(setup)), suggested_(setup_.plan.base_name) {}

  Result<> start(MachineDoors& doors) override;
  // A model that fails is named, and is no error.
  Async<> when_ready(OneMachine& machine, Say say) override;
  Async<> keep_running(OneMachine& machine, Say say) override;
  [[nodiscard]] std::string next_steps() const override;
  Task<> stop() override;

 private:
  Async<> await_models(OneMachine& machine);
  Async<> await_address();
  Task<> follow_directories(OneMachine& machine, serve::AdapterSearch search);
  Async<> update_model(OneMachine& machine, serve::FoundAdapter adapter);
  Task<> report_loads(OneMachine& machine);
  void report(const std::string& line);
  [[nodiscard]] Url origin() const;

  const ServeOptions& options_;
  ServeSetup setup_;
  MachineDoors* doors_ = nullptr;
  Say say_;
  std::unique_ptr<AdapterChecker> checker_;
  std::set<std::string> search_problems_;  // those of the last search, which were reported
  std::set<std::string> retried_;          // adapters whose passing error was reported
  std::set<std::string> loading_;          // objects whose update has no outcome yet
  std::vector<std::string> served_;
  std::string suggested_;
};

}  // namespace dynamod::cli
