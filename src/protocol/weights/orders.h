// The one call between the operator and an agent about a base model. Pure; both sides use it.
//
//   POST /v1/weights   the body is an Order, and the answer a Report
//
// An order states all that is wanted, so it can be repeated, and either side can restart.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"
#include "protocol/lora/reason.h"
#include "protocol/lora/source_terms.h"
#include "protocol/weights/selection.h"

namespace dynamod::weights {

inline constexpr std::string_view kOrdersPath = "/v1/weights";
// An order has up to 100 kB of terms, and an origin and perhaps a peer for each file.
inline constexpr std::size_t kMessageBytesMax = std::size_t{512} << 10;

// The limits of a base model.
inline constexpr std::size_t kFilesMax = 2000;
inline constexpr std::uint64_t kFileBytesMax = 200'000'000'000;
inline constexpr std::uint64_t kModelBytesMax = 2'000'000'000'000;
inline constexpr std::size_t kIncludesMax = 32;
inline constexpr std::size_t kFileNameBytesMax = 240;

using lora::Reason;

// Returns the reasons that say where a worker stands with a base model.
[[nodiscard]] std::span<const Reason> all_reasons();
[[nodiscard]] std::optional<Reason> parse_reason(std::string_view word);

// A worker goes through these steps, and ends with kVerified. Any other reason is a failure.
inline constexpr std::array kSteps{Reason::kWorkerStarting, Reason::kResolving,
                                   Reason::kDownloading, Reason::kVerifying};

[[nodiscard]] constexpr bool is_failure(Reason reason) {
  return reason != Reason::kVerified && std::ranges::count(kSteps, reason) == 0;
}

// Identifies the content of a base model.
struct Pin {
  std::string revision = {};
  std::string digest = {};  // "sha256:<hex>"; "" until every file's SHA-256 is known
  std::uint64_t files = 0;
  std::uint64_t size_bytes = 0;
  Selection selection = {};

  friend bool operator==(const Pin&, const Pin&) = default;
};

// An entry of Origins::files is one of these, or an index into Origins::peers. kNoOrigin means that
// the worker should not start on the file now.
inline constexpr int kNoOrigin = -1;
inline constexpr int kFromSource = -2;

// A worker fetches and hashes several files at a time, each on a core. Workers that all lack a
// model share that number for their reads from the source, but each may read at least one file.
// Fewer files at a time end earlier, so peers can copy them while the next ones arrive.
inline constexpr std::size_t kFilesAtOnceMin = 4;
inline constexpr std::size_t kFilesAtOnceMax = 32;

// Returns that number for an agent that may use these cores and this much memory.
[[nodiscard]] std::size_t files_at_once(unsigned cores, std::uint64_t memory_bytes);

// Tells a worker where to get each file. Files are numbered in the order of their names.
struct Origins {
  std::vector<std::string> peers = {};  // "http://10.0.1.5:9090"
  std::vector<int> files = {};          // empty until the worker has reported its files
  // The worker may read this many files from the source at once.
  std::size_t reads_at_once = kFilesAtOnceMin;

  friend bool operator==(const Origins&, const Origins&) = default;
};

// States everything that the operator wants of one agent for one base model.
struct Order {
  std::string name = {};  // Names the DynamoModel.
  // Why the worker gets no weights. If it is set, no other member but the name is. The agent stops
  // fetching, keeps what its engine already has, and does not repeat the refusal in its Report.
  std::string refusal = {};
  std::string uid = {};
  std::string model_name = {};
  std::string uri = {};
  std::vector<std::string> include = {};
  lora::SourceTerms terms = {};
  // Before the object is pinned, the worker only resolves the source: at this revision, if any.
  Pin pin = {};
  bool is_pinned = false;
  bool is_served = false;  // it is the engine's model, and no draft model
  // The engine may get the model's Python files, because the source policy has `signers`. A
  // signature under the model's own key is not enough, even if the policy requires one.
  bool allows_code = false;
  // This is the model's annotation dynamod.dev/reconcile. A new value ends the pause after a
  // failure.
  std::string retry = {};
  // These few peers have all files. They can supply the list of files while the source is down.
  std::vector<std::string> holders = {};
  Origins origins = {};
  Rule rule = Rule::kKnownFiles;  // It applies until there is a pin.
  Needs needs = {};
  std::string named_digest = {};  // Some workload names this digest, which may be of either rule.
  // Checking a source takes requests for each shard, so most workers wait for another to do it.
  std::uint32_t resolve_after_seconds = 0;
  std::string pod = {};  // This is the worker's NAMESPACE/NAME/UID.
  std::vector<std::string> ended_pods = {};

  friend bool operator==(const Order&, const Order&) = default;
};

// Report::files has one of these letters for each file.
inline constexpr char kFileMissing = '.';
inline constexpr char kFileClaimed = 'r';  // it is to be read from the source, or from the volume
inline constexpr char kFileCopying = 'c';
inline constexpr char kFileVerified = 'v';

// A peer from which a file could not be copied lately.
struct BadPeer {
  static constexpr int kAllFiles = -1;

  std::string address;
  int file = kAllFiles;

  friend bool operator==(const BadPeer&, const BadPeer&) = default;
};

// States an agent's progress with one base model. The agent answers without waiting for the work.
struct Report {
  Reason reason = Reason::kResolving;
  std::string message = {};
  std::string uid = {};          // `found` and `files` were read under the order with this UID.
  Pin found = {};                // empty until the worker knows the files
  std::string held = {};         // the digest of the files in its hub cache; "" without any
  std::string files = {};        // a letter for each file, while peers can get the verified ones
  std::uint64_t code_files = 0;  // Python files among them
  bool can_read = false;         // it can take files from the source now
  bool can_copy = false;         // it has a token for peers
  std::vector<BadPeer> bad_peers = {};
  std::uint64_t done_bytes = 0;
  std::uint64_t source_bytes = 0;
  std::uint64_t peer_bytes = 0;
  Rule rule = Rule::kKnownFiles;  // The newest that the agent knows, for operators of 0.5.0.
  // These other pods hold files on its volume, and their agents show no sign of life.
  std::vector<std::string> silent_pods = {};
  std::string warning = {};
  lora::Cause cause = lora::Cause::kUnknown;
  std::size_t files_at_once = kFilesAtOnceMin;

  friend bool operator==(const Report&, const Report&) = default;
};

// Errors are kBadRequest. Unknown members are ignored.
[[nodiscard]] std::string encode_order(const Order& order);
[[nodiscard]] Result<Order> parse_order(std::string_view text);
[[nodiscard]] std::string encode_report(const Report& report);
[[nodiscard]] Result<Report> parse_report(std::string_view text);

// The pin's annotation has the same members. The result of decoding may be invalid.
[[nodiscard]] json::object encode_pin(const Pin& pin);
[[nodiscard]] Pin decode_pin(const json::object& object);

// Whether a revision and a digest can go into a status, an annotation and a path.
[[nodiscard]] bool is_valid(const Pin& pin);

}  // namespace dynamod::weights
