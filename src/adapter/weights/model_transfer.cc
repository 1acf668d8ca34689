#include "adapter/weights/model_transfer.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <unistd.h>

#include "base/task_scope.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kSteerPeriod = std::chrono::seconds(1);
// Without a source, an attempt ends when the operator has named no peer for so long.
constexpr Duration kOriginsAwaitedFor = std::chrono::seconds(3);
// With more damaged files than this, the peer itself is avoided.
constexpr std::ptrdiff_t kBadFilesOfPeerMax = 3;

// This file has the SHA-256 of verified file i at offset 64 * i, so a restarted agent can check it.
std::string hashes_path(const Partial& partial) {
  return partial.folder() + "/.verified";
}

bool exists(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

// Parts of an earlier download, even from another origin, are reused only if the whole file has a
// checksum. A file without parts is removed, because it may be damaged and read-only.
Result<> prepare_path(const std::string& path, const SourceFile& file) {
  CHECK_OK(make_folder(path.substr(0, path.rfind('/'))));
  const bool is_checked = !file.sha256.empty() || file.offered.kind != OfferedDigest::Kind::kNone;
  if (!is_checked || file.ranges == SourceFile::Ranges::kNo) CHECK_OK(remove_tree(path + ".parts"));
  if (!exists(path + ".parts")) CHECK_OK(remove_tree(path));
  return file.size == 0 ? write_whole(path, "") : Result<>();
}

Error name_volume(Error error) {
  return std::move(error).within(fmt::format("volume {}", weights::kFilesVolume));
}

}  // namespace

std::vector<SourceFile> files_of(const std::vector<FileDigest>& known) {
  std::vector<SourceFile> files;
  for (const FileDigest& file : known)
    files.push_back({.name = file.name, .size = file.size, .sha256 = file.sha256});
  return files;
}

std::size_t ModelTransfer::count(FileState state) const {
  return static_cast<std::size_t>(std::ranges::count(files_, state, &File::state));
}

void ModelTransfer::direct(const weights::Origins& origins) {
  std::erase_if(bad_peers_,
                [now = clock_.now()](const auto& entry) { return entry.second <= now; });
  if (phase_ != Phase::kRunning || origins.files.size() != files_.size()) return;
  reads_at_once_ = origins.reads_at_once;
  for (std::size_t i = 0; i < files_.size(); ++i) {
    File& file = files_[i];
    if (file.state == FileState::kCopying || file.state == FileState::kVerified) continue;
    const int origin = origins.files[i];
    const bool is_claimed = origin == weights::kFromSource && !source_error_;
    file.note(is_claimed ? FileEvent::kAssigned : FileEvent::kWithdrawn);
    file.peer = origin >= 0 ? origins.peers.at(static_cast<std::size_t>(origin)) : "";
  }
  changed_.notify_all();
}

void ModelTransfer::describe(weights::Report& report) const {
  report.files_at_once = files_at_once_;
  report.source_bytes = source_bytes_;
  report.peer_bytes = peer_bytes_;
  report.can_read = phase_ == Phase::kRunning && !source_error_;
  report.found.files = files_.size();
  // While it verifies what an earlier process has left, others need not read that again.
  const bool shows_files = phase_ == Phase::kComplete || partial_ != nullptr;
  for (const File& file : files_) {
    const std::uint64_t arrived = file.progress ? file.progress->done_bytes.load() : 0;
    report.found.size_bytes += file.listed.size;
    report.done_bytes += file.state == FileState::kVerified ? file.listed.size : arrived;
    (file.state == FileState::kCopying ? report.peer_bytes : report.source_bytes) += arrived;
    if (is_code_file(file.listed.name)) ++report.code_files;
    constexpr std::array kLetters{weights::kFileMissing, weights::kFileClaimed,
                                  weights::kFileClaimed, weights::kFileCopying,
                                  weights::kFileVerified};
    if (shows_files) report.files += kLetters.at(std::to_underlying(file.state));
  }
  for (const auto& [peer, until] : bad_peers_)
    report.bad_peers.push_back({peer.first, peer.second});
}

