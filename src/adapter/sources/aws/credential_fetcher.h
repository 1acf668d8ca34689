// Carries out a CredentialPlan: asks STS, the container, the instance or a program.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "adapter/sources/aws/aws_endpoints.h"
#include "adapter/sources/aws/credential_plan.h"
#include "adapter/sources/web.h"
#include "base/system/processes.h"

namespace dynamod::adapter {

// All outlive their user.
struct AwsServices {
  Clock& clock;
  const Env& env;
  const Files& files;
  http::Transport& transport;
  http::Transport& direct;  // It bypasses the proxy, to reach this machine's metadata service.
  Processes& processes;
  std::function<void(const std::string& warning)> warn;
  // The name of the Secret whose keys are in `env`; then nothing but `env` is used.
  std::string secret = {};
};

class CredentialFetcher {
 public:
  explicit CredentialFetcher(const AwsServices& services)
      : services_(services), web_(services.transport), direct_(services.direct) {}

  // Nothing if the plan has no source, or if the instance has no role or does not answer. `sts` may
  // hold an error, which counts only if the plan needs STS. Errors name who was asked.
  [[nodiscard]] Async<std::optional<AwsCredentials>> fetch(CredentialPlan plan,
                                                           Result<AwsEndpoint> sts);

 private:
  Async<std::optional<AwsCredentials>> from_source(CredentialSource source,
                                                   Result<AwsEndpoint> sts);
  Async<AwsCredentials> from_web_identity(WebIdentity identity, AwsEndpoint sts);
  Async<AwsCredentials> assume_role(AwsRole role, AwsCredentials caller, AwsEndpoint sts);
  Async<AwsCredentials> from_process(CredentialProcess process);
  Async<AwsCredentials> from_container(ContainerEndpoint endpoint);
  Async<std::optional<AwsCredentials>> from_instance(InstanceMetadata metadata);
  Async<std::string> ask_instance(WebRequest request, Duration timeout, int attempts);

  const AwsServices& services_;
  Web web_;
  Web direct_;
};

// The JSON of a container, an instance or a credential_process. Error kInvalid, which does not
// repeat the text.
[[nodiscard]] Result<AwsCredentials> parse_credentials_json(std::string_view text,
                                                            std::string origin);

}  // namespace dynamod::adapter
