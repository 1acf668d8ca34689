// The kind DynamoWorkerMetadata: what a running Dynamo process tells its peers. Workers write it;
// the operator only brings the CRD.
#pragma once

#include "base/document/json.h"
#include "kinds/names.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

struct WorkerMetadataSpec {
  json::value data = {};

  static constexpr void fields(auto&& field) {
    field("data", &WorkerMetadataSpec::data, kube::kRequired,
          "Endpoints and model cards, as the runtime writes them.",
          {.more_json = R"({"type":"object"})"});
  }

  friend bool operator==(const WorkerMetadataSpec&, const WorkerMetadataSpec&) = default;
};

struct DynamoWorkerMetadata {
  static constexpr kube::ResourceType kType{kGroup, "v1alpha1", "dynamoworkermetadatas",
                                            "DynamoWorkerMetadata"};

  kube::ObjectMeta metadata = {};
  WorkerMetadataSpec spec = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &DynamoWorkerMetadata::metadata);
    field("spec", &DynamoWorkerMetadata::spec, kube::kOptional,
          "The discovery data that the worker publishes.");
  }

  friend bool operator==(const DynamoWorkerMetadata&, const DynamoWorkerMetadata&) = default;
};

}  // namespace dynamod::kinds
