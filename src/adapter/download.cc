// A Transfer is shared by its streams and by those who follow what they write. What comes is
// written block by block on the loop: handing it to another thread costs more than writing.
#include "adapter/download.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "adapter/block_buffer.h"
#include "adapter/digest.h"
#include "adapter/disk.h"
#include "adapter/stream_count.h"
#include "base/broadcast.h"
#include "base/with_timeout.h"
#include "http/pour.h"

namespace dynamod::adapter {

namespace {

// Up to this a file stays in memory until it is whole; then one job does all the rest.
constexpr std::uint64_t kSmallBytes = std::uint64_t{1} << 20;
// Small enough for a core's own cache.
constexpr std::size_t kReadStep = std::size_t{128} << 10;
// What is written at a time: each stream has one, which should stay in a core's own cache too.
constexpr std::size_t kBlockBytes = std::size_t{256} << 10;
// What is read back at a time: less costs more turns of the loop than it saves.
constexpr std::uint64_t kFollowLeast = std::uint64_t{1} << 20;
constexpr std::uint64_t kFollowMost = std::uint64_t{64} << 20;
constexpr std::size_t kPourBytes = std::size_t{1} << 20;      // between two looks at the clock
constexpr std::uint64_t kRoomMost = std::uint64_t{16} << 20;  // of all streams
constexpr Duration kMeasurePeriod = std::chrono::milliseconds(250);
constexpr Duration kFirstPause = std::chrono::milliseconds(500);
constexpr Duration kLongestPause = std::chrono::seconds(30);
constexpr Duration kLongestWait = std::chrono::minutes(5);  // that a server may ask for
constexpr double kSpread = 0.3;

constexpr char kNoteMissing = '0';
constexpr char kNoteThere = '1';

struct Part {
  enum class State : std::uint8_t { kMissing, kRunning, kThere };

  BlockBuffer buffer;
  State state = State::kMissing;
  std::uint64_t room_end = 0;   // there is memory for what comes up to here
  bool is_making_room = false;  // for the last of it
};

struct Transfer {
  Transfer(DownloadServices with, Download which, DownloadOptions how)
      : services(with), what(std::move(which)), options(how), count(how.streams) {
    const std::uint64_t size = what.file.size;
    part_bytes = has_ranges() ? options.part_bytes : std::max<std::uint64_t>(size, 1);
    for (std::size_t i = 0; i * part_bytes < size; ++i) parts.push_back({{range(i), kBlockBytes}});
  }

  [[nodiscard]] bool has_ranges() const { return what.file.ranges == SourceFile::Ranges::kYes; }

  [[nodiscard]] ByteRange range(std::size_t part) const {
    const std::uint64_t begin = part * part_bytes;
    return {begin, std::min(begin + part_bytes, what.file.size)};
  }

  // Where the first gap behind `at` is, as far as one looks at once.
  [[nodiscard]] std::uint64_t there_from(std::uint64_t at) const {
    const std::uint64_t most = std::min(at + kFollowMost, what.file.size);
    while (at < most) {
      const Part& part = parts[static_cast<std::size_t>(at / part_bytes)];
      // Without ranges a broken part begins anew.
      const bool stays = part.state == Part::State::kThere || has_ranges();
      if (!stays || part.buffer.written_end() <= at) break;
      at = part.buffer.written_end();
    }
    return at;
  }

  // The next bytes of a part.
  Result<> take(std::size_t part, std::string_view bytes) {
    BlockBuffer& buffer = parts[part].buffer;
    const ByteRange before = buffer.missing();
    if (failure) return std::unexpected(*failure);
    if (bytes.size() > before.size()) {
      return fail(Error::Kind::kConflict,
                  fmt::format("{} is longer than the source said", what.file.name));
    }
    Result<> added = buffer.add(bytes, [this](std::uint64_t offset, std::string_view block) {
      return keep(offset, block);
    });
    come_bytes += bytes.size();
    // Less than before when a block could not be written.
    what.progress->done_bytes += buffer.missing().begin - before.begin;
    return added;
  }

  Result<> keep(std::uint64_t offset, std::string_view block) {
    if (!file) {
      whole.resize(static_cast<std::size_t>(offset));
      whole += block;
      return {};
    }
    if ((offset + block.size()) % kFollowLeast == 0) changed.notify_all();
    return file->write(offset, block);
  }

  void fail_with(Error error) {
    if (!failure) failure = std::move(error);
    changed.notify_all();
  }

