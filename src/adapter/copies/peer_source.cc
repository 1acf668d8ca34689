#include "adapter/copies/peer_source.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/web.h"
#include "base/with_timeout.h"
#include "http/server/pour.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kPendingPollPause = std::chrono::milliseconds(100);
// A peer that was sent its load at the same moment may not have begun it yet.
constexpr Duration kPeerHeadStart = std::chrono::milliseconds(300);

}  // namespace

struct PeerSource::Pace {
  Clock& clock;
  Duration window;
  Error::Kind failure;
  SteadyTime window_end = {};
  std::uint64_t in_window = 0;
  bool has_bytes = false;

  void renew() {
    in_window = 0;
    window_end = clock.now() + window;
  }

  [[nodiscard]] std::unexpected<Error> failed(std::string message) const {
    return fail(failure, std::move(message));
  }
};

// A body that fails unless it has exactly `size` bytes and keeps the minimum rate. The bytes are
// passed on without a copy.
class PeerSource::PacedBody final : public http::PouringBody {
 public:
  PacedBody(std::shared_ptr<Pace> pace, std::unique_ptr<http::Body> body, std::uint64_t size)
      : pace_(std::move(pace)), body_(std::move(body)), left_(size) {}

  Async<bool> pour(http::Taker take) override {
    std::optional<Error> refusal;  // ours or the taker's, and not the connection's
    const http::Taker count = [&](std::string_view bytes) -> Result<http::Flow> {
      Result<http::Flow> flow = bytes.size() > left_ ? wrong_size() : take(bytes);
      if (!flow) refusal = flow.error();
      left_ -= std::min<std::uint64_t>(left_, bytes.size());
      pace_->has_bytes = true;
      pace_->in_window += bytes.size();
      if (pace_->in_window >= kPeerWindowBytes) pace_->renew();
      return flow;
    };
    for (;;) {
      const Duration limit = std::max(pace_->window_end - pace_->clock.now(), Duration());
      const Result<bool> has_ended =
          co_await with_timeout(pace_->clock, limit, "the peer", http::pour(body_.get(), count));
      if (refusal) co_return std::unexpected(*std::move(refusal));
      if (has_ended && *has_ended && left_ > 0) co_return wrong_size();
      if (has_ended) co_return has_ended;
      if (has_ended.error().kind != Error::Kind::kTimeout)
        co_return pace_->failed(has_ended.error().message);
      if (pace_->clock.now() >= pace_->window_end) co_return pace_->failed("it sends too slowly");
    }
  }

 private:
  [[nodiscard]] std::unexpected<Error> wrong_size() const {
    return pace_->failed("a file does not have the size that it offered");
  }

  std::shared_ptr<Pace> pace_;
  std::unique_ptr<http::Body> body_;
  std::uint64_t left_;
};

PeerSource::PeerSource(Clock& clock, http::Transport& transport, Url peer, std::string token,
                       FileQuery query)
    : clock_(clock),
      transport_(transport),
      peer_(std::move(peer)),
      token_(std::move(token)),
      query_(std::move(query)),
      pace_(query_.kind == ContentKind::kAdapter
                ? std::make_shared<Pace>(clock, kPeerWindow, Error::Kind::kConflict)
                : std::make_shared<Pace>(clock, kModelPeerWindow, Error::Kind::kPeerFailed)) {}

Async<Snapshot> PeerSource::look(lora::SourceUri /*uri*/) {
  CO_TRY(const FileOffer offer, co_await await_offer());
  if (query_.file.empty()) {
    if (!matches(offer.read, query_.like)) co_return pace_->failed("it offers other content");
    query_.like = offer.read;
  }
  Snapshot snapshot;
  for (const FileDigest& file : offer.files) {
    // The version keeps the cache's fingerprint apart from those of real sources.
    snapshot.files.push_back(
        {.name = file.name,
         .size = file.size,
         .version = "peer",
         .sha256 = file.sha256,
         .ranges = offer.has_ranges ? SourceFile::Ranges::kYes : SourceFile::Ranges::kNo});
  }
  co_return snapshot;
}

Async<FileOffer> PeerSource::await_offer() {
  const SteadyTime began = clock_.now();
  SteadyTime moved_at = began;
  std::optional<std::uint64_t> bytes;
  for (;;) {
    Result<FileOffer> offer = co_await with_timeout(clock_, pace_->window, "the peer", ask());
    const SteadyTime now = clock_.now();
    const bool may_begin = !offer && offer.error().kind == Error::Kind::kNotFound && !bytes &&
                           query_.like.digest.empty() && now < began + kPeerHeadStart;
    if (!may_begin) {
      if (!offer || !offer->pending_bytes) co_return offer;
      if (std::exchange(bytes, offer->pending_bytes) < offer->pending_bytes) moved_at = now;
    }
    if (now >= std::min(moved_at + kPeerPendingStillMax, began + kPeerPendingMax)) {
      co_return pace_->failed("its own download does not end");
    }
    co_await clock_.sleep_for(kPendingPollPause);
  }
}

Async<FileOffer> PeerSource::ask() {
  const std::size_t size_bytes_max = offer_bytes_max(query_);
  http::Request request{.target = std::string(kFilesPath)};
  CO_TRY(http::Response response, co_await get(std::move(request), size_bytes_max));
  CO_TRY(const std::string text, co_await http::read_all(std::move(response.body), size_bytes_max));
  co_return parse_offer(text, query_);
}

Async<OpenRange> PeerSource::open(lora::SourceUri /*uri*/, SourceFile file, ByteRange range) {
  http::Request request{.target = fmt::format("{}/{}", kFilesPath, file.name)};
  if (range.size() < file.size) request.headers.set("Range", range_header(range));
  auto getting = get(std::move(request), range.size() + kOfferBytesMax);
  Result<http::Response> response =
      co_await with_timeout(clock_, pace_->window, "the peer", std::move(getting));
  if (!response && response.error().kind == Error::Kind::kRateLimited)
    co_return std::unexpected(std::move(response).error());
  if (!response) co_return pace_->failed(response.error().message);
  if (!response->body) response->body = http::text_body("");
  pace_->renew();
  co_return OpenRange{std::make_unique<PacedBody>(pace_, std::move(response->body), range.size())};
}

// A peer's own words stay out of the errors.
Async<http::Response> PeerSource::get(http::Request request, std::uint64_t size_bytes_max) {
  request.headers.set(placement::kTokenHeader, token_);
  request.headers.set(kFileQueryHeader, encode_file_query(query_));
  const http::SendOptions options{.response_bytes_max = size_bytes_max};
  CO_TRY(http::Response response, co_await transport_.send(peer_, std::move(request), options));
  if (response.status == 200 || response.status == 202 || response.status == 206)
    co_return response;
  if (response.status == 429 && (pace_->has_bytes || query_.kind == ContentKind::kBaseModel))
    co_return fail(Error::Kind::kRateLimited, "it is busy");
  if (response.status == 404) co_return fail(Error::Kind::kNotFound, "it does not have the files");
  if (response.headers.find(placement::kDeniedHeader)) {
    co_return pace_->failed("it refuses this agent's token; workers must share a ServiceAccount");
  }
  co_return pace_->failed(fmt::format("it answers with HTTP {}", response.status));
}

}  // namespace dynamod::adapter
