// AWS's settings: the environment and the selected profile of the shared files, with botocore's
// precedence. An empty value counts as unset.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/aws/config_file.h"
#include "base/system/env.h"
#include "base/system/files.h"

namespace dynamod::adapter {

// The contents of the files; "" for one that is absent. They hold secrets.
struct AwsFiles {
  std::string config = {};               // AWS_CONFIG_FILE or ~/.aws/config
  std::string credentials = {};          // AWS_SHARED_CREDENTIALS_FILE or ~/.aws/credentials
  std::string ec2_credentials = {};      // AWS_CREDENTIAL_FILE
  std::vector<std::string> boto = {};    // BOTO_CONFIG, or /etc/boto.cfg and ~/.boto
  std::vector<std::string> errors = {};  // Describes the files that exist but cannot be read.
};

[[nodiscard]] AwsFiles read_aws_files(const Env& env, const Files& files);

struct AwsProfile {
  std::string name = {};
  bool exists = false;
  // The credentials file wins where both files have a key.
  ConfigSection settings = {};
  // The part of `settings` that comes from the credentials file.
  ConfigSection credentials = {};
  // One of its headers has a form that AWS's tools do not accept in that file.
  bool has_unofficial_header = false;

  [[nodiscard]] std::string get(std::string_view key) const { return value_of(settings, key); }
};

struct AwsSetting {
  std::string value = {};  // "" if it is not set
  std::string name = {};   // Messages show it, as in "AWS_REGION" or "region of profile ci".

  // Only "true", in any letter case, is true to botocore.
  [[nodiscard]] bool is_true() const;
};

class AwsConfig {
 public:
  // `env` outlives the config.
  AwsConfig(const Env& env, AwsFiles files);

  [[nodiscard]] const Env& env() const { return *env_; }

  [[nodiscard]] const AwsFiles& files() const { return files_; }

  // The one that AWS_DEFAULT_PROFILE or AWS_PROFILE selects, else "default".
  [[nodiscard]] const AwsProfile& profile() const { return profile_; }

  [[nodiscard]] AwsProfile find_profile(std::string name) const;
  // The variable that selects the profile; without a value if none does.
  [[nodiscard]] AwsSetting profile_variable() const;

  // The variable, else the key of the profile.
  [[nodiscard]] AwsSetting get(const std::string& variable, std::string_view key) const;
  // A key below the profile's `s3 =`.
  [[nodiscard]] AwsSetting get_s3(std::string_view key) const;
  // AWS_REGION, AWS_DEFAULT_REGION, or the profile's region.
  [[nodiscard]] AwsSetting region() const;
  // The URL that replaces AWS's for `service` ("s3" or "sts"). Error kBadRequest if the profile
  // names a `services` section that does not exist.
  [[nodiscard]] Result<AwsSetting> endpoint(std::string_view service) const;

  // Settings that AWS's tools would refuse or treat differently, and that do not stop a request.
  [[nodiscard]] std::vector<std::string> warnings() const;

 private:
  const Env* env_;
  AwsFiles files_;
  ConfigFile config_;
  ConfigFile credentials_;
  AwsProfile profile_;
  std::optional<ConfigSection> services_;  // the section that the profile names
};

}  // namespace dynamod::adapter
