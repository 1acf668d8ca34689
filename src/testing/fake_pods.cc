// Sessions and connections that answer themselves.
#include "testing/fake_pods.h"

#include <algorithm>
#include <utility>

#include "http/streams/byte_queue.h"

namespace dynamod::testing {

namespace {

using kube::ExecOutput;

constexpr std::size_t kPipeBytes = std::size_t{64} << 10;

class TextReader final : public kube::LogReader {
 public:
  explicit TextReader(std::vector<std::string> pieces) : pieces_(std::move(pieces)) {}

  Async<std::optional<std::string>> next() override {
    if (next_ == pieces_.size()) co_return std::nullopt;
    co_return pieces_[next_++];
  }

 private:
  std::vector<std::string> pieces_;
  std::size_t next_ = 0;
};

class FakeSession final : public kube::ExecSession {
 public:
  FakeSession(FakePods& pods, const Executor& executor, std::vector<std::string> command)
      : pods_(pods), command_(std::move(command)), stdin_(executor, kPipeBytes) {
    ++pods_.sessions;
    command_.resize(2);
    if (command_[0] == "flood") left_ = std::stoul(command_[1]);
  }

  ~FakeSession() override { --pods_.sessions; }

  Async<ExecOutput> next() override {
    const ExecOutput success{.kind = ExecOutput::Kind::kExited};
    if (command_[0] == "exit") {
      co_return ExecOutput{.kind = ExecOutput::Kind::kExited, .exit_code = std::stoi(command_[1])};
    }
    if (command_[0] == "shout" && said_ < 2) {
      const bool first = said_++ == 0;
      co_return ExecOutput{.kind = first ? ExecOutput::Kind::kStdout : ExecOutput::Kind::kStderr,
                           .bytes = command_[1]};
    }
    if (command_[0] == "flood" && left_ > 0) {
      const std::size_t count = std::min(left_, kStreamReadMax);
      left_ -= count;
      co_return ExecOutput{.bytes = std::string(count, 'x')};
    }
    if (command_[0] != "cat") co_return success;
    std::string bytes = co_await stdin_.pop();
    if (bytes.empty()) co_return success;
    co_return ExecOutput{.bytes = std::move(bytes)};
  }

  Async<> write_stdin(std::string bytes) override {
    co_await stdin_.push(std::move(bytes));
    co_return Result<>();
  }

  void close_stdin() override { stdin_.end(); }

  void resize(std::uint16_t columns, std::uint16_t rows) override {
    pods_.sizes += std::to_string(columns) + "x" + std::to_string(rows) + " ";
  }

 private:
  FakePods& pods_;
  std::vector<std::string> command_;
  http::ByteQueue stdin_;
  std::size_t left_ = 0;
  int said_ = 0;
};

class EchoStream final : public Stream {
 public:
  explicit EchoStream(const Executor& executor) : bytes_(executor, kPipeBytes) {}

  Async<std::string> read() override { co_return co_await bytes_.pop(); }

  Async<> write(std::string bytes) override {
    co_await bytes_.push(std::move(bytes));
    co_return Result<>();
  }

  void close_write() override { bytes_.end(); }

  void close() override {
    bytes_.end();
    bytes_.abandon();
  }

  [[nodiscard]] std::string peer() const override { return "pod"; }

 private:
  http::ByteQueue bytes_;
};

}  // namespace

Async<std::unique_ptr<kube::LogReader>> FakePods::logs(kube::ObjectKey /*pod*/,
                                                       kube::LogQuery query) {
  last_log = std::move(query);
  if (!refusal.empty()) co_return fail(Error::Kind::kBadRequest, refusal);
  co_return std::make_unique<TextReader>(log);
}

Async<std::unique_ptr<kube::ExecSession>> FakePods::exec(kube::ObjectKey /*pod*/,
                                                         kube::ExecQuery query) {
  last_exec = std::move(query);
  if (!refusal.empty()) co_return fail(Error::Kind::kBadRequest, refusal);
  co_return std::make_unique<FakeSession>(*this, executor_, last_exec.command);
}

Async<std::unique_ptr<Stream>> FakePods::connect(kube::ObjectKey /*pod*/, std::uint16_t port) {
  if (port == 1) co_return fail(Error::Kind::kUnavailable, "connect: connection refused");
  co_return std::make_unique<EchoStream>(executor_);
}

}  // namespace dynamod::testing
