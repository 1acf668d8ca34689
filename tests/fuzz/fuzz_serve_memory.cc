// Any bytes as what `dynamod serve` stores: a model's snapshots, the record of the last start, and
// a cache's list of snapshots. What is read can be written and read again.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "adapter/adapter_fixture.h"
#include "adapter/cache/snapshot_list.h"
#include "kinds/model/snapshots.h"
#include "local/serve/last_start.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (auto snapshots = kinds::parse_snapshots(text)) {
    DYN_ASSERT(kinds::parse_snapshots(kinds::encode_snapshots(*snapshots)) == snapshots);
    snapshots->note_seen({"file:///out", "stamp", "sha256:a"}, {});
    DYN_ASSERT(snapshots->entries.size() <= kinds::kSnapshotsMax);
    DYN_ASSERT(snapshots->has_pinned({.uri = "file:///out", .digest = "sha256:a"}));
  }
  if (const auto start = serve::decode_last_start(text)) {
    DYN_ASSERT(serve::decode_last_start(serve::encode_last_start(*start)).value() == *start);
    const auto never = [](const std::string& /*uri*/) { return false; };
    DYN_ASSERT(serve::absent_adapters(*start, {}, never).leaving.size() == start->size());
  }

  // Whatever one list holds, the only copy that another list names is kept.
  static const adapter::TemporaryFolder kCache;
  const adapter::SnapshotList intact{{"sha256:kept", kCache.path() + "/absent"}};
  DYN_ASSERT(adapter::write_snapshot_list(kCache.path(), "intact", intact).has_value());
  adapter::write_text(kCache.path() + "/snapshots-1/any", text);
  const std::set<std::string> cached{"", "a", "b", "kept"};
  const adapter::KeptSnapshots kept = adapter::OnlyCopies().among(kCache.path(), cached);
  DYN_ASSERT(kept.only_copies.contains("kept"));
  DYN_ASSERT(std::ranges::includes(cached, kept.only_copies));
  DYN_ASSERT(std::ranges::includes(cached, kept.evicted_last));
  return 0;
}