std::optional<ModelFailure> ModelTransfer::failure() const {
  if (failed_file_) return model_failure(failed_file_->second);
  for (const File& file : files_) {
    if (!file.progress) continue;
    const SteadyTime limited_until = file.progress->limited_until;
    if (file.state == FileState::kReading &&
        limited_until > file.moved_at + kTransferStallLimit / 2 && limited_until > clock_.now()) {
      return ModelFailure{
          weights::Reason::kSourceUnavailable,
          fmt::format(
              "the source's rate limit is reached, and the download goes on within {} min: a token "
              "or a mirror may allow more",
              std::chrono::ceil<std::chrono::minutes>(limited_until - clock_.now()).count())};
    }
    if (clock_.now() < std::max(file.moved_at, limited_until) + kTransferStallLimit) continue;
    return ModelFailure{
        weights::Reason::kDownloadFailed,
        fmt::format("no data of {} has arrived from {} for {} s: check the network and the disk",
                    file.listed.name, file.state == FileState::kCopying ? file.peer : "the source",
                    std::chrono::duration_cast<std::chrono::seconds>(kTransferStallLimit).count())};
  }
  return std::nullopt;
}

void ModelTransfer::leave_partial() {
  for (File& file : files_) file = {.listed = std::move(file.listed)};
  partial_.reset();
  note(TransferEvent::kStopped);
}

std::string ModelTransfer::stamps() const {
  std::string text;
  for (const File& file : files_) text += file.stamp;
  return text;
}

void ModelTransfer::set_files(std::vector<SourceFile> files) {
  const auto is_alike = [](const SourceFile& listed, const File& file) {
    return listed.name == file.listed.name && listed.size == file.listed.size;
  };
  if (!std::ranges::equal(files, files_, is_alike)) {
    files_.resize(files.size());
    partial_.reset();
    failed_file_.reset();
  }
  if (!partial_) leave_partial();
  for (std::size_t i = 0; i < files.size(); ++i) {
    File& file = files_[i];
    file.listed = std::move(files[i]);
    if (file.listed.sha256.empty() || file.listed.sha256 == file.sha256) continue;
    file.sha256 = file.listed.sha256;
    file.note(FileEvent::kLost);
  }
}

Async<bool> ModelTransfer::verify(Offload* offload, std::string directory) {
  note(TransferEvent::kCheckStarted);
  auto check = [&](std::size_t i) { return verify_file(offload, directory, i); };
  CO_CHECK(co_await for_each_index(files_.size(), files_at_once_, std::move(check)));
  note(TransferEvent::kStopped);
  co_return count(FileState::kVerified) == files_.size();
}

Async<> ModelTransfer::verify_file(Offload* pool, std::string directory, std::size_t index) {
  File& file = files_[index];  // the list changes only between attempts
  if (file.state == FileState::kVerified) co_return Result<>();
  std::string stamp;
  auto check = [&stamp, path = directory + "/" + stored_name(file.listed.name),
                sha256 = file.sha256] {
    stamp = file_stamp(path);
    return !sha256.empty() && !exists(path + ".parts") && hash_file(path) == sha256;
  };
  const bool is_intact = co_await offload(*pool, std::move(check));
  file.stamp = std::move(stamp);
  if (is_intact && failed_file_ && failed_file_->first == index) failed_file_.reset();
  file.note(is_intact ? FileEvent::kMatched : FileEvent::kLost);
  if (!is_intact) file.sha256 = file.listed.sha256;
  co_return Result<>();
}

void ModelTransfer::set_partial(std::shared_ptr<Partial> partial) {
  partial_ = std::move(partial);
  directory_ = std::make_shared<DiskDirectory>(partial_->folder());
  has_leftovers_ = true;
  const std::string hashes =
      read_small(hashes_path(*partial_), weights::kFilesMax * kSha256Digits).value_or("");
  for (std::size_t i = 0; i < files_.size(); ++i) {
    File& file = files_[i];
    const std::string noted =
        hashes.substr(std::min(hashes.size(), i * kSha256Digits), kSha256Digits);
    if (file.sha256.empty() && is_digest(noted)) file.sha256 = noted;
    if (is_digest(noted)) file.note(FileEvent::kAssigned);
  }
}

