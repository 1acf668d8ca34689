// A peer's errors become kConflict, which ends a download at once and discards what has arrived.
#include "adapter/copies/peer_source.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kPendingPollPause = std::chrono::milliseconds(100);
// A peer that was sent its load at the same moment may not have begun it yet.
constexpr Duration kPeerHeadStart = std::chrono::milliseconds(300);

std::unexpected<Error> peer_failed(std::string message) {
  return fail(Error::Kind::kConflict, std::move(message));
}

// Exactly `size` bytes, at the least rate.
class PacedBody final : public http::Body {
 public:
  PacedBody(Clock& clock, std::unique_ptr<http::Body> body, std::uint64_t size)
      : clock_(clock), body_(std::move(body)), left_(size) {}

  Async<std::optional<std::string>> next() override {
    auto piece = co_await with_timeout(clock_, std::max(window_end_ - clock_.now(), Duration()),
                                       "the peer", body_->next());
    if (!piece && piece.error().kind == Error::Kind::kTimeout) {
      co_return peer_failed("it sends too slowly");
    }
    if (!piece) co_return peer_failed(piece.error().message);
    if (*piece ? (*piece)->size() > left_ : left_ > 0) {
      co_return peer_failed("a file does not have the size that it offered");
    }
    if (!*piece) co_return piece;
    left_ -= (*piece)->size();
    in_window_ += (*piece)->size();
    if (in_window_ >= kPeerWindowBytes) {
      in_window_ = 0;
      window_end_ = clock_.now() + kPeerWindow;
    }
    co_return piece;
  }

 private:
  Clock& clock_;
  std::unique_ptr<http::Body> body_;
  std::uint64_t left_;
  std::uint64_t in_window_ = 0;
  SteadyTime window_end_ = clock_.now() + kPeerWindow;
};

}  // namespace

PeerSource::PeerSource(Clock& clock, http::Transport& transport, Url peer, std::string token,
                       FileQuery query)
    : clock_(clock),
      transport_(transport),
      peer_(std::move(peer)),
      token_(std::move(token)),
      query_(std::move(query)) {}

Async<Snapshot> PeerSource::look(lora::SourceUri /*uri*/) {
  CO_TRY(const FileOffer offer, co_await await_offer());
  if (!matches(offer.read, query_.like)) co_return peer_failed("it offers other content");
  query_.like = offer.read;
  Snapshot snapshot;
  for (const FileDigest& file : offer.files) {
    // The version keeps the cache's fingerprint apart from those of real sources.
    snapshot.files.push_back({.name = file.name,
                              .size = file.size,
                              .version = "peer",
                              .sha256 = file.sha256,
                              .ranges = SourceFile::Ranges::kNo});
  }
  co_return snapshot;
}

Async<FileOffer> PeerSource::await_offer() {
  const SteadyTime began = clock_.now();
  SteadyTime moved_at = began;
  std::optional<std::uint64_t> bytes;
  for (;;) {
    Result<FileOffer> offer = co_await with_timeout(clock_, kPeerWindow, "the peer", ask());
    const SteadyTime now = clock_.now();
    const bool may_begin = !offer && offer.error().kind == Error::Kind::kNotFound && !bytes &&
                           query_.like.digest.empty() && now < began + kPeerHeadStart;
    if (!may_begin) {
      if (!offer || !offer->pending_bytes) co_return offer;
      if (std::exchange(bytes, offer->pending_bytes) < offer->pending_bytes) moved_at = now;
    }
    if (now >= std::min(moved_at + kPeerPendingStillMax, began + kPeerPendingMax)) {
      co_return peer_failed("its own download does not end");
    }
    co_await clock_.sleep_for(kPendingPollPause);
  }
}

Async<FileOffer> PeerSource::ask() {
  CO_TRY(http::Response response, co_await get(std::string(kFilesPath), kOfferBytesMax));
  CO_TRY(const std::string text, co_await http::read_all(std::move(response.body), kOfferBytesMax));
  co_return parse_offer(text);
}

Async<OpenRange> PeerSource::open(lora::SourceUri /*uri*/, SourceFile file, ByteRange /*range*/) {
  auto getting = get(fmt::format("{}/{}", kFilesPath, file.name), file.size + kOfferBytesMax);
  Result<http::Response> response =
      co_await with_timeout(clock_, kPeerWindow, "the peer", std::move(getting));
  if (!response) co_return peer_failed(response.error().message);
  if (!response->body) response->body = http::text_body("");
  co_return OpenRange{std::make_unique<PacedBody>(clock_, std::move(response->body), file.size)};
}

// A peer's own words stay out of the errors.
Async<http::Response> PeerSource::get(std::string path, std::uint64_t size_bytes_max) {
  http::Request request{.target = std::move(path)};
  request.headers.set(placement::kTokenHeader, token_);
  request.headers.set(kFileQueryHeader, encode_file_query(query_));
  const http::SendOptions options{.response_bytes_max = size_bytes_max};
  CO_TRY(http::Response response, co_await transport_.send(peer_, std::move(request), options));
  if (response.status == 200 || response.status == 202) co_return response;
  if (response.status == 404) co_return fail(Error::Kind::kNotFound, "it does not have the files");
  if (response.headers.find(placement::kDeniedHeader)) {
    co_return peer_failed("it refuses this agent's token; workers must share a ServiceAccount");
  }
  co_return peer_failed(fmt::format("it answers with HTTP {}", response.status));
}

}  // namespace dynamod::adapter
