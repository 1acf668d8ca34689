// Debian's ISA-L lacks CRC64NVME, so that one is computed from tables, eight bytes at a time.
#include "adapter/sources/crc.h"

#include <algorithm>
#include <array>
#include <climits>
#include <cstring>

#include <isa-l/crc.h>

namespace dynamod::adapter {
namespace {

constexpr std::size_t kCrcStride = 8;

// Table n says what a byte does to the remainder when n more bytes follow it.
constexpr auto kNvmeTables = [] {
  constexpr std::uint64_t kReflectedPolynomial = 0x9A6C9329AC4BC9B5;
  std::array<std::array<std::uint64_t, 256>, kCrcStride> tables{};
  for (std::size_t byte = 0; byte < 256; ++byte) {
    std::uint64_t value = byte;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit)
        value = (value >> 1U) ^ ((value & 1U) * kReflectedPolynomial);
      table[byte] = value;
    }
  }
  return tables;
}();

// ISA-L only reads the buffer, although one of its signatures does not say so.
unsigned char* crc_input(std::string_view data) {
  return reinterpret_cast<unsigned char*>(const_cast<char*>(data.data()));
}

}  // namespace

std::uint64_t extend_crc32(std::uint64_t crc, std::string_view data) {
  return crc32_gzip_refl(static_cast<std::uint32_t>(crc), crc_input(data), data.size());
}

std::uint64_t extend_crc32c(std::uint64_t crc, std::string_view data) {
  auto remainder = static_cast<std::uint32_t>(~crc);
  while (!data.empty()) {
    const std::size_t size = std::min<std::size_t>(data.size(), INT_MAX);
    remainder = crc32_iscsi(crc_input(data), static_cast<int>(size), remainder);
    data.remove_prefix(size);
  }
  return ~remainder;
}

std::uint64_t extend_crc64_nvme(std::uint64_t crc, std::string_view data) {
  std::uint64_t remainder = ~crc;
  for (; data.size() >= kCrcStride; data.remove_prefix(kCrcStride)) {
    std::uint64_t bytes = 0;
    std::memcpy(&bytes, data.data(), kCrcStride);  // dynamod runs only on little-endian machines.
    bytes ^= remainder;
    remainder = 0;
    for (std::size_t i = 0; i < kCrcStride; ++i)
      remainder ^= kNvmeTables[kCrcStride - 1 - i][bytes >> (8 * i) & 0xFFU];
  }
  for (const char c : data)
    remainder =
        (remainder >> 8U) ^ kNvmeTables[0][(remainder ^ static_cast<unsigned char>(c)) & 0xFFU];
  return ~remainder;
}

}  // namespace dynamod::adapter
