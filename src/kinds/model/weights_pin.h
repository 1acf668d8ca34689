// What the first resolve pins of a base DynamoModel, and the annotation that keeps it through a
// backup and a restore. Pure.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "kinds/model/dynamo_model.h"
#include "kube/documents.h"
#include "kube/validation.h"
#include "protocol/weights/orders.h"

namespace dynamod::kinds {

// The fields of the spec that choose the content, and that engines look it up by.
struct PinnedSpec {
  std::string model_name = {};
  std::string uri = {};
  std::vector<std::string> include = {};
  std::optional<SourceVerify> verify = {};

  static constexpr void fields(auto&& field) {
    field("include", &PinnedSpec::include);
    field("modelName", &PinnedSpec::model_name);
    field("uri", &PinnedSpec::uri);
    field("verify", &PinnedSpec::verify);
  }

  // The hash is stored in status.weights.sourceHash, so it must not change between releases.
  [[nodiscard]] std::string hash() const;

  friend bool operator==(const PinnedSpec&, const PinnedSpec&) = default;
};

// The annotation dynamod.dev/pin. A model's author can edit it, so it counts only if the status has
// its hash, or once the source has confirmed it.
struct PinRecord {
  PinnedSpec spec = {};
  weights::Pin pin = {};

  friend bool operator==(const PinRecord&, const PinRecord&) = default;
};

[[nodiscard]] PinnedSpec pinned_spec(const DynamoModelSpec& spec);
[[nodiscard]] weights::Pin pin_of(const WeightsStatus& status);
void put_pin(const weights::Pin& pin, WeightsStatus& status);

// A workload of these kinds keeps a model from being deleted while its pod template names it.
inline constexpr std::array kWeightsUsers{
    kube::kDeployments, kube::ResourceType{"apps", "v1", "statefulsets", "StatefulSet"},
    kube::ResourceType{"leaderworkerset.x-k8s.io", "v1", "leaderworkersets", "LeaderWorkerSet"}};

[[nodiscard]] bool names_weights(const json::object& workload, std::string_view model);

[[nodiscard]] std::string encode_pin_record(const PinRecord& record);
// Nothing for other text, and for another version of the format.
[[nodiscard]] std::optional<PinRecord> decode_pin_record(std::string_view text);

// Whether the spec asks for the content that `status` has pinned.
[[nodiscard]] bool follows_pin(const DynamoModelSpec& spec, const WeightsStatus& status);

// Why workloads cannot get weights from this spec, with the field; "" if they can. Such a spec is
// still valid, because base models that only track workers have always been accepted.
[[nodiscard]] std::string weights_problem(const DynamoModelSpec& spec);

// Refuses an edit that leads away from the pin.
void check_pinned_edit(const DynamoModel& old_model, const DynamoModel& model,
                       kube::Verdict& verdict);

}  // namespace dynamod::kinds
