// Every field is always present, and null if it is not known, so that scripts need no defaults.
#include "ui/overview/overview_document.h"

#include <array>
#include <utility>

#include "base/text/timestamp.h"

namespace dynamod::overview {

namespace {

json::value document_of(const view::Quantiles& quantiles) {
  return json::object{{"p50", quantiles.p50}, {"p95", quantiles.p95}, {"p99", quantiles.p99}};
}

json::value document_of(const std::optional<view::Quantiles>& quantiles) {
  return quantiles ? document_of(*quantiles) : json::value();
}

json::object document_of(const view::Rates& rates) {
  return {{"requestsPerSecond", rates.requests_per_second},
          {"errorsPerSecond", rates.errors_per_second},
          {"firstTokenSeconds", document_of(rates.first_token)}};
}

json::value number_or_null(std::optional<double> number) {
  return number ? json::value(*number) : json::value();
}

json::value document_of(const view::TokenRates& tokens) {
  return json::object{{"inputPerSecond", tokens.input},
                      {"cachedPerSecond", tokens.cached},
                      {"outputPerSecond", tokens.output},
                      {"cachedShare", number_or_null(tokens.cached_share())}};
}

json::object document_of(const view::TenantTraffic& tenant) {
  return {{"namespace", tenant.ns},
          {"name", tenant.name},
          {"isModel", tenant.is_model},
          {"requestsPerSecond", tenant.all.requests_per_second},
          {"errorsPerSecond", tenant.all.errors_per_second},
          {"limitedPerSecond", tenant.limited_per_second},
          {"inFlight", tenant.in_flight},
          {"meanFirstTokenSeconds", number_or_null(tenant.mean_first_token)},
          {"tokens", document_of(tenant.tokens)}};
}

// `traffic` is a Traffic or a ModelTraffic.
void add_totals(json::object& document, const auto& traffic) {
  for (const auto& member : document_of(traffic.all)) document.insert(member);
  document["hitRate"] = number_or_null(traffic.hit_rate);
  document["inFlight"] = traffic.in_flight;
  document["tokens"] = traffic.tokens ? document_of(*traffic.tokens) : json::value();
}

json::object document_of(const view::ModelTraffic& model) {
  json::object document{{"namespace", model.ns}, {"modelName", model.model_name}};
  document["baseModel"] = model.base.empty() ? json::value() : json::value(model.base);
  add_totals(document, model);
  document["stable"] = document_of(model.stable);
  document["canary"] = model.canary ? json::value(document_of(*model.canary)) : json::value();
  return document;
}

json::object document_of(const view::Attention& item) {
  return {{"severity", severity_word(item)},
          {"subject", subject_word(item)},
          {"namespace", item.ns},
          {"name", item.name},
          {"summary", item.summary},
          {"message", item.message},
          {"command", item.command}};
}

json::value slot_limit(std::uint64_t slots) {
  return slots == 0 ? json::value() : json::value(slots);
}

json::value time_or_null(std::optional<WallTime> time) {
  return time ? json::value(format_time(*time)) : json::value();
}

json::value document_of(const view::Load& load) {
  return json::object{{"running", load.running},
                      {"waiting", load.waiting},
                      {"meanWaitSeconds", load.wait_seconds},
                      {"kvCacheShare", number_or_null(load.kv_cache)},
                      {"shortage", to_string(load.shortage)}};
}

json::object document_of(const telemetry::VersionTotals& totals) {
  using enum telemetry::Total;
  const auto mean = [&totals](telemetry::Total sum, double unit) {
    if (totals[kAnswers] == 0) return json::value();
    return json::value(static_cast<double>(totals[sum]) * unit /
                       static_cast<double>(totals[kAnswers]));
  };
  return {{"requests", totals[kRequests]},
          {"errors", totals[kErrors]},
          {"answers", totals[kAnswers]},
          {"meanFirstTokenSeconds", mean(kFirstTokenMicroseconds, 1e-6)},
          {"meanOutputTokens", mean(kOutputTokens, 1)},
          {"finishReasons", json::object{{"stop", totals[kStop]},
                                         {"length", totals[kLength]},
                                         {"toolCalls", totals[kToolCalls]},
                                         {"other", totals[kOtherFinish]}}}};
}

json::value document_of(const telemetry::Comparison& comparison) {
  return json::object{{"since", format_time(comparison.since)},
                      {"stable", document_of(comparison.stable)},
                      {"canary", document_of(comparison.canary)}};
}

json::object document_of(const view::Base& base) {
  const std::string_view idle_state = to_string(base.idle_state);
  return {{"namespace", base.ns},
          {"name", base.name},
          {"workers", base.workers},
          {"readyWorkers", base.ready_workers},
          {"adapters", base.adapters},
          {"readyAdapters", base.ready_adapters},
          {"slotsUsed", base.slots_used},
          {"slots", slot_limit(base.slots)},
          {"idleState", idle_state.empty() ? json::value() : json::value(idle_state)},
          {"load", base.load ? document_of(*base.load) : json::value()}};
}

json::object document_of(const view::Worker& worker) {
  return {{"namespace", worker.ns},
          {"name", worker.name},
          {"baseModel", worker.base},
          {"ready", worker.is_ready},
          {"terminating", worker.is_terminating},
          {"problem", worker.problem},
          {"sickness", worker.sickness},
          {"engine", worker.engine},
          {"node", worker.node},
          {"restarts", worker.restarts},
          {"slots", slot_limit(worker.slots.host)},
          {"kept", worker.kept},
          {"onDemand", worker.is_live ? json::value(worker.on_demand) : json::value()}};
}

json::object document_of(const view::Gateway& gateway) {
  return {{"namespace", gateway.ns},
          {"name", gateway.name},
          {"ready", gateway.is_ready},
          {"requiresKeys", gateway.requires_keys},
          {"problem", gateway.problem}};
}

json::object document_of(const view::Stop& stop) {
  return {{"namespace", stop.ns},
          {"pod", stop.pod},
          {"role", stop.role},
          {"runningAnswers", stop.answers ? json::value(*stop.answers) : json::value()},
          {"movingAdapters", stop.moving_copies},
          {"deadline", format_time(stop.deadline)}};
}

json::object document_of(const view::Canary& canary) {
  return {{"source", canary.source},
          {"digest", canary.digest},
          {"weight", canary.weight},
          {"ready", canary.is_ready},
          {"reason", canary.reason},
          {"totals", canary.comparison ? document_of(*canary.comparison) : json::value()}};
}

json::value document_of(const view::Weights& weights) {
  json::array workers;
  for (const view::StartingWorker& worker : weights.workers) {
    workers.emplace_back(json::object{{"name", worker.name},
                                      {"reason", worker.reason},
                                      {"failed", worker.has_failed},
                                      {"message", worker.message},
                                      {"doneBytes", worker.done_bytes},
                                      {"sourceBytes", worker.source_bytes},
                                      {"peerBytes", worker.peer_bytes}});
  }
  json::object document{{"revision", weights.revision},
                        {"digest", weights.digest},
                        {"files", weights.files},
                        {"sizeBytes", weights.size_bytes},
                        {"codeFiles", weights.code_files},
                        {"reason", weights.reason},
                        {"readyWorkers", weights.ready_workers},
                        {"totalWorkers", weights.total_workers}};
  document["workers"] = std::move(workers);
  return document;
}

json::object document_of(const view::Model& model) {
  json::array copies;
  for (const view::Copy& copy : model.copies) {
    copies.emplace_back(json::object{{"worker", copy.worker.view()},
                                     {"state", view::to_string(copy.state)},
                                     {"role", view::to_string(copy.role)},
                                     {"holdsPrevious", copy.holds_previous}});
  }
  json::object document{
      {"namespace", model.ns},
      {"name", model.name},
      {"modelName", model.model_name},
      {"baseModel", model.base},
      {"health", to_string(model.health)},
      {"serves", model.serves},
      {"reason", model.reason},
      {"message", model.message},
      {"placement", model.is_lora ? json::value(model.policy) : json::value()},
      {"source", model.source},
      {"digest", model.digest},
      {"rank", model.rank == 0 ? json::value() : json::value(model.rank)},
      {"lastUsed", time_or_null(model.last_used)},
      {"watchedSince", time_or_null(model.watched_since)},
      {"symptom", model.symptom ? json::value(model.symptom->summary) : json::value()},
      {"canary", model.canary ? json::value(document_of(*model.canary)) : json::value()}};
  document["fromFolder"] = model.is_from_folder;
  document["warnings"] = json::value_from(model.warnings);
  document["copies"] = std::move(copies);
  document["weights"] = model.weights ? document_of(*model.weights) : json::value();
  return document;
}

template <class Item>
json::array documents_of(const std::vector<Item>& items) {
  json::array documents;
  for (const Item& item : items) documents.emplace_back(document_of(item));
  return documents;
}

}  // namespace

json::object status_document(const view::View& view, const std::vector<std::string>& urls) {
  json::array bases = documents_of(view.bases);
  for (std::size_t i = 0; i < bases.size(); ++i) {
    const bool has_url = i < urls.size() && !urls[i].empty();
    bases[i].as_object()["url"] = has_url ? json::value(urls[i]) : json::value();
  }
  json::object document;
  document["attentionTotal"] = view.attention_total;
  document["attention"] = documents_of(view.attention);
  document["seesRequests"] = view.sees_requests;
  document["notices"] = json::value_from(view::all_notices(view));
  document["baseModels"] = std::move(bases);
  document["workers"] = documents_of(view.workers);
  document["gateways"] = documents_of(view.gateways);
  document["stops"] = documents_of(view.stops);
  document["models"] = documents_of(view.models);
  return document;
}

json::object traffic_document(const view::Traffic& traffic, const std::vector<view::Base>& bases) {
  json::object document;
  add_totals(document, traffic);
  document["durationSeconds"] = document_of(traffic.duration);
  document["models"] = documents_of(traffic.models);
  document["baseModels"] = documents_of(bases);
  document["held"] = traffic.held;
  document["activeTenants"] = traffic.active_tenants;
  document["tenants"] = documents_of(traffic.tenants);
  return document;
}

std::string_view severity_word(const view::Attention& item) {
  return item.severity == view::Attention::Severity::kError ? "error" : "warning";
}

std::string_view subject_word(const view::Attention& item) {
  constexpr std::array kSubjectWords = {"operator", "base model", "graph", "gateway",
                                        "worker",   "model",      "tenant"};
  return kSubjectWords.at(std::to_underlying(item.subject));
}

}  // namespace dynamod::overview
