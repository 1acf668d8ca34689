// Commands, environments and what is added to them.
#include "controllers/graph/render/engine.h"

#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "controllers/graph/multinode/group_fixture.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/container.h"
#include "controllers/graph/render/env.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

json::value parsed(std::string_view text) {
  return *decode_json(text);
}

// With a main container that holds `container`.
kinds::Component component(std::string type, std::string_view container) {
  kinds::Component result;
  result.name = "Worker";
  result.type = std::move(type);
  json::value main = parsed(container);
  main.as_object()["name"] = "main";
  result.pod_template = {{"spec", {{"containers", json::array{std::move(main)}}}}};
  return result;
}

std::vector<std::string> words(const kinds::Component& component, std::string_view list) {
  return texts_in(kinds::main_container(component.pod_template), list);
}

TEST(EngineInCommand, IsFoundHoweverTheCommandIsWritten) {
  const auto engine = [](std::string_view container) {
    return engine_in_command(component("worker", container));
  };
  EXPECT_EQ(engine(R"({"command":["python3","-m","dynamo.vllm"]})"), "vllm");
  EXPECT_EQ(engine(R"({"command":["python3"],"args":["-m","dynamo.sglang","--x"]})"), "sglang");
  EXPECT_EQ(engine(R"({"args":["cd /a && python3 -m dynamo.trtllm --x"]})"), "trtllm");
  EXPECT_EQ(engine(R"({"command":["python3","-m","dynamo.mocker"]})"), "");
  EXPECT_EQ(engine(R"({"command":["echo","dynamo.vllm"]})"), "");
}

TEST(CompleteWorker, RunsItsFrameworkWhenThereAreOnlyOptions) {
  kinds::Component worker = component("worker", R"({"args":["--model","m"]})");
  EXPECT_THAT(complete_worker(worker, "sglang"), SizeIs(1));
  EXPECT_THAT(words(worker, "command"), ElementsAre("python3", "-m", "dynamo.sglang"));
  EXPECT_THAT(complete_worker(worker, "sglang"), IsEmpty());

  kinds::Component text = component("worker", R"({"args":["exec something"]})");
  EXPECT_THAT(complete_worker(text, "vllm"), IsEmpty());
  kinds::Component unknown = component("worker", R"({"args":["--model","m"]})");
  EXPECT_THAT(complete_worker(unknown, ""), IsEmpty());
}

TEST(CompleteWorker, EnablesLoraWhereAdaptersWillBeManaged) {
  kinds::Component worker = component("decode", R"({"command":["python3","-m","dynamo.vllm"]})");
  worker.model_ref = kinds::ModelRef{.name = "m"};
  EXPECT_THAT(complete_worker(worker, ""), SizeIs(1));
  EXPECT_THAT(words(worker, "args"), ElementsAre("--enable-lora"));
  EXPECT_EQ(
      literal_env(array_in(kinds::main_container(worker.pod_template), "env"), "DYN_LORA_ENABLED"),
      "true");
  EXPECT_THAT(complete_worker(worker, ""), IsEmpty());
}

TEST(CompleteWorker, LeavesAloneWhatSpeaksOfLoraItself) {
  kinds::Component worker =
      component("worker", R"({"command":["python3","-m","dynamo.vllm"],"args":["--no-enable-lora"],
                    "env":[{"name":"DYN_LORA_ENABLED","value":"false"}]})");
  worker.model_ref = kinds::ModelRef{.name = "m"};
  EXPECT_THAT(complete_worker(worker, ""), IsEmpty());

  kinds::Component refused = component("worker", R"({"command":["python3","-m","dynamo.vllm"]})");
  refused.model_ref = kinds::ModelRef{.name = "m"};
  refused.pod_template.as_object()["metadata"] =
      parsed(R"({"annotations":{"dynamod.dev/lora":"false"}})");
  EXPECT_THAT(complete_worker(refused, ""), IsEmpty());
}

