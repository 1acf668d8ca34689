#include "adapter/copies/file_server.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/source.h"
#include "base/count_guard.h"
#include "base/text/number.h"

namespace dynamod::adapter {

namespace {

constexpr std::uint64_t kServedPieceBytes = std::uint64_t{256} << 10;

// One answer for every cause, so that it shows nothing of other models.
http::Response no_such_content() {
  return http::text_response(404, "this agent has not read that content for this model and URI");
}

Async<http::Response> refuse_query(Error error) {
  co_return http::text_response(400, fmt::format("header {}: {}", kFileQueryHeader, error.message));
}

// Peers ask for one range with both ends. Nothing if the header has another form.
std::optional<ByteRange> asked_range(std::string_view header, std::uint64_t size) {
  constexpr std::string_view kUnit = "bytes=";
  if (header.empty()) return ByteRange{0, size};
  const std::size_t dash = header.find('-');
  if (!header.starts_with(kUnit) || dash == std::string_view::npos) return std::nullopt;
  const auto first = parse_number<std::uint64_t>(header.substr(kUnit.size(), dash - kUnit.size()));
  const auto last = parse_number<std::uint64_t>(header.substr(dash + 1));
  if (!first || !last || *first > *last || *last >= size) return std::nullopt;
  return ByteRange{*first, *last + 1};
}

}  // namespace

class FileServer::FileBody final : public http::Body {
 public:
  FileBody(FileServer& server, std::function<Result<DiskFile>()> open, ByteRange range)
      : server_(server), counted_(server.streams_), left_(range), open_(std::move(open)) {}

  Async<std::optional<std::string>> next() override {
    if (left_.size() == 0) co_return std::nullopt;
    auto read = [file = file_, open = open_, offset = left_.begin,
                 bytes = std::min(kServedPieceBytes, left_.size())] -> Result<std::string> {
      if (!*file) {
        TRY(*file, open());
      }
      return (*file)->read(offset, bytes);
    };
    CO_TRY(std::string piece, co_await offload(server_.services_.offload, std::move(read)));
    if (piece.empty()) co_return fail(Error::Kind::kUnavailable, "a cached file is too short");
    left_.begin += piece.size();
    server_.sent_metric_.add(static_cast<double>(piece.size()));
    co_return piece;
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return left_.size(); }

 private:
  FileServer& server_;
  CountGuard<std::size_t> counted_;
  ByteRange left_;
  std::function<Result<DiskFile>()> open_;  // blocking
  std::shared_ptr<std::optional<DiskFile>> file_ = std::make_shared<std::optional<DiskFile>>();
};

FileServer::FileServer(Services services, FindOffer find_offer, std::size_t streams_max)
    : services_(services),
      find_offer_(std::move(find_offer)),
      streams_max_(streams_max),
      sent_metric_(services.metrics.counter("dynamod_agent_peer_sent_bytes_total",
                                            "Bytes of cached files sent to other agents.")) {}

Async<http::Response> FileServer::handle(http::Request request) {
  if (request.method != "GET" || !is_files_path(request.path()))
    return services_.next.handle(std::move(request));
  Result<FileQuery> query = parse_file_query(request.headers.get(kFileQueryHeader));
  if (!query) return refuse_query(std::move(query).error());
  if (query->kind != services_.kind) return services_.next.handle(std::move(request));
  return serve(std::move(request), *std::move(query));
}

Async<http::Response> FileServer::serve(http::Request request, FileQuery query) {
  const Result<FileOffer> offer = co_await find_offer_(std::move(query));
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
  const std::optional<ByteRange> range = asked_range(request.headers.get("Range"), file->size);
  if (!range) co_return http::text_response(416, "ask for one range within the file");
  auto open = [directory = offer->directory, name = stored_name(file->name),
               cached = services_.cache.folder_of(offer->read.digest)] {
    return directory ? directory->open(name) : DiskFile::open(cached + "/" + name);
  };
  http::Response response{.headers = {{"Content-Type", "application/octet-stream"}}};
  if (range->size() < file->size) {
    response.status = 206;
    response.headers.set("Content-Range",
                         fmt::format("bytes {}-{}/{}", range->begin, range->end - 1, file->size));
  }
  response.body = std::make_unique<FileBody>(*this, std::move(open), *range);
  co_return response;
}

}  // namespace dynamod::adapter
