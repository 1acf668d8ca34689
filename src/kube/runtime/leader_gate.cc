// The gate's clock, and requests that end when it closes.
#include "kube/runtime/leader_gate.h"

#include <memory>
#include <string>
#include <utility>

#include "base/interruptible.h"
#include "http/client/content_length.h"

namespace dynamod::runtime {

LeaderGate::~LeaderGate() {
  disarm();
}

void LeaderGate::disarm() {
  if (timer_) clock_.cancel(*std::exchange(timer_, std::nullopt));
}

void LeaderGate::open_until(SteadyTime until) {
  // What was in flight in a term that ran out (this process slept) must not live on in the new one.
  if (until_ && !open()) close();
  disarm();
  until_ = until;
  if (until != SteadyTime::max()) {
    timer_ = clock_.at(until, [this] {
      timer_.reset();
      close();
    });
  }
  changed_.notify_all();
}

void LeaderGate::close() {
  disarm();
  if (!until_) return;
  until_.reset();
  ++term_;
  auto abandoned = std::exchange(at_close_, {});
  for (auto& [id, abandon] : abandoned) abandon();
  changed_.notify_all();
}

std::uint64_t LeaderGate::at_close(std::move_only_function<void()> abandon) {
  DYN_ASSERT(until_.has_value());
  at_close_.emplace(++last_id_, std::move(abandon));
  return last_id_;
}

Task<> LeaderGate::wait_open() {
  while (!open()) co_await changed_.wait();
}

Task<> LeaderGate::wait_closed() {
  while (open()) co_await changed_.wait();
}

namespace {

// Interrupts when the gate closes, unless it is destroyed before. The gate is open.
class Passage {
 public:
  Passage(LeaderGate& gate, std::shared_ptr<Interruption> interruption)
      : gate_(gate), id_(gate.at_close([interruption = std::move(interruption)] {
          interruption->interrupt();
        })) {}

  Passage(const Passage&) = delete;
  Passage& operator=(const Passage&) = delete;

  ~Passage() { gate_.forget(id_); }

 private:
  LeaderGate& gate_;
  std::uint64_t id_;
};

std::unexpected<Error> not_leading(std::string_view what) {
  return fail(Error::Kind::kCancelled, std::string(what) + ": this process is not the leader");
}

std::unexpected<Error> abandoned(std::string_view what) {
  return fail(
      Error::Kind::kCancelled,
      std::string(what) + ": abandoned, this process is no longer the leader; it may have arrived");
}

// `operation` while the gate is open in `term`.
template <class T>
Async<T> pass(LeaderGate& gate, std::uint64_t term, std::string what, Async<T> operation) {
  if (!gate.open() || gate.term() != term) co_return not_leading(what);
  const auto interruption = std::make_shared<Interruption>();
  const Passage passage(gate, interruption);
  std::optional<Result<T>> result = co_await interruptible<T>(interruption, std::move(operation));
  // An answer that came while this process slept past the deadline belongs to nobody.
  if (!result || !gate.open() || gate.term() != term) co_return abandoned(what);
  co_return *std::move(result);
}

class GatedBody final : public http::Body {
 public:
  GatedBody(LeaderGate& gate, std::uint64_t term, std::string what,
            std::unique_ptr<http::Body> inner)
      : gate_(gate), term_(term), what_(std::move(what)), inner_(std::move(inner)) {}

  [[nodiscard]] Async<std::optional<std::string>> next() override {
    return pass(gate_, term_, what_, inner_->next());
  }

 private:
  LeaderGate& gate_;
  std::uint64_t term_;
  std::string what_;
  std::unique_ptr<http::Body> inner_;
};

// Most answers: they are read before the caller sees them.
constexpr std::size_t kReadAtOnceMax = std::size_t{64} << 10;

bool is_small(const http::Response& response) {
  const auto length = http::content_length(response.headers);
  return length && *length <= kReadAtOnceMax;
}

// Passing costs as much as a small call, and a body that is awaited piece by piece passes each
// time. `transport` outlives the call.
Async<http::Response> send_and_read(http::Transport* transport, Url peer, http::Request request,
                                    http::SendOptions options) {
  CO_TRY(http::Response response,
         co_await transport->send(std::move(peer), std::move(request), options));
  if (!is_small(response)) co_return response;
  CO_TRY(std::string text, co_await http::read_all(std::move(response.body), kReadAtOnceMax));
  response.body = http::text_body(std::move(text));
  co_return response;
}

}  // namespace

Async<http::Response> GatedTransport::send(Url peer, http::Request request,
                                           http::SendOptions options) {
  std::string what = request.method + " " + peer.origin() + std::string(request.path());
  const std::uint64_t term = gate_.term();
  // After a sleep of this process sockets may be ready before the gate's timer has run.
  options.still_wanted = [&gate = gate_, term] { return gate.open() && gate.term() == term; };
  auto sending = send_and_read(&inner_, std::move(peer), std::move(request), options);
  CO_TRY(auto response, co_await pass(gate_, term, what, std::move(sending)));
  if (response.body && !is_small(response)) {
    response.body =
        std::make_unique<GatedBody>(gate_, term, std::move(what), std::move(response.body));
  }
  co_return response;
}

}  // namespace dynamod::runtime
