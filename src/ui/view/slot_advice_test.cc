// The slots that are advised for Llama 8B, from scripted pods and their agents' reports.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/document/yaml.h"
#include "http/message.h"
#include "kinds/names.h"
#include "protocol/lora/base_model.h"
#include "protocol/telemetry/agent_reports.h"
#include "protocol/telemetry/slot_facts.h"
#include "ui/view/cluster_fixture.h"
#include "ui/view/observer.h"
#include "ui/view/view.h"

namespace dynamod::view {
namespace {

constexpr telemetry::SlotFacts kOnH100{.batch_slot_bytes = 92'000'000,
                                       .host_slot_bytes = 84'000'000,
                                       .token_bytes = 131'072,
                                       .cache_tokens = 420'000,
                                       .model_context_tokens = 131'072,
                                       .node_ram_bytes = 500'000'000'000};

struct SlotPod {
  std::string_view flags = "--max-loras=8, --max-cpu-loras=32";
  std::optional<telemetry::SlotFacts> facts = kOnH100;
  std::uint32_t waiting = 3;
  std::string_view limits = "";
  std::string_view owner = "kind: ReplicaSet, name: llm-5d8f";
};

telemetry::SlotFacts with_cache(std::uint64_t tokens) {
  telemetry::SlotFacts facts = kOnH100;
  facts.cache_tokens = tokens;
  return facts;
}

telemetry::SlotFacts with_context(std::uint64_t cache_tokens, std::uint64_t context_tokens) {
  telemetry::SlotFacts facts = with_cache(cache_tokens);
  facts.engine_context_tokens = context_tokens;
  return facts;
}

class SlotAdvice : public ObservedCluster {
 protected:
  SlotAdvice() {
    for (int number = 0; number < 10; ++number) put_model(fmt::format("a{}", number));
  }

  void put(const std::string& name, const SlotPod& pod) {
    const std::string yaml = fmt::format(
        R"(
apiVersion: v1
kind: Pod
metadata:
  namespace: ns
  name: {}
  labels: {{"{}": "{}", pod-template-hash: 5d8f}}
  ownerReferences: [{{apiVersion: apps/v1, uid: u, controller: true, {}}}]
spec:
  containers: [{{name: main, args: [base, --enable-lora, {}], resources: {{limits: {{{}}}}}}}]
status: {{phase: Running, conditions: [{{type: Ready, status: "True"}}]}}
)",
        name, kinds::kBaseModelHashLabel, lora::base_model_hash("base"), pod.owner, pod.flags,
        pod.limits);
    api.put(decode_yaml_stream(yaml).value().front().as_object());
    pods.answers[name + "/v1/loras"] = [pod](http::Request& /*request*/) {
      http::Response response = http::text_response(200, R"({"loras":{}})");
      response.headers.set(
          telemetry::kEngineReportHeader,
          telemetry::encode_engine_report({.without_batch_slot = pod.waiting, .slots = pod.facts}));
      return response;
    };
  }

  // That of a new viewer.
  Attention advice(const CommandStyle& style = {}) {
    Observer viewer(services, {.ns = "ns", .commands = style});
    viewer.start();
    const auto view = loop.await(viewer.complete_view());
    loop.await(viewer.stop());
    for (const Attention& item : view->attention) {
      if (item.reason == kSlotsShort) return item;
    }
    return {};
  }
};

TEST_F(SlotAdvice, HasTheCostAndTheCommand) {
  put("w0", {});
  const Attention item = advice();
  EXPECT_EQ(item.summary, "Requests wait for a batch slot. Each worker has 8, and 32 would fit.");
  EXPECT_EQ(item.message,
            "The command restarts the workers. The slots take 2.2 GB on each device, at "
            "most 5 % of the KV cache. 128 host slots take up to 10.8 GB of RAM.");
  EXPECT_EQ(item.command,
            "kubectl dynamo slots deployment/llm --batch-slots 32 --host-slots 128 -n ns");
  EXPECT_EQ(advice({.is_serve = true}).command, "");
}

TEST_F(SlotAdvice, NamesOnlySlotsThatAreMissedAndFit) {
  telemetry::SlotFacts sglang = kOnH100;
  sglang.is_sglang = true;

  const struct {
    std::string_view rule;
    SlotPod pod;
    std::string_view expected;
  } rows[] = {
      {"no request waits", {.waiting = 0}, ""},
      {"an older agent", {.facts = {}}, ""},
      {"one slot", {.flags = "--dtype=auto", .waiting = 0}, "deployment/llm --batch-slots 32 -n"},
      {"a slot for each adapter", {.flags = "--max-loras=10"}, ""},
      {"a limit of RAM", {.limits = "memory: 24G"}, "--batch-slots 32 --host-slots 59 -n"},
      {"no RAM for a second adapter", {.flags = "--dtype=auto", .limits = "memory: 4G"}, ""},
      {"the context needs the cache", {.facts = with_cache(132'000)}, ""},
      {"a short context",
       {.flags = "--max-loras=8, --max-model-len=8192", .facts = with_cache(132'000)},
       "--batch-slots 19 -n"},
      {"`up` has shortened the context",
       {.flags = "--dtype=auto", .facts = with_context(40'000, 40'000)},
       "--batch-slots 8 -n"},
      {"only the default slots shorten it", {.facts = with_context(40'000, 40'000)}, ""},
      {"the user lets the engine shorten it",
       {.flags = "--max-model-len=auto", .facts = with_cache(131'100)},
       "--batch-slots 8 -n"},
      {"the user has fixed it",
       {.flags = "--max-model-len=40000", .facts = with_context(40'000, 40'000)},
       "kubectl edit deployment/llm -n ns"},
      {"the engine derives a shorter one",
       {.flags = "--dtype=auto", .facts = with_context(40'000, 39'500)},
       "kubectl edit"},
      {"a quantized cache",
       {.flags = "--max-loras=8, --kv-cache-dtype=fp8"},
       "--batch-slots 30 -n"},
      {"a cache of a fixed size", {.flags = "--kv-cache-memory-bytes=50G"}, ""},
      {"flags in a file", {.flags = "--max-loras=8, --config=a.yaml"}, ""},
      {"overlapped loading",
       {.flags = "--max-loaded-loras=16, --enable-lora-overlap-loading", .facts = sglang},
       "--batch-slots 32 --host-slots 64 -n"},
      {"a StatefulSet", {.owner = "kind: StatefulSet, name: llm"}, "statefulset/llm --batch"},
      {"another controller", {.owner = "kind: ReplicaSet, name: llm-other"}, ""},
      {"a name that a shell would run", {.owner = "kind: StatefulSet, name: 'a;b'"}, ""},
  };

  for (const auto& row : rows) {
    put("w0", row.pod);
    const std::string command = advice().command;
    EXPECT_EQ(command.empty(), row.expected.empty()) << row.rule << ": " << command;
    EXPECT_THAT(command, ::testing::HasSubstr(row.expected)) << row.rule;
  }
}

TEST_F(SlotAdvice, SaysWhatMoreSlotsMeanForTheContext) {
  put("w0", {.flags = "--max-model-len=auto", .facts = with_context(40'000, 40'000)});
  EXPECT_THAT(advice().message, ::testing::HasSubstr("may shrink to about 34595 tokens"));
  put("w0", {.flags = "--max-model-len=40000", .facts = with_context(40'000, 40'000)});
  EXPECT_THAT(advice().message, ::testing::HasSubstr("--max-model-len=33792, 8 batch slots"));
  put("w0", {.flags = "--max-model-len=auto"});
  EXPECT_THAT(advice().message, ::testing::Not(::testing::HasSubstr("context")));
}

TEST_F(SlotAdvice, FitsEveryPodOfTheWorkloadAndWaitsForARollout) {
  put("w0", {});
  put("w1", {.facts = with_cache(150'000), .waiting = 0});
  EXPECT_THAT(advice().command, ::testing::HasSubstr("--batch-slots 22 --host-slots 88 "));
  put("w1", {.flags = "--max-loras=32, --max-cpu-loras=128"});
  EXPECT_EQ(advice().command, "");
}

TEST_F(SlotAdvice, StaysForAMinuteAfterABurst) {
  const auto subscription = observer.subscribe();
  const auto has_advice_after = [&](std::chrono::seconds time) {
    loop.run_for(time);
    return std::ranges::count(observer.view()->attention, kSlotsShort, &Attention::reason) == 1;
  };
  put("w0", {});
  EXPECT_TRUE(has_advice_after(std::chrono::seconds(5)));
  put("w0", {.waiting = 0});
  EXPECT_TRUE(has_advice_after(std::chrono::seconds(30)));
  EXPECT_FALSE(has_advice_after(std::chrono::seconds(40)));
}

}  // namespace
}  // namespace dynamod::view
