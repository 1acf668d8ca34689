// s3://bucket/prefix: S3 and all that speak as it does.
#pragma once

#include <map>

#include "adapter/sources/aws/aws_credentials.h"
#include "adapter/sources/aws/s3_xml.h"
#include "adapter/sources/object_store_source.h"

namespace dynamod::adapter {

class S3Source final : public ObjectStoreSource {
 public:
  // All outlive the source. Files up to `whole_bytes` are read in one go, by the caller's parts.
  S3Source(http::Transport& transport, Clock& clock, AwsIdentity& identity,
           std::uint64_t whole_bytes = kPartBytes)
      : ObjectStoreSource(lora::SourceScheme::kS3),
        web_(transport),
        clock_(clock),
        identity_(identity),
        whole_bytes_(whole_bytes) {}

  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;
  [[nodiscard]] Async<OfferedDigest> exact_digest(lora::SourceUri uri, SourceFile file) override;

 private:
  Async<ObjectPage> list_page(std::string bucket, std::string prefix, Depth depth,
                              std::string next) override;
  Async<SourceFile> describe_object(std::string bucket, std::string key) override;
  [[nodiscard]] bool needs_details(const SourceFile& file) const override;
  // The answer to a signed GET; where the bucket is in another region than we thought, from there.
  Async<WebAnswer> get(std::string bucket, std::string target, http::Headers headers);
  Async<WebAnswer> send_signed(const char* method, std::string bucket, std::string target,
                               http::Headers headers);
  // With the digest that S3 has of it, if it has one.
  Async<SourceFile> with_details(std::string bucket, SourceFile file) override;
  Async<http::Headers> describe(std::string bucket, std::string target);
  [[nodiscard]] Result<AwsEndpoint> endpoint_of(const std::string& bucket);
  Task<Error> refusal(std::string what, int status, http::Headers headers, std::string body);

  Web web_;
  Clock& clock_;
  AwsIdentity& identity_;
  RequestSigner signer_;
  std::uint64_t whole_bytes_;
  std::map<std::string, std::string> regions_;  // of buckets that are not where we thought
};

}  // namespace dynamod::adapter
