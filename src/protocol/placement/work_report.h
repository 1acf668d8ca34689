// The part of a holdings update from which gateways estimate the time to a first token.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/placement/speeds.h"

namespace dynamod::placement {

// These limits apply to each worker. The blocks are 8 MiB of prompts, or about two million tokens.
inline constexpr std::size_t kCachedBlocksMax = 8192;
inline constexpr std::size_t kCachedFilesMax = 1024;
// One update reports at most this many sessions.
inline constexpr std::size_t kReportedSessionsMax = 1024;

// Describes how a set changed. No key is in both lists. In a snapshot, `added` is the whole set.
struct KeyChanges {
  std::vector<std::uint64_t> added = {};
  std::vector<std::uint64_t> removed = {};

  friend bool operator==(const KeyChanges&, const KeyChanges&) = default;
};

// Describes the requests that wait for their turn in the agent, and so can still move.
struct QueueReport {
  std::uint32_t waiting = 0;
  Duration longest_wait = {};

  friend bool operator==(const QueueReport&, const QueueReport&) = default;
};

// The keys are those of prompt.h.
struct WorkReport {
  std::uint64_t queued_bytes = 0;  // The engine has yet to prefill this much of its prompts.
  std::uint32_t queued_loads = 0;
  Duration delay = {};  // The next first token is overdue by this much.
  Speeds speeds = {};
  KeyChanges blocks = {};  // The engine has probably cached these.
  KeyChanges files = {};
  std::vector<std::uint64_t> sessions = {};  // These had a request since the last update.
  QueueReport queue = {};                    // Only an agent with kCanRecall reports it.

  friend bool operator==(const WorkReport&, const WorkReport&) = default;
};

}  // namespace dynamod::placement
