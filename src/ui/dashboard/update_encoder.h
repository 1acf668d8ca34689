// Turns successive views into the lines of one page's stream: a snapshot, then differences. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/document/json.h"
#include "ui/view/view.h"

namespace dynamod::dashboard {

class UpdateEncoder {
 public:
  // `scope` goes into the first update.
  explicit UpdateEncoder(json::object scope) : scope_(std::move(scope)) {}

  // Returns an Update of api.ts and a newline. It keeps `view` until the next call.
  [[nodiscard]] std::string encode(std::shared_ptr<const view::View> view);

 private:
  void put_workers(const view::View& before, const view::View& now, json::object& update);
  [[nodiscard]] json::object model_json(const view::Model& model) const;

  json::object scope_;
  std::shared_ptr<const view::View> sent_;
  // The outer key is the namespace, and the inner one is the worker's name.
  std::map<std::string, std::map<std::string, std::int64_t, std::less<>>> worker_ids_;
  std::int64_t last_worker_id_ = 0;
};

}  // namespace dynamod::dashboard
