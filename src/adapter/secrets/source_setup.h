// Assembles what sources need for one set of terms: credentials, and guarded transports.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "adapter/secrets/source_pool.h"
#include "adapter/sources/aws/aws_credentials.h"
#include "adapter/sources/credentials.h"
#include "base/system/offload.h"

namespace dynamod::adapter {

// The process's own access to sources. All of it outlives the sources.
struct OwnAccess {
  AwsIdentity& aws;  // It also has the clock, the environment, files and the transport to S3.
  Offload& offload;
  http::Transport& web;
  http::Transport& hub;
  // Returns a transport that trusts only these PEM certificates.
  std::function<std::unique_ptr<http::Transport>(const std::string& ca_bundle)> make_transport;
};

// What the `add` callback of build_sources() needs to create further sources. It outlives them.
// With a Secret, both transports trust the Secret's CA bundle.
struct SourceSetup {
  Credentials credentials;
  http::Transport& web;  // It reaches the hosts that a model's URI names.
  http::Transport& hub;  // It reaches the hosts that the credentials or a store's defaults name.
  AwsIdentity& aws;      // It belongs to these credentials.
};

// Returns the sources for s3://, hf://, http(s):// and, without a Secret, file://, together with
// those of `add`. Each keeps what it depends on alive. `secret` is null unless the terms name one.
[[nodiscard]] Sources build_sources(const OwnAccess& own, const SourceRestrictions& restrictions,
                                    const lora::SourceTerms& terms, SecretPtr secret,
                                    const std::function<Sources(const SourceSetup&)>& add = {});

}  // namespace dynamod::adapter
