// Keeps one base model on one worker. It follows the operator's orders: it lists the source while
// the model is unpinned, and then fetches the pinned files through the ModelStore. Once their
// digest equals the pinned one, it links them into the HubCache and becomes ready. Except for
// is_ready(), it must be used on the store's event loop.
//
//   kRestoring -> kIdle -> kResolving -> kIdle -> kFetching -> kConfirming -> kIdle
//
// A failure leads back to kIdle, and to another attempt after a pause. Once the files are linked,
// the worker never changes to other content, because its engine may have started. The engine waits
// for the agent's startup probe (weights_server.h), which succeeds only then. A later refusal or
// failed attempt leaves the keeper ready.
//
// Fetched files whose digest is not the pinned one fail with kDigestMismatch. They are removed
// unless another pod uses them, so the next attempt fetches the whole model again. The pause after
// that failure grows from 15 seconds to 6 hours. After others it grows from 1 second to 30 seconds,
// or to 5 minutes for kDownloadFailed.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapter/weights/model_store.h"
#include "agent/weights/hub_cache.h"
#include "base/interruptible.h"
#include "base/log.h"
#include "protocol/weights/orders.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::agent {

// How often the files are checked for writes, and the cache's holds are renewed. Neither happens
// during an attempt.
inline constexpr Duration kWeightsCheckPeriod = std::chrono::seconds(5);

class WeightsKeeper {
 public:
  // The services must outlive the keeper.
  struct Services {
    Clock& clock;
    Rng& rng;
    Log& log;
    Offload& offload;
    adapter::ModelStore& store;
    // Called with the directory of the engine's own model and its name, once that is verified and
    // before the keeper is ready. It is called again after changed files have been verified again.
    std::function<void(std::string directory, std::string model_name)> on_served;
  };

  WeightsKeeper(Services services, weights::Reference reference, const std::string& hub_root);

  // Restores what an earlier process has verified, and then carries out orders until it is
  // cancelled. If a verified file changes, the model is hidden until it is verified or fetched
  // again.
  [[nodiscard]] Async<> run();
  // Accepts an order and returns the current progress without waiting. Repeating an order is
  // harmless. A refusal, or a change of the source, the revision or the conditions for the files,
  // interrupts the running attempt; a new digest or new origins do not. The pause after a failure
  // ends with such a change, with a new `retry`, and when orders begin to name holders.
  //
  // Once files have been linked into the hub cache, an order that pins other content fails with
  // kPinConflict, and the files stay. The caller sets `can_copy`.
  [[nodiscard]] weights::Report apply(weights::Order order);

  // Returns whether the verified files are in the hub cache. It may be called from any thread.
  [[nodiscard]] bool is_ready() const { return is_ready_; }

  [[nodiscard]] const std::string& name() const { return reference_.name; }

 private:
  // In kConfirming the files are complete, and the keeper waits for an order with the pinned
  // digest.
  enum class Phase : std::uint8_t { kRestoring, kIdle, kResolving, kFetching, kConfirming };
  enum class Event : std::uint8_t { kFilesChanged, kUnpinnedOrder, kPinnedOrder, kFetched, kEnded };

  using Failure = adapter::ModelFailure;
  using Outcome = std::optional<Failure>;

  [[nodiscard]] const adapter::ModelTransfer& transfer() const {
    return services_.store.progress(name());
  }

  void note(Event event);
  Task<> restore();
  Task<> check_files();
  Task<> review_volume();
  Async<Outcome> attempt(weights::Order order);
  Async<Outcome> resolve(weights::Order order);
  Async<Outcome> fetch(weights::Order order, adapter::ModelRequest request);
  Task<Failure> reject(adapter::CachedAdapter content, std::string wanted);
  // Returns false if the files no longer have the entry's stamp.
  Async<bool> expose(HubEntry entry, adapter::CachedAdapter content);
  Async<> open_store();
  void notice_holders(const weights::Order& order);
  void note_failure(Failure failure);
  [[nodiscard]] bool is_due() const;
  [[nodiscard]] weights::Report report();
  void explain(weights::Report& report) const;

  Services services_;
  weights::Reference reference_;
  HubCache hub_;
  Phase phase_ = Phase::kRestoring;
  std::optional<weights::Order> order_;
  bool is_settled_ = false;  // the order is carried out
  weights::Pin found_;
  std::optional<HubEntry> entry_;                  // what an engine may have started from
  std::optional<adapter::CachedAdapter> exposed_;  // its files, while they are intact
  std::atomic<bool> is_ready_ = false;
  std::optional<Failure> failure_;
  std::uint64_t bytes_at_failure_ = 0;
  std::vector<std::string> silent_pods_;
  std::string warning_;
  Duration pause_{};
  SteadyTime retry_at_{};
  std::shared_ptr<Interruption> interruption_ = std::make_shared<Interruption>();
  Broadcast ordered_;
};

}  // namespace dynamod::agent
