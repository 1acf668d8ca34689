// A connection exists before it is accepted, as in a kernel's queue.
#include "sim/gateway/pipe_net.h"

#include <deque>

#include "base/broadcast.h"
#include "base/text/url.h"
#include "testing/pipe_stream.h"

namespace dynamod::sim {

class PipeNet::Backlog final : public http::Listener {
 public:
  Backlog(PipeNet& net, std::string address) : net_(net), address_(std::move(address)) {
    net_.backlogs_[address_] = this;
  }

  Backlog(const Backlog&) = delete;
  Backlog& operator=(const Backlog&) = delete;

  ~Backlog() override { close(); }

  void add(std::unique_ptr<Stream> stream) {
    streams_.push_back(std::move(stream));
    changed_.notify_all();
  }

  Async<std::unique_ptr<Stream>> accept() override {
    while (streams_.empty() && !is_closed_) co_await changed_.wait();
    if (is_closed_) co_return fail(Error::Kind::kCancelled, "the listener is closed");
    std::unique_ptr<Stream> stream = std::move(streams_.front());
    streams_.pop_front();
    co_return stream;
  }

  [[nodiscard]] std::string address() const override { return address_; }

  void close() override {
    if (std::exchange(is_closed_, true)) return;
    net_.backlogs_.erase(address_);
    streams_.clear();
    changed_.notify_all();
  }

 private:
  PipeNet& net_;
  std::string address_;
  std::deque<std::unique_ptr<Stream>> streams_;
  Broadcast changed_;
  bool is_closed_ = false;
};

std::unique_ptr<http::Listener> PipeNet::listen(const std::string& address) {
  return std::make_unique<Backlog>(*this, address);
}

Async<std::unique_ptr<Stream>> PipeNet::dial(std::string host, std::uint16_t port) {
  const auto backlog = backlogs_.find(join_host_port(host, port));
  if (backlog == backlogs_.end())
    co_return fail(Error::Kind::kUnavailable, "connect: connection refused");
  auto [accepted, dialled] = testing::make_pipe(executor_);
  backlog->second->add(std::move(accepted));
  co_return std::move(dialled);
}

}  // namespace dynamod::sim
