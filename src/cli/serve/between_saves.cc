// Polls the files closely, and keeps a copy during which they have not changed.
#include "cli/serve/between_saves.h"

#include <utility>

#include "base/system/folders.h"
#include "local/serve/adapter_tracker.h"

namespace dynamod::cli {

namespace {

constexpr Duration kSavePollPeriod = std::chrono::milliseconds(5);
// After this long, the next save has come or the files have settled.
constexpr Duration kSavePauseLimit = 2 * serve::kSettleTime;

}  // namespace

Async<std::optional<CheckedAdapter>> BetweenSaves::check(serve::FoundAdapter* adapter) {
  const Result<std::string> stamp = co_await copy_in_pause(adapter->path);
  const std::string uri = serve::parse_adapter_argument(copy_path_, "").uri;
  Result<std::optional<CheckedAdapter>> checked;
  if (!stamp) checked = std::unexpected(stamp.error());
  if (stamp && !stamp->empty()) {
    adapter->stamp = *stamp;
    checked = co_await checker_.check(uri, CheckDepth::kWeights);
  }
  auto remove = [path = copy_path_] { return make_real_folders()->remove(path); };
  (void)co_await offload(pool_, std::move(remove));
  co_return checked;
}

// Returns the stamp of the files that were copied, or "".
Async<std::string> BetweenSaves::copy_in_pause(std::string path) {
  serve::SavePause pause;
  for (const SteadyTime limit = clock_.now() + kSavePauseLimit; clock_.now() < limit;) {
    const auto read = [path] { return serve::read_save_state(path); };
    const serve::SaveState state = co_await offload(pool_, read);
    if (pause.has_begun(state, clock_.now())) {
      auto copy = [path, target = copy_path_] { return serve::copy_adapter(path, target); };
      const Result<> copied = co_await offload(pool_, std::move(copy));
      const serve::SaveState after = co_await offload(pool_, read);
      if (after.stamp != state.stamp) continue;
      if (!copied) co_return std::unexpected(copied.error());
      co_return state.stamp;
    }
    co_await clock_.sleep_for(kSavePollPeriod);
  }
  co_return "";
}

}  // namespace dynamod::cli