Async<std::vector<FileDigest>> ModelTransfer::run(Attempt attempt) {
  const auto at_end = [](ModelTransfer* self) { self->end_attempt(); };
  const std::unique_ptr<ModelTransfer, decltype(at_end)> guard(this, at_end);
  if (has_leftovers_) {
    CO_CHECK(co_await verify(&attempt.offload, partial_->folder()));
    // The intact files of a damaged copy have no note yet.
    for (std::size_t i = 0; i < files_.size(); ++i) {
      if (files_[i].state == FileState::kVerified) CO_CHECK(note_verified(i, files_[i].sha256));
    }
  }
  has_leftovers_ = false;
  source_error_ = attempt.source_error;
  disk_error_.reset();
  const auto body = [&](TaskGroup* tasks) { return steer(attempt, tasks); };
  // steer() also returns when peers have overtaken this worker's reads of the source. The next
  // round then copies those files instead.
  for (;; end_attempt()) {
    note(TransferEvent::kRunStarted);
    CO_CHECK(co_await with_tasks(body));
    if (count(FileState::kVerified) == files_.size()) break;
  }
  std::vector<FileDigest> digests;
  for (const File& file : files_)
    digests.push_back({file.listed.name, file.listed.size, file.sha256});
  (void)remove_tree(hashes_path(*partial_));
  co_return digests;
}

void ModelTransfer::end_attempt() {
  note(TransferEvent::kStopped);
  for (File& file : files_) {
    if (file.state != FileState::kVerified)
      file = {.listed = std::move(file.listed), .sha256 = std::move(file.sha256)};
  }
}

// Peers have finished every file that this worker still reads, so copying those is quicker.
bool ModelTransfer::is_outrun() const {
  const auto goes_on = [](const File& file) {
    return file.state == FileState::kCopying ||
           (file.state == FileState::kReading && file.peer.empty());
  };
  return count(FileState::kReading) > 0 && std::ranges::none_of(files_, goes_on);
}

Async<> ModelTransfer::steer(Attempt attempt, TaskGroup* tasks) {
  SteadyTime busy_at = clock_.now();
  while (count(FileState::kVerified) < files_.size() && !is_outrun()) {
    if (disk_error_) co_return std::unexpected(*disk_error_);
    start_files(attempt, tasks);
    watch_progress();
    if (count(FileState::kReading) + count(FileState::kCopying) > 0) busy_at = clock_.now();
    if (source_error_ && clock_.now() >= busy_at + kOriginsAwaitedFor)
      co_return std::unexpected(*source_error_);
    (void)co_await with_timeout(clock_, kSteerPeriod, "a change", await_change());
  }
  co_return Result<>();
}

Async<> ModelTransfer::await_change() {
  co_await changed_.wait();
  co_return Result<>();
}

// A file whose bytes have all arrived is being hashed, so it does not count as stalled.
void ModelTransfer::watch_progress() {
  for (File& file : files_) {
    if (!file.progress) continue;
    const std::uint64_t bytes = file.progress->done_bytes;
    if (std::exchange(file.seen_bytes, bytes) != bytes || bytes >= file.listed.size)
      file.moved_at = clock_.now();
  }
}

