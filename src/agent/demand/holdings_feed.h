// Serves GET /v1/holdings, the stream from which gateways learn what this worker holds and how busy
// it is (protocol/placement/holdings.h). Each update is encoded once, for all readers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/demand/drain.h"
#include "http/message.h"

namespace dynamod::agent {

// Far more than the replicas of any gateway.
inline constexpr std::size_t kHoldingsReadersMax = 128;
// A reader with more unread bytes is dropped; it gets a new snapshot when it reconnects.
inline constexpr std::size_t kHoldingsBacklogMax = std::size_t{1} << 20;

class HoldingsFeed {
 public:
  // `adapters` and `drain` outlive the feed.
  HoldingsFeed(const Context& context, Adapters& adapters, const Drain& drain);
  HoldingsFeed(const HoldingsFeed&) = delete;
  HoldingsFeed& operator=(const HoldingsFeed&) = delete;

  ~HoldingsFeed() { close(); }

  // Returns a stream that begins with a snapshot, and may outlive the feed. Returns null if there
  // are too many readers, and after close().
  [[nodiscard]] std::unique_ptr<http::Body> follow();
  // Ends all streams.
  void close();

 private:
  struct Reader;
  class Stream;

  [[nodiscard]] placement::HoldingsUpdate summary() const;
  [[nodiscard]] bool is_ready() const;
  void schedule(SteadyTime due);
  void publish();

  Clock& clock_;
  Adapters& adapters_;
  const Drain& drain_;
  CopyIndex& copies_;
  std::string epoch_;
  std::uint64_t sequence_ = 0;
  std::vector<std::weak_ptr<Reader>> readers_;
  std::optional<placement::EngineModels> published_models_;
  SteadyTime published_at_{};
  std::optional<Clock::TimerId> timer_;
  SteadyTime timer_due_{};
  bool is_closed_ = false;
};

}  // namespace dynamod::agent
