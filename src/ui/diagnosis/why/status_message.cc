// The phrases of the operator and the agent. When one is reworded, keep the old phrase here too.
#include "ui/diagnosis/why/status_message.h"

#include <re2/re2.h>

#include "kinds/model/reasons.h"
#include "ui/diagnosis/regex_text.h"

namespace dynamod::diagnosis {

bool StatusMessage::reports_download_speed() const {
  return text.contains("B/s");
}

bool StatusMessage::blames_network() const {
  static const RE2 kSigns(
      "(?i)(^| )connect(ion)?[ :]|resolve host|dns error|timed out|no route|no answer within|"
      "error sending request| certificate");
  return RE2::PartialMatch(regex_text(text), kSigns);
}

// Each phrase has a space, so that no URI and no object's name can match it.
lora::Cause StatusMessage::cause() const {
  using enum lora::Cause;
  static const RE2 kUnusableSecret(R"(Secret \S+ (may not|has) )");
  if (text.contains("an administrator to ") || text.contains("source is denied")) return kRule;
  if (text.contains("lacks the label")) return kSecretLabel;
  if (text.contains("may not read the Secret")) return kSecretAccess;
  if (RE2::PartialMatch(regex_text(text), kUnusableSecret)) return kSecretContent;
  return text.contains("the cache") || text.contains(" --cache-") || text.contains("' caches")
             ? kDiskFull
             : kUnknown;
}

bool StatusMessage::names_graph(const std::string& name) const {
  return text.contains("graph " + name + " ");
}

bool StatusMessage::names_pod(const std::string& name) const {
  return text.contains(" " + name + ": ");
}

std::optional<unsigned> StatusMessage::adapter_rank() const {
  static const RE2 kRank(R"( rank (\d{1,4})\b)");
  unsigned rank = 0;
  return RE2::PartialMatch(regex_text(text), kRank, &rank) ? std::optional(rank) : std::nullopt;
}

std::string_view StatusMessage::leading_reason() const {
  return text.substr(0, text.find(':'));
}

std::string_view StatusMessage::quoted_source_reason() const {
  for (const kinds::ReasonTraits& known : kinds::all_reasons()) {
    if (known.link == kinds::Link::kSource && text.contains(std::string(known.word) + ": "))
      return known.word;
  }
  return "";
}

}  // namespace dynamod::diagnosis
