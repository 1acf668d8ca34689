// A gateway in front of a scripted frontend, with one worker and the OnDemand model "a".
#pragma once

#include "gateway/frontend/frontend_answer.h"
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {

class FrontendTest : public GatewayTest {
 protected:
  FrontendTest() : agent_(add_worker()) {
    options_.frontend = parse_url("http://frontend:8000").value();
    net.listen("frontend:8000", frontend_);
    frontend_.usual.headers = {};
    declare("a");
  }

  ScriptedAgent& add_prefill_worker() {
    return add_worker(
        parsed(R"({"metadata":{"labels":{"nvidia.com/dynamo-component-type":"prefill"}}})"));
  }

  void declare_kept(const std::string& name) {
    declare(name, parsed(R"({"spec":{"placement":null},"status":{"readyEndpoints":1}})"));
  }

  static Reply loaded(Duration delay = {}) {
    return {.headers = {{"x-dynamod-load", "fetch"}}, .delay = delay};
  }

  static Reply status(int code) { return {.status = code, .headers = {}}; }

  ScriptedAgent frontend_{loop};
  ScriptedAgent& agent_;
};

}  // namespace dynamod::gateway
