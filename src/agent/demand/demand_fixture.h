// An agent with slots, and the requests of a gateway.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/agent_fixture.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"

namespace dynamod::agent {

class DemandTest : public AgentTest {
 protected:
  // Dropping it ends the request.
  using Pending = std::shared_ptr<std::optional<LeaseResult>>;

  DemandTest() { configure(Naming::kVersioned, 2); }

  ~DemandTest() override { loop.await(callers.stop()); }

  void configure(Naming naming, std::uint32_t host_slots) {
    stop();
    options = {.base_model = "tiny", .slots = {host_slots, 1}, .naming = naming};
    start();
  }

  void configure_dynamo(std::uint32_t host_slots, Naming naming = Naming::kUnchanged) {
    engine.engine_kind = "dynamo";
    engine.says_folders = false;
    configure(naming, host_slots);
  }

  // The model `name`, with the UID "uid-NAME", from a directory with weights of its own.
  CarriedRequest model(const std::string& name, std::string directory = "") {
    if (directory.empty()) directory = name;
    if (!revisions.contains(directory)) {
      write_adapter(folder.path() + "/" + directory,
                    {.content = static_cast<char>(3 + revisions.size() % 100)});
      revisions[directory] = loop.await(store->resolve(uri(directory)))->revision;
    }
    return {
        name, {"uid-" + name, sha256_hex(uri(directory)), revisions[directory]}, uri(directory)};
  }

  static CarriedRequest without_uri(CarriedRequest request) {
    request.uri.clear();
    return request;
  }

  static std::string load_body(const CarriedRequest& request) {
    return worker::encode_load_request({.name = request.model,
                                        .uri = request.uri,
                                        .uid = request.version.uid,
                                        .revision = request.version.revision,
                                        .moves = true,
                                        .known_digest = request.known_digest});
  }

  std::string keep(const CarriedRequest& request, const std::string& prefer = "") {
    return call("POST", "/v1/loras", load_body(request), prefer).second;
  }

  LeaseResult acquire(const CarriedRequest& request) {
    return loop.await(whole->leases().acquire(request));
  }

  // "hit", "disk", "fetch", or the word of the refusal.
  static std::string word_of(const LeaseResult& result) {
    return std::string(result ? to_string(result->load()) : result.error().word());
  }

  static std::string word_of(const Pending& pending) {
    return *pending ? word_of(**pending) : "waiting";
  }

  std::string ask(const CarriedRequest& request) { return word_of(acquire(request)); }

  Pending begin(const CarriedRequest& request) {
    auto pending = std::make_shared<std::optional<LeaseResult>>();
    callers.spawn("request", acquire_into(&whole->leases(), request, pending));
    loop.settle();
    return pending;
  }

  std::shared_ptr<std::optional<http::Response>> begin_call(http::Request request) {
    auto response = std::make_shared<std::optional<http::Response>>();
    callers.spawn("call", handle_into(&whole->handler(), std::move(request), response));
    loop.settle();
    return response;
  }

  // Without their digests, sorted.
  [[nodiscard]] std::vector<std::string> in_engine() const {
    std::vector<std::string> names;
    for (const auto& [name, path] : engine.held) names.push_back(name.substr(0, name.find('@')));
    return names;
  }

  // The holdings, without the digests of their content.
  std::vector<placement::Copy> reported() {
    std::vector<placement::Copy> copies = adapters->slots().table().copies().snapshot();
    for (placement::Copy& copy : copies) copy.content.clear();
    return copies;
  }

  // The same for loads that have named no digest, and so have bound their copies to their
  // content's.
  std::vector<placement::Copy> reported_as_requested() {
    std::vector<placement::Copy> copies = reported();
    for (placement::Copy& copy : copies) copy.version.digest.clear();
    return copies;
  }

  json::object listing() { return decode_json(list())->as_object(); }

  std::map<std::string, std::string> revisions;  // by directory
  TaskGroup callers{loop.executor()};

 private:
  static Async<> acquire_into(LeaseSource* leases, CarriedRequest request, Pending pending) {
    LeaseResult result = co_await leases->acquire(std::move(request));
    pending->emplace(std::move(result));
    co_return Result<>();
  }

  static Async<> handle_into(http::Handler* handler, http::Request request,
                             std::shared_ptr<std::optional<http::Response>> response) {
    CO_TRY(*response, co_await handler->handle(std::move(request)));
    co_return Result<>();
  }
};

}  // namespace dynamod::agent
