// One version of an adapter, and the one way to compare two. Pure.
//
// A model has up to four versions at a time: the wanted one (spec.source), the accepted one
// (status.accepted), the last good one while an update is unfinished, and a canary.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "controllers/model/state/operation.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::controllers::model {

// The versions for which the operator calls agents outside the loads of kept copies. kRead stands
// for the source's present files, before they are proposed.
enum class Track : std::uint8_t { kWanted, kAccepted, kCanary, kRead };

struct ModelVersion {
  // These fields identify the content.
  std::string source = {};     // source_hash() of the URI
  std::string integrity = {};  // what the spec has it checked against; see lora::integrity_hash()
  std::string revision = {};   // The source had this revision when the content was first read.
  std::string digest = {};     // It is "" until an agent has read the files.

  // These fields say how the content is read. None of them changes it.
  std::string uri = {};  // "" for a version from the status, which has only the hash
  TermsPtr terms = {};   // null if there are none
  std::string signers_hash = {};
  bool needs_agent = false;  // A stock worker cannot read it, or would ignore its terms.

  [[nodiscard]] std::string_view secret() const {
    return terms ? std::string_view(terms->secret) : std::string_view();
  }

  [[nodiscard]] bool names_content() const { return !revision.empty() || !digest.empty(); }

  // Whether its terms have a digest. For a version from the spec, that is the user's.
  [[nodiscard]] bool is_pinned() const { return terms && !terms->digest.empty(); }
};

enum class Match : std::uint8_t {
  kOtherSource,  // another URI, pin or signer
  kOtherContent,
  kSame,
};

// The digests decide if both have one, and otherwise the revisions do. A version that names no
// content matches every content of its source.
[[nodiscard]] Match compare(const ModelVersion& held, const ModelVersion& wanted);

[[nodiscard]] inline bool has_same_source(const ModelVersion& a, const ModelVersion& b) {
  return compare(a, b) != Match::kOtherSource;
}

[[nodiscard]] ModelVersion from_status(const kinds::AcceptedVersion& accepted);
[[nodiscard]] kinds::AcceptedVersion to_status(const ModelVersion& version, std::string model_name);

[[nodiscard]] ModelVersion with_secret(ModelVersion version, std::string_view secret);

// Returns the terms for a load on demand, which checks the verified digest instead of a signature.
[[nodiscard]] lora::SourceTerms demand_terms(const ModelVersion& version);

// Returns the integrity that an agent reports for a copy of `version` whose load required `digest`.
[[nodiscard]] std::string integrity_with(const ModelVersion& version, std::string_view digest);

// Returns `version` with the revision and digest of status.canary.accepted. Returns nothing if
// `version` has another URI, or pins another digest.
[[nodiscard]] std::optional<ModelVersion> with_canary_files(const kinds::DynamoModel& model,
                                                            ModelVersion version);

// Does the same, but only if that canary was also read with the same Secret and signers.
[[nodiscard]] std::optional<ModelVersion> as_accepted_canary(const kinds::DynamoModel& model,
                                                             const ModelVersion& version);

}  // namespace dynamod::controllers::model
