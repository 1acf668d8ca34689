// The standard's own steps, on vectors in place of words.
#include "adapter/sha256_lanes.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <numeric>

#include <fmt/format.h>

namespace dynamod::adapter {

namespace {

constexpr std::size_t kShaBlockBytes = 64;

// The first 32 bits of the fractions of the primes' square roots, and of their cube roots.
constexpr std::array<std::uint32_t, 8> kFirstState = {
    0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};
constexpr std::array<std::uint32_t, 64> kRoundWords = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2};

using Words = std::uint32_t __attribute__((vector_size(4 * kSha256Lanes)));  // one for each lane
using State = std::array<Words, 8>;
using Blocks = std::array<const char*, kSha256Lanes>;

// A text as whole blocks: after it a one, zeros, and its length in bits.
class PaddedText {
 public:
  explicit PaddedText(std::string_view text)
      : body_(text.substr(0, text.size() - text.size() % kShaBlockBytes)),
        tail_(text.substr(body_.size())) {
    tail_ += '\x80';
    tail_.resize(tail_.size() + 8 <= kShaBlockBytes ? kShaBlockBytes : 2 * kShaBlockBytes);
    auto last = tail_.rbegin();
    for (std::uint64_t bits = std::uint64_t{8} * text.size(); bits != 0; bits >>= 8) {
      *last++ = static_cast<char>(bits);
    }
  }

  [[nodiscard]] std::size_t blocks() const {
    return (body_.size() + tail_.size()) / kShaBlockBytes;
  }

  [[nodiscard]] const char* block(std::size_t index) const {
    const std::size_t at = index * kShaBlockBytes;
    return at < body_.size() ? &body_[at] : &tail_[at - body_.size()];
  }

 private:
  std::string_view body_;
  std::string tail_;
};

// A macro: a function cannot pass vectors between code for different processors.
#define DYN_ROTATE(words, bits) ((words) >> (bits) | (words) << (32 - (bits)))

// Eight words of each block, from `first` on, become eight vectors: three perfect shuffles
// transpose.
[[gnu::always_inline]] inline void load_words(const Blocks& blocks, std::size_t first,
                                              Words* into) {
  static_assert(kSha256Lanes == 8 && std::endian::native == std::endian::little);
  std::array<Words, 8> rows;
#pragma unroll
  for (std::size_t lane = 0; lane < 8; ++lane) {
    std::memcpy(&rows[lane], blocks[lane] + 4 * first, sizeof(Words));
  }
#pragma unroll
  for (int time = 0; time < 3; ++time) {
    const std::array<Words, 8> from = rows;
#pragma unroll
    for (std::size_t i = 0; i < 4; ++i) {
      rows[2 * i] = __builtin_shufflevector(from[i], from[i + 4], 0, 8, 1, 9, 2, 10, 3, 11);
      rows[2 * i + 1] = __builtin_shufflevector(from[i], from[i + 4], 4, 12, 5, 13, 6, 14, 7, 15);
    }
  }
#pragma unroll
  for (std::size_t i = 0; i < 8; ++i) {  // the standard's words are big-endian
    into[i] = (DYN_ROTATE(rows[i], 8) & 0xff00ff00) | (DYN_ROTATE(rows[i], 24) & 0x00ff00ff);
  }
}

[[gnu::always_inline]] inline void compress(State& state, const Blocks& blocks) {
  std::array<Words, 64> w;
  load_words(blocks, 0, &w[0]);
  load_words(blocks, 8, &w[8]);
#pragma unroll 8
  for (std::size_t t = 16; t < 64; ++t) {
    w[t] = w[t - 16] + w[t - 7] +
           (DYN_ROTATE(w[t - 15], 7) ^ DYN_ROTATE(w[t - 15], 18) ^ (w[t - 15] >> 3)) +
           (DYN_ROTATE(w[t - 2], 17) ^ DYN_ROTATE(w[t - 2], 19) ^ (w[t - 2] >> 10));
  }
  auto [a, b, c, d, e, f, g, h] = state;
#pragma unroll 8  // then the words keep their registers, and only the names move on
  for (std::size_t t = 0; t < 64; ++t) {
    const Words first = h + (DYN_ROTATE(e, 6) ^ DYN_ROTATE(e, 11) ^ DYN_ROTATE(e, 25)) +
                        ((e & f) ^ (~e & g)) + kRoundWords[t] + w[t];
    const Words second =
        (DYN_ROTATE(a, 2) ^ DYN_ROTATE(a, 13) ^ DYN_ROTATE(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
    h = g;
    g = f;
    f = e;
    e = d + first;
    d = c;
    c = b;
    b = a;
    a = first + second;
  }
  const State added = {a, b, c, d, e, f, g, h};
  for (std::size_t i = 0; i < state.size(); ++i) state[i] += added[i];
}

#undef DYN_ROTATE

// AVX-512 rotates in one instruction, also the narrower registers, which do not slow the clock.
#ifdef __x86_64__
[[gnu::target("avx512vl")]]
#endif
void compress_with_avx512(State& state, const Blocks& blocks) {
  compress(state, blocks);
}

// Up to kSha256Lanes texts, the longest first. A lane whose text has ended runs idle.
std::vector<std::string> hash_side_by_side(const std::vector<PaddedText>& texts) {
  const auto step = sha256_lanes_help() ? compress_with_avx512 : compress;
  State state;
  for (std::size_t i = 0; i < state.size(); ++i) state[i] = Words{} + kFirstState[i];
  Blocks blocks;
  blocks.fill(texts.front().block(0));
  std::vector<std::string> digests(texts.size());
  std::size_t block = 0;
  for (std::size_t running = texts.size(); running > 0; --running) {
    const std::size_t shortest = running - 1;
    for (; block < texts[shortest].blocks(); ++block) {
      for (std::size_t lane = 0; lane < running; ++lane) blocks[lane] = texts[lane].block(block);
      step(state, blocks);
    }
    std::array<std::uint32_t, 8> digest{};
    for (std::size_t i = 0; i < digest.size(); ++i) digest[i] = state[i][shortest];
    digests[shortest] = fmt::format("{:08x}", fmt::join(digest, ""));
  }
  return digests;
}

}  // namespace

bool sha256_lanes_help() {
#ifdef __x86_64__
  return __builtin_cpu_supports("avx512vl") && !__builtin_cpu_supports("sha");
#else
  return false;
#endif
}

std::vector<std::string> sha256_in_lanes(std::span<const std::string_view> texts) {
  std::vector<std::size_t> order(texts.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, std::greater(), [texts](std::size_t i) { return texts[i].size(); });
  std::vector<std::string> digests(texts.size());
  for (std::size_t first = 0; first < order.size(); first += kSha256Lanes) {
    const auto group =
        std::span(order).subspan(first, std::min(kSha256Lanes, order.size() - first));
    std::vector<PaddedText> padded;
    for (const std::size_t i : group) padded.emplace_back(texts[i]);
    std::vector<std::string> found = hash_side_by_side(padded);
    for (std::size_t lane = 0; lane < group.size(); ++lane) {
      digests[group[lane]] = std::move(found[lane]);
    }
  }
  return digests;
}

}  // namespace dynamod::adapter
