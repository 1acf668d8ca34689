#include "protocol/placement/refusal.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/seconds.h"
#include "protocol/placement/version.h"

namespace dynamod::placement {

namespace {

struct RefusalForm {
  std::string_view word;
  int status;
  std::string_view code;
};

// These three are in the order of their enumerators.
constexpr auto kRefusalForms = std::to_array<RefusalForm>({
    {kRefusalLoading, 503, "model_loading"},
    {kRefusalBusy, 429, "queue_full"},
    {kRefusalElsewhere, 503, "worker_unavailable"},
    {kRefusalFailed, 502, ""},  // the code is its reason
    {kRefusalRevoked, 404, "model_not_found"},
    {kRefusalElsewhere, 404, "model_not_found"},
});
constexpr auto kCauseWords = std::to_array<std::string_view>(
    {"other", "slots-kept", "slots-busy", "disk-full", "follower", "engine-down", "requests-fail",
     "overloaded", "memory", "recalled"});
constexpr auto kFaultWords = std::to_array<std::string_view>({"", kFaultDied, kFaultStalled});

Refusal::Kind refusal_kind_of(std::string_view word, int status) {
  const auto* form = std::ranges::find(kRefusalForms, word, &RefusalForm::word);
  if (form == kRefusalForms.end() || (word == kRefusalElsewhere && status == 404))
    return Refusal::Kind::kUnknown;
  return static_cast<Refusal::Kind>(form - kRefusalForms.begin());
}

template <class Enum, std::size_t N>
Enum enumerator_of(const std::array<std::string_view, N>& words, std::string_view word,
                   Enum if_unknown) {
  const auto* found = std::ranges::find(words, word);
  return found == words.end() ? if_unknown : static_cast<Enum>(found - words.begin());
}

}  // namespace

int Refusal::status() const {
  return kRefusalForms.at(std::to_underlying(kind)).status;
}

std::string_view Refusal::word() const {
  return kRefusalForms.at(std::to_underlying(kind)).word;
}

std::string_view Refusal::code() const {
  if (cause == Cause::kOverloaded) return "overloaded";
  if (kind != Kind::kFailed) return kRefusalForms.at(std::to_underlying(kind)).code;
  return cause == Cause::kRequestsFail ? kCheckFailedCode : lora::to_string(reason);
}

Refusal overload_refusal(Duration patience) {
  return {.kind = Refusal::Kind::kBusy,
          .message = fmt::format("The workers are overloaded. This tenant's clients give up after "
                                 "about {:.1f} s, and this request would take longer. Try again "
                                 "later, or raise the client's timeout.",
                                 to_seconds(patience)),
          .cause = Refusal::Cause::kOverloaded,
          .retry_after = std::max<Duration>(std::chrono::seconds(1), patience / 2)};
}

bool has_cause(const http::Headers& headers, Refusal::Cause cause) {
  return headers.find(kCauseHeader) == kCauseWords.at(std::to_underlying(cause));
}

bool is_overload_refusal(const http::Headers& headers) {
  return has_cause(headers, Refusal::Cause::kOverloaded);
}

void write_refusal(const Refusal& refusal, http::Headers& headers) {
  headers.set(kRefusalHeader, std::string(refusal.word()));
  headers.set(kCauseHeader, std::string(kCauseWords.at(std::to_underlying(refusal.cause))));
  if (refusal.kind == Refusal::Kind::kFailed)
    headers.set(kReasonHeader, std::string(lora::to_string(refusal.reason)));
  if (refusal.fault != Refusal::Fault::kNone)
    headers.set(kFaultHeader, std::string(kFaultWords.at(std::to_underlying(refusal.fault))));
}

std::optional<Refusal> read_refusal(int status, const http::Headers& headers,
                                    std::string_view body) {
  const std::optional<std::string_view> word = headers.find(kRefusalHeader);
  if (!word) return std::nullopt;
  const json::value error = decode_json(body).value_or(nullptr);
  Refusal refusal{.kind = refusal_kind_of(*word, status),
                  .message = string_at(error, "error.message")};
  refusal.cause =
      enumerator_of(kCauseWords, headers.find(kCauseHeader).value_or(""), Refusal::Cause::kOther);
  refusal.reason = lora::parse_endpoint_reason(headers.find(kReasonHeader).value_or(""))
                       .value_or(refusal.reason);
  refusal.fault =
      enumerator_of(kFaultWords, headers.find(kFaultHeader).value_or(""), Refusal::Fault::kStalled);
  return refusal;
}

}  // namespace dynamod::placement
