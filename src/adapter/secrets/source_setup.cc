#include "adapter/secrets/source_setup.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "adapter/sources/aws/s3_source.h"
#include "adapter/sources/file_source.h"
#include "adapter/sources/hf_source.h"
#include "adapter/sources/http_source.h"
#include "adapter/sources/object_store_source.h"

namespace dynamod::adapter {

namespace {

// A redirect within one origin keeps the credentials, and may leave the Secret's prefixes.
class CoveredTransport final : public http::Transport {
 public:
  CoveredTransport(SecretPtr secret, http::Transport& inner)
      : secret_(std::move(secret)), inner_(inner) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    peer.target = request.target;
    if (!secret_->check_covers(peer.text())) request.headers.remove("Authorization");
    return inner_.send(std::move(peer), std::move(request), std::move(options));
  }

 private:
  SecretPtr secret_;
  http::Transport& inner_;
};

// Members are destroyed in reverse order, so each may refer to earlier ones.
struct SourceAssembly {
  SecretPtr secret;
  std::unique_ptr<http::Transport> trusting;  // the Secret's CA bundle
  std::vector<std::unique_ptr<http::Transport>> guarded;
  std::unique_ptr<http::Transport> covered;  // the Secret's prefixes, for http(s)
  Env aws_env;
  std::optional<AwsIdentity> aws;
  std::optional<SourceSetup> setup;
  Sources sources;

  http::Transport& transport(const SourceGuard& guard, lora::SourceScheme scheme,
                             http::Transport& own) {
    return *guarded.emplace_back(guard.transport(scheme, trusting ? *trusting : own));
  }
};

bool has_s3_endpoint(const Env& env) {
  return env.find("AWS_ENDPOINT_URL_S3") || env.find("AWS_ENDPOINT_URL") ||
         env.find("AWS_ENDPOINT");
}

// The Secret's keys, and where it has no endpoint, the agent's settings for reaching its own.
Env aws_settings_of(const SourceSecret& secret, const AwsConfig& own) {
  std::map<std::string, std::string> values = secret.env.all();
  if (has_s3_endpoint(secret.env)) return Env(std::move(values));
  values["AWS_ENDPOINT_URL_S3"] = own.endpoint("s3").value_or(AwsSetting()).value;
  values.try_emplace("AWS_DEFAULT_REGION", own.region().value);
  const bool is_virtual = own.get_s3("addressing_style").value == "virtual";
  values.try_emplace("AWS_VIRTUAL_HOSTED_STYLE_REQUEST",
                     own.env().get("AWS_VIRTUAL_HOSTED_STYLE_REQUEST", is_virtual ? "true" : ""));
  return Env(std::move(values));
}

// The result has no local hub cache, because other credentials have filled that.
HubAccess hub_access_of(const SourceSecret& secret, const HubAccess& own) {
  HubAccess access{.endpoint = secret.env.get("HF_ENDPOINT", own.endpoint),
                   .token = secret.env.get("HF_TOKEN", secret.env.get("HUGGING_FACE_HUB_TOKEN")),
                   .token_place = "Secret " + secret.name,
                   .token_advice = "add HF_TOKEN to Secret " + secret.name};
  while (access.endpoint.ends_with('/')) access.endpoint.pop_back();
  return access;
}

void add_own_sources(SourceAssembly& assembly, const OwnAccess& own, const SourceGuard& guard) {
  using enum lora::SourceScheme;
  const AwsServices& services = own.aws.services();
  Sources& sources = assembly.sources;
  sources[kFile] = std::make_shared<FileSource>(own.offload, guard);
  sources[kS3] = std::make_shared<S3Source>(assembly.transport(guard, kS3, services.transport),
                                            services.clock, own.aws);
  sources[kHf] = std::make_shared<HfSource>(
      assembly.transport(guard, kHf, own.hub),
      [&services] { return hub_access(services.env, services.files); },
      std::make_shared<FileSource>(own.offload));
}

void add_secret_sources(SourceAssembly& assembly, const OwnAccess& own, const SourceGuard& guard,
                        const SourceGuard& own_endpoint) {
  using enum lora::SourceScheme;
  const AwsServices& services = own.aws.services();
  const SourceSecret& secret = *assembly.secret;
  http::Transport& s3 = assembly.transport(has_s3_endpoint(secret.env) ? guard : own_endpoint, kS3,
                                           services.transport);
  assembly.aws_env = aws_settings_of(secret, own.aws.config());
  assembly.aws.emplace(AwsServices{services.clock, assembly.aws_env, services.files, s3, s3,
                                   services.processes, services.warn, secret.name});
  assembly.sources[kS3] = std::make_shared<S3Source>(s3, services.clock, *assembly.aws);
  assembly.sources[kHf] = std::make_shared<HfSource>(
      assembly.transport(secret.env.find("HF_ENDPOINT") ? guard : own_endpoint, kHf, own.hub),
      [access = hub_access_of(secret, hub_access(services.env, services.files))] { return access; },
      nullptr);
}

std::shared_ptr<Source> web_source(SourceAssembly& assembly, const OwnAccess& own,
                                   const SourceGuard& guard) {
  http::Transport& guarded = assembly.transport(guard, lora::SourceScheme::kHttp, own.web);
  if (!assembly.secret) return std::make_shared<HttpSource>(guarded);
  assembly.covered = std::make_unique<CoveredTransport>(assembly.secret, guarded);
  return std::make_shared<HttpSource>(*assembly.covered, assembly.secret->authorization());
}

// A Secret without an endpoint uses the agent's. That endpoint is the administrator's choice, so
// the address rule applies only to where it redirects.
SourceGuard own_endpoint_guard(SourceRestrictions restrictions, const lora::SourceTerms& terms) {
  restrictions.restrict_addresses = true;
  return SourceGuard(restrictions, {.allowed = terms.allowed});
}

// The parent of an allowed prefix holds the directories of other teams.
void confine_listings(const SourceAssembly& assembly, const SourceGuard& guard) {
  const auto may_list = [guard, secret = assembly.secret](std::string_view uri) {
    return guard.check(uri).has_value() && (!secret || secret->check_covers(uri).has_value());
  };
  for (const auto& [scheme, source] : assembly.sources) {
    if (auto* const objects = dynamic_cast<ObjectStoreSource*>(source.get())) {
      objects->confine(may_list);
    }
  }
}

}  // namespace

