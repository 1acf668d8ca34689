// Answers resolve and revocations itself, and completes the fake worker's list.
#include "sim/scripted_agent.h"

#include <algorithm>
#include <utility>

#include "base/document/json_fields.h"
#include "protocol/placement/capabilities.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::sim {

namespace {

http::Response agent_response(const json::object& body) {
  http::Response response;
  response.body = http::text_body(encode_json(body));
  return response;
}

}  // namespace

Async<http::Response> ScriptedAgent::handle(http::Request request) {
  if (request.method == "GET" && request.path() == worker::kLorasPath)
    co_return co_await list(std::move(request));
  if (request.method != "POST") co_return co_await worker_.handle(std::move(request));
  CO_TRY(std::string text,
         co_await http::read_all(std::move(request.body), worker::kAnswerSizeMax));
  CO_TRY(const json::value body, decode_json(text));
  if (request.path() == placement::kResolvePath)
    co_return co_await resolve(string_at(body, "source.uri"));
  if (request.path() == placement::kRevocationsPath) {
    ++revocation_calls;
    for (std::string& uid : texts_in(body.as_object(), "uids")) {
      demand_copies.erase(uid);
      revoked.insert(std::move(uid));
    }
    co_return agent_response({{"status", "success"}});
  }
  loads[string_at(body, "lora_name")] = body.as_object();
  request.body = http::text_body(std::move(text));
  co_return co_await worker_.handle(std::move(request));
}

Async<http::Response> ScriptedAgent::resolve(std::string uri) {
  ++resolves;
  resolves_at_once_max = std::max(resolves_at_once_max, ++resolving_);
  co_await clock_.sleep_for(script_.resolve_time);
  --resolving_;
  if (!script_.missing_uris.contains(uri))
    co_return agent_response({{"status", "success"}, {"revision", script_.revision}});
  co_return agent_response(
      {{"status", "error"}, {"reason", "SourceNotFound"}, {"message", "no such key"}});
}

Async<http::Response> ScriptedAgent::list(http::Request request) {
  CO_TRY(http::Response response, co_await worker_.handle(std::move(request)));
  CO_TRY(const std::string text,
         co_await http::read_all(std::move(response.body), worker::kAnswerSizeMax));
  CO_TRY(json::value answer, decode_json(text));
  json::object& fields = answer.as_object();
  json::array capabilities{placement::kCanLoadOnDemand, placement::kCanResolve,
                           placement::kCanRevoke};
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
  }
  co_return agent_response(fields);
}

}  // namespace dynamod::sim