void ModelTransfer::start_files(const Attempt& attempt, TaskGroup* tasks) {
  std::size_t reads = count(FileState::kReading);
  std::size_t copies = count(FileState::kCopying);
  for (std::size_t i = 0; i < files_.size(); ++i) {
    File& file = files_[i];
    if (source_error_) file.note(FileEvent::kWithdrawn);
    const bool reads_it = file.state == FileState::kClaimed && reads < reads_at_once_;
    // The order may be older than the peer's failure.
    const bool copies_it = file.state == FileState::kMissing && copies < files_at_once_ &&
                           !file.peer.empty() &&
                           !bad_peers_.contains({file.peer, weights::BadPeer::kAllFiles}) &&
                           !bad_peers_.contains({file.peer, static_cast<int>(i)});
    if (!reads_it && !copies_it) continue;
    ++(reads_it ? reads : copies);
    file.note(reads_it ? FileEvent::kReadStarted : FileEvent::kCopyStarted);
    file.progress = std::make_shared<Progress>();
    file.moved_at = clock_.now();
    tasks->spawn("fetch " + file.listed.name,
                 reads_it ? read_file(attempt, tasks, i) : copy_file(attempt, tasks, i));
  }
}

Async<> ModelTransfer::read_file(Attempt attempt, TaskGroup* tasks, std::size_t index) {
  File& file = files_[index];
  RemoteFile remote = attempt.remote;
  remote.progress = file.progress;
  auto detailing = remote.source.detail(remote.uri, file.listed);
  Result<SourceFile> detailed =
      co_await with_timeout(clock_, kTransferStallLimit, "the source", std::move(detailing));
  Result<std::string> sha256 = std::string();
  if (detailed) {
    file.moved_at = clock_.now();  // the source has answered
    remote.file = *std::move(detailed);
    if (!file.sha256.empty()) remote.file.sha256 = file.sha256;
    sha256 = co_await receive(attempt, tasks, std::move(remote));
  } else {
    sha256 = std::unexpected(std::move(detailed).error());
  }
  file.progress.reset();
  if (sha256) source_bytes_ += file.listed.size;
  Result<> kept = sha256 ? keep(index, *std::move(sha256)) : std::unexpected(sha256.error());
  if (!kept) {
    const Error& error = kept.error();
    if (error.kind == Error::Kind::kConflict) file.sha256 = file.listed.sha256;
    file.note(FileEvent::kLost);
    (is_volume_error(error) ? disk_error_ : source_error_) = error;
    failed_file_.emplace(index, attempt.explain(error));
  }
  changed_.notify_all();
  co_return Result<>();
}

Async<> ModelTransfer::copy_file(Attempt attempt, TaskGroup* tasks, std::size_t index) {
  File& file = files_[index];
  const std::string peer = file.peer;
  Result<std::string> sha256 = co_await copy_from_peer(attempt, tasks, index);
  file.progress.reset();
  file.peer.clear();
  if (sha256) peer_bytes_ += file.listed.size;
  Result<> kept = sha256 ? keep(index, *std::move(sha256)) : std::unexpected(sha256.error());
  changed_.notify_all();
  if (kept) co_return Result<>();
  using enum Error::Kind;
  const Error& error = kept.error();
  file.note(FileEvent::kLost);
  if (is_volume_error(error)) {
    disk_error_ = error;
    failed_file_.emplace(index, error);
  } else if (error.kind != kRateLimited) {  // a busy peer is still better than the source
    if (error.kind == kConflict) file.sha256 = file.listed.sha256;
    note_bad_peer(peer,
                  error.kind == kConflict ? static_cast<int>(index) : weights::BadPeer::kAllFiles);
    attempt.on_peer_failure(peer, error);
  }
  co_return Result<>();
}

Async<std::string> ModelTransfer::copy_from_peer(Attempt attempt, TaskGroup* tasks,
                                                 std::size_t index) {
  File& file = files_[index];
  CO_TRY(file.peer_source, co_await attempt.open_peer(file.peer, file.listed.name));
  Result<Snapshot> offered = co_await file.peer_source->look(attempt.remote.uri);
  if (!offered) co_return fail(Error::Kind::kPeerFailed, std::move(offered).error().message);
  SourceFile copy = offered->files.at(0);
  if (copy.size != file.listed.size ||
      (!file.listed.sha256.empty() && copy.sha256 != file.listed.sha256))
    co_return fail(Error::Kind::kConflict, fmt::format("it has another {}", copy.name));
  file.sha256 = copy.sha256;
  RemoteFile remote{*file.peer_source,  clock_,          attempt.remote.rng,
                    attempt.remote.uri, std::move(copy), file.progress};
  co_return co_await receive(std::move(attempt), tasks, std::move(remote));
}

