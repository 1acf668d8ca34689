// hf://organisation/repository[/directory][@revision]: Hugging Face's hub, or a mirror of it. The
// revision is resolved to a commit first, and files are read of that commit alone.
#pragma once

#include <array>
#include <functional>

#include "adapter/sources/hub_access.h"
#include "adapter/sources/web.h"
#include "base/async_mutex.h"
#include "base/lru_map.h"

namespace dynamod::adapter {

// The files of an adapter in one directory, or all files at and below it.
enum class HubScope : std::uint8_t { kAdapter, kTree };

// What is in one directory of a repository.
struct HubListing {
  std::string commit;
  std::vector<SourceFile> files;   // of an adapter; a size of 0 is not known
  std::vector<std::string> names;  // of all files and directories
  std::string directory = {};      // "" for the top
  std::optional<SourceFile> signature = {};
  HubScope scope = HubScope::kAdapter;
  std::optional<SourceFile> chat_template = {};
  std::optional<WallTime> committed_at = {};
};

// The answer of /api/models/<repository>/revision/<revision>?expand=...: of the hub it is the
// commit and its time, of mirrors the files too. Pure. Error kInvalid.
[[nodiscard]] Result<HubListing> parse_hub_description(std::string_view text,
                                                       std::string directory = "", HubScope scope = HubScope::kAdapter);
// Adds a page of /api/models/<repository>/tree/<commit>/<directory>. Pure. Error kInvalid.
[[nodiscard]] Result<> add_hub_page(std::string_view text, HubListing& listing);

class HfSource final : public Source {
 public:
  // `transport` outlives the source; `files` is that of what the local cache holds. `access` is
  // called for each look: a mounted token changes under a running agent. If `files` is null, the
  // local cache is not used.
  HfSource(http::Transport& transport, std::function<HubAccess()> access,
           std::shared_ptr<Source> files)
      : web_(transport), read_access_(std::move(access)), files_(std::move(files)) {}

  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<Snapshot> list_tree(lora::SourceUri uri,
                                          std::vector<std::string> guesses) override;
  [[nodiscard]] Async<SourceFile> detail(lora::SourceUri uri, SourceFile file) override;
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;
  [[nodiscard]] Async<std::optional<SourceFile>> find_signature(
      lora::SourceUri uri, std::optional<SourceFile> listed) override;

 private:
  static constexpr std::size_t kStorageMax = 10'000;

  struct Redirect {
    Url url;
    std::string linked_etag;
  };

  Async<Snapshot> look_for(lora::SourceUri uri, HubScope scope);
  Async<Snapshot> look_in_cache(lora::SourceUri uri, HubScope scope);
  Async<Snapshot> look_at_hub(lora::SourceUri uri, HubScope scope);
  Async<HubListing> list(std::string repository, HubListing listing);
  Async<SourceFile> measure(SourceFile file);
  Async<WebAnswer> ask(SourceFile file, ByteRange range);
  [[nodiscard]] Result<WebRequest> request(const std::string& target) const;
  [[nodiscard]] Error refusal(const std::string& what, int status,
                              const http::Headers& headers) const;

  Web web_;
  std::function<HubAccess()> read_access_;
  HubAccess access_;  // as it was at the last look
  std::shared_ptr<Source> files_;
  // Where the hub sent us for a file: its storage takes the ranges, the hub one question.
  base::LruMap<std::string, Redirect> storage_{kStorageMax};
  std::array<AsyncMutex, 64> resolving_;  // The hash of a file's locator chooses one.
  bool serves_files_ = false;             // A mirror may answer without a redirect.
};

}  // namespace dynamod::adapter
