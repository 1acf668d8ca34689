// oci://registry/repository[:tag][@digest]: an ORAS artifact or a ModelPack. The revision is the
// manifest's digest, and files are read as blobs by theirs.
#pragma once

#include <string>

#include "adapter/sources/oci/manifest.h"
#include "adapter/sources/oci/registry_client.h"

namespace dynamod::adapter {

class OciSource final : public Source {
 public:
  explicit OciSource(const RegistryServices& services)
      : client_(services, RegistryClient::Access::kPull) {}

  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<Snapshot> list_tree(lora::SourceUri uri,
                                          std::vector<std::string> guesses) override;
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;

 private:
  struct Artifact {
    std::string revision;
    OciManifest manifest;
  };

  Async<Artifact> find_artifact(lora::SourceUri uri);
  Async<Snapshot> probe_ranges(lora::SourceUri uri, Snapshot snapshot);
  Async<std::string> fetch_manifest(lora::SourceUri uri);
  Async<std::string> fetch_kitfile(lora::SourceUri uri, std::string digest);
  Async<http::Response> fetch_blob(lora::SourceUri uri, SourceFile file, ByteRange range);

  RegistryClient client_;
};

// "oci://registry/repository:tag", or with "@digest"; the tag is "latest" if `uri` names none.
[[nodiscard]] std::string oci_reference(const lora::SourceUri& uri);

}  // namespace dynamod::adapter
