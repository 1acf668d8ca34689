// How many requests, bytes and connections a proxy takes. All follow from the process's limits, in
// such a way that a request is refused with an answer before any connection has to wait. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace dynamod::http {

// What an open request costs beside its body: two connections, its coroutines and its headers.
inline constexpr std::size_t kRequestBytes = std::size_t{48} << 10;
// OpenSSL and Asio keep six buffers for a connection.
inline constexpr std::size_t kTlsRequestBytes = std::size_t{128} << 10;

struct MemoryLimits {
  std::size_t total_bytes = 0;
  std::size_t body_bytes = 0;  // Bodies above kSmallBodyBytesMax may use this much of the total.
  std::size_t request_bytes = kRequestBytes;
  std::size_t requests = 0;
  // Limits incoming connections. Those beyond `requests` are for probes and refusals.
  std::size_t connections = 0;
  // Bodies up to kMediumBodyBytesMax may use this much of the total, if that is more than their
  // part of `body_bytes`.
  std::size_t prompt_bytes = 0;

  friend bool operator==(const MemoryLimits&, const MemoryLimits&) = default;
};

struct ProcessLimits {
  std::uint64_t memory_bytes = 0;
  std::uint64_t open_files = UINT32_MAX;
};

// The memory limits that the operator renders. A process that finds none assumes these. A gateway's
// allocator may hold as much again as its bodies take.
inline constexpr std::uint64_t kAgentMemoryBytes = std::uint64_t{512} << 20;

[[nodiscard]] constexpr std::uint64_t gateway_memory_bytes(std::uint64_t body_bytes) {
  return std::max(std::uint64_t{1024} << 20, (std::uint64_t{512} << 20) + (2 * body_bytes));
}

[[nodiscard]] MemoryLimits memory_limits(const ProcessLimits& process, std::size_t body_bytes,
                                         std::size_t request_bytes = kRequestBytes);

}  // namespace dynamod::http
