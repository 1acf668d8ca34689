// The CRCs that object stores state for their files.
#pragma once

#include <cstdint>
#include <string_view>

namespace dynamod::adapter {

// Takes the CRC of the bytes so far, which is 0 for none, and returns it with `data` appended.
using CrcStep = std::uint64_t (*)(std::uint64_t crc, std::string_view data);

[[nodiscard]] std::uint64_t extend_crc32(std::uint64_t crc, std::string_view data);
[[nodiscard]] std::uint64_t extend_crc32c(std::uint64_t crc, std::string_view data);
[[nodiscard]] std::uint64_t extend_crc64_nvme(std::uint64_t crc, std::string_view data);

}  // namespace dynamod::adapter