TEST(CompleteWorker, PutsNoArgumentBehindAShell) {
  kinds::Component worker =
      component("worker", R"({"command":["sh","-c"],"args":["python3 -m dynamo.vllm --model m"]})");
  worker.model_ref = kinds::ModelRef{.name = "m"};
  EXPECT_THAT(complete_worker(worker, ""), SizeIs(2));
  EXPECT_THAT(words(worker, "args"), ElementsAre("python3 -m dynamo.vllm --enable-lora --model m"));
}

// What the agent is told to drive, or why there is none.
std::string driven(std::string_view container, std::string framework) {
  kinds::ComponentDeploymentSpec spec;
  static_cast<kinds::Component&>(spec) = component("worker", container);
  spec.backend_framework = std::move(framework);
  json::object pod_spec;
  const auto added = add_agent(pod_spec, spec, "dynamod:1");
  return added ? string_at(pod_spec, "containers[0].args[1]") : added.error().message;
}

TEST(AgentWithEngineVariable, JoinsItsGroupOnlyIfInjectionCompletesIt) {
  for (const bool injects : {false, true}) {
    const GroupWorker worker{
        .main = "command: [vllm, serve, m, -tp, '2']",
        .gpus = 1,
        .annotations = injects ? "dynamod.dev/agent: inject" : "",
        .pod = "initContainers: [{name: lora, restartPolicy: Always, args: [agent], "
               "env: [{name: DYNAMOD_ENGINE, value: vllm}]}]"};
    const json::object leader = worker.templates().value().leader;
    EXPECT_THAT(array_at(leader, "spec.containers"), SizeIs(1));
    EXPECT_EQ(encode_json(leader).contains("DYNAMOD_GROUP_SIZE"), injects);
  }
}

TEST(AddAgent, DrivesTheEngineThatTheContainerRuns) {
  EXPECT_EQ(driven(R"({"command":["vllm","serve","m"]})", ""), "--engine=vllm");
  EXPECT_EQ(
      driven(R"({"command":["sh","-c"],"args":["exec python3 -m sglang.launch_server"]})", ""),
      "--engine=sglang");
  EXPECT_EQ(driven(R"({"image":"lmsysorg/sglang:v1","args":["--x"]})", "vllm"), "--engine=sglang");
  EXPECT_EQ(driven(R"({"image":"example.test/ours:1"})", "vllm"), "--engine=vllm");
  EXPECT_THAT(driven(R"({"image":"example.test/ours:1"})", "trtllm"),
              HasSubstr("set backendFramework to vllm or sglang"));
  EXPECT_THAT(driven(R"({"command":["python3","-m","dynamo.vllm"]})", "vllm"),
              HasSubstr("Dynamo's own worker"));
}

TEST(EnginePort, IsWhereTheEngineListens) {
  const auto port_of = [](std::string_view container, std::string_view annotations) {
    kinds::ComponentDeploymentSpec spec;
    static_cast<kinds::Component&>(spec) = component("worker", container);
    spec.pod_template.as_object()["metadata"] = json::object{{"annotations", parsed(annotations)}};
    return engine_port(spec);
  };
  const char* inject = R"({"dynamod.dev/agent":"inject"})";
  EXPECT_EQ(port_of(R"({"image":"vllm/vllm-openai:v1"})", inject), 8000);
  EXPECT_EQ(port_of(R"({"image":"lmsysorg/sglang:v1"})", inject), 30000);
  EXPECT_EQ(port_of(R"({"command":["vllm","serve","m","--port=8001"]})", inject), 8001);
  EXPECT_EQ(port_of(R"({"image":"vllm/vllm-openai:v1"})", "{}"), std::nullopt);
}

