// The files of one base model on their way into the cache, each from the origin that the operator
// names. It outlasts attempts, so that a retry keeps what is verified, and tells what peers can
// get. It belongs to the store's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapter/cache/cache.h"
#include "adapter/copies/peer_api.h"
#include "adapter/download/download.h"
#include "adapter/weights/model_failure.h"
#include "adapter/weights/transfer_states.h"
#include "base/broadcast.h"
#include "protocol/weights/orders.h"

namespace dynamod::adapter {

// A file without a byte for so long is reported as a failure, although its download goes on.
inline constexpr Duration kTransferStallLimit = std::chrono::seconds(30);
// So long the operator is asked not to name a peer that has failed.
inline constexpr Duration kBadPeerAvoidedFor = std::chrono::seconds(60);

// Files that are known by their SHA-256 alone, and cannot be read from a source.
[[nodiscard]] std::vector<SourceFile> files_of(const std::vector<FileDigest>& known);

class ModelTransfer {
 public:
  // All that one attempt needs. The references outlive it.
  struct Attempt {
    Offload& offload;
    std::size_t& downloads;
    DownloadOptions options;
    RemoteFile remote;  // of the source; its file is ignored
    // Why the source cannot be read, if the list of files is a peer's.
    std::optional<Error> source_error;
    std::function<Error(Error)> explain;  // removes a Secret's values from an error of the source
    // A peer as the source of one file.
    std::function<Async<std::shared_ptr<Source>>(std::string address, std::string file)> open_peer;
    std::function<void(const std::string& address, const Error& error)> on_peer_failure;
  };

  // `clock` outlives the transfer.
  explicit ModelTransfer(Clock& clock) : clock_(clock) {}

  // Replaces the origins of the files that are not yet under way.
  void direct(const weights::Origins& origins);
  // Sets the report's files, bytes and bad peers.
  void describe(weights::Report& report) const;
  // Why a file does not arrive. It stays through retries, until that file is verified.
  [[nodiscard]] std::optional<ModelFailure> failure() const;

  // Whether it reads files that were on the volume, or waits for another agent that fetches them.
  [[nodiscard]] bool is_verifying() const { return phase_ == Phase::kVerifying; }

  [[nodiscard]] bool is_waiting() const { return phase_ == Phase::kWaiting; }

  // Lets another agent on the volume go on with the download. A later attempt verifies the files
  // again.
  void leave_partial();
  // The file_stamp() of each file when it was verified.
  [[nodiscard]] std::string stamps() const;

  // `files` are sorted by name. Verified files stay so if the list describes them alike.
  void set_files(std::vector<SourceFile> files);
  // Whether every file in `directory` has the SHA-256 of its list. Several are read at a time.
  Async<bool> verify(Offload* offload, std::string directory);

  void wait_for_other_agent() { note(TransferEvent::kVolumeBusy); }

  // From now on the files go there. Those that an earlier process has left are verified and kept.
  void set_partial(std::shared_ptr<Partial> partial);

  [[nodiscard]] const std::shared_ptr<Partial>& partial() const { return partial_; }

  // Returns when all files are verified. Errors: the source's, once no peer has a missing file;
  // kTooLarge when the disk is full; kInternal for its other faults.
  Async<std::vector<FileDigest>> run(Attempt attempt);
  // The files are in the cache now.
  void set_complete(const CachedAdapter& content);

  // Peers get files only for this model and source. The digest is set by set_complete().
  void set_read(std::string owner, ContentRead read) {
    owner_ = std::move(owner);
    read_ = std::move(read);
  }

  [[nodiscard]] std::optional<FileOffer> offer(const FileQuery& query) const;

 private:
  using Phase = TransferPhase;

  struct File {
    SourceFile listed;
    FileState state = FileState::kMissing;
    std::string sha256 = {};  // the list's, else that of a peer's copy or of our own
    std::string stamp = {};
    std::string peer = {};                     // from which it is to be copied
    std::shared_ptr<Source> peer_source = {};  // it must outlive the download's streams
    std::shared_ptr<Progress> progress = {};
    std::uint64_t seen_bytes = 0;
    SteadyTime moved_at = {};

    void note(FileEvent event) { state = transition(state, event); }
  };

  void note(TransferEvent event) { phase_ = transition(phase_, event); }

  Async<> verify_file(Offload* offload, std::string directory, std::size_t index);
  Async<> steer(Attempt attempt, TaskGroup* tasks);
  void start_files(const Attempt& attempt, TaskGroup* tasks);
  Async<> read_file(Attempt attempt, TaskGroup* tasks, std::size_t index);
  Async<> copy_file(Attempt attempt, TaskGroup* tasks, std::size_t index);
  Async<std::string> copy_from_peer(Attempt attempt, TaskGroup* tasks, std::size_t index);
  Async<std::string> receive(Attempt attempt, TaskGroup* tasks, RemoteFile remote);
  [[nodiscard]] Result<> note_verified(std::size_t index, const std::string& sha256) const;
  Result<> keep(std::size_t index, std::string sha256);
  void note_bad_peer(const std::string& address, int file);
  [[nodiscard]] bool is_outrun() const;
  void watch_progress();
  void end_attempt();
  Async<> await_change();
  [[nodiscard]] std::size_t count(FileState state) const;

  Clock& clock_;
  Phase phase_ = Phase::kIdle;
  std::vector<File> files_;
  std::shared_ptr<Partial> partial_;
  bool has_leftovers_ = false;  // in partial_, which are not verified yet
  // Of the verified files. Peers go on copying while it moves into the cache.
  std::shared_ptr<const DiskDirectory> directory_;
  std::string owner_;
  ContentRead read_;
  std::optional<Error> source_error_;  // of this attempt, which then takes only copies
  std::optional<Error> disk_error_;    // ends this attempt
  std::optional<std::pair<std::size_t, Error>> failed_file_;
  std::map<std::pair<std::string, int>, SteadyTime> bad_peers_;  // until when
  std::size_t reads_at_once_ = weights::kReadsAtOnce;
  std::uint64_t source_bytes_ = 0;
  std::uint64_t peer_bytes_ = 0;
  Broadcast changed_;
};

}  // namespace dynamod::adapter
