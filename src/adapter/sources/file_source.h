// file:///path: a folder that this machine has, a mounted volume mostly. Links in it are followed:
// Hugging Face's own cache is made of them.
#pragma once

#include "adapter/sources/source.h"
#include "base/system/offload.h"

namespace dynamod::adapter {

class FileSource final : public Source {
 public:
  // `offload` outlives the source.
  explicit FileSource(Offload& offload) : offload_(offload) {}

  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;

 private:
  Offload& offload_;
};

}  // namespace dynamod::adapter
