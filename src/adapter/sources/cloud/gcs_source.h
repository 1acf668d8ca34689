// Reads gs://bucket/path from Google Cloud Storage, through its JSON API. Each read names the
// generation that was listed, so an overwritten object never yields mixed content.
#pragma once

#include "adapter/sources/cloud/cloud_source.h"
#include "adapter/sources/cloud/google_identity.h"

namespace dynamod::adapter {

class GcsSource final : public CloudSource {
 public:
  explicit GcsSource(const CloudServices& services)
      : CloudSource(lora::SourceScheme::kGs, services.transport),
        env_(services.credentials.env),
        identity_(services) {}

  // A file with Ranges::kNo is stored compressed, and its body is always the whole content.
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;

 private:
  Async<ObjectPage> list_page(std::string bucket, std::string prefix, Depth depth,
                              std::string next) override;
  Async<SourceFile> describe_object(std::string bucket, std::string key) override;
  [[nodiscard]] bool needs_details(const SourceFile& file) const override;
  Async<SourceFile> with_details(std::string bucket, SourceFile file) override;
  Async<Authorized> authorize(Query query) override;

  void forget_token() override { identity_.forget(); }

  [[nodiscard]] Refusal read_refusal(std::string_view body) const override;

  // Reads a range or the whole object as it is stored, without decompressing it.
  Async<std::unique_ptr<http::Body>> read_stored(std::string bucket, SourceFile file,
                                                 std::optional<ByteRange> range);

  const Env& env_;
  GoogleIdentity identity_;
};

}  // namespace dynamod::adapter
