// Downloads the files of one base model, each from the origin that the operator names: the source
// or a peer. Each file is hashed, and compared with its checksum where one is known. Peers can copy
// a verified file before the rest has arrived. The object outlasts attempts, so a retry keeps the
// verified files. It must be used on the store's event loop.
//
// A download calls set_files(), set_partial(), run() and, after publishing, set_complete().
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

// A file that receives no data for this long is reported as a failure, but its download continues.
inline constexpr Duration kTransferStallLimit = std::chrono::seconds(30);
// For this long after a peer has failed, reports ask the operator not to name it as an origin.
// A peer that is only busy has not failed.
inline constexpr Duration kBadPeerAvoidedFor = std::chrono::seconds(60);

// Converts digests to a file list. The entries have no locators, so no source can read them.
[[nodiscard]] std::vector<SourceFile> files_of(const std::vector<FileDigest>& known);

class ModelTransfer {
 public:
  // The dependencies of one call of run(). The references must outlive that call.
  struct Attempt {
    Offload& offload;
    std::size_t& downloads;  // It counts the store's running downloads, which share the streams.
    DownloadOptions options;
    RemoteFile remote;  // describes the source; its `file` is ignored
    // Why the source cannot be read, if the list of files is a peer's.
    std::optional<Error> source_error;
    std::function<Error(Error)> explain;  // removes a Secret's values from an error of the source
    // Opens a peer as the Source of one file.
    std::function<Async<std::shared_ptr<Source>>(std::string address, std::string file)> open_peer;
    std::function<void(const std::string& address, const Error& error)> on_peer_failure;
  };

  // `clock` outlives the transfer. It verifies or copies up to `files_at_once` files at a time.
  // Beside the copies, it reads up to weights::Origins::reads_at_once files from the source.
  ModelTransfer(Clock& clock, std::size_t files_at_once)
      : clock_(clock), files_at_once_(files_at_once) {}

  // Sets the origins of the files that are still needed. It has no effect unless run() is
  // transferring files.
  void direct(const weights::Origins& origins);
  // Sets the report's files, bytes and bad peers.
  void describe(weights::Report& report) const;
  // Returns why a file has failed or stalled, if one has. A failure stays through retries until a
  // later one replaces it or that file is verified.
  [[nodiscard]] std::optional<ModelFailure> failure() const;

  // Whether it reads files that were on the volume, or waits for another agent that fetches them.
  [[nodiscard]] bool is_verifying() const { return phase_ == Phase::kVerifying; }

  [[nodiscard]] bool is_waiting() const { return phase_ == Phase::kWaiting; }

  // Releases the partial download, so that another agent on the volume can continue it. A later
  // attempt verifies the files again.
  void leave_partial();
  // Returns the concatenated file_stamp() that each file had when it was verified.
  [[nodiscard]] std::string stamps() const;

  // Sets the files to transfer, which must be sorted by name. A partial download keeps its verified
  // files if the names, sizes and checksums still agree. Do not call it during run() or verify().
  void set_files(std::vector<SourceFile> files);
  // Returns whether every listed file in `directory` has its SHA-256. Files are hashed in parallel.
  Async<bool> verify(Offload* offload, std::string directory);

  void wait_for_other_agent() { note(TransferEvent::kVolumeBusy); }

  // Sets the directory to download into. run() verifies and reuses what an earlier process left
  // there.
  void set_partial(std::shared_ptr<Partial> partial);

  [[nodiscard]] const std::shared_ptr<Partial>& partial() const { return partial_; }

  // Returns when all files are verified. Errors: the source's, once no peer has a missing file;
  // kTooLarge when the disk is full; the cause kDiskFailed for its other faults.
  Async<std::vector<FileDigest>> run(Attempt attempt);
  // Records that the files have moved into the cache, from where peers now get them.
  void set_complete(const CachedAdapter& content);

  // Peers get files only for this model and source. The digest is set by set_complete().
  void set_read(std::string owner, ContentRead read) {
    owner_ = std::move(owner);
    read_ = std::move(read);
  }

  // Returns the verified files that match a peer's query, or nothing. Until the transfer is
  // complete, the query must name one file.
  [[nodiscard]] std::optional<FileOffer> offer(const FileQuery& query) const;

 private:
  using Phase = TransferPhase;

  struct File {
    SourceFile listed;
    FileState state = FileState::kMissing;
    std::string sha256 = {};  // the list's, else that of a peer's copy or of our own
    std::string stamp = {};
    std::string peer = {};                     // The file is to be copied from this peer.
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
  std::size_t files_at_once_;
  Phase phase_ = Phase::kIdle;
  std::vector<File> files_;
  std::shared_ptr<Partial> partial_;
  bool has_leftovers_ = false;  // partial_ may have files that are not verified yet
  // The directory of the verified files. Peers can keep copying while it moves into the cache.
  std::shared_ptr<const DiskDirectory> directory_;
  std::string owner_;
  ContentRead read_;
  std::optional<Error> source_error_;  // once it is set, this attempt only copies from peers
  std::optional<Error> disk_error_;    // ends this attempt
  std::optional<std::pair<std::size_t, Error>> failed_file_;
  // Maps a peer and a file to the time until which the peer is avoided.
  std::map<std::pair<std::string, int>, SteadyTime> bad_peers_;
  std::size_t reads_at_once_ = weights::kFilesAtOnceMin;
  std::uint64_t source_bytes_ = 0;
  std::uint64_t peer_bytes_ = 0;
  Broadcast changed_;
};

}  // namespace dynamod::adapter
