// Answers resolve and revocations itself, and completes the fake worker's list.
#include "sim/scripted_agent.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/document/json_fields.h"
#include "protocol/lora/listing.h"
#include "protocol/placement/capabilities.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::sim {

namespace {

http::Response agent_response(const json::object& body) {
  http::Response response;
  response.body = http::text_body(encode_json(body));
  return response;
}

constexpr Duration kReplaceTime = std::chrono::milliseconds(500);

http::Response refusal(std::string_view reason) {
  return agent_response({{"status", "error"}, {"reason", reason}, {"message", "it was refused"}});
}

lora::SourceTerms terms_in(const json::value& body) {
  const json::value* terms = find_json(body, "terms");
  return terms == nullptr ? lora::SourceTerms() : lora::parse_source_terms(*terms).value();
}

std::optional<http::Response> check_terms(const AgentScript& script, const json::value& body) {
  const lora::SourceTerms terms = terms_in(body);
  if (!terms.digest.empty() && terms.digest != script.digest) return refusal("DigestMismatch");
  if (!terms.trust.empty() && !script.is_signed) return refusal("SignatureInvalid");
  return std::nullopt;
}

}  // namespace

Async<http::Response> ScriptedAgent::handle(http::Request request) {
  if (request.method == "GET" && request.path() == worker::kLorasPath)
    co_return co_await list(std::move(request));
  if (request.method == "DELETE")
    copies.erase(worker::name_of_unload_target(request.target).value_or(""));
  if (request.method != "POST") co_return co_await worker_.handle(std::move(request));
  if (request.path() == placement::kEnsurePath) co_return agent_response({{"status", "success"}});
  CO_TRY(std::string text,
         co_await http::read_all(std::move(request.body), worker::kAnswerSizeMax));
  CO_TRY(const json::value body, decode_json(text));
  if (request.path() == placement::kResolvePath) co_return co_await resolve(body);
  if (request.path() == placement::kRevocationsPath) {
    const std::vector<std::string> uids = texts_in(body.as_object(), "uids");
    if (!uids.empty()) ++revocation_calls;
    for (const std::string& uid : uids) demand_copies.erase(uid);
    revoked.insert(uids.begin(), uids.end());
    CO_TRY(const auto update, placement::read_retention(body.as_object()));
    if (!update) co_return agent_response({{"status", "success"}});
    for (const placement::NamedDigests& model : update->named) named[model.uid] = model;
    if (update->is_current) fleet_pods = update->pods;
    co_return http::json_response(
        200, placement::encode_retention_answer(std::exchange(next_retention_answer, {})));
  }
  loads[string_at(body, "lora_name")] = body.as_object();
  request.body = http::text_body(std::move(text));
  ++load_calls;
  if (script_.enforces_terms) co_return co_await load_under_terms(body, std::move(request));
  co_return co_await worker_.handle(std::move(request));
}

Async<http::Response> ScriptedAgent::load_under_terms(json::value body, http::Request request) {
  const std::string revision = string_at(body, "revision");
  const lora::SourceTerms terms = terms_in(body);
  const Copy copy{string_at(body, "source.uri"), revision.empty() ? script_.revision : revision,
                  script_.digest, lora::integrity_hash(terms)};
  if (copy.revision != script_.revision && terms.digest != script_.digest)
    co_return refusal("SourceChanged");
  if (auto refused = check_terms(script_, body)) co_return *std::move(refused);
  if (script_.engine_refuses) co_return refusal("LoadFailed");
  const std::string name = string_at(body, "lora_name");
  if (!copies.contains(name) || copies.at(name).uri != copy.uri) {
    copies[name] = copy;
    co_return co_await worker_.handle(std::move(request));
  }
  is_replacing = true;
  co_await clock_.sleep_for(kReplaceTime);
  is_replacing = false;
  copies[name] = copy;
  co_return agent_response({{"status", "success"}, {"lora_name", name}});
}

Async<http::Response> ScriptedAgent::resolve(json::value body) {
  // The calls that keep a second copy name their digest, and ask for the files or only for a cache.
  const bool is_for_copy =
      !terms_in(body).digest.empty() &&
      (true_in(body.as_object(), "wantsDigest") || body.as_object().contains("listingLimitMs"));
  if (!is_for_copy) ++resolves;
  resolves_at_once_max = std::max(resolves_at_once_max, ++resolving_);
  co_await clock_.sleep_for(script_.resolve_time);
  --resolving_;
  if (auto refused = check_terms(script_, body)) co_return *std::move(refused);
  json::object answer{{"status", "success"}, {"revision", script_.revision}};
  const bool tells_digest = script_.enforces_terms && true_in(body.as_object(), "wantsDigest");
  if (tells_digest || !lora::integrity_hash(terms_in(body)).empty())
    answer["digest"] = script_.digest;
  // As in a registry, a version appears whole, so no update waits for its files to settle.
  if (true_in(body.as_object(), "listOnly"))
    lora::put_listing({.age = lora::kListedAgeMax}, answer);
  if (!script_.missing_uris.contains(string_at(body, "source.uri")))
    co_return agent_response(answer);
  co_return agent_response(
      {{"status", "error"}, {"reason", "SourceNotFound"}, {"message", "no such key"}});
}

Async<http::Response> ScriptedAgent::list(http::Request request) {
  CO_TRY(http::Response response, co_await worker_.handle(std::move(request)));
  CO_TRY(const std::string text,
         co_await http::read_all(std::move(response.body), worker::kAnswerSizeMax));
  CO_TRY(json::value answer, decode_json(text));
  json::object& fields = answer.as_object();
  json::array capabilities(placement::kCommonCapabilities.begin(),
                           placement::kCommonCapabilities.end());
  if (script_.holds_versions) capabilities.emplace_back(placement::kCanHoldVersions);
  fields["capabilities"] = std::move(capabilities);
  fields["engine"] = "mock";
  fields["gateway"] = script_.has_gateway;
  fields["hostSlots"] = script_.host_slots;
  for (const std::string& uid : demand_copies)
    make_array(fields, "resident").emplace_back(json::object{{"uid", uid}});
  for (json::value& adapter : make_array(fields, "adapters")) {
    const json::object& load = loads[string_at(adapter, "name")];
    for (const char* field : {"uid", "revision", "moves"}) {
      if (load.contains(field)) adapter.as_object()[field] = load.at(field);
    }
    const auto copy = copies.find(string_at(adapter, "name"));
    if (copy == copies.end()) continue;
    adapter.as_object()["revision"] = copy->second.revision;
    adapter.as_object()["digest"] = copy->second.digest;
    adapter.as_object()["integrity"] = copy->second.integrity;
  }
  co_return agent_response(fields);
}

}  // namespace dynamod::sim
