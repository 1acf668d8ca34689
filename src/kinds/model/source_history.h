// The earlier sources of a DynamoModel, which the operator keeps as ControllerRevisions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "kinds/model/source.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

// Its value is the UID of the DynamoModel, which also owns the revision.
inline constexpr std::string_view kModelUidLabel = "dynamod.dev/model-uid";
inline constexpr std::size_t kSourceRevisionsMax = 5;

struct PastSource {
  ModelSource source = {};
  std::string digest = {};  // Identifies the content that workers served, if an agent reported it.
  bool served = false;      // false if its rollout never completed

  static constexpr void fields(auto&& field) {
    field("source", &PastSource::source);
    field("digest", &PastSource::digest);
    field("served", &PastSource::served);
  }

  friend bool operator==(const PastSource&, const PastSource&) = default;
};

// Created when its source is replaced. The highest `revision` is the most recent.
struct SourceRevision {
  static constexpr kube::ResourceType kType{"apps", "v1", "controllerrevisions",
                                            "ControllerRevision"};

  kube::ObjectMeta metadata = {};
  PastSource data = {};
  std::int64_t revision = 0;

  static constexpr void fields(auto&& field) {
    field("metadata", &SourceRevision::metadata);
    field("data", &SourceRevision::data);
    field("revision", &SourceRevision::revision);
  }

  friend bool operator==(const SourceRevision&, const SourceRevision&) = default;
};

}  // namespace dynamod::kinds
