// Partitions, the FIPS, dual-stack and accelerate variants, and the two addressing styles.
#include "adapter/sources/aws/aws_endpoints.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/web.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kLabelMax = 63;
constexpr std::size_t kHostedBucketMin = 3;
constexpr std::string_view kGlobalRegion = "aws-global";
constexpr std::string_view kFirstRegion = "us-east-1";

struct Partition {
  std::string_view region_prefix;
  std::string_view domain;
  std::string_view dual_stack_domain;  // "" if the partition has no such endpoints
};

// The last row matches every region.
constexpr std::array kPartitions = {
    Partition{"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
    Partition{"eusc-de-", "amazonaws.eu", "api.amazonwebservices.eu"},
    Partition{"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
    Partition{"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
    Partition{"eu-isoe-", "cloud.adc-e.uk", ""},
    Partition{"us-isof-", "csp.hci.ic.gov", ""},
    Partition{"", "amazonaws.com", "api.aws"},
};

// With `sts_regional_endpoints = legacy`, these use sts.amazonaws.com.
constexpr auto kLegacyStsRegions = std::to_array<std::string_view>(
    {"ap-northeast-1", "ap-south-1", "ap-southeast-1", "ap-southeast-2", "ca-central-1",
     "eu-central-1", "eu-north-1", "eu-west-1", "eu-west-2", "eu-west-3", "sa-east-1", "us-east-1",
     "us-east-2", "us-west-1", "us-west-2"});

// Buckets that AWS serves at other hosts and with other signatures.
constexpr auto kSpecialBuckets = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"--x-s3", "an S3 Express directory bucket"},
    {"--xa-s3", "an access point of an S3 Express directory bucket"},
    {"--op-s3", "an access point of S3 on Outposts"},
    {".mrap", "a multi-region access point"},
});

enum class Addressing : std::uint8_t { kAuto, kPath, kVirtual };

struct Region {
  std::string name;  // never "aws-global"
  std::string setting;
  bool is_global = false;
  bool is_fips = false;
  bool is_dual_stack = false;

  [[nodiscard]] const Partition& partition() const {
    return *std::ranges::find_if(
        kPartitions, [this](const Partition& row) { return name.starts_with(row.region_prefix); });
  }
};

std::unexpected<Error> refuse_value(const AwsSetting& setting, std::string_view allowed) {
  return fail(Error::Kind::kBadRequest,
              fmt::format("{} is \"{}\": write {}", setting.name, setting.value, allowed));
}

Region read_region(const AwsConfig& config, const std::string& reported) {
  AwsSetting setting = config.region();
  Region region{.name = std::move(setting.value),
                .setting = std::move(setting.name),
                .is_fips = config.get("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint").is_true(),
                .is_dual_stack =
                    config.get("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint").is_true()};
  for (const std::string_view mark : {"fips-", "-fips"}) {
    const auto at = region.name.find(mark);
    if (at == std::string::npos) continue;
    region.name.erase(at, mark.size());
    region.is_fips = true;
  }
  if (!reported.empty()) region.name = reported;
  region.is_global = region.name == kGlobalRegion;
  if (region.name.empty() || region.is_global) region.name = kFirstRegion;
  return region;
}

Result<Url> aws_url(const Region& region, const std::string& host) {
  if (!is_region_name(region.name)) {
    return refuse_value({region.name, region.setting}, "a region such as eu-west-1");
  }
  if (region.is_dual_stack && region.partition().dual_stack_domain.empty()) {
    return fail(Error::Kind::kBadRequest,
                region.name +
                    " has no dualstack endpoints: unset AWS_USE_DUALSTACK_ENDPOINT and "
                    "use_dualstack_endpoint");
  }
  return parse_url("https://" + host);
}

Result<Url> custom_url(const AwsSetting& endpoint) {
  auto url = parse_url(endpoint.value);
  if (!url) return server_fault(std::move(url).error(), endpoint.name);
  return url;
}

Result<bool> is_legacy(const AwsSetting& setting) {
  if (setting.value.empty() || setting.value == "regional") return false;
  if (setting.value == "legacy") return true;
  return refuse_value(setting, "regional or legacy");
}

