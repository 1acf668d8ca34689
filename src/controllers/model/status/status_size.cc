#include "controllers/model/status/status_size.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/text/utf8.h"
#include "kinds/model/reasons.h"
#include "kube/encode.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::string_view kCutMark = "...";
constexpr std::size_t kReadableMessageBytes = 64;

std::size_t encoded_size(const kinds::DynamoModelStatus& status) {
  return encode_json(kube::to_json(status)).size();
}

// Stops when the status fits. No message gets shorter than `bytes_min`.
void shorten_messages(kinds::DynamoModelStatus& status, std::span<const std::string_view> types,
                      std::size_t bytes_min) {
  for (const std::string_view type : types) {
    const auto found = std::ranges::find(status.conditions, type, &kube::Condition::type);
    if (found == status.conditions.end() || found->message.size() <= bytes_min) continue;
    const std::size_t size = encoded_size(status);
    if (size <= kOnDemandStatusBytesMax) return;
    std::string& message = found->message;
    const std::size_t cut = std::min(size - kOnDemandStatusBytesMax, message.size() - bytes_min);
    message.resize(cut_utf8(message, message.size() - cut - kCutMark.size()).size());
    message += kCutMark;
  }
}

}  // namespace

void fit_on_demand_status(kinds::DynamoModelStatus& status) {
  kinds::DynamoModelStatus counted = status;
  counted.endpoints.clear();
  if (counted.adapter) counted.adapter->warnings.clear();
  if (counted.canary && counted.canary->adapter) counted.canary->adapter->warnings.clear();
  const auto leave_out_prefixes = [](std::optional<kinds::AcceptedVersion>& accepted) {
    if (accepted) accepted->allowed_prefixes = accepted->within = {};
  };
  leave_out_prefixes(counted.accepted);
  if (counted.canary) leave_out_prefixes(counted.canary->accepted);
  if (encoded_size(counted) <= kOnDemandStatusBytesMax) return;
  // Ready usually repeats the message of EndpointsReady or Stalled, so those are shortened before
  // it.
  constexpr std::array kRepeats = {kinds::kServicesFoundCondition, kinds::kEndpointsReadyCondition};
  constexpr std::array kCauses = {kinds::kStalledCondition, kinds::kFetchFailedCondition,
                                  kinds::kCanaryReadyCondition, kinds::kDegradedCondition,
                                  kinds::kReadyCondition};
  shorten_messages(counted, kRepeats, kReadableMessageBytes);
  shorten_messages(counted, std::span(kCauses).first(kCauses.size() - 1), kReadableMessageBytes);
  shorten_messages(counted, kRepeats, kCutMark.size());
  shorten_messages(counted, kCauses, kReadableMessageBytes);
  shorten_messages(counted, kCauses, kCutMark.size());
  status.conditions = std::move(counted.conditions);
}

}  // namespace dynamod::controllers::model
