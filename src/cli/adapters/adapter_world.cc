// Doors and sources.
#include "cli/adapters/adapter_world.h"

#include <array>
#include <filesystem>
#include <initializer_list>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/aws/s3_source.h"
#include "adapter/sources/file_source.h"
#include "adapter/sources/hf_source.h"
#include "adapter/sources/http_source.h"
#include "adapter/verify/inspect.h"
#include "base/system/process_doors.h"
#include "cli/adapters/store_transport.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kThreads = 4;  // disk and hashes, beside the loop
// vLLM and SGLang close a connection after 5 s at rest, and a load may be on its way to them then.
constexpr std::chrono::seconds kIdleLimit(3);
constexpr std::size_t kBundleBytesMax = std::size_t{4} << 20;  // Mozilla's has 200 kB

// With the first private authority that is named.
http::CurlOptions options_of(const Env& env, std::initializer_list<const char*> authorities) {
  http::CurlOptions options;
  options.read_bytes = std::size_t{256} << 10;
  for (const char* name : authorities) {
    if (options.tls.authorities_file.empty()) options.tls.authorities_file = env.get(name);
  }
  return options;
}

}  // namespace

http::CurlOptions web_options(const Env& env) {
  return options_of(env, {"SSL_CERT_FILE", "REQUESTS_CA_BUNDLE"});
}

http::CurlOptions aws_options(const Env& env, const Files& files) {
  http::CurlOptions options = options_of(env, {"AWS_CA_BUNDLE", "SSL_CERT_FILE", "REQUESTS_CA_BUNDLE"});
  const adapter::AwsConfig config(env, adapter::read_aws_files(env, files));
  std::string official = config.get("AWS_CA_BUNDLE", "ca_bundle").value;
  if (official.empty()) official = env.get("REQUESTS_CA_BUNDLE");
  if (official.empty() || official == options.tls.authorities_file) return options;
  // botocore's choice differs from that of released versions, so both bundles are trusted.
  const auto released = files.read(options.tls.authorities_file, kBundleBytesMax);
  if (released) {
    options.tls.authorities_pem = *released + "\n" + files.read(official, kBundleBytesMax).value_or("");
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

AdapterDoors::AdapterDoors(Executor loop, const Env& process_env, LogLevel level)
    : executor(std::move(loop)),
      env(process_env),
      clock(make_real_clock(executor)),
      rng(random_seed()),
      files(make_real_files()),
      offload(make_thread_offload(executor, kThreads)),
      log(*clock, level, stderr_log_sink()),
      processes(make_real_processes(executor, *clock)),
      web(http::make_curl_transport(executor, *clock, web_options(env))),
      hub(make_store_transport(executor, *clock, env, web_options(env))),
      s3(make_store_transport(executor, *clock, env, aws_options(env, *files))),
      direct(http::make_curl_transport(executor, *clock, direct_options())),
      aws({*clock, env, *files, *s3, *direct, *processes,
           [this](const std::string& warning) { log.warning("AWS settings", {{"problem", warning}}); }}) {}

std::string cache_root(const CacheFlags& flags, const Env& env) {
  // Absolute: engines with another working folder read from there.
  return std::filesystem::absolute(flags.dir.empty() ? default_cache_dir(env) : flags.dir)
      .lexically_normal()
      .string();
}

adapter::Sources make_sources(AdapterDoors& doors) {
  return make_sources(doors, {{doors.env}, *doors.web, *doors.hub, *doors.s3, doors.aws});
}

adapter::Sources make_sources(AdapterDoors& doors, const SourceSetup& setup) {
  using enum lora::SourceScheme;
  const auto files = std::make_shared<adapter::FileSource>(*doors.offload);
  const auto web = std::make_shared<adapter::HttpSource>(setup.web);
  adapter::Sources sources;
  sources[kFile] = files;
  sources[kHttp] = web;
  sources[kHttps] = web;
  sources[kS3] = std::make_shared<adapter::S3Source>(setup.s3, *doors.clock, setup.aws);
  auto hub = [&doors] { return adapter::hub_access(doors.env, *doors.files); };
  sources[kHf] = std::make_shared<adapter::HfSource>(setup.hub, std::move(hub), files);
  return sources;
}

Result<std::optional<adapter::BaseModel>> read_base(const std::string& dir) {
  if (dir.empty()) return std::nullopt;
  auto base = adapter::read_base_config(dir);
  if (!base) return std::unexpected(std::move(base).error().within("the base model"));
  return *std::move(base);
}

}  // namespace dynamod::cli
