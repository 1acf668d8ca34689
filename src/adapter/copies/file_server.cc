// A file is neither held nor verified here: an open one outlasts its eviction, and the receiver
// checks the bytes.
#include "adapter/copies/file_server.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/count_guard.h"

namespace dynamod::adapter {

namespace {

constexpr std::uint64_t kServedPieceBytes = std::uint64_t{256} << 10;

// One answer for every cause, so that it shows nothing of other models.
http::Response no_such_content() {
  return http::text_response(404, "this agent has not read that content for this model and URI");
}

}  // namespace

class FileServer::FileBody final : public http::Body {
 public:
  FileBody(FileServer& server, std::string path, std::uint64_t size)
      : server_(server), counted_(server.streams_), size_(size), path_(std::move(path)) {}

  Async<std::optional<std::string>> next() override {
    if (sent_ == size_) co_return std::nullopt;
    auto read = [file = file_, path = path_, offset = sent_,
                 bytes = std::min(kServedPieceBytes, size_ - sent_)] -> Result<std::string> {
      if (!*file) {
        TRY(*file, DiskFile::open(path));
      }
      return (*file)->read(offset, bytes);
    };
    CO_TRY(std::string piece, co_await offload(server_.services_.offload, std::move(read)));
    if (piece.empty()) co_return fail(Error::Kind::kUnavailable, "a cached file is too short");
    sent_ += piece.size();
    server_.sent_metric_.add(static_cast<double>(piece.size()));
    co_return piece;
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return size_ - sent_; }

 private:
  FileServer& server_;
  CountGuard<std::size_t> counted_;
  std::uint64_t size_;
  std::uint64_t sent_ = 0;
  std::string path_;
  std::shared_ptr<std::optional<DiskFile>> file_ = std::make_shared<std::optional<DiskFile>>();
};

FileServer::FileServer(Services services)
    : FileServer(services, std::bind_front(&Store::offer, &services.store), kPeerStreamsMax) {}

FileServer::FileServer(Services services, FindOffer find_offer, std::size_t streams_max)
    : services_(services),
      find_offer_(std::move(find_offer)),
      streams_max_(streams_max),
      sent_metric_(services.metrics.counter("dynamod_agent_peer_sent_bytes_total",
                                            "Bytes of cached files sent to other agents.")) {}

Async<http::Response> FileServer::handle(http::Request request) {
  if (request.method == "GET" && is_files_path(request.path())) return serve(std::move(request));
  return services_.next.handle(std::move(request));
}

Async<http::Response> FileServer::serve(http::Request request) {
  Result<FileQuery> query = parse_file_query(request.headers.get(kFileQueryHeader));
  if (!query) {
    co_return http::text_response(
        400, fmt::format("header {}: {}", kFileQueryHeader, query.error().message));
  }
  const Result<FileOffer> offer = co_await find_offer_(*std::move(query));
  if (!offer) co_return no_such_content();
  if (request.path() == kFilesPath) {
    co_return http::json_response(offer->pending_bytes ? 202 : 200, encode_offer(*offer));
  }
  const auto file = std::ranges::find(offer->files, request.path().substr(kFilesPath.size() + 1),
                                      &FileDigest::name);
  if (file == offer->files.end()) co_return no_such_content();
  if (streams_ >= streams_max_) {
    co_return http::text_response(429, fmt::format("{} files are being sent", streams_max_));
  }
  std::string path = services_.store.cache().folder_of(offer->read.digest) + "/" + file->name;
  co_return http::Response{.headers = {{"Content-Type", "application/octet-stream"}},
                           .body = std::make_unique<FileBody>(*this, std::move(path), file->size)};
}

}  // namespace dynamod::adapter
