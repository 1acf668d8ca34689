// az://account/container/path: Azure Blob Storage. As an object store, its buckets are accounts,
// and its keys start with the container.
#pragma once

#include "adapter/sources/cloud/azure_identity.h"
#include "adapter/sources/cloud/cloud_source.h"

namespace dynamod::adapter {

class AzureSource final : public CloudSource {
 public:
  explicit AzureSource(const CloudServices& services)
      : CloudSource(lora::SourceScheme::kAz, services.transport),
        services_(services),
        identity_(services) {}

  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;

 private:
  Async<ObjectPage> list_page(std::string account, std::string prefix, Depth depth,
                              std::string next) override;
  Async<SourceFile> describe_object(std::string account, std::string key) override;
  Async<Authorized> authorize(Query query) override;

  void forget_token() override { identity_.forget(kAzureStorageScope); }

  [[nodiscard]] Refusal read_refusal(std::string_view body) const override;

  CloudServices services_;
  AzureIdentity identity_;
};

}  // namespace dynamod::adapter
