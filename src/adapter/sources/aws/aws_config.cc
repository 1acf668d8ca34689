// Finds the files and the profile, and looks settings up in them.
#include "adapter/sources/aws/aws_config.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/expand_path.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr std::string_view kDefaultProfile = "default";

// Accepts `[name]` and `[profile name]` in either file, with any blanks. Released versions read
// both forms, so they remain a fallback.
std::optional<ConfigSection> find_unofficial(const ConfigFile& file, std::string_view name) {
  constexpr std::string_view kPrefix = "profile ";
  for (const auto& [header, section] : file.sections) {
    std::string_view text = base::trimmed(header);
    if (text.starts_with(kPrefix)) text = base::trimmed(text.substr(kPrefix.size()));
    if (text == name) return file.find(header);
  }
  return std::nullopt;
}

}  // namespace

AwsFiles read_aws_files(const Env& env, const Files& files) {
  AwsFiles read;
  const auto contents = [&](const std::string& path) -> std::string {
    if (path.empty()) return "";
    const std::string expanded = expand_path(path, env);
    if (!files.exists(expanded)) return "";
    auto text = files.read(expanded);
    if (!text) read.errors.push_back(text.error().message);
    return std::move(text).value_or("");
  };
  read.config = contents(env.get("AWS_CONFIG_FILE", "~/.aws/config"));
  read.credentials = contents(env.get("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"));
  read.ec2_credentials = contents(env.get("AWS_CREDENTIAL_FILE"));
  read.boto.push_back(contents(env.get("BOTO_CONFIG", "/etc/boto.cfg")));
  if (env.get("BOTO_CONFIG").empty()) read.boto.push_back(contents("~/.boto"));
  return read;
}

bool AwsSetting::is_true() const {
  return lower(value) == "true";
}

AwsConfig::AwsConfig(const Env& env, AwsFiles files)
    : env_(&env),
      files_(std::move(files)),
      config_(parse_config_file(files_.config)),
      credentials_(parse_config_file(files_.credentials)) {
  const std::string selected = profile_variable().value;
  profile_ = find_profile(selected.empty() ? std::string(kDefaultProfile) : selected);
  services_ = config_.find("services", profile_.get("services"));
}

AwsSetting AwsConfig::profile_variable() const {
  const char* name =
      env_->get("AWS_DEFAULT_PROFILE").empty() ? "AWS_PROFILE" : "AWS_DEFAULT_PROFILE";
  return {env_->get(name), name};
}

AwsProfile AwsConfig::find_profile(std::string name) const {
  AwsProfile profile{.name = std::move(name)};
  const auto or_unofficial = [&profile](std::optional<ConfigSection> section,
                                        const ConfigFile& file) {
    if (!section) {
      section = find_unofficial(file, profile.name);
      if (section) profile.has_unofficial_header = true;
    }
    if (section) profile.exists = true;
    return std::move(section).value_or(ConfigSection());
  };
  auto in_config = config_.find("profile", profile.name);
  if (!in_config && profile.name == kDefaultProfile) in_config = config_.find(kDefaultProfile);
  profile.credentials = or_unofficial(credentials_.find(profile.name), credentials_);
  profile.settings = profile.credentials;
  profile.settings.merge(or_unofficial(std::move(in_config), config_));
  return profile;
}

AwsSetting AwsConfig::get(const std::string& variable, std::string_view key) const {
  if (std::string value = env_->get(variable); !value.empty()) return {std::move(value), variable};
  std::string value = profile_.get(key);
  if (value.empty()) return {};
  return {std::move(value), fmt::format("{} of profile {}", key, profile_.name)};
}

AwsSetting AwsConfig::get_s3(std::string_view key) const {
  std::string value = value_of(profile_.settings, "s3", key);
  if (value.empty()) return {};
  return {std::move(value), fmt::format("s3.{} of profile {}", key, profile_.name)};
}

AwsSetting AwsConfig::region() const {
  // botocore alone does not read AWS_REGION; the AWS CLI, the other SDKs and Dynamo prefer it.
  return get(env_->get("AWS_REGION").empty() ? "AWS_DEFAULT_REGION" : "AWS_REGION", "region");
}

Result<AwsSetting> AwsConfig::endpoint(std::string_view service) const {
  if (get("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls").is_true()) {
    return AwsSetting();
  }
  // AWS_ENDPOINT is the name that Dynamo's workers read, for S3 only.
  const auto variables =
      service == "s3" ? std::vector{"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT"}
                      : std::vector{"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"};
  for (const char* name : variables) {
    if (std::string url = env_->get(name); !url.empty()) return AwsSetting{std::move(url), name};
  }
  if (const std::string name = profile_.get("services"); !name.empty()) {
    if (!services_ || services_->empty()) {
      return fail(Error::Kind::kBadRequest,
                  fmt::format("profile {0} has `services = {1}`, but the AWS config file has no "
                              "section [services {1}]: add it, or remove the key",
                              profile_.name, name));
    }
    if (std::string url = value_of(*services_, service, "endpoint_url"); !url.empty()) {
      return AwsSetting{std::move(url),
                        fmt::format("{}.endpoint_url of services {}", service, name)};
    }
  }
  return get("AWS_ENDPOINT_URL", "endpoint_url");
}

std::vector<std::string> AwsConfig::warnings() const {
  std::vector<std::string> found;
  for (const std::string& error : files_.errors) found.push_back(error + ": the file is skipped");
  for (const auto& [file, name] : {std::pair(&config_, "config"), {&credentials_, "credentials"}}) {
    if (file->first_bad_line == 0) continue;
    found.push_back(
        fmt::format("line {} of the AWS {} file is malformed or repeats a name: AWS's tools refuse "
                    "the file",
                    file->first_bad_line, name));
  }
  if (profile_.has_unofficial_header) {
    found.push_back(fmt::format(
        "AWS's tools skip a section of profile {0}: write [profile {0}] in the config file and "
        "[{0}] in the credentials file",
        profile_.name));
  }
  if (const AwsSetting path = get("AWS_DATA_PATH", "data_path"); !path.value.empty()) {
    found.push_back(path.name + " is not supported: name other endpoints with AWS_ENDPOINT_URL");
  }
  for (const std::string_view key : {"proxy_ca_bundle", "proxy_client_cert"}) {
    if (profile_.get(key).empty()) continue;
    found.push_back(fmt::format("{} of profile {} is not supported", key, profile_.name));
  }
  const AwsSetting signature = get_s3("signature_version");
  if (!signature.value.empty() && signature.value != "s3v4" && signature.value != "v4") {
    found.push_back(fmt::format("{} is {}, which is not supported: requests are signed with s3v4",
                                signature.name, signature.value));
  }
  if (const AwsSetting misplaced = get_s3("endpoint_url"); !misplaced.value.empty()) {
    found.push_back(misplaced.name + " is not a setting of AWS's tools: use a services section");
  }
  const AwsSetting accelerate = get_s3("use_accelerate_endpoint");
  if (const auto custom = endpoint("s3");
      accelerate.is_true() && custom && !custom->value.empty()) {
    found.push_back(fmt::format("{} has no effect with {}", accelerate.name, custom->name));
  }
  return found;
}

}  // namespace dynamod::adapter
