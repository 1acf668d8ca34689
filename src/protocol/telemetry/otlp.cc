// The message is described once, with each field's number and name, and written in either encoding.
#include "protocol/telemetry/otlp.h"

#include <bit>
#include <charconv>
#include <cstdint>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/protobuf_wire.h"
#include "base/text/utf8.h"

namespace dynamod::telemetry {

namespace {

struct Field {
  unsigned number;
  std::string_view name;
};

class ProtobufMessage {
 public:
  void text(Field field, std::string_view value) { delimited(field, replace_invalid_utf8(value)); }

  void id(Field field, std::initializer_list<std::uint64_t> words) {
    std::string value;
    for (const std::uint64_t word : words) {
      for (int shift = 56; shift >= 0; shift -= 8) value += static_cast<char>(word >> shift);
    }
    delimited(field, value);
  }

  void integer(Field field, std::int64_t value) {
    varint(field.number << 3U);
    varint(static_cast<std::uint64_t>(value));
  }

  void nanoseconds(Field field, std::uint64_t value) {
    varint((field.number << 3U) | 1U);
    for (int shift = 0; shift < 64; shift += 8) bytes_ += static_cast<char>(value >> shift);
  }

  void real(Field field, double value) { nanoseconds(field, std::bit_cast<std::uint64_t>(value)); }

  void set(Field field, const ProtobufMessage& message) { delimited(field, message.bytes_); }

  void append(Field field, const ProtobufMessage& message) { set(field, message); }

  [[nodiscard]] std::string encode() const { return bytes_; }

 private:
  void varint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7U) bytes_ += static_cast<char>(value | 0x80U);
    bytes_ += static_cast<char>(value);
  }

  void delimited(Field field, std::string_view value) {
    varint((field.number << 3U) | 2U);
    varint(value.size());
    bytes_ += value;
  }

  std::string bytes_;
};

class JsonMessage {
 public:
  void text(Field field, std::string_view value) {
    object_[field.name] = replace_invalid_utf8(value);
  }

  void id(Field field, std::initializer_list<std::uint64_t> words) {
    std::string value;
    for (const std::uint64_t word : words) value += fmt::format("{:016x}", word);
    object_[field.name] = value;
  }

  void integer(Field field, std::int64_t value) { object_[field.name] = value; }

  void nanoseconds(Field field, std::uint64_t value) {
    object_[field.name] = std::to_string(value);
  }

  void real(Field field, double value) { object_[field.name] = value; }

  void set(Field field, JsonMessage message) { object_[field.name] = std::move(message.object_); }

  void append(Field field, JsonMessage message) {
    make_array(object_, field.name).push_back(std::move(message.object_));
  }

  [[nodiscard]] std::string encode() const { return encode_json(object_); }

 private:
  json::object object_;
};

template <class Message>
void add_attributes(Message& message, Field field, const Attributes& attributes) {
  for (const auto& [key, value] : attributes) {
    Message any;
    if (const auto* text = std::get_if<std::string>(&value)) any.text({1, "stringValue"}, *text);
    if (const auto* whole = std::get_if<std::int64_t>(&value)) any.integer({3, "intValue"}, *whole);
    if (const auto* real = std::get_if<double>(&value)) any.real({4, "doubleValue"}, *real);
    Message pair;
    pair.text({1, "key"}, key);
    pair.set({2, "value"}, std::move(any));
    message.append(field, std::move(pair));
  }
}

std::uint64_t unix_nanoseconds(WallTime time) {
  return static_cast<std::uint64_t>(time.time_since_epoch() / std::chrono::nanoseconds(1));
}

template <class Message>
Message span_message(const Span& span) {
  constexpr std::int64_t kErrorStatus = 2;
  Message message;
  message.id({1, "traceId"}, {span.context.trace.high, span.context.trace.low});
  message.id({2, "spanId"}, {span.context.span});
  if (!span.context.state.empty()) message.text({3, "traceState"}, span.context.state);
  if (span.parent != 0) message.id({4, "parentSpanId"}, {span.parent});
  message.text({5, "name"}, span.name);
  message.integer({6, "kind"}, std::to_underlying(span.kind));
  message.nanoseconds({7, "startTimeUnixNano"}, unix_nanoseconds(span.start));
  message.nanoseconds({8, "endTimeUnixNano"}, unix_nanoseconds(span.end));
  add_attributes(message, {9, "attributes"}, span.attributes);
  if (!span.has_failed) return message;
  Message status;
  status.integer({3, "code"}, kErrorStatus);
  message.set({15, "status"}, std::move(status));
  return message;
}

template <class Message>
std::string export_request(std::span<const Span> spans, const Attributes& attributes) {
  Message scope;
  scope.text({1, "name"}, "dynamod");
  Message scope_spans;
  scope_spans.set({1, "scope"}, std::move(scope));
  for (const Span& span : spans) scope_spans.append({2, "spans"}, span_message<Message>(span));
  Message resource;
  add_attributes(resource, {1, "attributes"}, attributes);
  Message resource_spans;
  resource_spans.set({1, "resource"}, std::move(resource));
  resource_spans.append({2, "scopeSpans"}, std::move(scope_spans));
  Message request;
  request.append({1, "resourceSpans"}, std::move(resource_spans));
  return request.encode();
}

Result<> merge_partial_success(std::string_view message, PartialSuccess& partial) {
  for (WireReader reader(message); !reader.done();) {
    TRY(const WireField field, reader.next());
    if (field.number == 1 && field.type == WireType::kVarint)
      partial.rejected_spans = static_cast<std::int64_t>(field.integer) < 0 ? 0 : field.integer;
    if (field.number == 2 && field.type == WireType::kBytes) partial.message = field.bytes;
  }
  return {};
}

Result<PartialSuccess> read_protobuf_response(std::string_view body) {
  PartialSuccess partial;
  for (WireReader reader(body); !reader.done();) {
    TRY(const WireField field, reader.next());
    if (field.number == 1) CHECK_OK(merge_partial_success(field.bytes, partial));
  }
  return partial;
}

// Protobuf's JSON has a 64-bit integer as a string or as a number.
Result<PartialSuccess> read_json_response(std::string_view body) {
  TRY(const json::value response, decode_json(body));
  PartialSuccess partial{.message = string_at(response, "partialSuccess.errorMessage")};
  if (const json::value* count = find_json(response, "partialSuccess.rejectedSpans")) {
    const std::string digits =
        count->is_string() ? std::string(count->get_string()) : encode_json(*count);
    std::from_chars(digits.data(), digits.data() + digits.size(), partial.rejected_spans);
  }
  return partial;
}

}  // namespace

std::string encode_spans(std::span<const Span> spans, const Attributes& resource,
                         OtlpEncoding encoding) {
  return encoding == OtlpEncoding::kJson ? export_request<JsonMessage>(spans, resource)
                                         : export_request<ProtobufMessage>(spans, resource);
}

PartialSuccess read_partial_success(std::string_view body, OtlpEncoding encoding) {
  constexpr std::size_t kMessageBytesMax = 300;
  PartialSuccess partial =
      (encoding == OtlpEncoding::kJson ? read_json_response(body) : read_protobuf_response(body))
          .value_or(PartialSuccess());
  partial.message = std::string(cut_utf8(replace_invalid_utf8(partial.message), kMessageBytesMax));
  return partial;
}

}  // namespace dynamod::telemetry
