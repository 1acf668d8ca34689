// Doors and sources.
#include "cli/adapters/adapter_world.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <initializer_list>
#include <utility>

#include <fmt/format.h>

#include "adapter/cache/sharing.h"
#include "adapter/secrets/source_setup.h"
#include "adapter/sources/cloud/azure_source.h"
#include "adapter/sources/cloud/gcs_source.h"
#include "adapter/sources/oci/oci_source.h"
#include "adapter/verify/inspect.h"
#include "base/system/cores.h"
#include "base/system/folders.h"
#include "base/system/process_doors.h"
#include "cli/adapters/store_transport.h"
#include "protocol/placement/cache_volume.h"
#include "protocol/weights/orders.h"

namespace dynamod::cli {

namespace {

// vLLM and SGLang close a connection after 5 s at rest, and a load may be on its way to them then.
constexpr std::chrono::seconds kIdleLimit(3);
constexpr std::size_t kBundleBytesMax = std::size_t{4} << 20;  // Mozilla's has 200 kB
// Each Secret with a CA bundle has a transport, and there may be adapter::kSourceSetsMax of them.
constexpr std::size_t kIdleConnectionsPerSecret = 2;

// With the first private authority that is named.
http::CurlOptions options_of(const Env& env, std::initializer_list<const char*> authorities) {
  http::CurlOptions options;
  options.read_bytes = std::size_t{256} << 10;
  for (const char* name : authorities) {
    if (options.tls.authorities_file.empty()) options.tls.authorities_file = env.get(name);
  }
  return options;
}

// The proxy is the cluster's API server, which has a private CA and selects it by the TLS name.
std::unique_ptr<http::Transport> make_azure_proxy(const Executor& executor, Clock& clock,
                                                  const Env& env) {
  if (env.get(adapter::kAzureTokenProxyVariable).empty()) return nullptr;
  http::CurlOptions options = direct_options();
  options.tls.authorities_file = env.get("AZURE_KUBERNETES_CA_FILE");
  options.tls.authorities_pem = env.get("AZURE_KUBERNETES_CA_DATA");
  options.tls.server_name = env.get("AZURE_KUBERNETES_SNI_NAME");
  return http::make_curl_transport(executor, clock, std::move(options));
}

adapter::RegistryServices registry_services_for(AdapterDoors& doors,
                                                const adapter::SourceSetup& setup) {
  return {.cloud = {*doors.clock, setup.credentials, *doors.files, setup.hub, *doors.direct,
                    doors.azure_proxy.get()},
          .registry = setup.web,
          .processes = *doors.processes,
          .aws = setup.aws,
          .aws_transport = setup.aws.services().transport,
          .plain_http = doors.env.get(adapter::kPlainHttpVariable)};
}

// The schemes that build_sources() does not add itself.
adapter::Sources further_sources(AdapterDoors& doors, const adapter::SourceSetup& setup) {
  using enum lora::SourceScheme;
  const adapter::RegistryServices services = registry_services_for(doors, setup);
  adapter::Sources sources;
  sources[kOci] = std::make_shared<adapter::OciSource>(services);
  sources[kGs] = std::make_shared<adapter::GcsSource>(services.cloud);
  sources[kAz] = std::make_shared<adapter::AzureSource>(services.cloud);
  return sources;
}

adapter::Sources sources_for(AdapterDoors& doors, const adapter::SourceRestrictions& restrictions,
                             const lora::SourceTerms& terms, adapter::SecretPtr secret) {
  const auto make_transport = [&doors](const std::string& ca_bundle) {
    http::CurlOptions options = options_of(doors.env, {});
    options.tls.authorities_pem = ca_bundle;
    options.idle_connections = kIdleConnectionsPerSecret;
    return make_store_transport(doors.executor, *doors.clock, doors.env, std::move(options));
  };
  return adapter::build_sources(
      {doors.aws, *doors.offload, *doors.web, *doors.hub, make_transport}, restrictions, terms,
      std::move(secret),
      [&doors](const adapter::SourceSetup& setup) { return further_sources(doors, setup); });
}

}  // namespace

http::CurlOptions web_options(const Env& env) {
  return options_of(env, {"SSL_CERT_FILE", "REQUESTS_CA_BUNDLE"});
}

http::CurlOptions aws_options(const Env& env, const Files& files) {
  http::CurlOptions options =
      options_of(env, {"AWS_CA_BUNDLE", "SSL_CERT_FILE", "REQUESTS_CA_BUNDLE"});
  const adapter::AwsConfig config(env, adapter::read_aws_files(env, files));
  std::string official = config.get("AWS_CA_BUNDLE", "ca_bundle").value;
  if (official.empty()) official = env.get("REQUESTS_CA_BUNDLE");
  if (official.empty() || official == options.tls.authorities_file) return options;
  // botocore's choice differs from that of released versions, so both bundles are trusted.
  const auto released = files.read(options.tls.authorities_file, kBundleBytesMax);
  if (released) {
    options.tls.authorities_pem =
        *released + "\n" + files.read(official, kBundleBytesMax).value_or("");
  }
  options.tls.authorities_file = std::move(official);
  return options;
}

http::CurlOptions direct_options() {
  http::CurlOptions options;
  options.proxy = http::ProxyPolicy::kNone;
  options.idle_limit = kIdleLimit;
  return options;
}

AdapterDoors::AdapterDoors(Executor loop, const Env& process_env, LogLevel level, Work work)
    : executor(std::move(loop)),
      env(process_env),
      clock(make_real_clock(executor)),
      rng(random_seed()),
      files(make_real_files()),
      files_at_once(work == Work::kAdapters
                        ? weights::kFilesAtOnceMin
                        : weights::files_at_once(usable_cores(*files),
                                                 cgroup_memory(*files).value_or(UINT64_MAX))),
      offload(make_thread_offload(executor, static_cast<unsigned>(files_at_once))),
      log(*clock, level, stderr_log_sink()),
      processes(make_real_processes(executor, *clock)),
      web(http::make_curl_transport(executor, *clock, web_options(env))),
      hub(make_store_transport(executor, *clock, env, web_options(env))),
      s3(make_store_transport(executor, *clock, env, aws_options(env, *files))),
      direct(http::make_curl_transport(executor, *clock, direct_options())),
      azure_proxy(make_azure_proxy(executor, *clock, env)),
      aws({*clock, env, *files, *s3, *direct, *processes, [this](const std::string& warning) {
             log.warning("AWS settings", {{"problem", warning}});
           }}) {}

std::string cache_root(const CacheFlags& flags, const Env& env) {
  // Absolute: engines with another working folder read from there.
  return std::filesystem::absolute(flags.dir.empty() ? default_cache_dir(env) : flags.dir)
      .lexically_normal()
      .string();
}

adapter::CacheOptions prepare_cache(const CacheFlags& flags, const Env& env, std::string agent) {
  adapter::CacheOptions options{.root = cache_root(flags, env),
                                .bytes_max = flags.size_bytes,
                                .agent = std::move(agent),
                                .keep_free_percent = flags.keep_free_percent};
  if (const std::uint64_t size = placement::cache_size_within(flags.storage_limit_bytes); size > 0)
    options.bytes_max = options.bytes_max == 0 ? size : std::min(options.bytes_max, size);
  // The weights may be private. Opening the cache reports a failure.
  if (flags.dir.empty()) (void)make_real_folders()->make(options.root, 0700);
  adapter::follow_cache_permissions(options.root);
  return options;
}

adapter::Sources make_sources(AdapterDoors& doors,
                              const adapter::SourceRestrictions& restrictions) {
  return sources_for(doors, restrictions, {}, nullptr);
}

adapter::SourcePoolOptions source_pool_options(AdapterDoors& doors,
                                               const adapter::SourceRestrictions& restrictions,
                                               adapter::SecretReader& secrets) {
  const auto build = [&doors, restrictions](const lora::SourceTerms& terms,
                                            adapter::SecretPtr secret) {
    return sources_for(doors, restrictions, terms, std::move(secret));
  };
  return {restrictions, build, &secrets};
}

adapter::RegistryServices registry_services(AdapterDoors& doors) {
  return registry_services_for(doors, {{doors.env}, *doors.web, *doors.hub, doors.aws});
}

Result<std::optional<adapter::BaseModel>> read_base(const std::string& dir) {
  if (dir.empty()) return std::nullopt;
  auto base = adapter::read_base_config(dir);
  if (!base) return std::unexpected(std::move(base).error().within("the base model"));
  return *std::move(base);
}

}  // namespace dynamod::cli
