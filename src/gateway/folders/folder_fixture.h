// A gateway with a folder, in virtual time. The test takes the part of the operator.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "gateway/folders/folder_target.h"
#include "gateway/gateway_fixture.h"
#include "kinds/model/following.h"
#include "kinds/model/proposal.h"

namespace dynamod::gateway {

class FolderModelsTest : public GatewayTest {
 protected:
  FolderModelsTest() {
    options_.folders = {kinds::parse_folder("acme/=s3://b/acme/").value()};
    options_.base_models = {"base"};
  }

  void start_with_worker() {
    add_worker();
    start();
  }

  static Reply failed_listing(const char* reason, const char* message = "why") {
    return {.status = 500,
            .pieces = {encode_json(json::object{{"reason", reason}, {"message", message}})}};
  }

  [[nodiscard]] std::ptrdiff_t listings() const {
    return std::ranges::count(agents_[0].seen, placement::kDigestPath,
                              &ScriptedAgent::Seen::target);
  }

  [[nodiscard]] std::string object_of(const std::string& name) {
    return find_adapter(gateway_->shared(), name).value().object();
  }

  [[nodiscard]] bool exists(const std::string& name) {
    return api.find("dynamomodels", "ns", object_of(name)).has_value();
  }

  void write_status(const std::string& name, json::object status) {
    const json::value model = api.find("dynamomodels", "ns", object_of(name)).value();
    status["observedGeneration"] = model.at("metadata").at("generation");
    api.patch("dynamomodels", "ns", object_of(name), json::object{{"status", std::move(status)}});
  }

  static json::object accepted(const std::string& name) {
    return {{"modelName", name}, {"sourceHash", sha256_hex("s3://b/" + name)}, {"revision", "r1"}};
  }

  void accept(const std::string& name) { write_status(name, {{"accepted", accepted(name)}}); }

  void report(const char* name, const char* type, const char* reason, const char* message = "") {
    const json::object condition{{"type", type},
                                 {"status", type == std::string("Ready") ? "False" : "True"},
                                 {"reason", reason},
                                 {"message", message}};
    write_status(name, {{"conditions", json::array{condition}}});
  }

  void handle_request(const std::string& name) {
    const json::value model = api.find("dynamomodels", "ns", object_of(name)).value();
    const json::value& request = model.at("metadata").at("annotations").at("dynamod.dev/reconcile");
    write_status(name, {{"lastHandledReconcileAt", request}});
  }

  ClientCall& begin_and_wait(http::Request request) {
    ClientCall& call = begin(std::move(request));
    propagate();
    return call;
  }

  void serve_first(const std::string& name) {
    ClientCall& call = begin_and_wait(chat(name));
    accept(name);
    ASSERT_EQ(finish(call).status, 200) << call.body;
  }

  static json::object followed_source(const std::string& name) {
    return {{"uri", "s3://b/" + name}, {"interval", "30s"}};
  }

  [[nodiscard]] bool is_parked(const std::string& object) {
    const json::value model = api.find("dynamomodels", "ns", object).value();
    return object_at(model.as_object(), "metadata.annotations").contains(kinds::kParkedAnnotation);
  }

  void report_gone(const std::string& name) {
    write_status(name, {{"gone", json::object{{"since", format_time(loop.wall())}}}});
  }

  [[nodiscard]] std::string annotation(std::string_view key) {
    const json::value model = api.all("dynamomodels").at(0);
    return std::string(text_in(object_at(model.as_object(), "metadata.annotations"), key));
  }

  // Stores an accepted model, as another gateway and the operator would have.
  void put_model(const std::string& name, WallTime used, const std::string& object) {
    const json::object metadata{
        {"name", object},
        {"labels", json::object{{"dynamod.dev/from-folder", "true"}}},
        {"annotations", json::object{{"dynamod.dev/used-at", format_time(used)}}}};
    declare(name, {{"metadata", metadata},
                   {"spec", json::object{{"source", followed_source(name)}}},
                   {"status", json::object{{"accepted", accepted(name)}}}});
  }

  static http::Request with_key(const char* key, const std::string& name) {
    http::Request request = chat(name);
    request.headers.add("x-api-key", key);
    request.peer = key;
    return request;
  }

  [[nodiscard]] BaseDemand& demand() {
    return gateway_->shared().router.find_base("base")->demand();
  }
};

}  // namespace dynamod::gateway
