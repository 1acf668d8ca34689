#include "kinds/model/local_source.h"

#include "base/text/timestamp.h"
#include "kinds/names.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::kinds {

namespace {

constexpr std::string_view kGoneCheckpointPrefix = "gone ";

}  // namespace

std::string local_path(std::string_view uri) {
  const auto parsed = lora::parse_source_uri(uri);
  return parsed && parsed->scheme == lora::SourceScheme::kFile ? parsed->path : "";
}

std::string gone_checkpoint_mark(WallTime since) {
  return std::string(kGoneCheckpointPrefix) + base::format_time(since);
}

std::optional<WallTime> gone_checkpoint_since(const kube::ObjectMeta& metadata) {
  const std::string_view mark = metadata.annotation(kParkedAnnotation);
  if (!mark.starts_with(kGoneCheckpointPrefix)) return std::nullopt;
  const Result<WallTime> since = base::parse_time(mark.substr(kGoneCheckpointPrefix.size()));
  return since ? std::optional(*since) : std::nullopt;
}

}  // namespace dynamod::kinds
