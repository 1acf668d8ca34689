// The callbacks of one transfer, and its two waits.
#include "http/client/curl_transfer.h"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <sys/socket.h>

#include "base/stream.h"
#include "http/client/content_length.h"
#include "http/client/curl_error.h"
#include "http/client/parsed_answer.h"

namespace dynamod::http {

namespace {

std::string_view trim(std::string_view text) {
  constexpr std::string_view kBlank = " \t\r\n";
  const auto first = text.find_first_not_of(kBlank);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kBlank) - first + 1);
}

}  // namespace

Transfer::Transfer(const Executor& executor, CurlRequest request, const SendOptions& options,
                   const Url& peer)
    : request_(std::move(request)),
      options_(options),
      host_(peer.host),
      addresses_(options.permits_address, peer.port),
      changed_(executor) {}

void Transfer::attach(CURL* easy) {
  easy_ = easy;
  request_.apply(easy);
  addresses_.attach(easy);
  const auto connect_ms =
      std::chrono::ceil<std::chrono::milliseconds>(options_.connect_limit).count();
  curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS,
                   static_cast<long>(std::max(connect_ms, decltype(connect_ms){1})));
  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, error_text_.data());
  curl_easy_setopt(easy, CURLOPT_READFUNCTION, &Transfer::on_read);
  curl_easy_setopt(easy, CURLOPT_READDATA, this);
  curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, &Transfer::on_header);
  curl_easy_setopt(easy, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, &Transfer::on_body);
  curl_easy_setopt(easy, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, &Transfer::on_send);
  curl_easy_setopt(easy, CURLOPT_PREREQDATA, this);
}

CURL* Transfer::detach() {
  if (easy_) curl_easy_setopt(easy_, CURLOPT_ERRORBUFFER, nullptr);
  return std::exchange(easy_, nullptr);
}

void Transfer::finish(CURLcode code) {
  finished_ = true;
  changed_.notify();
  if (error_) return;
  if (addresses_.refused_all()) {
    error_ = AddressCheck::refusal();
  } else if (code != CURLE_OK && (has_head_ || !adopt_early_answer())) {
    long os_errno = 0;
    curl_easy_getinfo(easy_, CURLINFO_OS_ERRNO, &os_errno);
    error_ = curl_error({.code = code,
                         .sent = sent(),
                         .os_errno = static_cast<int>(os_errno),
                         .detail = error_text_.data(),
                         .host = host_,
                         .connect_limit = options_.connect_limit});
  } else if (!has_head_) {
    error_ = Error{Error::Kind::kMayHaveArrived, "the connection closed before an answer came"};
  }
}

void Transfer::look_for_early_answer(curl_socket_t fd) {
  if (has_head_ || !easy_ || !sent() || !request_.origin().starts_with("http:")) return;
  std::array<char, kStreamReadMax> bytes;
  const ssize_t count = ::recv(fd, bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT);
  if (count > 0) early_answer_.assign(bytes.data(), static_cast<std::size_t>(count));
}

bool Transfer::adopt_early_answer() {
  std::optional<ParsedAnswer> answer = parse_answer(early_answer_);
  if (!answer) return false;
  status_ = answer->status;
  headers_ = std::move(answer->headers);
  buffer_ = std::move(answer->body);
  has_head_ = true;
  if (!answer->complete) error_ = Error{Error::Kind::kMayHaveArrived, "the answer was cut off"};
  return true;
}

void Transfer::fail(Error error) {
  if (finished_) return;
  finished_ = true;
  if (!error_) error_ = std::move(error);
  changed_.notify();
}

Async<bool> Transfer::send_piece(std::string piece) {
  outgoing_ = std::move(piece);
  outgoing_taken_ = 0;
  if (std::exchange(awaits_outgoing_, false)) resume();
  while (outgoing_taken_ < outgoing_.size() && !has_head_ && !finished_) co_await changed_.wait();
  co_return !has_head_ && !finished_;
}

std::size_t Transfer::on_read(char* data, std::size_t size, std::size_t count, void* self) {
  Transfer& transfer = *static_cast<Transfer*>(self);
  const std::size_t taken = transfer.outgoing_.copy(data, size * count, transfer.outgoing_taken_);
  transfer.outgoing_taken_ += taken;
  if (transfer.outgoing_taken_ == transfer.outgoing_.size()) transfer.changed_.notify();
  transfer.awaits_outgoing_ = taken == 0;
  return taken == 0 ? CURL_READFUNC_PAUSE : taken;
}

Async<> Transfer::head() {
  while (!has_head_ && !finished_) co_await changed_.wait();
  if (!has_head_) co_return std::unexpected(*error_);
  co_return Result<>{};
}

Async<std::optional<std::string>> Transfer::next() {
  while (buffer_.empty() && !finished_) co_await changed_.wait();
  if (!buffer_.empty()) {
    std::string piece = std::exchange(buffer_, {});
    piece_bytes_ = piece.size();
    if (paused_) resume();
    co_return piece;
  }
  if (error_) co_return std::unexpected(*error_);
  co_return std::nullopt;
}

// Takes the taker back however pour() ends.
class Transfer::Pouring {
 public:
  Pouring(Transfer& transfer, Taker take) : transfer_(transfer) {
    transfer_.taker_ = std::move(take);
  }

