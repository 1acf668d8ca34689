// Who we are to S3: the places where AWS's own tools look, in their order, read again before what
// they gave ends.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "adapter/sources/aws/sigv4.h"
#include "adapter/sources/web.h"
#include "base/system/env.h"
#include "base/system/files.h"

namespace dynamod::adapter {

// "https://sts.eu-west-1.amazonaws.com"; without a region, the one for all.
[[nodiscard]] std::string aws_endpoint(std::string_view service, std::string_view region);

// Sections of ~/.aws/config and ~/.aws/credentials, "profile x" of the former as "x". Pure.
using AwsProfiles = std::map<std::string, std::map<std::string, std::string>>;
void read_aws_profiles(std::string_view text, AwsProfiles& profiles);

class AwsIdentity {
 public:
  // All outlive the identity.
  struct Services {
    Clock& clock;
    const Env& env;
    const Files& files;
    http::Transport& transport;
    http::Transport& direct;  // without a proxy: metadata of this machine
  };

  explicit AwsIdentity(Services services);

  // Nothing when there are none anywhere: requests go unsigned, as for public buckets. Errors are
  // those of a place that was named and does not answer.
  [[nodiscard]] Async<std::optional<AwsCredentials>> credentials();

  // They were refused: asks again next time.
  void forget() {
    known_.reset();
    ask_again_ = {};
  }

  // Of the environment or the profile; "" when neither says it.
  [[nodiscard]] std::string region() const;
  [[nodiscard]] std::string endpoint() const;
  // Where credentials were looked for, for messages.
  [[nodiscard]] std::string places() const;

 private:
  void read_profiles();
  [[nodiscard]] bool lasts(Duration time) const;
  Async<std::optional<AwsCredentials>> find();
  Async<AwsCredentials> by_web_identity(std::string token_file, std::string role);
  Async<AwsCredentials> by_container(std::string url);
  Async<std::optional<AwsCredentials>> by_instance();
  [[nodiscard]] std::string setting(const std::string& name) const;  // of the profile

  Services services_;
  Web web_;
  Web direct_;
  std::string profile_;
  AwsProfiles profiles_;
  std::optional<AwsCredentials> known_;
  SteadyTime ask_again_{};  // when there were none, or no newer ones
};

// {"AccessKeyId","SecretAccessKey","Token","Expiration"}, as containers and instances answer.
[[nodiscard]] Result<AwsCredentials> parse_credentials_json(std::string_view text,
                                                            std::string origin);

}  // namespace dynamod::adapter
