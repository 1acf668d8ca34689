// Presents another agent's cache as a Source, so that its files are written and verified like any
// download. Only a busy peer is retried, because otherwise the next peer or the source is better.
// Other errors of a transfer are kConflict for an adapter, which discards what has arrived, and
// kPeerFailed for a base model, whose file continues from another origin.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "adapter/copies/peer_api.h"
#include "adapter/sources/source.h"
#include "base/system/clock.h"
#include "base/text/url.h"
#include "http/transport.h"

namespace dynamod::adapter {

// A peer is given up unless it answers within this time, and sends kPeerWindowBytes in each such
// window.
inline constexpr Duration kPeerWindow = std::chrono::seconds(3);
inline constexpr std::uint64_t kPeerWindowBytes = std::uint64_t{1} << 20;
// The window for base models is longer, because they keep a peer's disk and network busy for
// minutes, and their source is the last resort.
inline constexpr Duration kModelPeerWindow = std::chrono::seconds(20);
// How long a peer's own download may stand still, which includes its listing and its checks.
inline constexpr Duration kPeerPendingStillMax = std::chrono::seconds(10);
// The longest total wait for a peer's own download.
inline constexpr Duration kPeerPendingMax = std::chrono::minutes(10);

struct PeerOptions {
  http::Transport* transport = nullptr;  // outlives the store; null turns copying off
  // Blocking. The token that peers accept, or "" if there is none now.
  std::function<std::string()> read_token = {};
  // Called with the result of each attempt to copy.
  std::function<void(const std::string& peer, const Result<>& result)> report = {};
};

class PeerSource final : public Source {
 public:
  // Both outlive the source.
  PeerSource(Clock& clock, http::Transport& transport, Url peer, std::string token,
             FileQuery query);

  // Returns the files that the peer offers. If the peer is still downloading them, it waits.
  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                      ByteRange range) override;

  // Returns the peer's record of the content, once look() has succeeded. It matches the query.
  [[nodiscard]] const ContentRead& read() const { return query_.like; }

 private:
  struct Pace;
  class PacedBody;

  Async<http::Response> get(http::Request request, std::uint64_t size_bytes_max);
  Async<FileOffer> ask();
  Async<FileOffer> await_offer();

  Clock& clock_;
  http::Transport& transport_;
  Url peer_;
  std::string token_;
  FileQuery query_;
  std::shared_ptr<Pace> pace_;  // shared by all response bodies
};

}  // namespace dynamod::adapter