// The spellings that Dynamo's workers accept.
std::optional<bool> parse_switch(std::string_view text) {
  const std::string word = lower(base::trimmed(text));
  if (word == "true" || word == "1" || word == "on" || word == "yes") return true;
  if (word.empty() || word == "false" || word == "0" || word == "off" || word == "no") return false;
  return std::nullopt;
}

Result<Addressing> read_addressing(const AwsConfig& config) {
  constexpr const char* kVariable = "AWS_VIRTUAL_HOSTED_STYLE_REQUEST";
  if (const std::string text = config.env().get(kVariable); !text.empty()) {
    const auto is_on = parse_switch(text);
    if (!is_on) return refuse_value({text, kVariable}, "true or false");
    if (*is_on) return Addressing::kVirtual;
  }
  const AwsSetting style = config.get_s3("addressing_style");
  if (style.value.empty() || style.value == "auto") return Addressing::kAuto;
  if (style.value == "path") return Addressing::kPath;
  if (style.value == "virtual") return Addressing::kVirtual;
  return refuse_value(style, "auto, virtual or path");
}

bool is_ip_address(std::string_view host) {
  return host.contains(':') || host.find_first_not_of("0123456789.") == std::string_view::npos;
}

// No wildcard certificate matches a bucket with dots, so that needs plain HTTP.
bool fits_host_name(std::string_view bucket, const Url& url) {
  if (is_ip_address(url.host) || lower(bucket) != bucket) return false;
  if (bucket.size() < kHostedBucketMin || bucket.size() > kLabelMax) return false;
  if (bucket.contains('.') && (url.scheme != "http" || is_ip_address(bucket))) return false;
  for (std::size_t begin = 0; begin <= bucket.size();) {
    const auto end = std::min(bucket.find('.', begin), bucket.size());
    if (!is_region_name(bucket.substr(begin, end - begin))) return false;
    begin = end + 1;
  }
  return true;
}

Url add_bucket(Url url, const std::string& bucket, Addressing addressing) {
  url.target = url.target.substr(0, url.target.find('?'));
  if (!url.target.ends_with('/')) url.target += '/';
  if (addressing == Addressing::kVirtual && fits_host_name(bucket, url)) {
    url.host = bucket + "." + url.host;
  } else {
    url.target += bucket + "/";
  }
  return url;
}

Result<std::string> s3_host(const AwsConfig& config, const Region& region) {
  AwsSetting first_region =
      config.get("AWS_S3_US_EAST_1_REGIONAL_ENDPOINT", "s3_us_east_1_regional_endpoint");
  if (first_region.value.empty()) first_region = config.get_s3("us_east_1_regional_endpoint");
  TRY(const bool prefers_global, is_legacy(first_region));
  const bool is_china = region.name.starts_with("cn-");
  const std::string_view domain = region.partition().domain;
  const std::string_view stack = region.is_dual_stack ? ".dualstack" : "";
  if (const AwsSetting accelerate = config.get_s3("use_accelerate_endpoint");
      accelerate.is_true()) {
    if (!region.is_fips && !is_china) return fmt::format("s3-accelerate{}.{}", stack, domain);
    return fail(Error::Kind::kBadRequest,
                accelerate.name + " cannot be combined with FIPS endpoints or a region in China");
  }
  if (region.is_fips && is_china) {
    return fail(
        Error::Kind::kBadRequest,
        region.name + " has no FIPS endpoints: unset AWS_USE_FIPS_ENDPOINT and use_fips_endpoint");
  }
  const bool is_global = region.is_global || (prefers_global && region.name == kFirstRegion);
  if (is_global && !region.is_fips && !region.is_dual_stack) return fmt::format("s3.{}", domain);
  return fmt::format("s3{}{}.{}.{}", region.is_fips ? "-fips" : "", stack, region.name, domain);
}

