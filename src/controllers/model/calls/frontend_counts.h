// Asks Dynamo's frontends which workers they use for a name, for as long as an update wants to
// know. Each frontend has one call at a time.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/context.h"
#include "base/task_group.h"
#include "kinds/worker/serving_facts.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

class FrontendCounts {
 public:
  // `client` outlives the object. Call stop() before destroying it.
  FrontendCounts(const Context& context, worker::WorkerClient& client)
      : clock_(context.clock), client_(client), tasks_(context.executor) {}

  // Returns the latest reply, and asks again. See kinds::ServingFacts::frontend.
  [[nodiscard]] kinds::FrontendReply find(const kube::Pod& pod, const std::string& name,
                                          std::size_t epoch);

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Question {
    std::size_t epoch = 0;
    std::optional<worker::CountedWorkers> counted = {};
    std::optional<worker::CountedWorkers> lowest = {};
    SteadyTime answered_at = {};
    bool is_queued = false;
  };

  struct Frontend {
    std::map<std::string, Question> questions = {};
    std::deque<std::string> queue = {};  // A task is calling the frontend unless this is empty.
    SteadyTime first_asked_at = {};
    SteadyTime last_asked_at = {};
    bool has_counted = false;
    bool cannot_be_asked = false;
  };

  Async<> drain(std::string pod_uid, Url address);

  Clock& clock_;
  worker::WorkerClient& client_;
  std::map<std::string, Frontend> frontends_by_uid_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
