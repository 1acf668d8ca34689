// Each change of the file is parsed and reported once.
#include "controllers/operator/source_policy_file.h"

#include <utility>

#include "kinds/model/source_policy_yaml.h"

namespace dynamod::cli {

SourcePolicyFile::SourcePolicyFile(Services services)
    : services_(std::move(services)), tasks_(services_.executor) {}

Result<> SourcePolicyFile::start(std::string path) {
  path_ = std::move(path);
  if (path_.empty()) {
    warn_if_unrestricted();
    return {};
  }
  text_ = services_.files.read(path_, kinds::kSourcePolicyBytesMax);
  if (Result<> applied = apply(); !applied) {
    return std::unexpected(std::move(applied).error().within("--source-policy " + path_));
  }
  tasks_.spawn("follow the source policy", follow());
  return {};
}

Async<> SourcePolicyFile::follow() {
  GaugeMetric valid = services_.metrics.gauge(
      "dynamod_source_policy_valid", "0 while the policy file is invalid and an older one applies");
  valid.set(1);
  for (;;) {
    co_await services_.clock.sleep_for(kSourcePolicyPeriod);
    Result<std::string> text = services_.files.read(path_, kinds::kSourcePolicyBytesMax);
    if (text == text_) continue;
    text_ = std::move(text);
    const Result<> applied = apply();
    valid.set(applied ? 1 : 0);
    if (applied) continue;
    services_.log.error("The source policy is invalid; the last valid one stays in force",
                        {{"file", path_}, {"error", applied.error().message}});
  }
}

Result<> SourcePolicyFile::apply() {
  if (!text_) return std::unexpected(text_.error());
  TRY(kinds::SourcePolicy policy, kinds::parse_source_policy(*text_));
  services_.log.info("Loaded the source policy", {{"file", path_}});
  policy_.set(std::move(policy));
  warn_if_unrestricted();
  return {};
}

void SourcePolicyFile::warn_if_unrestricted() {
  if (policy_.get().cluster.allow) return;
  services_.log.warning(
      "Models may name any path or URL, unless their namespace has an allow-list; set \"allow\" in "
      "--source-policy");
}

}  // namespace dynamod::cli
