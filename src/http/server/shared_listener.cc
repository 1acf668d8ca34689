// A thread accepts connections and deals them to the listeners' queues. SO_REUSEPORT would need no
// thread, but it deals by a hash, which is uneven for the few connections of an ingress, and lets
// any process of the same user share the port.
#include "http/server/shared_listener.h"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/redirect_error.hpp>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include "base/system/unique_fd.h"
#include "http/server/acceptor.h"

namespace dynamod::http {

namespace {

// Accepted connections that wait for one listener. Further callers wait in the kernel's queue.
constexpr std::size_t kQueuedMax = 64;
// The pause after a failed accept, such as for lack of file descriptors.
constexpr std::chrono::milliseconds kRetryPause{50};

// The listening socket with its thread, and one lane for each listener. Thread-safe.
class SharedPort {
 public:
  SharedPort(UniqueFd socket, const std::vector<int>& wakeups)
      : socket_(std::move(socket)), lanes_(wakeups.size()), open_lanes_(wakeups.size()) {
    for (std::size_t i = 0; i < wakeups.size(); ++i) lanes_[i].wakeup = wakeups[i];
    thread_ = std::thread([this] { accept_until_closed(); });
  }

  // The lane's next connection; not valid if none waits.
  UniqueFd take(std::size_t lane) {
    const std::scoped_lock lock(mutex_);
    std::deque<UniqueFd>& queue = lanes_[lane].queue;
    if (queue.empty()) return {};
    if (queue.size() == kQueuedMax) changed_.notify_one();
    UniqueFd connection = std::move(queue.front());
    queue.pop_front();
    return connection;
  }

  void connection_ended(std::size_t lane) {
    const std::scoped_lock lock(mutex_);
    --lanes_[lane].connections;
  }

  // Called once for each lane, before its eventfd is closed. The last call closes the port.
  void close(std::size_t lane) {
    {
      const std::scoped_lock lock(mutex_);
      lanes_[lane].wakeup = -1;
      lanes_[lane].queue.clear();
      if (--open_lanes_ > 0) return;
    }
    changed_.notify_one();
    ::shutdown(socket_.get(), SHUT_RDWR);  // ends a blocked accept()
    thread_.join();
    socket_ = UniqueFd();
  }

 private:
  struct Lane {
    int wakeup = -1;  // the listener's eventfd; -1 once it is closed
    std::deque<UniqueFd> queue;
    std::size_t connections = 0;  // queued or open
  };

  void accept_until_closed() {
    for (;;) {
      UniqueFd connection(::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
      const bool transient = !connection.valid() && (errno == EINTR || errno == ECONNABORTED);
      std::unique_lock lock(mutex_);
      if (connection.valid()) {
        changed_.wait(lock, [this] { return open_lanes_ == 0 || least_loaded() != nullptr; });
      } else if (!transient) {
        changed_.wait_for(lock, kRetryPause, [this] { return open_lanes_ == 0; });
      }
      if (open_lanes_ == 0) return;
      if (!connection.valid()) continue;
      Lane& lane = *least_loaded();
      lane.queue.push_back(std::move(connection));
      ++lane.connections;
      ::eventfd_write(lane.wakeup, 1);
    }
  }

  // Among the open lanes with room in their queue; null if there is none.
  Lane* least_loaded() {
    Lane* best = nullptr;
    for (Lane& lane : lanes_) {
      if (lane.wakeup < 0 || lane.queue.size() >= kQueuedMax) continue;
      if (!best || lane.connections < best->connections) best = &lane;
    }
    return best;
  }

  UniqueFd socket_;
  std::mutex mutex_;
  std::condition_variable changed_;  // a queue has room again, or the port is closed
  std::deque<Lane> lanes_;
  std::size_t open_lanes_;
  std::thread thread_;
};

// Counts as a connection of its lane until it is destroyed.
class CountedStream final : public Stream {
 public:
  CountedStream(std::unique_ptr<Stream> stream, std::shared_ptr<SharedPort> port, std::size_t lane)
      : stream_(std::move(stream)), port_(std::move(port)), lane_(lane) {}

  ~CountedStream() override { port_->connection_ended(lane_); }

  Async<std::string> read() override { return stream_->read(); }

  Async<> write(std::string bytes) override { return stream_->write(std::move(bytes)); }

