// Serves the port that the engine's clients know, after the engine has moved to loopback. Clients
// see the engine's API with their own names for adapters, and without its routes for loading.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/context.h"
#include "http/client/dialer.h"
#include "http/handler.h"
#include "http/transport.h"

namespace dynamod::agent {

enum class ClientRoute : std::uint8_t {
  kLoading,  // It is refused.
  kCarried,  // It names or lists adapters, so the carrier serves it.
  kMetrics,  // It passes, with the clients' names in its labels.
  kOther,    // It passes unchanged.
};

// `path` is decoded, because engines decode a path before they route it.
[[nodiscard]] ClientRoute client_route(std::string_view method, std::string_view path);

// Returns a page of metrics with the clients' names for adapters. Where two versions of an adapter
// then share a series, the larger value stays, because vLLM's value is the time of the last use.
[[nodiscard]] std::string with_client_labels(std::string_view page);

class ClientPort final : public http::Handler {
 public:
  // All outlive the object and its responses.
  struct Services : Context {
    http::Handler& carrier;
    http::Transport& engine;  // It must not add keys, because the engine checks the client's.
    http::Dialer& dialer;
  };

  ClientPort(Services services, Url engine);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<http::Response> pass_on(http::Request request);
  Async<http::Response> pass_metrics(http::Request request);
  Async<http::Response> open_web_socket(http::Request request);

  Services services_;
  Url engine_;
};

}  // namespace dynamod::agent
