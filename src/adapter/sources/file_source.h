// file:///path: a folder that this machine has, a mounted volume mostly. Links in it are followed:
// Hugging Face's own cache is made of them.
#pragma once

#include "adapter/sources/source.h"
#include "adapter/sources/source_guard.h"
#include "base/system/offload.h"

namespace dynamod::adapter {

class FileSource final : public Source {
 public:
  // `offload` outlives the source. No link is followed out of the prefixes of `guard`.
  explicit FileSource(Offload& offload, SourceGuard guard = {})
      : offload_(offload), guard_(std::move(guard)) {}

  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<Snapshot> look_in_folder(lora::SourceUri uri, std::string root) override;
  [[nodiscard]] Async<Snapshot> list_tree(lora::SourceUri uri,
                                          std::vector<std::string> guesses) override;
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;

 private:
  Offload& offload_;
  SourceGuard guard_;
};

}  // namespace dynamod::adapter
