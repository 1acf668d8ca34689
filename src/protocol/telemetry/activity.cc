// An idle model costs only its name, one time and one count. Readers ignore members that they do
// not know.
#include "protocol/telemetry/activity.h"

#include <algorithm>
#include <utility>

namespace dynamod::telemetry {

namespace {

constexpr std::int64_t kActivityVersion = 1;

std::int64_t unix_seconds(WallTime time) {
  return time.time_since_epoch() / std::chrono::seconds(1);
}

WallTime time_in(const json::object& object, std::string_view name) {
  constexpr std::int64_t kSecondsMax = std::int64_t{1} << 32;
  return WallTime(
      std::chrono::seconds(std::clamp<std::int64_t>(integer_in(object, name), 0, kSecondsMax)));
}

json::object recent_json(const RecentRequests& recent) {
  json::object object = recent.measures.to_json();
  object["ended"] = recent.ended.to_json();
  return object;
}

RecentRequests read_recent(const json::object& object) {
  RecentRequests recent;
  recent.ended = decltype(recent.ended)::from_json(object_in(object, "ended"));
  recent.measures = decltype(recent.measures)::from_json(object);
  return recent;
}

void put_past(const std::vector<PeriodTotals>& past, json::object& object) {
  for (const PeriodTotals& period : past) make_array(object, "past").push_back(period.to_json());
}

std::vector<PeriodTotals> read_past(const json::object& object) {
  std::vector<PeriodTotals> past;
  for (const json::value& item : array_in(object, "past")) {
    if (item.is_object() && past.size() < kPastPeriodsMax)
      past.push_back(PeriodTotals::from_json(item.get_object()));
  }
  return past;
}

json::object model_activity_json(const ModelActivity& model) {
  json::object object{{"name", model.name}, {"lastUsed", unix_seconds(model.last_used)}};
  if (model.requests > 0) object["requests"] = model.requests;
  put_past(model.past, object);
  if (model.recent != RecentRequests()) object["recent"] = recent_json(model.recent);
  if (const auto& versions = model.comparison) {
    object["comparison"] = json::object{{"since", unix_seconds(versions->since)},
                                        {"stable", versions->stable.to_json()},
                                        {"canary", versions->canary.to_json()}};
  }
  return object;
}

ModelActivity read_model_activity(const json::object& object) {
  ModelActivity model{.name = std::string(text_in(object, "name")),
                      .last_used = time_in(object, "lastUsed"),
                      .recent = read_recent(object_in(object, "recent"))};
  model.past = read_past(object);
  model.requests = static_cast<std::uint64_t>(
      std::clamp<std::int64_t>(integer_in(object, "requests"), 0, VersionTotals::kMax));
  if (const json::object& versions = object_in(object, "comparison"); !versions.empty()) {
    model.comparison = {time_in(versions, "since"),
                        VersionTotals::from_json(object_in(versions, "stable")),
                        VersionTotals::from_json(object_in(versions, "canary"))};
  }
  return model;
}

json::array models_json(const std::vector<ModelActivity>& models) {
  json::array array;
  for (const ModelActivity& model : models) array.push_back(model_activity_json(model));
  return array;
}

std::vector<ModelActivity> read_models(const json::array& array) {
  std::vector<ModelActivity> models;
  for (const json::value& item : array) {
    if (item.is_object()) models.push_back(read_model_activity(item.get_object()));
  }
  return models;
}

}  // namespace

bool is_service_error(Outcome outcome) {
  RecentRequests alone;
  alone.ended[outcome] = 1;
  return alone.failed() + alone.refused() > 0;
}

std::uint64_t RecentRequests::failed() const {
  return ended[Outcome::kLoadFailed] + ended[Outcome::kWorkerError] + ended[Outcome::kInterrupted];
}

std::uint64_t RecentRequests::refused() const {
  return ended[Outcome::kBusy] + ended[Outcome::kUnavailable];
}

std::uint64_t RecentRequests::rejected() const {
  return ended[Outcome::kInvalid] + ended[Outcome::kUnauthorized] + ended[Outcome::kNotFound] +
         ended[Outcome::kLimited];
}

std::uint64_t RecentRequests::troubled() const {
  return failed() + refused() + ended[Outcome::kCancelled] + measures[Measure::kWaitedLong];
}

// A request may begin before the window, or end after it.
std::uint64_t RecentRequests::total() const {
  return std::max({measures[Measure::kArrived], ended.sum(), troubled() + rejected()});
}

RecentRequests& RecentRequests::operator+=(const RecentRequests& other) {
  ended += other.ended;
  measures += other.measures;
  return *this;
}

std::string encode_activity(const Activity& activity) {
  json::array bases;
  for (const BaseActivity& base : activity.bases) {
    json::object& object = bases.emplace_back(json::object{{"name", base.name}}).get_object();
    object["models"] = models_json(base.models);
  }
  json::object object{{"version", kActivityVersion},
                      {"since", unix_seconds(activity.since)},
                      {"unnamed", recent_json(activity.unnamed)}};
  object["unknown"] = models_json(activity.unknown);
  json::array& tenants = make_array(object, "tenants");
  for (const TenantActivity& tenant : activity.tenants) {
    tenants.push_back(json::object{{"name", tenant.name},
                                   {"lastModel", tenant.last_model},
                                   {"recent", recent_json(tenant.recent)}});
  }
  put_past(activity.past, object);
  object["baseModels"] = std::move(bases);
  return encode_json(std::move(object));
}

Result<Activity> parse_activity(std::string_view text) {
  TRY(const json::value value,
      decode_json(text, {.size_bytes_max = kActivityBytesMax}, JsonMemory::kShortLived));
  const json::object* object = value.if_object();
  if (object == nullptr || integer_in(*object, "version") != kActivityVersion)
    return fail(Error::Kind::kBadRequest, "the gateway's report on its models has an unknown form");
  Activity activity{.since = time_in(*object, "since"),
                    .unnamed = read_recent(object_in(*object, "unnamed")),
                    .unknown = read_models(array_in(*object, "unknown"))};
  for (const json::value& item : array_in(*object, "baseModels")) {
    if (!item.is_object()) continue;
    BaseActivity& base = activity.bases.emplace_back();
    base.name = text_in(item.get_object(), "name");
    base.models = read_models(array_in(item.get_object(), "models"));
  }
  for (const json::value& item : array_in(*object, "tenants")) {
    const json::object* tenant = item.if_object();
    if (tenant == nullptr) continue;
    activity.tenants.push_back({std::string(text_in(*tenant, "name")),
                                std::string(text_in(*tenant, "lastModel")),
                                read_recent(object_in(*tenant, "recent"))});
  }
  activity.past = read_past(*object);
  return activity;
}

}  // namespace dynamod::telemetry
