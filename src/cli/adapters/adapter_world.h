// What `agent`, `check` and `cache` build alike: the cache's place and the sources of adapters.
#pragma once

#include <memory>
#include <string>

#include "adapter/sources/aws/aws_credentials.h"
#include "adapter/sources/oci/registry_logins.h"
#include "adapter/store.h"
#include "base/log.h"
#include "base/system/files.h"
#include "base/system/offload.h"
#include "base/system/processes.h"
#include "base/system/rng.h"
#include "cli/adapters/agent_options.h"
#include "http/client/curl_transport.h"

namespace dynamod::cli {

// The doors of a store, which are all of its loop.
struct AdapterDoors {
  enum class Work : std::uint8_t { kAdapters, kBaseModels };

  AdapterDoors(Executor loop, const Env& process_env, LogLevel level = LogLevel::kWarning,
               Work work = Work::kAdapters);

  [[nodiscard]] adapter::Store::Services services() { return {executor, *clock, rng, *offload}; }

  Executor executor;
  const Env& env;
  std::unique_ptr<Clock> clock;
  Rng rng;
  std::unique_ptr<Files> files;
  std::size_t files_at_once;  // `offload` has a thread for each.
  std::unique_ptr<Offload> offload;
  Log log;
  std::unique_ptr<Processes> processes;
  std::unique_ptr<http::CurlTransport> web;      // by the environment's proxy
  std::unique_ptr<http::Transport> hub;          // the same, and by HTTP_PROXY
  std::unique_ptr<http::Transport> s3;           // as `hub`, with AWS's authorities; STS too
  std::unique_ptr<http::CurlTransport> direct;   // what is on this machine
  std::unique_ptr<http::Transport> azure_proxy;  // AKS's token proxy; null without one
  adapter::AwsIdentity aws;
};

// For the hub and web servers, and for AWS and its likes: each trusts the private authority that
// the tools of its kind are told of.
[[nodiscard]] http::CurlOptions web_options(const Env& env);
[[nodiscard]] http::CurlOptions aws_options(const Env& env, const Files& files);
// For HTTP on this machine or in its pod: no proxy.
[[nodiscard]] http::CurlOptions direct_options();

[[nodiscard]] std::string cache_root(const CacheFlags& flags, const Env& env);
// The options of a cache that this process writes. Blocking: it also adapts the umask to a shared
// directory (adapter/cache/sharing.h).
[[nodiscard]] adapter::CacheOptions prepare_cache(const CacheFlags& flags, const Env& env,
                                                  std::string agent = "");

// Every scheme that there is, with the process's own credentials. `doors` outlive them.
[[nodiscard]] adapter::Sources make_sources(AdapterDoors& doors,
                                            const adapter::SourceRestrictions& restrictions = {});
// The same for each model's terms. `doors` and `secrets` outlive the pool.
[[nodiscard]] adapter::SourcePoolOptions source_pool_options(
    AdapterDoors& doors, const adapter::SourceRestrictions& restrictions,
    adapter::SecretReader& secrets);

// For `dynamod push`: with the process's own credentials. `doors` outlive them.
[[nodiscard]] adapter::RegistryServices registry_services(AdapterDoors& doors);

// Nothing for "": the base model is not known.
[[nodiscard]] Result<std::optional<adapter::BaseModel>> read_base(const std::string& dir);

}  // namespace dynamod::cli
