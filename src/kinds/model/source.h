// A DynamoModel's spec.source.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/fields.h"

namespace dynamod::kinds {

struct SourceSecretRef {
  std::string name = {};

  static constexpr void fields(auto&& field) {
    field("name", &SourceSecretRef::name, kube::kRequired, "A Secret in the model's namespace.",
          {.length_min = 1, .length_max = 253});
  }

  friend bool operator==(const SourceSecretRef&, const SourceSecretRef&) = default;
};

struct SourceVerify {
  std::string public_key = {};
  std::string certificate_authority = {};

  // The API server checks this even while the webhook is unreachable, so the key is never stored.
  static constexpr kube::SchemaRule kRules[] = {
      {"!(has(self.publicKey) && self.publicKey.contains('PRIVATE KEY')) && "
       "!(has(self.certificateAuthority) && self.certificateAuthority.contains('PRIVATE KEY'))",
       "must not contain a private key"}};

  static constexpr void fields(auto&& field) {
    field("certificateAuthority", &SourceVerify::certificate_authority, kube::kOptional,
          "PEM certificates. The signer's certificate must lead to one of them.",
          {.length_max = 16000});
    field("publicKey", &SourceVerify::public_key, kube::kOptional,
          "PEM public keys. The signature must be from one of them.", {.length_max = 16000});
  }

  friend bool operator==(const SourceVerify&, const SourceVerify&) = default;
};

struct ModelSource {
  std::string uri = {};
  std::optional<SourceSecretRef> secret_ref = {};
  std::string digest = {};
  std::optional<SourceVerify> verify = {};
  std::string interval = {};
  std::vector<std::string> within = {};
  std::vector<std::string> include = {};

  static constexpr void fields(auto&& field) {
    field("digest", &ModelSource::digest, kube::kOptional,
          "The only content that may be loaded: the DIGEST that dynamod check prints. Needs the "
          "agent.");
    field("include", &ModelSource::include, kube::kOptional,
          "For a base model, patterns of additional files to download, such as \"*.md\" or "
          "\"1_Pooling/*\".");
    field("interval", &ModelSource::interval, kube::kOptional,
          "How often a moving source is resolved again, such as 10m; at least 5s. New content is "
          "rolled out. Needs the agent.",
          {.pattern = R"(^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$)", .length_max = 32});
    field("secretRef", &ModelSource::secret_ref, kube::kOptional,
          "The credentials for the source, instead of the worker's own. Needs the agent.");
    field(
        "uri", &ModelSource::uri, kube::kRequired,
        "Where the files are: s3://bucket/path/to/model, hf://org/model@revision_sha, or "
        "file:///path on the "
        "workers. With the agent on every worker also oci://, gs://, az://, http:// and https://.");
    field("verify", &ModelSource::verify, kube::kOptional,
          "Requires a valid OpenSSF model-signing signature, model.sig, beside the adapter's "
          "files. Needs the agent.");
    field("within", &ModelSource::within, kube::kOptional,
          "URI prefixes that the source, its redirects and its symbolic links must stay under, "
          "in addition to the source policy. Needs the agent.");
  }

  // Credentials and the interval are not content.
  [[nodiscard]] bool has_content_of(const ModelSource& other) const {
    return uri == other.uri && digest == other.digest && verify == other.verify &&
           include == other.include;
  }

  friend bool operator==(const ModelSource&, const ModelSource&) = default;
};

}  // namespace dynamod::kinds
