// Request bodies too large for memory are streamed.
#include <atomic>

#include "http/client/curl_test_support.h"

namespace dynamod::http {
namespace {

constexpr std::size_t kUploadPieceBytes = std::size_t{1} << 20;
constexpr std::size_t kUploadPieces = kRequestBodyBytesMax / kUploadPieceBytes + 1;

// Pieces of 'a', of 'b', and so on. It states the size of kUploadPieces, whatever it has.
class LetterBody final : public Body {
 public:
  explicit LetterBody(std::size_t pieces) : pieces_(pieces) {}

  Async<std::optional<std::string>> next() override {
    if (sent_ == pieces_) co_return std::nullopt;
    co_return std::optional(std::string(kUploadPieceBytes, static_cast<char>('a' + sent_++)));
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override {
    return (kUploadPieces - sent_) * kUploadPieceBytes;
  }

 private:
  std::size_t pieces_;
  std::size_t sent_ = 0;
};

Request upload_of(std::size_t pieces) {
  return {.method = "PUT", .body = std::make_unique<LetterBody>(pieces)};
}

TEST_F(CurlTransportTest, StreamsALargeBodyAndReusesTheConnection) {
  std::atomic<std::size_t> intact = 0;
  const testing::RawServer server([&](testing::RawConnection& connection) {
    const std::string head = connection.read_head();
    EXPECT_TRUE(head.starts_with("PUT / "));
    for (std::size_t i = 0; i < content_length(head) / kUploadPieceBytes; ++i) {
      const std::string expected(kUploadPieceBytes, static_cast<char>('a' + i));
      if (connection.read(kUploadPieceBytes) == expected) ++intact;
    }
    connection.write(kOk);
    answer_all(connection);
  });
  EXPECT_EQ(call(server, upload_of(kUploadPieces)).value().body, "ok");
  EXPECT_EQ(intact, kUploadPieces);
  EXPECT_EQ(call(server, request_of("PUT", "/", "small")).value().body, "ok");
  EXPECT_EQ(server.connections(), 1);
}

TEST_F(CurlTransportTest, AStreamedBodyEndsAtAnEarlyAnswer) {
  const testing::RawServer server([](testing::RawConnection& connection) {
    connection.read_head();
    connection.write("HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n");
    connection.read_to_end();
  });
  EXPECT_EQ(call(server, upload_of(kUploadPieces)).value().status, 401);
}

TEST_F(CurlTransportTest, AStreamedBodyThatEndsEarlyIsAnError) {
  const testing::RawServer server(
      [](testing::RawConnection& connection) { connection.read_to_end(); });
  EXPECT_THAT(call(server, upload_of(1)).error().message, ::testing::HasSubstr("stated size"));
}

}  // namespace
}  // namespace dynamod::http
