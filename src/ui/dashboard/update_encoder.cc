// Both views are sorted, so one pass finds their differences.
#include "ui/dashboard/update_encoder.h"

#include <tuple>
#include <utility>
#include <vector>

#include "ui/dashboard/api_json.h"

namespace dynamod::dashboard {

namespace {

// Calls `changed` for each row that is new or differs, and `removed` for each that is gone.
template <class Row>
void compare_rows(const std::vector<Row>& before, const std::vector<Row>& now, const auto& changed,
                  const auto& removed) {
  const auto key = [](const Row& row) { return std::tie(row.ns, row.name); };
  auto old = before.begin();
  for (const Row& row : now) {
    for (; old != before.end() && key(*old) < key(row); ++old) removed(*old);
    const bool existed = old != before.end() && key(*old) == key(row);
    if (!existed || *old != row) changed(row);
    if (existed) ++old;
  }
  for (; old != before.end(); ++old) removed(*old);
}

// The members that are replaced as a whole. `before` is null for the first update.
json::object summary_json(const view::View* before, const view::View& now) {
  const auto differs = [&](auto member) {
    return before == nullptr || before->*member != now.*member;
  };
  json::object update{{"time", time_json(now.time)}};
  if (differs(&view::View::connection)) update["connection"] = api_json(now.connection);
  if (differs(&view::View::sees_requests)) update["seesRequests"] = now.sees_requests;
  if (differs(&view::View::notices) || differs(&view::View::graph_notes))
    update["notices"] = json::value_from(view::all_notices(now));
  if (differs(&view::View::bases)) update["bases"] = api_array(now.bases);
  if (differs(&view::View::gateways)) update["gateways"] = api_array(now.gateways);
  if (differs(&view::View::attention) || differs(&view::View::attention_total)) {
    update["attention"] =
        json::object{{"items", api_array(now.attention)}, {"total", now.attention_total}};
  }
  if (differs(&view::View::traffic)) {
    update["traffic"] = nullptr;
    if (now.traffic) update["traffic"] = api_json(*now.traffic);
  }
  if (differs(&view::View::past_traffic)) update["pastTraffic"] = past_traffic_json(now);
  return update;
}

}  // namespace

std::string UpdateEncoder::encode(std::shared_ptr<const view::View> view) {
  const view::View nothing;
  const view::View& before = sent_ ? *sent_ : nothing;
  json::object update = summary_json(sent_.get(), *view);
  if (!sent_) update["scope"] = scope_;
  put_workers(before, *view, update);

  // Models are encoded one by one, because a tree of all would be several times their text.
  std::string models;
  json::array removed;
  compare_rows(
      before.models, view->models,
      [&](const view::Model& model) {
        models.append(models.empty() ? "" : ",").append(encode_json(model_json(model)));
      },
      [&](const view::Model& model) { removed.push_back(json::array{model.ns, model.name}); });
  if (!sent_ || !removed.empty()) update["removedModels"] = std::move(removed);
  std::string line = encode_json(update);
  if (!sent_ || !models.empty()) {
    line.pop_back();
    line.append(R"(,"models":[)").append(models).append("]}");
  }
  sent_ = std::move(view);
  line += '\n';
  return line;
}

void UpdateEncoder::put_workers(const view::View& before, const view::View& now,
                                json::object& update) {
  json::array changed;
  json::array removed;
  compare_rows(
      before.workers, now.workers,
      [&](const view::Worker& worker) {
        std::int64_t& id = worker_ids_[worker.ns][worker.name];
        if (id == 0) id = ++last_worker_id_;
        changed.emplace_back(api_json(worker)).get_object()["id"] = id;
      },
      [&](const view::Worker& worker) {
        auto& ids = worker_ids_.at(worker.ns);
        removed.push_back(ids.extract(worker.name).mapped());
        if (ids.empty()) worker_ids_.erase(worker.ns);
      });
  if (!sent_ || !changed.empty()) update["workers"] = std::move(changed);
  if (!sent_ || !removed.empty()) update["removedWorkers"] = std::move(removed);
}

json::object UpdateEncoder::model_json(const view::Model& model) const {
  json::array copies;
  for (const view::Copy& copy : model.copies) {
    const auto& ids = worker_ids_.at(model.ns);
    const auto id = ids.find(copy.worker.view());
    DYN_ASSERT(id != ids.end());
    if (copy.state == view::CopyState::kLoaded && copy.role == view::CopyRole::kKept) {
      copies.push_back(id->second);
    } else {
      copies.emplace_back(api_json(copy)).get_object()["worker"] = id->second;
    }
  }
  json::object object = api_json(model);
  object["copies"] = std::move(copies);
  return object;
}

}  // namespace dynamod::dashboard