TEST(CompleteEngine, AddsOnceAndOnlyWhatTheEngineDoesNotSayItself) {
  const auto args_of = [](std::string_view container, std::size_t events = 1) {
    kinds::Component worker = component("worker", container);
    worker.pod_template.as_object()["metadata"] =
        parsed(R"({"annotations":{"dynamod.dev/agent":"inject"}})");
    EXPECT_THAT(complete_worker(worker, "vllm"), SizeIs(events));
    EXPECT_THAT(complete_worker(worker, "vllm"), IsEmpty());
    return words(worker, "args");
  };
  EXPECT_THAT(args_of(R"({"args":["m"]})"),
              ElementsAre("m", "--enable-lora", "--max-lora-rank", "16"));
  EXPECT_THAT(args_of(R"({"args":["--max-lora-rank=8"]})"),
              ElementsAre("--max-lora-rank=8", "--enable-lora"));
  EXPECT_THAT(args_of(R"({"args":["--no-enable-lora"]})"), ElementsAre("--no-enable-lora"));
  EXPECT_THAT(args_of(R"({"command":["sh","-c"],"args":["vllm serve m"]})", 2),
              ElementsAre("vllm serve m --enable-lora"));
}

std::string names_of(const json::array& env) {
  std::string names;
  for (const json::value& variable : env) names += string_at(variable, "name") + " ";
  return names;
}

TEST(OverlayEnv, KeepsTheOrderThatReferencesNeed) {
  const json::value below = parsed(R"j([{"name":"A","value":"1"},{"name":"B","value":"$(A)"}])j");
  const json::value above = parsed(R"([{"name":"C","value":"x"},{"name":"A","value":"2"}])");
  const json::array merged = overlay_env(below.as_array(), above.as_array());
  EXPECT_EQ(names_of(merged), "A B C ");
  EXPECT_EQ(literal_env(merged, "A"), "2");

  const json::value referring =
      parsed(R"j([{"name":"C","value":"x"},{"name":"A","value":"$(C)"}])j");
  EXPECT_EQ(names_of(overlay_env(below.as_array(), referring.as_array())), "B C A ");
}

json::object completed(std::string_view type, std::string_view container) {
  const Place place{.ns = "ns", .object = "g-w", .graph = "g", .component = "w"};
  const InfrastructureEnv infrastructure;
  return complete_container(parsed(container).as_object(),
                            {.type = type, .place = place, .infrastructure = infrastructure});
}

TEST(CompleteContainer, KeepsThePortsThatProbesNeed) {
  const json::object own = completed("worker", R"({"ports":[{"name":"a","containerPort":1}]})");
  EXPECT_EQ(string_at(own, "ports[0].name"), "system");
  EXPECT_EQ(string_at(own, "ports[2].name"), "a");

  const json::object renamed =
      completed("worker", R"({"ports":[{"name":"a","containerPort":9090}]})");
  EXPECT_EQ(find_json(renamed, "livenessProbe.httpGet.port")->as_int64(), 9090);
}

TEST(CompleteContainer, FollowsTheServerWhenItMoves) {
  const json::object moved =
      completed("worker", R"({"env":[{"name":"DYN_SYSTEM_PORT","value":"8081"}]})");
  EXPECT_EQ(find_json(moved, "ports[0].containerPort")->as_int64(), 8081);
  EXPECT_EQ(string_at(moved, "livenessProbe.httpGet.port"), "system");
}

TEST(CompleteContainer, ReplacesAProbeWhole) {
  const json::object own =
      completed("worker", R"({"livenessProbe":{"exec":{"command":["true"]}}})");
  EXPECT_EQ(find_json(own, "livenessProbe.httpGet"), nullptr);
}

TEST(CompleteContainer, StartsAFrontendUnlessItHasAnotherProgram) {
  EXPECT_EQ(string_at(completed("frontend", "{}"), "args[1]"), "dynamo.frontend");
  EXPECT_EQ(string_at(completed("frontend", R"({"command":["python3"]})"), "args[1]"),
            "dynamo.frontend");
  EXPECT_EQ(find_json(completed("frontend", R"({"command":["/my/server"]})"), "args"), nullptr);
}

}  // namespace
}  // namespace dynamod::controllers::graph
