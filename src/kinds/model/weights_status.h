// status.weights of a base DynamoModel that a workload names: its pin, and its starting workers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "kube/fields.h"

namespace dynamod::kinds {

inline constexpr std::size_t kWeightsWorkersMax = 32;

struct WeightsWorker {
  std::string pod_name = {};
  std::string reason = {};  // a word of weights::Reason
  std::string message = {};
  std::int64_t done_bytes = 0;
  std::int64_t source_bytes = 0;
  std::int64_t peer_bytes = 0;
  std::string cause = {};

  static constexpr void fields(auto&& field) {
    field("doneBytes", &WeightsWorker::done_bytes, kube::kOptional,
          "How much of the model is on the worker's volume.");
    field("cause", &WeightsWorker::cause, kube::kOptional,
          "The specific cause of the reason, such as Rule or Credentials.");
    field("message", &WeightsWorker::message, kube::kOptional,
          "What it waits for, or the cause of its failure.");
    field("peerBytes", &WeightsWorker::peer_bytes, kube::kOptional,
          "How much its agent has copied from other workers.");
    field("podName", &WeightsWorker::pod_name, kube::kRequired, "The worker's pod.");
    field("reason", &WeightsWorker::reason, kube::kRequired,
          "The current step of the worker, or the reason for its failure.");
    field("sourceBytes", &WeightsWorker::source_bytes, kube::kOptional,
          "How much its agent has read from the source.");
  }

  friend bool operator==(const WeightsWorker&, const WeightsWorker&) = default;
};

struct WeightsStatus {
  std::string source_hash = {};
  std::string revision = {};
  std::string digest = {};
  std::int32_t files = 0;
  std::int64_t size_bytes = 0;
  std::int32_t code_files = 0;
  std::string reason = {};  // a word of weights::Reason
  std::string message = {};
  std::int32_t ready_workers = 0;
  std::int32_t total_workers = 0;
  std::vector<WeightsWorker> workers = {};
  std::int32_t rule = 0;  // These four are the members of weights::Selection.
  std::vector<std::string> names = {};
  std::vector<std::string> left_out = {};
  std::vector<std::string> missing = {};
  std::string warning = {};

  [[nodiscard]] bool is_pinned() const { return !revision.empty(); }

  static constexpr void fields(auto&& field) {
    field("codeFiles", &WeightsStatus::code_files, kube::kOptional,
          "How many of the files are Python code. An engine gets them only if its workload names "
          "the digest, or the source policy's signers have signed them.");
    field("digest", &WeightsStatus::digest, kube::kOptional,
          "The content that every worker starts from. It is set when each file's SHA-256 is "
          "known, at the latest before the first engine starts.");
    field("files", &WeightsStatus::files, kube::kOptional, "How many files the model has.");
    field("leftOut", &WeightsStatus::left_out, kube::kOptional,
          "The source's other weights, which workers do not get. A set of shards is shown as one "
          "pattern.");
    field("message", &WeightsStatus::message, kube::kOptional, "The details of the reason.");
    field("missing", &WeightsStatus::missing, kube::kOptional,
          "The files that an older rule has left out, and that a new object would get.");
    field("names", &WeightsStatus::names, kube::kOptional,
          "The pinned files, apart from the shards that their index lists.");
    field("readyWorkers", &WeightsStatus::ready_workers, kube::kOptional,
          "How many pods have verified all files.");
    field("reason", &WeightsStatus::reason, kube::kOptional,
          "Verified if all pods have the files; else the first failure, or the step under way. "
          "Absent while no pod names the model.");
    field("revision", &WeightsStatus::revision, kube::kOptional,
          "The pinned revision: the hub's commit, the manifest's digest, or a hash of the "
          "source's file list.");
    field("rule", &WeightsStatus::rule, kube::kOptional,
          "The version of the rule that has chosen the files. Without it, the version is 1.");
    field("sizeBytes", &WeightsStatus::size_bytes, kube::kOptional, "The size of all files.");
    field("sourceHash", &WeightsStatus::source_hash, kube::kOptional,
          "A hash of the fields of the spec that were pinned.");
    field("totalWorkers", &WeightsStatus::total_workers, kube::kOptional,
          "How many pods name the model.");
    field("warning", &WeightsStatus::warning, kube::kOptional,
          "Names a worker that has the files, and whose disk is nearly full.");
    field("workers", &WeightsStatus::workers, kube::kOptional,
          "Up to 32 of the pods that lack files, those with a failure first.");
  }

  friend bool operator==(const WeightsStatus&, const WeightsStatus&) = default;
};

}  // namespace dynamod::kinds