Async<std::string> ModelTransfer::receive(Attempt attempt, TaskGroup* tasks, RemoteFile remote) {
  std::string path = partial_->file(remote.file.name);
  auto prepare = [path, file = remote.file] { return prepare_path(path, file); };
  Result<> prepared = co_await offload(attempt.offload, std::move(prepare));
  if (!prepared) co_return std::unexpected(name_volume(std::move(prepared).error()));
  if (remote.file.size == 0) co_return agreed_sha256(remote.file, sha256_hex(""));
  const DownloadServices services{attempt.offload, *tasks, attempt.downloads};
  Result<std::string> sha256 =
      co_await download(services, std::move(remote), std::move(path), attempt.options);
  if (sha256 || !is_volume_error(sha256.error())) co_return sha256;
  co_return std::unexpected(name_volume(std::move(sha256).error()));
}

Result<> ModelTransfer::note_verified(std::size_t index, const std::string& sha256) const {
  const Result<DiskFile> hashes = DiskFile::create(hashes_path(*partial_));
  Result<> noted =
      hashes ? hashes->write(index * kSha256Digits, sha256) : std::unexpected(hashes.error());
  if (noted) noted = remove_tree(partial_->file(files_[index].listed.name) + ".parts");
  return noted ? noted : std::unexpected(name_volume(std::move(noted).error()));
}

Result<> ModelTransfer::keep(std::size_t index, std::string sha256) {
  File& file = files_[index];
  CHECK_OK(note_verified(index, sha256));
  file.sha256 = std::move(sha256);
  file.stamp = file_stamp(partial_->file(file.listed.name));
  file.note(FileEvent::kMatched);
  file.peer_source.reset();
  if (failed_file_ && failed_file_->first == index) failed_file_.reset();
  return {};
}

void ModelTransfer::note_bad_peer(const std::string& address, int file) {
  const auto is_of_peer = [&address](const auto& entry) { return entry.first.first == address; };
  if (std::ranges::count_if(bad_peers_, is_of_peer) >= kBadFilesOfPeerMax)
    file = weights::BadPeer::kAllFiles;
  bad_peers_[{address, file}] = clock_.now() + kBadPeerAvoidedFor;
}

void ModelTransfer::set_complete(const CachedAdapter& content) {
  std::erase_if(files_, [&](const File& file) {
    return !std::ranges::binary_search(content.files, file.listed.name, {}, &FileDigest::name);
  });
  files_.resize(content.files.size());
  for (std::size_t i = 0; i < files_.size(); ++i) {
    const FileDigest& file = content.files[i];
    files_[i] = {.listed = {.name = file.name, .size = file.size},
                 .state = FileState::kVerified,
                 .sha256 = file.sha256,
                 .stamp = std::move(files_[i].stamp)};
  }
  partial_.reset();
  failed_file_.reset();
  bad_peers_.clear();
  directory_ = std::make_shared<DiskDirectory>(content.folder);
  read_.digest = content.digest;
  note(TransferEvent::kPublished);
}

std::optional<FileOffer> ModelTransfer::offer(const FileQuery& query) const {
  if (query.uid != owner_ || !matches(read_, query.like) ||
      (phase_ != Phase::kComplete && (!partial_ || query.file.empty())))
    return std::nullopt;
  FileOffer offer{.read = read_, .has_ranges = true, .directory = directory_};
  for (const File& file : files_) {
    if (file.state == FileState::kVerified &&
        (query.file.empty() || query.file == file.listed.name))
      offer.files.push_back({file.listed.name, file.listed.size, file.sha256});
  }
  return offer.files.empty() ? std::nullopt : std::optional(std::move(offer));
}

}  // namespace dynamod::adapter
