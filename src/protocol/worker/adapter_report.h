// What our agent tells of each adapter, beside the names that every worker lists: the member
// "adapters" of `GET /v1/loras`. Both sides of the wire use this file.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "protocol/lora/adapter_summary.h"

namespace dynamod::worker {

enum class AdapterState : std::uint8_t {
  kWaiting,    // for its turn
  kFetching,   // bytes_done and bytes_total grow
  kVerifying,  // the files are here and are checked
  kLoading,    // the engine is at it
  kLoaded,
  kUnloading,
  kFailed,  // `message` says why
};

[[nodiscard]] std::string_view to_string(AdapterState state);  // "Fetching"

struct AdapterReport {
  std::string name;
  std::string uri;  // as lora::source_text() shows the URI that was asked for
  std::string source =
      {};                // sha256 (hex) of that URI as it was written: what the operator compares
  std::string revision;  // what it was resolved to, such as a commit; "" when sources have none
  std::string digest;    // of the content: "sha256:<hex>"; "" while it is not known
  AdapterState state = AdapterState::kWaiting;
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes_total = 0;       // 0 while it is not known
  std::uint64_t bytes_per_second = 0;  // since the fetch began
  std::string message;
  std::string warning = {};  // about an adapter that is served
  std::vector<std::string> notes = {};  // of its verification
  std::string uid = {};                 // of the DynamoModel that it was loaded for, if known
  bool moves = false;                   // as LoadRequest::moves of its last load
  std::string integrity = {};           // lora::integrity_hash() of the terms that its content has met
  // A POST or DELETE of this name is running or queued; `state` alone does not show that. If an
  // agent's list has no busy report for a name, then every load of that name that has reached it
  // has ended. Loads on demand do not count.
  bool is_busy = false;
  lora::AdapterSummary summary = {};

  friend bool operator==(const AdapterReport&, const AdapterReport&) = default;
};

// [{"name":"x","uri":"s3://b/x","digest":"sha256:..","state":"Fetching","bytesDone":3,"bytesTotal":9}]
// Fields that are empty or 0 are left out.
[[nodiscard]] json::array encode_adapters(const std::vector<AdapterReport>& adapters);

// Of the answer's whole object, sorted by name; none from a stock worker. What is no report, or has
// a state that this version does not know, is left out.
[[nodiscard]] std::vector<AdapterReport> read_adapters(const json::object& answer);

}  // namespace dynamod::worker
