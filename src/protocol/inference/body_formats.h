// The scanners behind scan_request(), one for each BodyFormat, and the rules that they share.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "protocol/inference/request_body.h"

namespace dynamod::inference {

[[nodiscard]] ScanResult scan_json(Operation operation, std::string_view body);
[[nodiscard]] ScanResult scan_multipart(std::string_view content_type, std::string_view body);

// Gets the start of a member's key, decoded, and the offsets of its first byte and after its last.
// It may change the bytes up to there.
using MemberVisit = std::function<void(std::string_view key, std::size_t begin, std::size_t end)>;
// Visits the top-level members of a body that has passed scan_json().
void for_each_member(Operation operation, std::string_view body, const MemberVisit& visit);

// `value` is JSON for a boolean member.
[[nodiscard]] bool is_true(std::string_view value);

// The first `size_max` bytes of the value of a valid JSON string.
[[nodiscard]] std::string decode_json_prefix(std::string_view quoted, std::size_t size_max);

inline constexpr std::string_view kUserKey = "user";
inline constexpr std::string_view kStreamOptionsKey = "stream_options";
inline constexpr std::string_view kModelKey = "model";
inline constexpr std::string_view kLoraPathKey = "lora_path";

// Checks a top-level member or form field whose `key` equals `expected`, ignoring case. `earlier`
// is the last such field, even an empty one.
[[nodiscard]] std::expected<void, ApiError> check_model_key(
    std::string_view key, std::string_view expected, const std::optional<BodyField>& earlier);
[[nodiscard]] std::expected<void, ApiError> check_model_name(std::string_view name);

// Returns the error for a member or form field that would select an adapter.
[[nodiscard]] std::unexpected<ApiError> unsupported_selector(std::string_view name);
[[nodiscard]] std::unexpected<ApiError> invalid_model(std::string message);
[[nodiscard]] std::unexpected<ApiError> unsupported_media_type(std::string message);

}  // namespace dynamod::inference
