// Folders, files and loopback ports.
#include "host_pods.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

#include <boost/asio/redirect_error.hpp>
#include <fmt/format.h>

#include "host_session.h"
#include "http/server/socket_stream.h"

namespace dynamod::tests {

namespace {

constexpr Duration kLook = std::chrono::milliseconds(20);  // for more of a log that is followed

// Follows a log until its file is gone.
class FileReader final : public kube::LogReader {
 public:
  FileReader(Clock& clock, std::string path, kube::LogQuery query)
      : clock_(clock), path_(std::move(path)), query_(std::move(query)) {}

  Async<std::optional<std::string>> next() override {
    for (;;) {
      std::ifstream file(path_, std::ios::binary);
      if (!file) co_return std::nullopt;
      const bool first = std::exchange(first_, false);
      file.seekg(place_);
      std::string text{std::istreambuf_iterator<char>(file), {}};
      place_ += static_cast<std::streamoff>(text.size());
      if (first && query_.tail_lines) text = last_lines(std::move(text), *query_.tail_lines);
      if (!text.empty()) co_return text;
      if (!query_.follow) co_return std::nullopt;
      co_await clock_.sleep_for(kLook);
    }
  }

 private:
  static std::string last_lines(std::string text, std::int64_t count) {
    std::size_t begin = text.size();
    for (; count > 0 && begin > 0; --count) {
      const std::size_t end = begin >= 2 ? text.rfind('\n', begin - 2) : std::string::npos;
      begin = end == std::string::npos ? 0 : end + 1;
    }
    return text.substr(begin);
  }

  Clock& clock_;
  std::string path_;
  kube::LogQuery query_;
  std::streamoff place_ = 0;
  bool first_ = true;
};

}  // namespace

Result<std::string> HostPods::folder_of(const kube::ObjectKey& pod) const {
  std::string folder = folder_ + "/" + pod.name;
  if (std::filesystem::is_directory(folder)) return folder;
  return fail(Error::Kind::kNotFound, fmt::format("pod \"{}\" does not run here", pod.name));
}

Async<std::unique_ptr<kube::LogReader>> HostPods::logs(kube::ObjectKey pod, kube::LogQuery query) {
  CO_TRY(std::string path, folder_of(pod));
  path += "/" + query.container + ".log";
  if (!std::filesystem::exists(path)) {
    co_return fail(Error::Kind::kBadRequest,
                   fmt::format("container \"{}\" in pod \"{}\" is waiting to start: "
                               "ContainerCreating",
                               query.container, pod.name));
  }
  co_return std::make_unique<FileReader>(clock_, std::move(path), std::move(query));
}

Async<std::unique_ptr<kube::ExecSession>> HostPods::exec(kube::ObjectKey pod,
                                                         kube::ExecQuery query) {
  CO_TRY(const std::string folder, folder_of(pod));
  co_return start_program(executor_, folder, query);
}

Async<std::unique_ptr<Stream>> HostPods::connect(kube::ObjectKey /*pod*/, std::uint16_t port) {
  http::TcpSocket socket(executor_);
  boost::system::error_code error;
  const net::ip::tcp::endpoint address(net::ip::address_v4::loopback(), port);
  co_await socket.async_connect(address,
                                net::redirect_error(net::use_awaitable_t<Executor>(), error));
  if (error) co_return fail(Error::Kind::kUnavailable, "connect: " + error.message());
  co_return http::make_tcp_stream(std::move(socket));
}

}  // namespace dynamod::tests
