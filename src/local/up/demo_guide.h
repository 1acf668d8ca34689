// The part of `dynamod demo` that runs beside its instance: the S3 store and the questions.
#pragma once

#include <memory>
#include <string>

#include "http/server/server.h"
#include "local/demo/demo_store.h"
#include "local/demo/scenario.h"
#include "local/up/instance_screen.h"
#include "ui/ask.h"

namespace dynamod::cli {

// A loopback address that depends only on the data directory, so that pods which outlive a killed
// demo find the store of the next one.
[[nodiscard]] Url demo_store_url(const std::string& data_dir);

class DemoGuide {
 public:
  // The instance and the screen outlive its use.
  DemoGuide(local::DemoSetup setup, Instance& instance, InstanceScreen& screen)
      : setup_(std::move(setup)),
        instance_(instance),
        machine_(instance.machine),
        screen_(screen) {}

  [[nodiscard]] Result<> start_store();
  // Removes what a user has added to the demo's models, such as a pin, which an apply would keep.
  [[nodiscard]] Async<> restore_models();
  // Puts the user's own dynamod.dev/gateway-args into the graph's manifest, because they may be
  // what makes the gateway require keys. They get the fixed port unless they have --extra-address.
  Task<> keep_gateway_arguments();
  // Fails unless every model answers, each with its own text, and an adapter that was loaded on
  // demand is found by the next request.
  [[nodiscard]] Async<> show_answers();
  [[nodiscard]] std::string next_steps() const;
  Task<> stop();

 private:
  struct Reply {
    std::string text;
    ui::Answer answer;
  };

  Async<> ask_each_model();
  Async<> ask_on_demand();
  [[nodiscard]] std::string suggested_model() const;
  // Prints the command and its output.
  Async<Reply> show_answer(std::string model);
  Async<Reply> answer_of(std::string model, ui::Question question);

  local::DemoSetup setup_;
  Instance& instance_;
  OneMachine& machine_;
  InstanceScreen& screen_;
  local::DemoStore store_;
  std::unique_ptr<http::Server> server_;
};

}  // namespace dynamod::cli
