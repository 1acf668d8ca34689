#include "protocol/placement/stage.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>

#include "base/text/number.h"

namespace dynamod::placement {

namespace {

constexpr std::string_view kStageHeader = "x-dynamod-stage";
constexpr std::array<std::string_view, 3> kStageWords = {"held", "queued", "engine"};

constexpr int kStagedStatus = 202;
// An engine cannot set it, because an agent drops such headers from an engine's answer.
constexpr std::string_view kStagedHeader = "x-dynamod-staged";
constexpr std::string_view kRealHeadStart = "status ";
constexpr std::string_view kAfterHeaderName = ": ";

std::string stage_word(Stage stage) {
  return std::string(kStageWords.at(static_cast<std::size_t>(stage)));
}

std::optional<Stage> parse_stage(std::string_view text) {
  const auto* const word = std::ranges::find(kStageWords, text);
  if (word == kStageWords.end()) return std::nullopt;
  return static_cast<Stage>(word - kStageWords.begin());
}

// `text` has a newline.
std::string_view take_staged_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(line.size() + 1);
  return line;
}

// Each of the `lines` ends with a newline.
Result<http::Response> parse_real_head(std::string_view lines) {
  const auto status = parse_number<int>(take_staged_line(lines).substr(kRealHeadStart.size()));
  if (!status || *status < 200 || *status > 999)
    return fail(Error::Kind::kBadRequest, "the agent's staged answer has an invalid status");
  http::Response head{.status = *status};
  while (!lines.empty()) {
    const std::string_view line = take_staged_line(lines);
    const std::size_t name_end = line.find(kAfterHeaderName);
    if (name_end == 0 || name_end == std::string_view::npos)
      return fail(Error::Kind::kBadRequest, "the agent's staged answer has an invalid header");
    head.headers.add(std::string(line.substr(0, name_end)),
                     std::string(line.substr(name_end + kAfterHeaderName.size())));
  }
  return head;
}

}  // namespace

http::Headers stage_report(Stage stage) {
  return {{std::string(kStageHeader), stage_word(stage)}};
}

std::optional<Stage> read_stage_report(const http::Headers& headers) {
  return parse_stage(headers.find(kStageHeader).value_or(""));
}

http::Response staged_answer() {
  return {.status = kStagedStatus, .headers = {{std::string(kStagedHeader), "1"}}};
}

bool is_staged_answer(const http::Response& response) {
  return response.status == kStagedStatus && response.headers.find(kStagedHeader);
}

std::string encode_stage(Stage stage) {
  return stage_word(stage) + '\n';
}

std::string encode_real_head(const http::Response& response) {
  std::string text = std::string(kRealHeadStart) + std::to_string(response.status) + '\n';
  for (const auto& [name, value] : response.headers.fields()) {
    text.append(name).append(kAfterHeaderName);
    std::ranges::replace_copy(value, std::back_inserter(text), '\n', ' ');
    text += '\n';
  }
  return text + '\n';
}

Result<StagedParts> take_staged_parts(std::string& received) {
  StagedParts parts;
  std::string_view rest = received;
  while (!parts.real_head) {
    const bool is_head = rest.starts_with(kRealHeadStart);
    const std::size_t end = rest.find(is_head ? "\n\n" : "\n");
    if (std::min(end, rest.size()) > kStagedHeadBytesMax)
      return fail(Error::Kind::kTooLarge, "the head in the agent's staged answer is too long");
    if (end == std::string_view::npos) break;
    if (is_head) {
      TRY(parts.real_head, parse_real_head(rest.substr(0, end + 1)));
      rest.remove_prefix(end + 2);
    } else if (const std::optional<Stage> stage = parse_stage(take_staged_line(rest))) {
      parts.stage = stage;
    }
  }
  received.erase(0, received.size() - rest.size());
  return parts;
}

}  // namespace dynamod::placement
