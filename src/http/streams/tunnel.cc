#include "http/streams/tunnel.h"

#include <string>
#include <utility>

#include "base/task_group.h"

namespace dynamod::http {

namespace {

Async<> copy_until_end(Stream* from, Stream* to) {
  for (;;) {
    Result<std::string> bytes = co_await from->read();
    if (!bytes || bytes->empty()) co_return Result<>();
    const Result<> written = co_await to->write(*std::move(bytes));
    if (!written) co_return Result<>();
  }
}

class Tunnel final : public Upgrade {
 public:
  Tunnel(Executor executor, std::unique_ptr<Stream> server)
      : server_(std::move(server)), tasks_(std::move(executor)) {}

  Async<> run(std::unique_ptr<Stream> stream) override {
    client_ = std::move(stream);
    tasks_.spawn("tunnel to the server", send_up());
    return copy_until_end(server_.get(), client_.get());
  }

  Task<> stop() override {
    server_->close();
    co_await tasks_.stop();
  }

 private:
  // Closing the server's stream also ends run().
  Async<> send_up() {
    const Result<> ended = co_await copy_until_end(client_.get(), server_.get());
    server_->close();
    co_return ended;
  }

  std::unique_ptr<Stream> server_;
  std::unique_ptr<Stream> client_;
  TaskGroup tasks_;
};

}  // namespace

std::unique_ptr<Upgrade> tunnel_to(Executor executor, std::unique_ptr<Stream> server) {
  return std::make_unique<Tunnel>(std::move(executor), std::move(server));
}

}  // namespace dynamod::http
