// The part of `dynamod demo` that runs beside `dynamod up`: the S3 store and the questions.
#pragma once

#include <memory>
#include <string>

#include "http/server/server.h"
#include "local/demo/demo_store.h"
#include "local/demo/scenario.h"
#include "local/up/up_guide.h"
#include "ui/ask.h"

namespace dynamod::cli {

// A loopback address that depends only on the data directory, so that pods which outlive a killed
// demo find the store of the next one.
[[nodiscard]] Url demo_store_url(const std::string& data_dir);

class DemoGuide final : public UpGuide {
 public:
  explicit DemoGuide(local::DemoSetup setup) : setup_(std::move(setup)) {}

  Result<> start(MachineDoors& doors) override;
  // Fails unless every model answers, each with its own text.
  Async<> when_ready(OneMachine& machine, Say say) override;
  [[nodiscard]] std::string next_steps() const override;
  Task<> stop() override;

 private:
  Async<std::string> answer_of(OneMachine& machine, std::string model, ui::Question question);

  local::DemoSetup setup_;
  MachineDoors* doors_ = nullptr;
  local::DemoStore store_;
  std::unique_ptr<http::Server> server_;
};

}  // namespace dynamod::cli
