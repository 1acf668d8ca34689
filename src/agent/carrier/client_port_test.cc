#include "agent/carrier/client_port.h"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace dynamod::agent {
namespace {

TEST(ClientRoute, RefusesLoadingAndCarriesOnlyWhatNamesAnAdapter) {
  using enum ClientRoute;

  const struct {
    std::string_view method;
    std::string_view path;
    ClientRoute route;
  } rows[] = {{"POST", "/v1/load_lora_adapter", kLoading},
              {"POST", "/v1/unload_lora_adapter/", kLoading},
              {"POST", "/load_lora_adapter_from_tensors", kLoading},
              {"POST", "http://engine/prefix/unload_lora_adapter", kLoading},
              {"POST", "/adapters", kLoading},
              {"DELETE", "/adapters/support", kLoading},
              {"GET", "/v1/models/acme/adapters/support", kOther},
              {"POST", "/v1/chat/completions", kCarried},
              {"OPTIONS", "/v1/chat/completions", kOther},
              {"POST", "/generate", kCarried},
              {"GET", "/v1/responses/resp_1", kCarried},
              {"GET", "/v1/models", kCarried},
              {"GET", "/metrics", kMetrics},
              {"GET", "/health", kOther},
              {"POST", "/v1/loras", kOther},
              {"POST", "/reset_prefix_cache", kOther}};

  for (const auto& [method, path, route] : rows)
    EXPECT_EQ(client_route(method, path), route) << method << " " << path;
}

TEST(WithClientLabels, RenamesAdaptersAndKeepsTheLatestOfEqualSeries) {
  EXPECT_EQ(with_client_labels(R"(# TYPE vllm:lora_requests_info gauge
vllm:lora_requests_info{running_lora_adapters="a%20%22b@0123456789abcdef,own"} 1.5e+09
vllm:lora_requests_info{running_lora_adapters="a%20%22b@fedcba9876543210,own"} 1.7e+09
vllm:lora_requests_info{running_lora_adapters="a%20%22b@1111111111111111,own"} 1.6e+09
vllm:lora_requests_info{running_lora_adapters=""} 1.0
)"),
            R"(# TYPE vllm:lora_requests_info gauge
vllm:lora_requests_info{running_lora_adapters="a \"b,own"} 1.7e+09
vllm:lora_requests_info{running_lora_adapters=""} 1.0
)");
}

TEST(WithClientLabels, LeavesOtherTextAlone) {
  for (const std::string page :
       {"", "\n", "up 1", "# EOF\n",
        "vllm:num_requests_running{model_name=\"lora@0123456789abcdef\"} 1\n",
        "vllm:lora_requests_info{running_lora_adapters=\"support@v2\"} 1\n"})
    EXPECT_EQ(with_client_labels(page), page);
}

}  // namespace
}  // namespace dynamod::agent
