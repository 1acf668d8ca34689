// Optional members are left out when they are empty.
#include "ui/dashboard/api_json.h"

#include <array>
#include <cmath>
#include <utility>

#include "base/document/json_fields.h"
#include "base/text/utf8.h"
#include "ui/view/past_traffic.h"

namespace dynamod::dashboard {

namespace {

// Further digits would only lengthen the stream.
double rounded(double number) {
  constexpr double kScale = 1e5;
  return std::round(number * kScale) / kScale;
}

void put_quantiles(json::object& object, std::string_view name,
                   const std::optional<view::Quantiles>& quantiles) {
  if (!quantiles) return;
  object[name] = json::object{{"p50", rounded(quantiles->p50)},
                              {"p95", rounded(quantiles->p95)},
                              {"p99", rounded(quantiles->p99)}};
}

json::object rates_json(const view::Rates& rates) {
  json::object object{{"requests", rounded(rates.requests_per_second)},
                      {"errors", rounded(rates.errors_per_second)}};
  put_quantiles(object, "firstToken", rates.first_token);
  return object;
}

json::object tokens_json(const view::TokenRates& tokens) {
  json::object object{{"input", rounded(tokens.input)}, {"output", rounded(tokens.output)}};
  if (const auto share = tokens.cached_share()) object["cachedShare"] = rounded(*share);
  return object;
}

json::object tenant_json(const view::TenantTraffic& tenant) {
  json::object object{{"namespace", tenant.ns},
                      {"name", replace_invalid_utf8(tenant.name)},
                      {"isModel", tenant.is_model},
                      {"all", rates_json(tenant.all)},
                      {"limited", rounded(tenant.limited_per_second)},
                      {"inFlight", tenant.in_flight},
                      {"tokens", tokens_json(tenant.tokens)}};
  put_text(object, "base", tenant.base);
  if (tenant.mean_first_token) object["meanFirstToken"] = rounded(*tenant.mean_first_token);
  return object;
}

json::object model_traffic_json(const view::ModelTraffic& model) {
  json::object object{{"namespace", model.ns},
                      {"modelName", replace_invalid_utf8(model.model_name)},
                      {"all", rates_json(model.all)},
                      {"inFlight", model.in_flight},
                      {"stable", rates_json(model.stable)}};
  put_text(object, "base", model.base);
  if (model.hit_rate) object["hitRate"] = rounded(*model.hit_rate);
  if (model.canary) object["canary"] = rates_json(*model.canary);
  if (model.tokens) object["tokens"] = tokens_json(*model.tokens);
  return object;
}

json::object load_json(const view::Load& load) {
  json::object object{{"running", load.running},
                      {"waiting", load.waiting},
                      {"wait", rounded(load.wait_seconds)},
                      {"shortage", to_string(load.shortage)},
                      {"advice", shortage_text(load)}};
  if (load.kv_cache) object["kvCache"] = rounded(*load.kv_cache);
  return object;
}

void put_time(json::object& object, std::string_view name, std::optional<WallTime> time) {
  if (time) object[name] = time_json(*time);
}

json::object canary_json(const view::Canary& canary) {
  json::object object{{"source", canary.source},
                      {"wantedWeight", canary.wanted_weight},
                      {"weight", canary.weight},
                      {"ready", canary.is_ready}};
  put_text(object, "digest", canary.digest);
  put_text(object, "reason", canary.reason);
  if (const auto& totals = canary.comparison) {
    object["totals"] = json::object{{"since", time_json(totals->since)},
                                    {"stable", totals->stable.to_json()},
                                    {"canary", totals->canary.to_json()}};
  }
  return object;
}

json::object weights_json(const view::Weights& weights) {
  json::array workers;
  for (const view::StartingWorker& worker : weights.workers) {
    json::object object{{"name", worker.name},
                        {"reason", worker.reason},
                        {"failed", worker.has_failed},
                        {"doneBytes", worker.done_bytes},
                        {"sourceBytes", worker.source_bytes},
                        {"peerBytes", worker.peer_bytes}};
    put_text(object, "message", worker.message);
    workers.push_back(std::move(object));
  }
  json::object object{{"files", weights.files},
                      {"sizeBytes", weights.size_bytes},
                      {"codeFiles", weights.code_files},
                      {"readyWorkers", weights.ready_workers},
                      {"totalWorkers", weights.total_workers}};
  object["workers"] = std::move(workers);
  put_text(object, "revision", weights.revision);
  put_text(object, "digest", weights.digest);
  return object;
}

}  // namespace

std::int64_t time_json(WallTime time) {
  return time.time_since_epoch() / std::chrono::milliseconds(1);
}

void put_text(json::object& object, std::string_view name, std::string_view text) {
  if (!text.empty()) object[name] = replace_invalid_utf8(text);
}

json::object api_json(const view::Connection& connection) {
  constexpr std::array kStates = {"Loading", "Connected", "Disconnected", "Forbidden",
                                  "NotInstalled"};
  json::object object{{"state", kStates.at(std::to_underlying(connection.state))},
                      {"message", connection.message}};
  if (connection.data_from) object["dataFrom"] = time_json(*connection.data_from);
  return object;
}

json::object api_json(const view::Base& base) {
  json::object object{{"namespace", base.ns},
                      {"name", base.name},
                      {"workers", base.workers},
                      {"readyWorkers", base.ready_workers},
                      {"adapters", base.adapters},
                      {"readyAdapters", base.ready_adapters},
                      {"slotsUsed", base.slots_used},
                      {"slots", base.slots},
                      {"unusedAdapters", base.unused_adapters}};
  put_time(object, "watchedSince", base.watched_since);
  put_text(object, "idleState", to_string(base.idle_state));
  if (base.load) object["load"] = load_json(*base.load);
  return object;
}

json::object api_json(const view::Gateway& gateway) {
  json::object object{
      {"namespace", gateway.ns}, {"name", gateway.name}, {"ready", gateway.is_ready}};
  put_text(object, "problem", gateway.problem);
  return object;
}

json::object api_json(const view::Attention& item) {
  constexpr std::array kSubjects = {"Operator", "Base",  "Graph", "Gateway",
                                    "Worker",   "Model", "Tenant"};
  json::object object{
      {"severity", item.severity == view::Attention::Severity::kError ? "Error" : "Warning"},
      {"subject", kSubjects.at(std::to_underlying(item.subject))},
      {"namespace", item.ns},
      {"name", item.name},
      {"summary", item.summary}};
  put_text(object, "message", item.message);
  put_text(object, "command", item.command);
  return object;
}

json::object api_json(const view::Traffic& traffic) {
  json::array models;
  for (const view::ModelTraffic& model : traffic.models)
    models.push_back(model_traffic_json(model));
  json::array tenants;
  for (const view::TenantTraffic& tenant : traffic.tenants) tenants.push_back(tenant_json(tenant));
  json::object object{{"all", rates_json(traffic.all)}, {"inFlight", traffic.in_flight},
                      {"held", traffic.held},           {"models", std::move(models)},
                      {"tenants", std::move(tenants)},  {"activeTenants", traffic.active_tenants}};
  if (traffic.tokens) object["tokens"] = tokens_json(*traffic.tokens);
  if (traffic.hit_rate) object["hitRate"] = rounded(*traffic.hit_rate);
  put_quantiles(object, "duration", traffic.duration);
  return object;
}

json::object api_json(const view::TrafficPoint& point) {
  json::object object{{"time", time_json(point.time)}, {"stable", rates_json(point.stable)}};
  if (point.canary) object["canary"] = rates_json(*point.canary);
  return object;
}

json::array past_traffic_json(const view::View& view) {
  json::array samples;
  const std::vector<view::Rates>& past = view.past_traffic;
  for (std::size_t i = 0; i < past.size(); ++i) {
    const WallTime time = view::time_of_period(i, past.size(), view.time);
    samples.push_back(json::object{{"time", time_json(time)}, {"all", rates_json(past[i])}});
  }
  return samples;
}

json::object api_json(const view::Worker& worker) {
  json::object object{{"namespace", worker.ns},
                      {"name", worker.name},
                      {"base", worker.base},
                      {"ready", worker.is_ready},
                      {"terminating", worker.is_terminating},
                      {"live", worker.is_live},
                      {"restarts", worker.restarts},
                      {"hostSlots", worker.slots.host},
                      {"batchSlots", worker.slots.batch},
                      {"kept", worker.kept},
                      {"onDemand", worker.on_demand}};
  put_text(object, "node", worker.node);
  put_text(object, "engine", worker.engine);
  put_text(object, "problem", worker.problem);
  put_text(object, "sickness", worker.sickness);
  return object;
}

json::object api_json(const view::Copy& copy) {
  json::object object{{"state", to_string(copy.state)}, {"role", to_string(copy.role)}};
  if (copy.bytes_done != 0) object["bytesDone"] = copy.bytes_done;
  if (copy.bytes_total != 0) object["bytesTotal"] = copy.bytes_total;
  if (copy.bytes_per_second != 0) object["bytesPerSecond"] = copy.bytes_per_second;
  put_text(object, "reason", copy.reason);
  return object;
}

json::object api_json(const view::Model& model) {
  json::object object{{"namespace", model.ns},
                      {"name", model.name},
                      {"resourceVersion", model.resource_version},
                      {"modelName", model.model_name},
                      {"base", model.base},
                      {"lora", model.is_lora},
                      {"policy", model.policy},
                      {"health", to_string(model.health)},
                      {"reason", model.reason},
                      {"summary", model.summary},
                      {"readyEndpoints", model.ready_endpoints},
                      {"totalEndpoints", model.total_endpoints}};
  if (model.canary) object["canary"] = canary_json(*model.canary);
  if (model.weights) object["weights"] = weights_json(*model.weights);
  put_text(object, "source", model.source);
  if (model.rank > 0) object["rank"] = model.rank;
  for (const std::string& warning : model.warnings)
    make_array(object, "warnings").emplace_back(replace_invalid_utf8(warning));
  if (model.requests > 0) object["requests"] = model.requests;
  put_time(object, "lastUsed", model.last_used);
  put_time(object, "watchedSince", model.watched_since);
  return object;
}

}  // namespace dynamod::dashboard
