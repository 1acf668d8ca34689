// Host names are matched whole. Suffixes are not enough for AWS, whose domain has S3 buckets too.
#include "adapter/sources/oci/registry_host.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/host_names.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kAwsAccountDigits = 12;

struct EcrForm {
  std::string_view service;  // It stands between the account and the region.
  std::string_view domain;
  std::string_view api_service;
  std::string_view api_domain;
};

constexpr std::array kEcrForms = {
    EcrForm{".dkr.ecr.", ".amazonaws.com", "api.ecr.", ".amazonaws.com"},
    EcrForm{".dkr.ecr.", ".amazonaws.com.cn", "api.ecr.", ".amazonaws.com.cn"},
    EcrForm{".dkr.ecr-fips.", ".amazonaws.com", "ecr-fips.", ".amazonaws.com"},
    EcrForm{".dkr-ecr.", ".on.aws", "ecr.", ".api.aws"},
};

// "eu-west-1", but not S3's "s3" or "s3-eu-west-1".
bool is_ecr_region(std::string_view text) {
  const auto last_dash = text.rfind('-');
  return last_dash != std::string_view::npos && text.find('-') < last_dash &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz-") == last_dash + 1 &&
         std::ranges::all_of(text.substr(last_dash + 1), is_digit);
}

}  // namespace

std::string canonical_registry(std::string_view host) {
  const std::string name = lower(host);
  const bool is_hub = name == "docker.io" || name == "registry-1.docker.io";
  return is_hub ? std::string(kDockerHub) : name;
}

OciRepository oci_repository(const lora::SourceUri& uri) {
  OciRepository repository{canonical_registry(uri.authority), uri.path};
  if (repository.host == kDockerHub && !uri.path.contains('/')) {
    repository.name = "library/" + uri.path;
  }
  return repository;
}

Result<Url> registry_url(const OciRepository& repository, std::string_view scheme,
                         std::string_view path) {
  const std::string host = repository.host == kDockerHub ? "registry-1.docker.io" : repository.host;
  return parse_url(fmt::format("{}://{}/v2/{}/{}", scheme, host, repository.name, path));
}

bool is_loopback_registry(std::string_view host) {
  const auto url = parse_url(fmt::format("http://{}", host));
  return url && is_loopback_host(url->host);
}

RegistryCloud registry_cloud(std::string_view host) {
  if (ecr_api(host)) return RegistryCloud::kAws;
  if (host == "gcr.io" || host.ends_with(".gcr.io") || host.ends_with("-docker.pkg.dev")) {
    return RegistryCloud::kGoogle;
  }
  for (const std::string_view domain : {".azurecr.io", ".azurecr.cn", ".azurecr.us"}) {
    if (host.ends_with(domain)) return RegistryCloud::kAzure;
  }
  return RegistryCloud::kNone;
}

std::optional<EcrApi> ecr_api(std::string_view host) {
  if (host.find_first_not_of("0123456789") != kAwsAccountDigits) return std::nullopt;
  for (const EcrForm& form : kEcrForms) {
    std::string_view region = host.substr(kAwsAccountDigits);
    if (!region.starts_with(form.service)) continue;
    region.remove_prefix(form.service.size());
    if (!region.ends_with(form.domain)) continue;
    region.remove_suffix(form.domain.size());
    if (!is_ecr_region(region)) continue;
    return EcrApi{std::string(region),
                  fmt::format("{}{}{}", form.api_service, region, form.api_domain)};
  }
  return std::nullopt;
}

}  // namespace dynamod::adapter
