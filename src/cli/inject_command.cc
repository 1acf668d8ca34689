// Reads a file and prints it with the agent added.
#include "cli/inject_command.h"

#include <cstdio>
#include <utility>

#include "base/document/manifest_text.h"
#include "base/system/files.h"
#include "cli/framework/flags.h"
#include "cli/services/operator_options.h"
#include "install/version.h"
#include "protocol/engines/engine_traits.h"
#include "ui/console.h"

namespace dynamod::cli {

void add_inject_flags(Command& command, InjectFlags& flags) {
  const auto add = [&command](const char* name, auto&& target, const char* help) -> Argument& {
    return add_option(command, name, target, help);
  };
  add("-f,--filename", flags.file,
      "manifest with Deployments, StatefulSets or LeaderWorkerSets; - for standard input")
      .require();
  const auto set_base_model = [&flags](const std::string& name) -> Result<> {
    if (name.empty())
      return fail(Error::Kind::kInvalid, "it is empty: name the model that the engine serves");
    flags.options.base_model = name;
    return {};
  };
  add("--base-model", set_base_model,
      "what DynamoModels name as baseModelName; engines of other models are skipped; default: "
      "each engine's own model");
  add("--workload", flags.options.workloads,
      "change only the workload of this name; may be repeated");
  add("--image", flags.options.image, "container image of the agent").show_default(default_image());
  add("--container", flags.options.container,
      "the engine's container; default: found by its command or image");
  add("--engine", flags.options.engine, "the engine, if neither command nor image names it")
      .one_of(engines::standalone_engine_names());
  add_option(command, "--gateway", flags.options.for_gateway,
             "prepare the pods for a gateway: slots, versioned names, a preStop hook, and "
             "an engine that only the gateway's requests reach");
  add_agent_auth_flag(command);
  const auto set_weights = [&flags](const std::string& names) {
    flags.options.weights = names;
    return Result<>();
  };
  add("--weights", set_weights,
      "base DynamoModels that the engine starts from, separated by commas; false removes them; "
      "default: the annotation dynamod.dev/weights");
  const auto set_weights_size = [&flags](const std::string& size) {
    flags.options.weights_size = size;
    return Result<>();
  };
  add("--weights-size", set_weights_size,
      "size of the emptyDir for those weights, such as 20Gi; default: the annotation "
      "dynamod.dev/weights-size");
  const auto set_operator = [&flags](const std::string& account) {
    flags.options.operator_account = account;
    return Result<>();
  };
  add("--operator-account", set_operator, "NAMESPACE/NAME of the operator's ServiceAccount")
      .show_default(std::string(install::kDefaultOperatorAccount));
  add("--gateway-account", flags.options.gateway_accounts,
      "name of a gateway's ServiceAccount; may be repeated")
      .show_default(std::string(install::kDefaultGatewayAccount));
}

Result<> run_inject(const InjectFlags& flags) {
  const std::string path = flags.file == "-" ? "/dev/stdin" : flags.file;
  TRY(const std::string yaml, make_real_files()->read(path, kManifestBytesMax));
  auto injected = install::inject_agent(yaml, flags.options);
  if (!injected) return std::unexpected(std::move(injected).error().within(path));
  for (const std::string& note : injected->notes) print_note(note);
  for (const std::string& reason : injected->skipped) print_note("Skipped " + reason);
  for (const std::string& warning : injected->warnings) print_note("Warning: " + warning);
  print_note(
      "Credentials for adapter sources (AWS_*, HF_TOKEN) go into the env of container "
      "dynamod-agent.");
  for (const std::string& account : injected->operator_accounts) {
    print_note("The agent accepts only the operator " + account +
               " and gateways (--operator-account, --gateway-account).");
  }
  if (injected->has_weights) {
    print_note(
        "The engines start when the operator has sent their agents the base DynamoModels of "
        "dynamod.dev/weights.");
  }
  if (injected->is_for_gateway)
    print_note("Clients must call the gateway, not a Service of these pods.");
  return write_output(injected->yaml);
}

}  // namespace dynamod::cli