  Async<bool> read_while(std::function<bool(std::string_view)> take) override {
    return stream_->read_while(std::move(take));
  }

  std::size_t try_write(std::string_view bytes) override { return stream_->try_write(bytes); }

  void close_write() override { stream_->close_write(); }

  void close() override { stream_->close(); }

  [[nodiscard]] std::string peer() const override { return stream_->peer(); }

  [[nodiscard]] std::vector<std::string> peer_certificates_pem() const override {
    return stream_->peer_certificates_pem();
  }

 private:
  std::unique_ptr<Stream> stream_;
  std::shared_ptr<SharedPort> port_;
  std::size_t lane_;
};

using Wakeup = net::posix::basic_stream_descriptor<Executor>;

class LaneListener final : public Listener {
 public:
  LaneListener(std::shared_ptr<SharedPort> port, std::size_t lane, Wakeup wakeup,
               net::ip::tcp::endpoint endpoint, std::shared_ptr<ServerTls> tls)
      : port_(std::move(port)),
        lane_(lane),
        wakeup_(std::move(wakeup)),
        endpoint_(std::move(endpoint)),
        tls_(std::move(tls)) {}

  ~LaneListener() override { close(); }

  Async<std::unique_ptr<Stream>> accept() override {
    boost::system::error_code error;
    while (wakeup_.is_open() && !error) {
      UniqueFd connection = port_->take(lane_);
      if (connection.valid()) co_return adopt(std::move(connection));
      eventfd_t count = 0;
      co_await wakeup_.async_read_some(
          net::buffer(&count, sizeof count),
          net::redirect_error(net::use_awaitable_t<Executor>(), error));
    }
    if (wakeup_.is_open()) co_return failed(error);
    co_return fail(Error::Kind::kCancelled, "the listener " + address() + " is closed");
  }

  [[nodiscard]] std::string address() const override { return to_text(endpoint_); }

  void close() override {
    if (!wakeup_.is_open()) return;
    port_->close(lane_);
    boost::system::error_code ignored;
    wakeup_.close(ignored);
  }

 private:
  Result<std::unique_ptr<Stream>> adopt(UniqueFd connection) {
    TcpSocket socket(wakeup_.get_executor());
    boost::system::error_code error;
    socket.assign(endpoint_.protocol(), connection.get(), error);
    if (error) {
      port_->connection_ended(lane_);
      return failed(error);
    }
    (void)connection.release();
    return std::make_unique<CountedStream>(make_accepted_stream(std::move(socket), tls_.get()),
                                           port_, lane_);
  }

  [[nodiscard]] std::unexpected<Error> failed(const boost::system::error_code& error) const {
    return fail(Error::Kind::kUnavailable, "accept on " + address() + ": " + error.message());
  }

  std::shared_ptr<SharedPort> port_;
  std::size_t lane_;
  Wakeup wakeup_;
  net::ip::tcp::endpoint endpoint_;
  std::shared_ptr<ServerTls> tls_;
};

}  // namespace

Result<std::vector<std::unique_ptr<Listener>>> make_shared_listeners(
    const std::vector<Executor>& executors, const std::string& host, std::uint16_t port,
    const std::shared_ptr<ServerTls>& tls) {
  DYN_ASSERT(!executors.empty());
  TRY(Acceptor acceptor, open_acceptor(executors.front(), host, port));
  const net::ip::tcp::endpoint endpoint = acceptor.local_endpoint();
  std::vector<Wakeup> wakeups;
  std::vector<int> descriptors;
  for (const Executor& executor : executors) {
    const int descriptor = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (descriptor < 0) {
      return fail(Error::Kind::kUnavailable, "cannot listen on " + to_text(endpoint) + ": " +
                                                 std::generic_category().message(errno));
    }
    wakeups.emplace_back(executor, descriptor);
    descriptors.push_back(descriptor);
  }
  const auto shared = std::make_shared<SharedPort>(UniqueFd(acceptor.release()), descriptors);
  std::vector<std::unique_ptr<Listener>> listeners;
  for (std::size_t lane = 0; lane < wakeups.size(); ++lane) {
    listeners.push_back(
        std::make_unique<LaneListener>(shared, lane, std::move(wakeups[lane]), endpoint, tls));
  }
  return listeners;
}

}  // namespace dynamod::http