Result<Url> aws_bucket_url(const AwsConfig& config, const std::string& bucket, Region region,
                           Addressing addressing) {
  for (const auto& [suffix, what] : kSpecialBuckets) {
    if (!bucket.ends_with(suffix)) continue;
    return fail(Error::Kind::kBadRequest,
                fmt::format("{} is {}, which is not supported: copy the adapter to a general "
                            "purpose bucket",
                            bucket, what));
  }
  if (config.get_s3("use_dualstack_endpoint").is_true()) region.is_dual_stack = true;
  TRY(const std::string host, s3_host(config, region));
  TRY(Url url, aws_url(region, host));
  const AwsSetting accelerate = config.get_s3("use_accelerate_endpoint");
  if (accelerate.is_true() && !fits_host_name(bucket, url)) {
    return fail(Error::Kind::kBadRequest,
                fmt::format("{} needs a bucket name that is a DNS label, which {} is not",
                            accelerate.name, bucket));
  }
  const bool by_path = addressing == Addressing::kPath && !accelerate.is_true();
  return add_bucket(std::move(url), bucket, by_path ? Addressing::kPath : Addressing::kVirtual);
}

}  // namespace

bool is_region_name(std::string_view text) {
  return !text.empty() && text.size() <= kLabelMax && !text.starts_with('-') &&
         !text.ends_with('-') &&
         std::ranges::all_of(text, [](char c) { return is_alphanumeric(c) || c == '-'; });
}

Result<AwsEndpoint> bucket_endpoint(const AwsConfig& config, const std::string& bucket,
                                    const std::string& bucket_region) {
  const Region region = read_region(config, bucket_region);
  TRY(const Addressing addressing, read_addressing(config));
  TRY(const AwsSetting endpoint, config.endpoint("s3"));
  if (endpoint.value.empty()) {
    TRY(Url url, aws_bucket_url(config, bucket, region, addressing));
    return AwsEndpoint{std::move(url), region.name};
  }
  TRY(Url url, custom_url(endpoint));
  // Accelerated endpoints have no path style.
  const bool is_accelerated = url.host.starts_with("s3-accelerate.") &&
                              url.host.ends_with(".amazonaws.com") &&
                              addressing == Addressing::kAuto;
  return AwsEndpoint{
      add_bucket(std::move(url), bucket, is_accelerated ? Addressing::kVirtual : addressing),
      region.name};
}

Result<AwsEndpoint> sts_endpoint(const AwsConfig& config) {
  const Region region = read_region(config, "");
  TRY(const AwsSetting endpoint, config.endpoint("sts"));
  if (!endpoint.value.empty()) {
    TRY(Url url, custom_url(endpoint));
    return AwsEndpoint{std::move(url), region.name};
  }
  TRY(const bool prefers_global,
      is_legacy(config.get("AWS_STS_REGIONAL_ENDPOINTS", "sts_regional_endpoints")));
  const bool is_global = region.is_global || region.setting.empty() ||
                         (prefers_global && std::ranges::count(kLegacyStsRegions, region.name) > 0);
  if (is_global && !region.is_fips && !region.is_dual_stack) {
    TRY(Url url, aws_url(region, "sts.amazonaws.com"));
    return AwsEndpoint{std::move(url), std::string(kFirstRegion)};
  }
  // GovCloud's ordinary IPv4 endpoints are its FIPS endpoints.
  const bool has_fips_name =
      region.is_fips && (region.is_dual_stack || !region.name.starts_with("us-gov-"));
  const Partition& partition = region.partition();
  const std::string host =
      fmt::format("sts{}.{}.{}", has_fips_name ? "-fips" : "", region.name,
                  region.is_dual_stack ? partition.dual_stack_domain : partition.domain);
  TRY(Url url, aws_url(region, host));
  return AwsEndpoint{std::move(url), region.name};
}

// botocore takes this as an argument of each call. The variable is that of Rust's object_store,
// which writes "true", and of GDAL, which writes "requester".
Result<bool> is_requester_paying(const AwsConfig& config) {
  constexpr const char* kVariable = "AWS_REQUEST_PAYER";
  const std::string text = config.env().get(kVariable);
  if (lower(text) == "requester") return true;
  if (const auto is_on = parse_switch(text)) return *is_on;
  return refuse_value({text, kVariable}, "requester, or unset it");
}

}  // namespace dynamod::adapter
