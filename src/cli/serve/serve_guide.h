// The part of `dynamod serve` that runs beside `dynamod up`: it creates the models, and reports
// when they serve.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/serve/checkpoint_follower.h"
#include "cli/serve/serve_narrator.h"
#include "cli/serve/serve_preparation.h"
#include "local/up/up_guide.h"

namespace dynamod::cli {

class ServeGuide final : public UpGuide {
 public:
  // `options` outlive the guide.
  ServeGuide(const ServeOptions& options, ServeSetup setup)
      : options_(options), setup_(std::move(setup)), suggested_(setup_.plan.base_name) {}

  Result<> start(MachineDoors& doors) override;

  Narrator* narrator() override { return &narrator_; }

  Async<> before_manifests(OneMachine& machine) override;
  // A model that fails is named, and is no error.
  Async<> when_ready(OneMachine& machine, Say say) override;
  Async<> keep_running(OneMachine& machine, Say say) override;
  [[nodiscard]] std::string next_steps() const override;
  Task<> stop() override;

 private:
  Async<> await_models(OneMachine& machine);
  Async<> await_address();
  [[nodiscard]] Url origin() const;

  const ServeOptions& options_;
  ServeSetup setup_;
  MachineDoors* doors_ = nullptr;
  ServeNarrator narrator_{setup_.plan};
  std::unique_ptr<CheckpointFollower> follower_;  // with --watch
  std::vector<std::string> served_;
  std::string suggested_;
};

}  // namespace dynamod::cli