  Pouring(const Pouring&) = delete;
  Pouring& operator=(const Pouring&) = delete;

  ~Pouring() { transfer_.taker_ = nullptr; }

 private:
  Transfer& transfer_;
};

Async<bool> Transfer::pour(Taker take) {
  const Pouring pouring(*this, std::move(take));
  const std::string waiting = std::exchange(buffer_, {});
  if (!waiting.empty() && !hand_over(waiting)) co_return std::unexpected(*error_);
  if (paused_) resume();
  while (!finished_ && taker_) co_await changed_.wait();
  if (!taker_) co_return false;
  if (error_) co_return std::unexpected(*error_);
  co_return true;
}

bool Transfer::hand_over(std::string_view bytes) {
  const Result<Flow> taken = taker_(bytes);
  if (!taken) error_ = taken.error();
  if (taken == Flow::kPause) {
    taker_ = nullptr;
    changed_.notify();
  }
  return taken.has_value();
}

// Gives what libcurl held back to on_body, in place.
void Transfer::resume() {
  paused_ = false;
  if (!easy_) return;
  const CURLcode code = curl_easy_pause(easy_, CURLPAUSE_CONT);
  if (code == CURLE_OK) return;
  fail(
      {Error::Kind::kInternal, fmt::format("libcurl cannot resume: {}", curl_easy_strerror(code))});
}

long Transfer::bytes_sent() const {
  long bytes = 0;
  curl_easy_getinfo(easy_, CURLINFO_REQUEST_SIZE, &bytes);
  return bytes;
}

bool Transfer::sent() const {
  return bytes_before_request_ && (!easy_ || bytes_sent() > *bytes_before_request_);
}

// libcurl calls this before each sending of a request, and sends again on its own when a reused
// connection closes without a byte of an answer (Curl_retry_request). Refusing to rewind a body
// would stop that only for bodies of which something was sent; this stops it for all.
bool Transfer::may_send(std::string_view peer_ip, int peer_port) {
  if (sent()) return false;
  if (!addresses_.permits(peer_ip, peer_port)) {  // a connection that another request opened
    error_ = AddressCheck::refusal();
    return false;
  }
  if (options_.still_wanted && !options_.still_wanted()) {
    error_ = Error{Error::Kind::kCancelled, "nothing was sent: it is not wanted any more"};
    return false;
  }
  bytes_before_request_ = bytes_sent();
  return true;
}

int Transfer::on_send(void* self, char* peer_ip, char*, int peer_port, int) {
  const bool may = static_cast<Transfer*>(self)->may_send(peer_ip, peer_port);
  return may ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

std::size_t Transfer::on_header(char* data, std::size_t size, std::size_t count, void* self) {
  const std::string_view line(data, size * count);
  return static_cast<Transfer*>(self)->take_header_line(line) ? line.size() : 0;
}

// Lines of the head, of interim answers (100, 103) before it, and of trailers after it; the last
// are dropped.
bool Transfer::take_header_line(std::string_view line) {
  if (has_head_) return true;
  head_bytes_ += line.size();
  if (head_bytes_ > kHeadBytesMax) {
    refuse(fmt::format("the answer's head is larger than the {} bytes allowed", kHeadBytesMax));
    return false;
  }
  if (line.starts_with("HTTP/")) {
    headers_ = {};
    status_ = 0;
    const auto space = std::min(line.find(' '), line.size() - 1);
    std::from_chars(line.data() + space + 1, line.data() + line.size(), status_);
    return true;
  }
  const std::string_view text = trim(line);
  if (text.empty()) {
    if (status_ < 200) return true;
    has_head_ = true;
    piece_bytes_ = static_cast<std::size_t>(
        std::min<std::uint64_t>(content_length(headers_).value_or(0), kResponseBufferBytesMax));
    changed_.notify();
    return true;
  }
  const auto colon = text.find(':');
  if (colon != std::string_view::npos) {
    headers_.add(std::string(trim(text.substr(0, colon))),
                 std::string(trim(text.substr(colon + 1))));
  }
  return true;
}

std::size_t Transfer::on_body(char* data, std::size_t size, std::size_t count, void* self) {
  return static_cast<Transfer*>(self)->take_body({data, size * count});
}

std::size_t Transfer::take_body(std::string_view bytes) {
  if (!buffer_.empty() && buffer_.size() + bytes.size() > kResponseBufferBytesMax) {
    paused_ = true;
    return CURL_WRITEFUNC_PAUSE;
  }
  if (bytes.size() > options_.response_bytes_max - body_bytes_) {
    refuse(
        fmt::format("the answer is larger than the {} bytes allowed", options_.response_bytes_max));
    return 0;
  }
  body_bytes_ += bytes.size();
  if (taker_ && !bytes.empty()) return hand_over(bytes) ? bytes.size() : 0;
  // Room for as much as is expected: growing copies all that is there.
  if (buffer_.empty()) buffer_.reserve(std::max(piece_bytes_, bytes.size()));
  buffer_ += bytes;
  changed_.notify();
  return bytes.size();
}

void Transfer::refuse(std::string message) {
  error_ = Error{Error::Kind::kTooLarge, std::move(message)};
}

}  // namespace dynamod::http
