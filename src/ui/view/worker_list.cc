// Keeps no URI and no message: failures are shown as the operator reports them.
#include "ui/view/worker_list.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "protocol/lora/worker_text.h"
#include "protocol/placement/holdings.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::view {

namespace {

CopyState state_of(worker::AdapterState state) {
  using enum worker::AdapterState;
  switch (state) {
    case kWaiting:
      return CopyState::kWaiting;
    case kFetching:
      return CopyState::kFetching;
    case kVerifying:
      return CopyState::kVerifying;
    case kLoading:
      return CopyState::kLoading;
    case kLoaded:
      return CopyState::kLoaded;
    case kUnloading:
      return CopyState::kUnloading;
    case kFailed:
      break;
  }
  return CopyState::kFailed;
}

std::string sickness_in(const json::object& list) {
  const placement::EngineProgress progress = placement::parse_progress(text_in(list, "progress"));
  return progress == placement::EngineProgress::kNormal ? "" : std::string(to_string(progress));
}

std::uint32_t count_in(const json::object& list, std::string_view name) {
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(integer_in(list, name), 0, INT32_MAX));
}

ListedCopy read_demand_load(const json::object& load, TextPool& texts) {
  const auto bytes_in = [&load](std::string_view name) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(integer_in(load, name), 0));
  };
  const bool is_fetching = text_in(load, "state") == to_string(worker::AdapterState::kFetching);
  return {.name = texts.get(text_in(load, "name")),
          .uid = texts.get(text_in(load, "uid")),
          .state = is_fetching ? CopyState::kFetching : CopyState::kLoading,
          .bytes_done = bytes_in("bytesDone"),
          .bytes_total = bytes_in("bytesTotal"),
          .is_canary = true_in(load, "canary")};
}

}  // namespace

bool WorkerList::is_changing() const {
  const auto is_busy = [](const ListedCopy& copy) {
    return copy.state != CopyState::kLoaded && copy.state != CopyState::kFailed;
  };
  // Loads from the cache follow each other all the time on a busy worker, and have no progress.
  const auto is_download = [](const ListedCopy& copy) {
    return copy.bytes_done < copy.bytes_total;
  };
  return std::ranges::any_of(kept, is_busy) || std::ranges::any_of(demand_loads, is_download);
}

Result<WorkerList> read_worker_list(std::string_view body, TextPool& texts) {
  constexpr std::size_t kEngineBytesMax = 32;
  TRY(const DecodedJson decoded,
      decode_json_strict(body, {.size_bytes_max = worker::kAnswerSizeMax},
                         JsonMemory::kShortLived));
  const json::object* object = decoded.value.if_object();
  if (object == nullptr || !object->contains("loras"))
    return fail(Error::Kind::kBadRequest, "the answer is not a list of adapters");
  WorkerList list{
      .engine = lora::worker_text(text_in(*object, "engine"), {}, kEngineBytesMax),
      .slots = {.host = count_in(*object, "hostSlots"), .batch = count_in(*object, "batchSlots")},
      .loaded = static_cast<std::uint32_t>(object_in(*object, "loras").size() +
                                           array_in(*object, "loras").size()),
      .sickness = sickness_in(*object),
      .has_gateway = true_in(*object, "gateway")};
  for (const worker::AdapterReport& report : worker::read_adapters(*object)) {
    list.kept.push_back({.name = texts.get(report.name),
                         .uid = texts.get(report.uid),
                         .digest = texts.get(report.digest),
                         .state = state_of(report.state),
                         .bytes_done = report.bytes_done,
                         .bytes_total = report.bytes_total,
                         .bytes_per_second = report.bytes_per_second});
  }
  for (const json::value& item : array_in(*object, "resident")) {
    const json::object* copy = item.if_object();
    if (copy == nullptr) continue;
    list.on_demand.push_back({.name = texts.get(text_in(*copy, "name")),
                              .uid = texts.get(text_in(*copy, "uid")),
                              .revision = texts.get(text_in(*copy, "revision")),
                              .digest = texts.get(text_in(*copy, "digest"))});
  }
  for (const json::value& item : array_in(*object, "loading")) {
    if (item.is_object()) list.demand_loads.push_back(read_demand_load(item.get_object(), texts));
  }
  return list;
}

}  // namespace dynamod::view