Sources build_sources(const OwnAccess& own, const SourceRestrictions& restrictions,
                      const lora::SourceTerms& terms, SecretPtr secret,
                      const std::function<Sources(const SourceSetup&)>& add) {
  using enum lora::SourceScheme;
  DYN_ASSERT(terms.secret.empty() == (secret == nullptr));
  const auto assembly = std::make_shared<SourceAssembly>();
  assembly->secret = secret;
  const SourceGuard guard(restrictions, terms);
  if (secret) {
    if (!secret->ca_bundle.empty()) assembly->trusting = own.make_transport(secret->ca_bundle);
    add_secret_sources(*assembly, own, guard, own_endpoint_guard(restrictions, terms));
  } else {
    add_own_sources(*assembly, own, guard);
  }
  const std::shared_ptr<Source> web = web_source(*assembly, own, guard);
  assembly->sources[kHttp] = web;
  assembly->sources[kHttps] = web;
  if (add) {
    assembly->setup.emplace(
        SourceSetup{{secret ? secret->env : own.aws.services().env, terms.secret},
                    assembly->transport(guard, kOci, own.web),
                    assembly->transport(guard, kGs, own.hub),
                    secret ? *assembly->aws : own.aws});
    assembly->sources.merge(add(*assembly->setup));
  }
  confine_listings(*assembly, guard);
  Sources sources;
  for (const auto& [scheme, source] : assembly->sources) {
    sources[scheme] = std::shared_ptr<Source>(assembly, source.get());
  }
  return sources;
}

}  // namespace dynamod::adapter