  DownloadServices services;
  Download what;
  DownloadOptions options;
  std::uint64_t part_bytes = 0;
  std::optional<DiskFile> file;   // none for a small one,
  std::string whole;              // which is here
  std::optional<DiskFile> notes;  // one letter for each part; none for a file of one
  bool has_room_ahead = false;    // see make_room
  std::vector<Part> parts;
  StreamCount count;
  std::size_t streams = 0;  // that run
  std::size_t checks = 0;
  std::uint64_t come_bytes = 0;
  std::optional<Error> failure;
  Broadcast changed;
};

using TransferPtr = std::shared_ptr<Transfer>;

// Ends the streams when the coroutine that waits for them is cancelled.
class Guard {
 public:
  explicit Guard(TransferPtr transfer) : transfer_(std::move(transfer)) {}

  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;

  ~Guard() { transfer_->fail_with({Error::Kind::kCancelled, "the download was stopped"}); }

 private:
  TransferPtr transfer_;
};

Result<> open_files(Transfer& transfer) {
  const std::size_t count = transfer.parts.size();
  const std::uint64_t size_bytes = transfer.what.file.size;
  TRY(transfer.file, DiskFile::create(transfer.what.path));
  transfer.has_room_ahead = transfer.file->reads_beside_writes();
  if (count <= 1) {
    CHECK_OK(transfer.file->resize(0));
    return transfer.file->resize(size_bytes);
  }
  TRY(transfer.notes, DiskFile::create(transfer.what.path + ".parts"));
  TRY(const std::string known, transfer.notes->read(0, count + 1));
  TRY(const std::uint64_t size, transfer.file->size());
  if (known.size() == count && size == size_bytes) {
    for (std::size_t i = 0; i < count; ++i) {
      if (known[i] != kNoteThere) continue;
      const ByteRange range = transfer.range(i);
      transfer.parts[i] = {{{range.end, range.end}, kBlockBytes}, Part::State::kThere};
      transfer.what.progress->done_bytes += range.size();
    }
    return {};
  }
  CHECK_OK(transfer.file->resize(0));
  CHECK_OK(transfer.file->resize(size_bytes));
  CHECK_OK(transfer.notes->resize(0));
  return transfer.notes->write(0, std::string(count, kNoteMissing));
}

using Reader = std::function<void(std::string_view)>;

Result<> read_through(const Transfer& transfer, const Reader& reader, ByteRange range) {
  const auto most = std::min<std::uint64_t>(kReadStep, range.size());
  std::string buffer(static_cast<std::size_t>(most), '\0');
  while (range.begin < range.end) {
    const auto step = static_cast<std::size_t>(std::min<std::uint64_t>(kReadStep, range.size()));
    TRY(const std::size_t got, transfer.file->read_into(range.begin, {buffer.data(), step}));
    if (got != step) {
      return fail(Error::Kind::kConflict,
                  fmt::format("{} became shorter while it was written", transfer.file->path()));
    }
    reader({buffer.data(), step});
    range.begin += step;
  }
  return {};
}

// The disk's cache needs memory for what comes next, and taking that costs more than writing: the
// kernel clears it, and the host of a virtual machine may have to find it first. So another thread
// takes it beforehand, by reading where nothing is yet.
void make_room(const TransferPtr& transfer, std::size_t index) {
  Part& part = transfer->parts[index];  // parts stay where they are
  if (!transfer->has_room_ahead || part.is_making_room) return;
  const std::uint64_t step = kRoomMost / transfer->streams;
  const std::uint64_t limit = transfer->range(index).end;
  const std::uint64_t begin = std::max(part.room_end, part.buffer.written_end() + step / 4);
  if (begin >= limit || part.room_end > part.buffer.written_end() + step) return;
  part.room_end = std::min(begin + step, limit);
  part.is_making_room = true;
  auto job = [transfer, range = ByteRange{begin, part.room_end}] {
    (void)read_through(*transfer, [](std::string_view) {}, range);
  };
  transfer->services.offload.run(std::move(job),
                                 [transfer, &part] { part.is_making_room = false; });
}

// One request for what is missing of the part.
Async<> read_on(TransferPtr transfer, std::size_t part) {
  const Duration limit = transfer->options.stall_limit;
  Clock& clock = transfer->services.clock;
  const BlockBuffer& buffer = transfer->parts[part].buffer;  // parts stay where they are
  const ByteRange range = buffer.missing();
  auto opening = transfer->what.source.open(transfer->what.uri, transfer->what.file, range);
  CO_TRY(const OpenRange opened,
         co_await with_timeout(clock, limit, "the source", std::move(opening)));
  // It is kept for what comes after a break: the answer of a range has none.
  if (opened.offered.kind != OfferedDigest::Kind::kNone)
    transfer->what.file.offered = opened.offered;
  const http::Taker take = [transfer, part](std::string_view bytes) {
    make_room(transfer, part);
    return transfer->take(part, bytes);
  };
  for (bool has_more = true; has_more;) {
    const std::uint64_t before = buffer.missing().begin;
    auto pouring = http::pour(opened.body.get(), take, kPourBytes);
    auto poured = co_await with_timeout(clock, limit, "no byte came", std::move(pouring));
    const bool is_slow =
        !poured && poured.error().kind == Error::Kind::kTimeout && buffer.missing().begin > before;
    if (!poured && !is_slow) co_return std::unexpected(std::move(poured).error());
    has_more = is_slow || *poured;
  }
  if (buffer.missing().size() == 0) co_return Result<>();
  co_return fail(
      Error::Kind::kMayHaveArrived,
      fmt::format("{} ended {} bytes early", transfer->what.file.name, buffer.missing().size()));
}

Async<> fetch_part(TransferPtr transfer, std::size_t part) {
  const ByteRange range = transfer->range(part);
  // Not more: what is reserved stays taken when the download breaks.
  if (transfer->file && transfer->has_ranges()) {
    transfer->file->reserve(range.begin, range.size());
  }
  BlockBuffer& buffer = transfer->parts[part].buffer;  // parts stay where they are
  Duration pause = kFirstPause;
  unsigned tries = 0;
  while (buffer.missing().size() > 0 && !transfer->failure) {
    const std::uint64_t before = buffer.missing().begin;
    const Result<> read = co_await read_on(transfer, part);
    if (read || transfer->failure) continue;
    const std::uint64_t now = buffer.missing().begin;
    if (now > before && transfer->has_ranges()) {
      tries = 0;
      pause = kFirstPause;
    }
    if (!is_worth_a_try(read.error()) || ++tries >= transfer->options.tries) co_return read;
    if (!transfer->has_ranges()) {
      transfer->what.progress->done_bytes -= now - range.begin;
      buffer = {range, kBlockBytes};
    }
    if (read.error().kind == Error::Kind::kRateLimited) transfer->count.refused();
    const Duration asked = read.error().retry_after.value_or(Duration::zero());
    if (asked > kLongestWait) co_return read;
    const Duration wait = std::max(asked, transfer->services.rng.jitter(pause, kSpread));
    co_await transfer->services.clock.sleep_for(wait);
    pause = std::min(pause * 2, kLongestPause);
  }
  co_return Result<>();
}

Async<> run_stream(TransferPtr transfer) {
  while (!transfer->failure && transfer->streams <= transfer->count.wanted()) {
    const auto next = std::ranges::find(transfer->parts, Part::State::kMissing, &Part::state);
    if (next == transfer->parts.end()) break;
    const auto part = static_cast<std::size_t>(next - transfer->parts.begin());
    transfer->parts[part].state = Part::State::kRunning;
    Result<> done = co_await fetch_part(transfer, part);
    if (done && transfer->notes && !transfer->failure) {
      done = transfer->notes->write(part, std::string_view(&kNoteThere, 1));
    }
    if (!done) transfer->fail_with(std::move(done).error());
    if (transfer->failure) break;
    transfer->parts[part].state = Part::State::kThere;
    transfer->changed.notify_all();
  }
  --transfer->streams;
  transfer->changed.notify_all();
  co_return Result<>();
}

// Starts streams until there are as many as are wanted. False when no part is left for one.
bool start_streams(const TransferPtr& transfer) {
  auto missing = static_cast<std::size_t>(
      std::ranges::count(transfer->parts, Part::State::kMissing, &Part::state));
  for (; missing > 0 && transfer->streams < transfer->count.wanted(); --missing) {
    ++transfer->streams;
    transfer->services.tasks.spawn("fetch " + transfer->what.file.name, run_stream(transfer));
  }
  return missing > 0;
}

Async<> steer(TransferPtr transfer) {
  Clock& clock = transfer->services.clock;
  bool is_long = true;
  while (is_long && !transfer->failure) {
    const std::uint64_t before = transfer->come_bytes;
    const SteadyTime start = clock.now();
    co_await clock.sleep_for(kMeasurePeriod);
    transfer->count.measured(transfer->come_bytes - before, clock.now() - start);
    is_long = start_streams(transfer);
  }
  co_return Result<>();
}

// Gives `reader` the whole file in order, from the disk's cache, while it comes.
Async<> follow(TransferPtr transfer, Reader reader) {
  const std::uint64_t size = transfer->what.file.size;
  std::uint64_t at = 0;
  while (at < size) {
    if (transfer->failure) co_return std::unexpected(*transfer->failure);
    const std::uint64_t end = transfer->there_from(at);
    if (end < size && end - at < kFollowLeast) {
      co_await transfer->changed.wait();
      continue;
    }
    auto job = [transfer, reader, range = ByteRange{at, end}] {
      return read_through(*transfer, reader, range);
    };
    CO_CHECK(co_await offload(transfer->services.offload, std::move(job)));
    at = end;
  }
  co_return Result<>();
}

Error damaged(const SourceFile& file, const std::string& difference) {
  return {
      Error::Kind::kConflict,
      fmt::format("{} has {}: it was damaged on the way or in the store", file.name, difference)};
}

Result<std::string> expected_digest(const SourceFile& file, std::string digest) {
  if (file.sha256.empty() || digest == file.sha256) return digest;
  return std::unexpected(
      damaged(file, fmt::format("the SHA-256 {}, the source says {}", digest, file.sha256)));
}

// Beside the SHA-256, so that both have a core.
Async<> check_offered(TransferPtr transfer) {
  const SourceFile& file = transfer->what.file;
  // A source may tell its digest as late as with the first bytes.
  while (transfer->there_from(0) == 0 && !transfer->failure) co_await transfer->changed.wait();
  if (file.offered.kind != OfferedDigest::Kind::kNone) {
    const auto check = std::make_shared<DigestCheck>(file.offered, file.size);
    Reader reader = [check](std::string_view data) { check->add(data); };
    const Result<> read = co_await follow(transfer, std::move(reader));
    const std::string difference = read ? check->difference() : "";
    if (!read) transfer->fail_with(read.error());
    if (!difference.empty()) transfer->fail_with(damaged(file, difference));
  }
  --transfer->checks;
  transfer->changed.notify_all();
  co_return Result<>();
}

Async<std::string> hash(TransferPtr transfer) {
  const auto sha256 = std::make_shared<Sha256>();
  Reader reader = [sha256](std::string_view data) { sha256->add(data); };
  const Result<> read = co_await follow(transfer, std::move(reader));
  if (!read) transfer->fail_with(read.error());
  while (transfer->streams + transfer->checks > 0) co_await transfer->changed.wait();
  if (transfer->failure) co_return std::unexpected(*transfer->failure);
  co_return expected_digest(transfer->what.file, sha256->hex());
}

// Only what is right is written.
Result<std::string> keep_whole(const Transfer& transfer) {
  const SourceFile& file = transfer.what.file;
  DigestCheck check(file.offered, file.size);
  check.add(transfer.whole);
  const std::string difference = check.difference();
  if (!difference.empty()) return std::unexpected(damaged(file, difference));
  Sha256 sha256;
  sha256.add(transfer.whole);
  TRY(std::string digest, expected_digest(file, sha256.hex()));
  TRY(const DiskFile kept, DiskFile::create(transfer.what.path));
  CHECK_OK(kept.resize(0));
  CHECK_OK(kept.write(0, transfer.whole));
  return digest;
}

Async<std::string> download_small(TransferPtr transfer) {
  const std::uint64_t size = transfer->what.file.size;
  transfer->whole.reserve(static_cast<std::size_t>(size));
  if (size > 0) CO_CHECK(co_await fetch_part(transfer, 0));
  auto job = [transfer] { return keep_whole(*transfer); };
  co_return co_await offload(transfer->services.offload, std::move(job));
}

Async<std::string> download_large(TransferPtr transfer) {
  const Guard guard(transfer);
  CO_CHECK(open_files(*transfer));
  TaskGroup& tasks = transfer->services.tasks;
  const bool is_long = start_streams(transfer);
  if (is_long) tasks.spawn("steer", steer(transfer));
  ++transfer->checks;
  tasks.spawn("check " + transfer->what.file.name, check_offered(transfer));
  Result<std::string> digest = co_await hash(transfer);
  if (!digest && digest.error().kind == Error::Kind::kConflict) {
    (void)remove_tree(transfer->what.path);
    (void)remove_tree(transfer->what.path + ".parts");
  }
  co_return digest;
}

}  // namespace

Async<std::string> download(DownloadServices services, Download what, DownloadOptions options) {
  auto transfer = std::make_shared<Transfer>(services, std::move(what), options);
  const bool is_small = transfer->what.file.size <= kSmallBytes && transfer->parts.size() <= 1;
  if (is_small) co_return co_await download_small(std::move(transfer));
  co_return co_await download_large(std::move(transfer));
}

}  // namespace dynamod::adapter
