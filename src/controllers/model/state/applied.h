// What outlives the operator: the annotation `dynamod.dev/applied` of a model. It says which
// adapter names this model may have left on workers and from which source, so that a restart trusts
// what it finds and a rename leaves nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::controllers::model {

struct Applied {
  // Every name not yet known to be unloaded everywhere; the wanted one first.
  std::vector<std::string> names = {};
  // sha256 (hex) of the URI that adapters of this model come from.
  std::string source;
  // Set while a change of the source is rolled out: listed adapters may still be of this older
  // source.
  std::optional<std::string> from = {};
  // A load may still bring these names to a worker although the status does not show it. See
  // witness.h.
  std::vector<std::string> unsure = {};
  // No worker was asked to load any of the names, and none has listed one. It is cleared before the
  // first load is sent.
  bool unsent = false;
  // What the content must have been checked against; see lora::integrity_hash().
  std::string integrity = {};
  // The content that the last update has chosen. Without them it is the accepted content, or that
  // of the first load.
  std::string revision = {};
  std::string digest = {};
  // sha256 (hex) of the last values of dynamod.dev/reconcile and dynamod.dev/retry that were acted
  // on.
  std::string request = {};
  std::string retry = {};

  [[nodiscard]] bool holds(std::string_view name) const;

  static constexpr void fields(auto&& field) {
    field("names", &Applied::names, kube::kRequired);
    field("source", &Applied::source, kube::kRequired);
    field("from", &Applied::from);
    field("unsure", &Applied::unsure);
    field("unsent", &Applied::unsent);
    field("integrity", &Applied::integrity);
    field("revision", &Applied::revision);
    field("digest", &Applied::digest);
    field("request", &Applied::request);
    field("retry", &Applied::retry);
  }

  friend bool operator==(const Applied&, const Applied&) = default;
};

[[nodiscard]] std::string encode_applied(const Applied& applied);
// Empty if the annotation is absent or malformed, as for a model from another operator.
[[nodiscard]] std::optional<Applied> applied_of(const kinds::DynamoModel& model);

// The form in which sources are compared: sha256 (hex) of the URI as written.
[[nodiscard]] std::string source_hash(std::string_view uri);

}  // namespace dynamod::controllers::model
