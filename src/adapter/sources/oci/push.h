// Uploads an adapter's files to a registry as an ORAS artifact.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "adapter/download/range_reader.h"
#include "adapter/sources/oci/registry_client.h"

namespace dynamod::adapter {

// Files that `source` has listed for `uri`. The source outlives the push.
struct PushContent {
  Source& source;
  lora::SourceUri uri;
  std::vector<SourceFile> files;  // each with its SHA-256

  // "sha256:...", which names the artifact once it is pushed.
  [[nodiscard]] std::string manifest_digest() const;
};

class ArtifactPusher {
 public:
  // `target` is an oci:// URI with a tag or without a revision. `progress` counts the files' bytes.
  ArtifactPusher(const RegistryServices& services, lora::SourceUri target,
                 std::shared_ptr<Progress> progress);

  // Uploads the blobs that the registry lacks, one at a time and streamed, and then the manifest,
  // so the tag moves only when everything is there. Transient errors are retried. Returns how many
  // bytes the registry lacked.
  [[nodiscard]] Async<std::uint64_t> push(PushContent content);

 private:
  struct Blob;

  Async<> with_retries(std::function<Async<>()> attempt);
  Async<> upload(Blob blob);
  Async<WebAnswer> expect_success(RegistryRequest request);
  Async<> put_manifest(std::string manifest);

  Clock& clock_;
  RegistryClient client_;
  lora::SourceUri target_;
  std::shared_ptr<Progress> progress_;
  std::uint64_t uploaded_bytes_ = 0;
};

}  // namespace dynamod::adapter
