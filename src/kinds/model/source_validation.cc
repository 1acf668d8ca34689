// One function for each field.
#include "kinds/model/source_validation.h"

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "kube/selector.h"
#include "protocol/lora/inner_prefix.h"
#include "protocol/lora/source_prefix.h"
#include "protocol/lora/source_terms.h"
#include "protocol/lora/trust_bundle.h"
#include "protocol/weights/orders.h"

namespace dynamod::kinds {

namespace {

std::vector<std::string_view> agent_fields(const ModelSource& source) {
  std::vector<std::string_view> paths;
  if (!source.digest.empty()) paths.emplace_back("spec.source.digest");
  if (!source.interval.empty()) paths.emplace_back("spec.source.interval");
  if (source.secret_ref) paths.emplace_back("spec.source.secretRef");
  if (source.verify) paths.emplace_back("spec.source.verify");
  if (!source.within.empty()) paths.emplace_back("spec.source.within");
  return paths;
}

void refuse_other_types_fields(const DynamoModelSpec& spec, kube::Verdict& verdict) {
  const auto refuse = [&verdict](std::string_view path, std::string_view type) {
    verdict.problems.push_back(
        {.path = std::string(path),
         .kind = kube::Problem::Kind::kForbidden,
         .detail = fmt::format(R"(is allowed only when spec.modelType is "{}")", type)});
  };
  const ModelSource source = spec.source.value_or(ModelSource());
  if (spec.model_type != ModelType::kBase && !source.include.empty())
    refuse("spec.source.include", "base");
  if (spec.model_type == ModelType::kLora) return;
  for (const std::string_view path : agent_fields(source)) {
    if (spec.model_type == ModelType::kAdapter || path == "spec.source.interval")
      refuse(path, "lora");
  }
  if (spec.suspend) refuse("spec.suspend", "lora");
}

void check_include(const std::vector<std::string>& patterns, kube::Verdict& verdict) {
  const auto is_pattern = [](const std::string& text) {
    return !text.empty() && text.size() <= weights::kFileNameBytesMax &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7F; });
  };
  if (patterns.size() <= weights::kIncludesMax && std::ranges::all_of(patterns, is_pattern)) return;
  verdict.problems.push_back(kube::invalid(
      "spec.source.include", kube::kRedacted,
      fmt::format(
          R"(must have at most {} patterns such as "*.md", each of 1 to {} ASCII characters without spaces)",
          weights::kIncludesMax, weights::kFileNameBytesMax)));
}

void check_digest(const std::string& digest, kube::Verdict& verdict) {
  if (digest.empty() || lora::is_content_digest(digest)) return;
  verdict.problems.push_back(kube::invalid(
      "spec.source.digest", kube::quote(digest),
      R"(must be "sha256:" and 64 lower-case hexadecimal digits: copy the whole DIGEST from )"
      R"("dynamod check URI" or "kubectl get dynamomodel -o wide")"));
}

void check_interval(const std::string& text, kube::Verdict& verdict) {
  if (text.empty()) return;
  const Result<Duration> interval = parse_duration(text);
  if (interval && *interval >= kIntervalMin) return;
  verdict.problems.push_back(
      kube::invalid("spec.source.interval", kube::quote(text),
                    fmt::format("must be a duration from {}s to 8760h, such as 30s, 10m or 1h30m",
                                kIntervalMin.count())));
}

// The value is not shown, in case the credential itself was pasted here.
void check_secret_name(const std::string& name, kube::Verdict& verdict) {
  if (kube::is_dns_subdomain(name)) return;
  verdict.problems.push_back(kube::invalid(
      "spec.source.secretRef.name", kube::kRedacted,
      R"(must be the name of a Secret in the model's namespace: at most 253 of a-z, 0-9, "-" )"
      R"(and ".", with a letter or digit at both ends)"));
}

void check_pem(std::string_view field, const std::string& pem, lora::TrustContent content,
               kube::Verdict& verdict) {
  if (pem.empty()) return;
  const auto bundle = lora::parse_trust_bundle(pem, content);
  if (bundle) return;
  verdict.problems.push_back(kube::invalid(fmt::format("spec.source.verify.{}", field),
                                           kube::kRedacted, bundle.error().message));
}

void check_within(const ModelSource& source, kube::Verdict& verdict) {
  const auto refuse = [&verdict](std::string detail) {
    verdict.problems.push_back(
        kube::invalid("spec.source.within", kube::kRedacted, std::move(detail)));
  };
  if (source.within.size() > lora::kPrefixesMax)
    return refuse(fmt::format("must have at most {} prefixes", lora::kPrefixesMax));
  std::vector<std::string> plain;
  for (const std::string& prefix : source.within) {
    plain.push_back(lora::plain_prefix(prefix));
    if (const Result<> valid = lora::check_source_prefix(plain.back()); !valid)
      return refuse("each prefix " + valid.error().message);
  }
  if (!plain.empty() && !lora::is_under_any_prefix(source.uri, plain))
    refuse("must cover spec.source.uri: add its prefix, or remove the field");
}

}  // namespace

void check_source_terms(const DynamoModelSpec& spec, kube::Verdict& verdict) {
  refuse_other_types_fields(spec, verdict);
  if (!spec.source || spec.model_type == ModelType::kAdapter) return;
  const ModelSource& source = *spec.source;
  check_digest(source.digest, verdict);
  if (spec.model_type == ModelType::kLora) check_interval(source.interval, verdict);
  check_within(source, verdict);
  if (source.secret_ref) check_secret_name(source.secret_ref->name, verdict);
  if (source.verify) {
    check_pem("certificateAuthority", source.verify->certificate_authority,
              lora::TrustContent::kCertificates, verdict);
    check_pem("publicKey", source.verify->public_key, lora::TrustContent::kPublicKeys, verdict);
  }
  if (spec.model_type == ModelType::kBase) return check_include(source.include, verdict);
  // Fields such as secretRef need an agent too. But most workers have one, which admission cannot
  // see, so only the status reports AgentRequired for them.
  if (has_agent_only_scheme(source.uri)) {
    verdict.warnings.emplace_back(
        "spec.source.uri: Dynamo's own workers cannot load from oci://, gs:// and az://: every "
        "worker needs the dynamod agent");
  }
}

bool has_agent_only_scheme(std::string_view uri) {
  return uri.starts_with("oci://") || uri.starts_with("gs://") || uri.starts_with("az://");
}

}  // namespace dynamod::kinds
