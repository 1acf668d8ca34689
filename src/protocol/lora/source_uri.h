// Where an adapter comes from: the URI of `source.uri`, parsed as all sides understand it, and how
// a URI is shown without the secrets it may hold.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace dynamod::lora {

enum class SourceScheme : std::uint8_t { kS3, kHf, kFile, kHttp, kHttps, kOci, kGs, kAz };

// Texts are kept as they stand; nothing is percent-decoded, as stock workers decode nothing.
//   s3://<bucket>/<path>[?<query>]    hf://<organisation>/<path>[@<revision>]    file://<path>
//   http[s]://[<user_info>@]<authority><path>[?<query>]
//   oci://<authority>/<path>[:<tag>][@<digest>], with the digest, else the tag, as the revision
//   gs://<bucket>/<path>    az://<account>/<container>/<path>, with the container in the path
struct SourceUri {
  SourceScheme scheme = SourceScheme::kS3;
  std::string authority;  // bucket; Hugging Face organisation; host with its port; "" for file
  std::string path;       // key prefix; repository's name[/directory]; else an absolute path
  std::string revision;   // hf and oci; "" when none is named (main, latest)
  std::string user_info;  // http and https only: a secret
  std::string query;      // may be a secret (a presigned URL)

  friend bool operator==(const SourceUri&, const SourceUri&) = default;
};

[[nodiscard]] std::string_view to_string(SourceScheme scheme);

// Error kInvalid. The message completes "spec.source.uri: ..." and ends with source_uri_advice(),
// if there is any. It has no other part of the URI.
[[nodiscard]] Result<SourceUri> parse_source_uri(std::string_view text);
// A base model may also be at the top of its bucket. Its path is then empty.
[[nodiscard]] Result<SourceUri> parse_model_uri(std::string_view text);

// "write hf://org/model instead" for a browser's URL, another tool's spelling, or the name of one
// of an adapter's files; else "". The text may be a valid URI. The advice has no user info or query.
[[nodiscard]] std::string source_uri_advice(std::string_view text);

// Of an hf:// URI: "org/model", and the percent-decoded directory in it, or "" for its top.
[[nodiscard]] std::string hub_repository(const SourceUri& uri);
[[nodiscard]] std::string hub_directory(const SourceUri& uri);

// Any text that is meant as a URI, valid or not: user info becomes "***", so does a query, the rest
// stays. Where it is not clear what is a password (one that holds "/" or "@"), more is hidden
// rather than less.
[[nodiscard]] std::string redact_uri(std::string_view uri);
// How a source is shown in status and by our agent: redacted, and when that hid something, with the
// start of its hash, so that two URIs that differ only in a secret stay distinguishable.
[[nodiscard]] std::string source_text(std::string_view uri);
// As redact_uri(), for each URI inside a text. A URI ends at white space, a control character, one
// of "<>` or, when it began after a single quote, at the next one.
[[nodiscard]] std::string redact_uris_in(std::string_view text);

}  // namespace dynamod::lora
