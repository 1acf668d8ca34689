// http:// and https://: a folder of a web server, or an archive, which is known by its ending or
// by the answer. User info and query of the URI go to that server alone.
#pragma once

#include "adapter/sources/web.h"

namespace dynamod::adapter {

class HttpSource final : public Source {
 public:
  // `transport` outlives the source. `authorization` is a Secret's value for that header, which
  // replaces the URI's user info.
  explicit HttpSource(http::Transport& transport, std::string authorization = "")
      : web_(transport), authorization_(std::move(authorization)) {}

  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<Snapshot> list_tree(lora::SourceUri uri,
                                          std::vector<std::string> guesses) override;
  [[nodiscard]] bool can_list() const override { return false; }
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;
  [[nodiscard]] Async<std::optional<SourceFile>> find_signature(
      lora::SourceUri uri, std::optional<SourceFile> listed) override;

 private:
  Async<std::optional<SourceFile>> look_at(lora::SourceUri uri, std::string path);
  Async<> add_if_present(lora::SourceUri uri, std::string name, Snapshot* snapshot);
  Async<Snapshot> look_in_directory(lora::SourceUri uri);
  // Nothing if the URI itself answers with no archive.
  Async<std::optional<SourceFile>> look_at_link(lora::SourceUri uri);

  Web web_;
  std::string authorization_;
};

}  // namespace dynamod::adapter
