// hf://organisation/repository[@revision]: Hugging Face's hub, or a mirror of it. The revision is
// resolved to a commit first, and files are read of that commit alone.
#pragma once

#include <functional>
#include <map>

#include "adapter/sources/web.h"
#include "base/system/env.h"
#include "base/system/files.h"

namespace dynamod::adapter {

struct HubAccess {
  std::string endpoint = "https://huggingface.co";
  std::string token = {};        // a secret; "" is nobody
  std::string token_place = {};  // for messages: "HF_TOKEN"
  std::string cache = {};        // ~/.cache/huggingface/hub
  enum class Reach : std::uint8_t { kOnline, kOffline } reach = Reach::kOnline;
};

// As huggingface_hub does: HF_ENDPOINT, HF_TOKEN, HF_TOKEN_PATH, HF_HOME, HF_HUB_CACHE,
// HF_HUB_OFFLINE.
[[nodiscard]] HubAccess hub_access(const Env& env, const Files& files);

// What is at the top of a repository.
struct HubListing {
  std::string commit;
  std::vector<SourceFile> files;   // of an adapter; a size of 0 is not known
  std::vector<std::string> names;  // of all files at the top
};

// The answer of /api/models/<repository>/revision/<revision>?expand=sha: of the hub it is the
// commit alone, of mirrors the files too. Pure. Error kInvalid.
[[nodiscard]] Result<HubListing> parse_hub_description(std::string_view text);
// Adds a page of /api/models/<repository>/tree/<commit>. Pure. Error kInvalid.
[[nodiscard]] Result<> add_hub_page(std::string_view text, HubListing& listing);

class HfSource final : public Source {
 public:
  // `transport` outlives the source; `files` is that of what the local cache holds. `access` is
  // called for each look: a mounted token changes under a running agent.
  HfSource(http::Transport& transport, std::function<HubAccess()> access,
           std::shared_ptr<Source> files)
      : web_(transport), read_access_(std::move(access)), files_(std::move(files)) {}

  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;

 private:
  struct Redirect {
    Url url;
    std::string linked_etag;
  };

  Async<Snapshot> look_in_cache(lora::SourceUri uri);
  Async<HubListing> list(std::string name, std::string commit);  // of the repository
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
  std::map<std::string, Redirect> storage_;
};

}  // namespace dynamod::adapter
