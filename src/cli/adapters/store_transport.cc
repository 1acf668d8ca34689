// A fixed proxy applies to every scheme, so plain HTTP gets a transport of its own. libcurl still
// applies no_proxy to it.
#include "cli/adapters/store_transport.h"

#include <utility>

namespace dynamod::cli {

namespace {

class TransportByScheme final : public http::Transport {
 public:
  TransportByScheme(std::unique_ptr<http::Transport> plain, std::unique_ptr<http::Transport> secure)
      : plain_(std::move(plain)), secure_(std::move(secure)) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    http::Transport& transport = peer.scheme == "http" ? *plain_ : *secure_;
    return transport.send(std::move(peer), std::move(request), std::move(options));
  }

 private:
  std::unique_ptr<http::Transport> plain_;
  std::unique_ptr<http::Transport> secure_;
};

}  // namespace

std::unique_ptr<http::Transport> make_store_transport(Executor executor, Clock& clock,
                                                      const Env& env, http::CurlOptions options) {
  auto usual = http::make_curl_transport(executor, clock, options);
  options.proxy_url = env.get("HTTP_PROXY");
  if (options.proxy_url.empty() || env.find("http_proxy")) return usual;
  options.proxy = http::ProxyPolicy::kFixed;
  return std::make_unique<TransportByScheme>(
      http::make_curl_transport(std::move(executor), clock, std::move(options)), std::move(usual));
}

}  // namespace dynamod::cli
