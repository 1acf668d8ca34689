// The phrases of the operator and the agent. When one is reworded, keep the old phrase here too.
#include "ui/diagnosis/why/status_message.h"

#include <re2/re2.h>

#include "kinds/model/reasons.h"

namespace dynamod::diagnosis {

bool StatusMessage::reports_download_speed() const {
  return text.contains("B/s");
}

bool StatusMessage::blames_cache() const {
  return text.contains("cache");
}

bool StatusMessage::blames_network() const {
  static const RE2 kSigns(
      "(?i)connect|resolve host|dns error|timed out|no route|no answer within|"
      "error sending request|certificate");
  return RE2::PartialMatch(text, kSigns);
}

bool StatusMessage::blames_rule() const {
  return text.contains("administrator") || text.contains(" is denied");
}

bool StatusMessage::names_graph(const std::string& name) const {
  return text.contains("graph " + name + " ");
}

SecretTrouble StatusMessage::trouble_with_secret(const std::string& name) const {
  if (text.contains("lacks the label")) return SecretTrouble::kMissing;
  if (text.contains("may not read the Secret")) return SecretTrouble::kUnreadable;
  if (text.contains("Secret " + name + " may not") || text.contains("Secret " + name + " has "))
    return SecretTrouble::kUnusable;
  return SecretTrouble::kNone;
}

std::optional<unsigned> StatusMessage::adapter_rank() const {
  static const RE2 kRank(R"( rank (\d{1,4})\b)");
  unsigned rank = 0;
  return RE2::PartialMatch(text, kRank, &rank) ? std::optional(rank) : std::nullopt;
}

std::string_view StatusMessage::leading_reason() const {
  return text.substr(0, text.find(':'));
}

std::string_view StatusMessage::quoted_source_reason() const {
  for (const kinds::Reason& known : kinds::all_reasons()) {
    if (known.link == kinds::Link::kSource && text.contains(known.word)) return known.word;
  }
  return "";
}

}  // namespace dynamod::diagnosis
