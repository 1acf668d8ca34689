// Applying a status until it is there.
#include "local/node/status_writer.h"

#include <algorithm>

namespace dynamod::node {

namespace {

constexpr Duration kRetryFirst = std::chrono::milliseconds(500);
constexpr Duration kRetryMax = std::chrono::seconds(10);

}  // namespace

void StatusWriter::want(json::object document) {
  if (wanted_ > 0 && document_ == json::value(document)) return;
  document_ = std::move(document);
  ++wanted_;
  changed_.notify_all();
}

Async<> StatusWriter::run() {
  Duration pause = kRetryFirst;
  for (;;) {
    while (written_ == wanted_) co_await changed_.wait();
    const std::uint64_t version = wanted_;
    json::value document = document_;
    const client::ApplyOptions options{.subresource = "status", .field_manager = "dynamod-node"};
    const auto answer = co_await client_.apply(type_, std::move(document), options);
    // Gone, or another object of that name: there is nothing to tell any more.
    const bool moot = !answer && (answer.error().kind == Error::Kind::kNotFound ||
                                  answer.error().kind == Error::Kind::kConflict);
    if (answer || moot) {
      written_ = version;
      pause = kRetryFirst;
      written_callback_();
      continue;
    }
    log_.warning("Cannot write a status; trying again", {{"error", answer.error().message}});
    co_await clock_.sleep_for(pause);
    pause = std::min(2 * pause, kRetryMax);
  }
}

}  // namespace dynamod::node
