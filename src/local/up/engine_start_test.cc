// The settings, warnings and refusals for each kind of machine and command.
#include "local/up/engine_start.h"

#include <cstdint>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/verify/adapter_config.h"
#include "base/result.h"
#include "local/runtimes/catalog.h"
#include "local/up/engine_command.h"
#include "local/up/engine_facts.h"
#include "local/up/gpus.h"
#include "local/up/worker_starts.h"
#include "protocol/engines/engine_options.h"

namespace dynamod::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20U;
constexpr EngineModel kLlama{.weight_bytes = 16'060'000'000, .is_size_certain = true};

Gpu card(int capability, std::uint64_t total, std::uint64_t used = 0) {
  return {"", "GPU", total * kMiB, capability, (total - used) * kMiB};
}

Gpu l4(std::uint64_t used = 0) {
  return card(89, 23034, used);
}

EngineMachine with_gpus(std::vector<Gpu> gpus, CudaCompiler nvcc = {.version = 1300}) {
  for (std::size_t i = 0; i < gpus.size(); ++i) gpus[i].id = std::to_string(i);
  return {.device = local::Device::kCuda, .gpus = std::move(gpus), .nvcc = std::move(nvcc)};
}

std::vector<std::string> split_words(const std::string& text) {
  std::vector<std::string> words;
  std::istringstream stream(text);
  for (std::string word; stream >> word;) words.push_back(word);
  return words;
}

EngineCommand command_of(const std::vector<std::string>& words, EngineVariables variables = {}) {
  return read_engine_command(words, std::move(variables),
                             [](const std::string& path) -> Result<std::string> {
                               if (path == "share.yaml")
                                 return "gpu_memory_utilization: 0.5\nmax-model-len: 9";
                               if (path == "ranks.yaml")
                                 return "tensor-parallel-size: 2\nenforce-eager: true";
                               return fail(Error::Kind::kNotFound, path);
                             });
}

// The settings in the order of their notes, "warning" for each warning, or "refused".
std::string summary(const Result<EngineStart>& start) {
  if (!start) return "refused";
  std::vector<std::string> parts;
  for (const EngineNote& note : start->notes) {
    EXPECT_FALSE(note.line.contains('\n'));
    const char* const kind = note.line.starts_with("warning") ? "warning" : "remark";
    if (note.setting != "--max-model-len=auto")
      parts.push_back(note.setting.empty() ? kind : note.setting);
  }
  return fmt::format("{}", fmt::join(parts, " "));
}

struct StartCase {
  EngineMachine machine;
  const char* flags;
  const char* expected;
  EngineVariables variables = {};
  EngineModel model = {};
};

Result<EngineStart> plan_of(const StartCase& c) {
  const std::vector<std::string> words = split_words(fmt::format("vllm serve m {}", c.flags));
  return plan_engine_start(c.machine, command_of(words, c.variables), c.model);
}

void expect_cases(const std::vector<StartCase>& cases) {
  for (std::size_t row = 0; row < cases.size(); ++row)
    EXPECT_EQ(summary(plan_of(cases[row])), cases[row].expected) << "row " << row;
}

TEST(PlanEngineStart, LimitsTheShareOfAVllmThatWouldTakeAllMemory) {
  const auto newest = [](const Gpu& gpu) {
    EngineMachine machine = with_gpus({gpu});
    machine.runtime = local::kServeRuntime;
    return machine;
  };
  expect_cases({
      {newest(l4()), "", "--gpu-memory-utilization=0.92"},
      {newest(l4(3034)), "", "--gpu-memory-utilization=0.83"},
      {newest(l4()), "--gpu-memory-utilization=1", ""},
      {newest(l4()), "--no-enable-extensible-kv-cache", ""},
      {newest(l4(9000)), "--gpu-memory-utilization=0.9", "warning"},
      {newest(l4(9000)), "--gpu-memory-utilization=0.9 --no-enable-extensible-kv-cache", "refused"},
      {newest(l4(9000)), "--gpu-memory-utilization=0.9", "refused", {}, kLlama},
  });
  EXPECT_EQ(plan_of({newest(l4(3034)), "--gpu-memory-utilization=1", ""}).value().gpu_share, 0.83);
}

TEST(PlanEngineStart, AsksForNoMoreMemoryThanIsFree) {
  EngineMachine spark = with_gpus({{.capability = 121}});
  spark.ram_bytes = 122'000 * kMiB;
  spark.available_ram_bytes = 100'000 * kMiB;
  expect_cases({
      {with_gpus({l4()}), "", ""},
      {with_gpus({l4(500)}), "", ""},
      {with_gpus({card(89, 12282, 1300)}), "", "--gpu-memory-utilization=0.83"},
      {with_gpus({l4(), l4(8000)}), "-tp 2", "--gpu-memory-utilization=0.59"},
      {with_gpus({l4(), l4(8000)}), "-dp 2", "--gpu-memory-utilization=0.59"},
      {with_gpus({l4(), l4(8000)}), "--config ranks.yaml", "--gpu-memory-utilization=0.59"},
      {with_gpus({l4(), l4(8000)}), "-tp 2 --nnodes 2", ""},
      {with_gpus({l4(), l4(8000)}), "--device-ids 1", "--gpu-memory-utilization=0.61"},
      {spark, "", "--gpu-memory-utilization=0.74"},
      {with_gpus({{.memory_bytes = 20'000'000'000, .capability = 80}}), "", "remark"},  // MIG
      {with_gpus({Gpu()}), "", "remark"},
      {with_gpus({}), "", ""},
  });
}

TEST(PlanEngineStart, KeepsTheUsersShareAndSaysIfItIsNotFree) {
  EngineMachine wsl = with_gpus({l4(8000)});
  wsl.pages_gpu_memory = true;
  expect_cases({
      {with_gpus({l4(8000)}), "--gpu_memory_utilization .6", ""},
      {with_gpus({l4(8000)}), "--device-mem=0.6", ""},
      {with_gpus({l4(8000)}), "--config share.yaml", ""},
      {with_gpus({l4(8000)}), "--gpu-memory-utilization=0.66", "warning"},
      {with_gpus({l4(8000)}), "--gpu-memory-utilization=0.9", "refused"},
      {with_gpus({l4(8000)}), "--gpu-memory-utilization=0.9 --config share.yaml", "refused"},
      {with_gpus({l4(8000)}), "--gpu-memory-utilization=nan", ""},
      {with_gpus({l4(8000)}), "--config missing.yaml", "warning"},
      {with_gpus({l4(500)}), "--gpu-memory-utilization=0.95", ""},
      {wsl, "--gpu-memory-utilization=0.9", "warning"},
  });
}

TEST(PlanEngineStart, TakesTheFreestGpusUnlessTheUserNamedThem) {
  EngineMachine mixed = with_gpus({l4(), card(86, 12282)});
  mixed.has_mixed_gpus = true;
  EngineMachine assigned = mixed;
  assigned.has_assigned_gpus = true;
  expect_cases({
      {with_gpus({l4(), l4()}), "", ""},
      {with_gpus({l4(9000), l4()}), "", "CUDA_VISIBLE_DEVICES=1"},
      {with_gpus({l4(100), l4(9000), l4()}), "-tp 2", "CUDA_VISIBLE_DEVICES=0,2"},
      {with_gpus({card(61, 24576), card(86, 12282)}), "", "CUDA_VISIBLE_DEVICES=1"},
      {with_gpus({l4(9000), l4()}),
       "",
       "--gpu-memory-utilization=0.57",
       {{"CUDA_VISIBLE_DEVICES", "0,1"}}},
      {with_gpus({l4(9000), l4()}), "--distributed-executor-backend ray",
       "--gpu-memory-utilization=0.57"},
      {mixed, "", "CUDA_DEVICE_ORDER=PCI_BUS_ID CUDA_VISIBLE_DEVICES=0"},
      {mixed, "", "", {{"CUDA_DEVICE_ORDER", "FASTEST_FIRST"}}},
      {mixed, "", "", {{"CUDA_VISIBLE_DEVICES", "0,1"}}},
      {assigned, "", "CUDA_DEVICE_ORDER=PCI_BUS_ID", {{"CUDA_VISIBLE_DEVICES", "0"}}},
  });
}

TEST(PlanEngineStart, RefusesOnlyWeightsThatCertainlyDoNotFit) {
  const EngineModel guess{.weight_bytes = kLlama.weight_bytes};
  const EngineModel qwen{.weight_bytes = 15'230'000'000, .is_size_certain = true};
  const EngineMachine idle_t4 = with_gpus({card(75, 15360)});
  const EngineMachine t4 = with_gpus({card(75, 12288), card(75, 12288)});
  expect_cases({
      {with_gpus({l4()}), "", "", {}, kLlama},
      {with_gpus({l4(12000)}), "", "refused", {}, kLlama},
      {with_gpus({l4(7500)}), "", "refused", {}, kLlama},
      {with_gpus({l4(7000)}), "", "warning --gpu-memory-utilization=0.66", {}, kLlama},
      {idle_t4, "", "refused", {}, qwen},
      {idle_t4, "--kv-cache-memory-bytes 100M", "warning", {}, qwen},
      {with_gpus({l4()}), "--gpu-memory-utilization 0.3", "refused", {}, kLlama},
      {with_gpus({l4()}),
       "--gpu-memory-utilization 0.3 --kv-cache-memory-bytes 1G",
       "warning",
       {},
       kLlama},
      {with_gpus({l4(22900)}), "", "refused"},
      {t4, "", "refused", {}, kLlama},
      {t4, "", "warning", {}, guess},
      {t4, "-tp 2", "--gpu-memory-utilization=0.89", {}, kLlama},
      {t4, "-q bitsandbytes", "warning", {}, kLlama},
      {t4, "--quantization=fp8", "warning", {}, kLlama},
      {t4, "--cpu_offload_gb 8", "warning", {}, kLlama},
  });
  EXPECT_EQ(plan_of({with_gpus({l4(12000)}), "", "", {}, kLlama}).error().message,
            "vLLM cannot start: GPU 0 has 11.6 GB of 24.2 GB free, which leaves it 10.6 GB for "
            "about 16.1 GB of weights; stop the other processes that `nvidia-smi` lists, or name "
            "another GPU in CUDA_VISIBLE_DEVICES");
  EXPECT_THAT(plan_of({t4, "", "", {}, kLlama}).error().message, HasSubstr("quantized model"));
  EXPECT_THAT(plan_of({idle_t4, "", "", {}, qwen}).error().message, HasSubstr("quantized model"));
  const EngineModel large{.weight_bytes = 81'000'000'000, .is_size_certain = true};
  EXPECT_THAT(plan_of({with_gpus({card(90, 81559)}), "", "", {}, large}).error().message,
              HasSubstr("give it --gpu-memory-utilization=0.98"));
}

TEST(PlanEngineStart, NamesMemoryThatItCannotEstimate) {
  const std::pair<const char*, const char*> rows[] = {
      {"--dtype bfloat16 --max-num-batched-tokens 4096 --max-num-seqs 64 --model-impl vllm", ""},
      {"--no-enable-prefix-caching --kv-cache-dtype fp8", ""},
      {"--dtype float32", "--dtype"},
      {"-sc.method=ngram", "--speculative-config"},
      {"--speculative_config {}", "--speculative-config"},
      {"--max-num-batched-tokens 65536", "--max-num-batched-tokens"},
      {"--max-num-batched-tokens 64k", "--max-num-batched-tokens"},
      {"--max-num-seqs 4096", "--max-num-seqs"}};
  for (const auto& [flags, expected] : rows)
    EXPECT_EQ(plan_of({with_gpus({l4()}), flags, ""})->unestimated_use, expected) << flags;
  EXPECT_THAT(plan_of({with_gpus({l4()}), "", "", {}, {.has_encoder = true}})->unestimated_use,
              HasSubstr("encoder"));
}

TEST(PlanEngineStart, AvoidsKernelsThatNoNvccCanCompile) {
  const CudaCompiler old{.path = "/usr/bin/nvcc", .version = 1200, .is_in_path = true};
  const EngineMachine b200 = with_gpus({card(100, 183359)}, {});
  const EngineVariables off{{"VLLM_USE_DEEP_GEMM", "0"}, {"VLLM_USE_FLASHINFER_SAMPLER", "0"}};
  expect_cases({
      {with_gpus({card(75, 15360)}, {}), "", ""},
      {with_gpus({l4()}, {}), "", "VLLM_USE_FLASHINFER_SAMPLER=0"},
      {with_gpus({l4()}, old), "", "VLLM_USE_FLASHINFER_SAMPLER=0"},
      {with_gpus({l4()}, {}), "", "warning", {{"VLLM_USE_FLASHINFER_SAMPLER", "1"}}},
      {with_gpus({l4()}, {}), "--kv-cache-dtype fp8", "--attention-backend=TRITON_ATTN", off},
      {with_gpus({card(80, 81920)}, {}), "--kv-cache-dtype fp8", "warning", off},
      {with_gpus({card(90, 81559)}, {}), "", "VLLM_USE_DEEP_GEMM=0 VLLM_USE_FLASHINFER_SAMPLER=0"},
      {with_gpus({card(90, 81559)}, old), "", "warning", off},
      {with_gpus({card(100, 183359)}, {.version = 1209}), "", ""},
      {with_gpus({l4()}, {}), "", "--attention-backend=TRITON_ATTN", off, {.cache_bits = 8}},
      {with_gpus({l4()}, {}), "--kv-cache-dtype bfloat16", "", off, {.cache_bits = 8}},
      {with_gpus({l4()}, {}), "--kv-cache-dtype fp8_e5m2", "warning", off},
      {with_gpus({card(90, 81559)}, {}), "", "", off, {.cache_bits = 8}},
      {with_gpus({card(90, 81559)}, {}), "--kv-cache-dtype fp8_e5m2", "warning", off},
      {b200, "", "warning", off, {.cache_bits = 4}},
      {b200, "", "--attention-backend=TRITON_ATTN", off},
      {b200, "--attention_backend FLASH_ATTN", "", off},
      {b200, "-ac.backend=FLASH_ATTN", "", off},
      {b200, "-ac.flash_attn_version=4", "warning", off},
      {b200, "--attention-backend=FLASHINFER", "warning", off},
      {b200, "", "warning", off, {.has_latent_attention = true}},
  });
}

TEST(PlanEngineStart, NeedsNoSharedMemoryForOneRank) {
  const EngineMachine cpu{.free_shm_bytes = 64 * kMiB};
  EngineMachine gpus = with_gpus({l4(), l4()});
  gpus.free_shm_bytes = 64 * kMiB;
  expect_cases({
      {cpu, "", "VLLM_ENABLE_V1_MULTIPROCESSING=0"},
      {cpu, "", "", {{"VLLM_ENABLE_V1_MULTIPROCESSING", "0"}}},
      {cpu, "", "refused", {{"VLLM_ENABLE_V1_MULTIPROCESSING", "1"}}},
      {cpu, "--distributed-executor-backend mp", "refused"},
      {cpu, "--config ranks.yaml", "refused"},
      {{.free_shm_bytes = 256 * kMiB}, "-tp 2", ""},
      {{}, "", ""},
      {gpus, "", ""},
      {gpus, "-dp 2", ""},
      {gpus, "-pp 2", "refused"},
      {gpus, "-tp 2 --distributed-executor-backend ray", "warning"},
  });
}

TEST(PlanEngineStart, LetsVllmFitTheContextUnlessTheUserSetIt) {
  EXPECT_THAT(plan_of({{}, "--max-loras 2 --model-impl vllm", ""})->flags,
              ElementsAre("--max-model-len=auto"));
  for (const char* flags : {"--max-model-len 9", "--max_model_len=9", "--max-model 9",
                            "--config share.yaml", "--config missing.yaml"})
    EXPECT_THAT(plan_of({{}, flags, ""})->flags, ElementsAre()) << flags;
}

TEST(PlanWorkerStarts, GivesEachWorkerTheFreestGpusThatAreLeft) {
  const EngineMachine machine = with_gpus({l4(20000), l4(3000), l4()});
  const WorkerStarts planned =
      plan_worker_starts(machine, command_of({"vllm", "serve", "m"}), kLlama, {.workers = 3});
  ASSERT_EQ(planned.starts.size(), 2U);
  EXPECT_EQ(summary(planned.starts[0]), "");
  EXPECT_EQ(summary(planned.starts[1]), "--gpu-memory-utilization=0.83");
  EXPECT_THAT(planned.refusal.value().message, HasSubstr("GPU 0 has"));
}

TEST(EngineCommand, FindsTheEngineInShellsAndKeepsTheUsersText) {
  using Words = std::vector<std::string>;
  const std::pair<Words, Words> rows[] = {
      {{"python3", "-m", "dynamo.vllm", "--model", "$(A)$$"},
       {"python3", "-m", "dynamo.vllm", "--model", "$(A)$$", "--x=1"}},
      {{"sh", "-c", "echo $$; python3 -m dynamo.vllm --model $M 2>&1"},
       {"sh", "-c", "echo $$; python3 -m dynamo.vllm --x=1 --model $M 2>&1"}},
      {{"sh", "-c", R"(exec vllm serve "$@" --host "$M")", "vllm", "m", "--port=1"},
       {"sh", "-c", R"(exec vllm serve "$@" --x=1 --host "$M")", "vllm", "m", "--port=1"}}};
  for (const auto& [words, expected] : rows) {
    EXPECT_TRUE(command_of(words, {{"M", "m"}}).takes_flags) << words[2];
    EXPECT_EQ(add_engine_flags(words, {{"M", "m"}}, {"--x=1"}), expected);
  }
  EXPECT_EQ(command_of({"sh", "-c", "vllm serve m $MORE"}, {{"MORE", "--max-model-len 9"}})
                .options.number(engines::Option::kContextLength),
            9);
  EXPECT_FALSE(command_of({"sh", "start.sh"}).takes_flags);
  EXPECT_FALSE(command_of({"python3", "-m", "dynamo.frontend"}).is_vllm);
}

TEST(EngineCommand, SeesTheVariablesThatAShellSets) {
  for (const char* text :
       {"export VLLM_A=1; vllm serve m", "VLLM_A=1 vllm serve m", "VLLM_A=\"1\" vllm serve m",
        "exec env VLLM_A=1 vllm serve m", "export VLLM_A='1'\nvllm serve m"}) {
    EXPECT_EQ(command_of({"sh", "-c", text}).variable("VLLM_A"), "1") << text;
    EXPECT_EQ(command_of({"sh", "-c", text}, {{"VLLM_A", "0"}}).variable("VLLM_A"), "1") << text;
  }
}

TEST(DescribeEngineModel, FindsAQuantizedCacheAndAnEncoder) {
  const auto described = [](const char* member) {
    const std::string config = fmt::format(R"({{"model_type": "llama", {}}})", member);
    return describe_engine_model(adapter::parse_base_config(config).value(), std::nullopt);
  };
  const std::pair<const char*, std::uint64_t> rows[] = {
      {R"("quantization_config": {"kv_cache_scheme": {"num_bits": 8, "type": "float"}})", 8},
      {R"("quantization_config": {"quantization": {"kv_cache_quant_algo": "FP8"}})", 8},
      {R"("quantization_config": {"kv_cache_quant_algo": "NVFP4"})", 4},
      {R"("quantization_config": {"quant_method": "fp8", "kv_cache_scheme": null})", 0}};
  for (const auto& [member, bits] : rows) EXPECT_EQ(described(member).cache_bits, bits) << member;
  EXPECT_TRUE(described(R"("vision_config": {"depth": 32})").has_encoder);
  EXPECT_FALSE(described(R"("vision_config": null)").has_encoder);
}

TEST(DescribeEngineModel, TakesTheSmallerOfTheConfigAndTheFiles) {
  const adapter::BaseModel base =
      adapter::parse_base_config(R"({"model_type": "llama", "hidden_size": 4096,
        "intermediate_size": 14336, "num_hidden_layers": 32, "num_attention_heads": 32,
        "num_key_value_heads": 8, "vocab_size": 128256})")
          .value();
  EXPECT_EQ(describe_engine_model(base, 32'000'000'000).weight_bytes / 100'000'000, 160U);
  EXPECT_EQ(describe_engine_model(base, 9'000'000'000).weight_bytes, 9'000'000'000U);
  EXPECT_FALSE(describe_engine_model(base, std::nullopt).is_size_certain);
}

}  // namespace
}  // namespace dynamod::cli
