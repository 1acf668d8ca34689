// HTTP, TCP, exec and gRPC.
#include "local/node/prober.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "local/node/grpc_health.h"

namespace dynamod::node {

namespace {

constexpr std::size_t kBodyMax = kProbeOutputMax;

std::string host_of(const Handler& handler, const ProbeTarget& target) {
  return handler.host.empty() ? target.pod_ip : handler.host;
}

}  // namespace

Task<ProbeAnswer> Prober::ask(Handler handler, ProbeTarget target, Duration limit) {
  const auto kind = handler.kind;
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(limit).count();
  auto answer = co_await with_timeout(clock_, limit, "probe",
                                      ask_now(std::move(handler), std::move(target), limit));
  if (answer) co_return *std::move(answer);
  if (!answer.error().is_timeout())
    co_return ProbeAnswer{false, std::move(answer).error().message};
  if (kind == Handler::Kind::kExec)
    co_return ProbeAnswer{false, fmt::format("command timed out after {}s", seconds)};
  co_return ProbeAnswer{false, fmt::format("no answer within {}s", seconds)};
}

Async<ProbeAnswer> Prober::ask_now(Handler handler, ProbeTarget target, Duration limit) {
  switch (handler.kind) {
    case Handler::Kind::kHttp:
      co_return co_await ask_http(std::move(handler), std::move(target), limit);
    case Handler::Kind::kExec:
      co_return co_await ask_exec(std::move(handler), std::move(target));
    case Handler::Kind::kSleep:
      co_await clock_.sleep_for(handler.sleep);
      co_return ProbeAnswer{true};
    case Handler::Kind::kTcp: {
      CO_TRY(const auto stream, co_await dialer_.dial(host_of(handler, target), handler.port));
      stream->close();
      co_return ProbeAnswer{true};
    }
    case Handler::Kind::kGrpc: {
      CO_TRY(auto stream, co_await dialer_.dial(host_of(handler, target), handler.port));
      CO_TRY(const std::string status,
             co_await ask_grpc_health(std::move(stream), std::move(handler.service)));
      const bool serving = status == "SERVING";
      co_return ProbeAnswer{serving,
                            fmt::format("service unhealthy (responded with \"{}\")", status)};
    }
  }
  co_return ProbeAnswer{};
}

Async<ProbeAnswer> Prober::ask_http(Handler handler, ProbeTarget target, Duration limit) {
  const Url peer{handler.scheme, host_of(handler, target), handler.port, handler.path};
  http::Request request;
  request.target = handler.path;
  request.headers.set("User-Agent", "kube-probe/1.36");
  request.headers.set("Accept", "*/*");
  request.headers.set("Connection", "close");
  for (auto& [name, value] : handler.headers) request.headers.set(name, std::move(value));
  const http::SendOptions options{.deadline = limit, .response_bytes_max = SIZE_MAX};
  auto response = co_await transport_.send(peer, std::move(request), options);
  if (!response) {
    co_return fail(response.error().kind,
                   fmt::format("Get \"{}\": {}", peer.text(), response.error().message));
  }
  if (response->status >= 200 && response->status < 400) co_return ProbeAnswer{true};
  co_return ProbeAnswer{false,
                        fmt::format("HTTP probe failed with statuscode: {}", response->status)};
}

Async<ProbeAnswer> Prober::ask_exec(Handler handler, ProbeTarget target) {
  shim::ExecRequest request{.id = target.run_id,
                            .process = {.arguments = std::move(handler.command)}};
  CO_TRY(const auto session, co_await target.supervisor->exec(std::move(request)));
  ProbeAnswer answer;
  for (;;) {
    CO_TRY(const kube::ExecOutput output, co_await session->next());
    if (output.kind == kube::ExecOutput::Kind::kExited) {
      answer.success = output.exit_code == 0;
      co_return answer;
    }
    const std::size_t room = kBodyMax - std::min(kBodyMax, answer.output.size());
    answer.output += output.bytes.substr(0, room);
  }
}

}  // namespace dynamod::node
