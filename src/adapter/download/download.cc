// A Transfer is shared by its streams and by those who follow what they write. What comes is
// written block by block on the loop: handing it to another thread costs more than writing.
#include "adapter/download/download.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "adapter/cache/digest.h"
#include "adapter/cache/disk.h"
#include "adapter/download/block_buffer.h"
#include "adapter/download/part_layout.h"
#include "adapter/download/stream_count.h"
#include "base/broadcast.h"

namespace dynamod::adapter {

namespace {

// Small enough for a core's own cache.
constexpr std::size_t kReadStep = std::size_t{128} << 10;
// What is written at a time: each stream has one, which should stay in a core's own cache too.
constexpr std::size_t kBlockBytes = std::size_t{256} << 10;
// What is read back at a time: less costs more turns of the loop than it saves.
constexpr std::uint64_t kFollowLeast = std::uint64_t{1} << 20;
constexpr std::uint64_t kFollowMost = std::uint64_t{64} << 20;
constexpr std::uint64_t kRoomMost = std::uint64_t{16} << 20;  // of all streams
constexpr Duration kMeasurePeriod = std::chrono::milliseconds(250);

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
  Transfer(DownloadServices with, RemoteFile from, DiskFile into, DownloadOptions how)
      : services(with),
        remote(std::move(from)),
        file(std::move(into)),
        options(how),
        has_room_ahead(file.reads_beside_writes()),
        count(how.streams) {}

  void divide(std::vector<ByteRange> layout) {
    ranges = std::move(layout);
    for (const ByteRange range : ranges) parts.push_back({{range, kBlockBytes}});
  }

  [[nodiscard]] ByteRange range(std::size_t part) const { return ranges[part]; }

  // Where the first gap behind `at` is, as far as one looks at once.
  [[nodiscard]] std::uint64_t there_from(std::uint64_t at) const {
    const std::uint64_t most = std::min(at + kFollowMost, remote.file.size);
    while (at < most) {
      const auto found = std::ranges::upper_bound(ranges, at, {}, &ByteRange::end);
      const Part& part = parts[static_cast<std::size_t>(found - ranges.begin())];
      // Without ranges a broken part begins anew.
      const bool stays = part.state == Part::State::kThere || remote.has_ranges();
      if (!stays || part.buffer.written_end() <= at) break;
      at = part.buffer.written_end();
    }
    return at;
  }

  [[nodiscard]] std::size_t streams_wanted() const {
    const std::size_t share = options.streams / std::max<std::size_t>(services.downloads, 1);
    return std::clamp<std::size_t>(share, 1, count.wanted());
  }

  void fail_with(Error error) {
    if (!failure) failure = std::move(error);
    changed.notify_all();
  }

  DownloadServices services;
  RemoteFile remote;
  DiskFile file;
  DownloadOptions options;
  bool has_room_ahead;            // see make_room
  std::optional<DiskFile> notes;  // one letter for each part; none for a file of one
  std::vector<ByteRange> ranges;
  std::vector<Part> parts;
  StreamCount count;
  std::size_t streams = 0;  // that run
  bool is_checking = true;  // the digest that the source offers
  std::uint64_t come_bytes = 0;
  std::optional<Error> failure;
  Broadcast changed;
};

using TransferPtr = std::shared_ptr<Transfer>;

// Counts a download while it runs, and ends its streams when the coroutine that waits for them is
// cancelled.
class Guard {
 public:
  explicit Guard(TransferPtr transfer) : transfer_(std::move(transfer)) {
    ++transfer_->services.downloads;
  }

  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;

  ~Guard() {
    --transfer_->services.downloads;
    transfer_->fail_with({Error::Kind::kCancelled, "the download was stopped"});
  }

 private:
  TransferPtr transfer_;
};

// What an earlier try has left is used; else the file is made anew, at its full length.
Result<> find_parts(Transfer& transfer) {
  const std::uint64_t size_bytes = transfer.remote.file.size;
  if (!transfer.remote.has_ranges() || size_bytes <= transfer.options.part_bytes) {
    transfer.divide({{0, size_bytes}});
    CHECK_OK(transfer.file.resize(0));
    return transfer.file.resize(size_bytes);
  }
  TRY(transfer.notes, DiskFile::create(transfer.file.path() + ".parts"));
  TRY(const std::uint64_t noted, transfer.notes->size());
  transfer.divide(lay_out_parts({size_bytes, transfer.options.part_bytes, transfer.streams_wanted(),
                                 static_cast<std::size_t>(noted)}));
  const std::size_t count = transfer.parts.size();
  TRY(const std::string known, transfer.notes->read(0, count + 1));
  TRY(const std::uint64_t size, transfer.file.size());
  if (known.size() == count && size == size_bytes) {
    for (std::size_t i = 0; i < count; ++i) {
      if (known[i] != kNoteThere) continue;
      const ByteRange range = transfer.range(i);
      transfer.parts[i] = {{{range.end, range.end}, kBlockBytes}, Part::State::kThere};
      transfer.remote.progress->done_bytes += range.size();
    }
    return {};
  }
  CHECK_OK(transfer.file.resize(0));
  CHECK_OK(transfer.file.resize(size_bytes));
  CHECK_OK(transfer.notes->resize(0));
  return transfer.notes->write(0, std::string(count, kNoteMissing));
}

using Reader = std::function<void(std::string_view)>;

Result<> read_through(const Transfer& transfer, const Reader& reader, ByteRange range) {
  const auto most = std::min<std::uint64_t>(kReadStep, range.size());
  std::string buffer(static_cast<std::size_t>(most), '\0');
  while (range.begin < range.end) {
    const auto step = static_cast<std::size_t>(std::min<std::uint64_t>(kReadStep, range.size()));
    TRY(const std::size_t got, transfer.file.read_into(range.begin, {buffer.data(), step}));
    if (got != step) {
      return fail(Error::Kind::kConflict,
                  fmt::format("{} became shorter while it was written", transfer.file.path()));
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

class PartSink final : public RangeSink {
 public:
  PartSink(TransferPtr transfer, std::size_t part)
      : transfer_(std::move(transfer)), part_(part), buffer_(transfer_->parts[part].buffer) {}

  [[nodiscard]] ByteRange missing() const override {
    const ByteRange range = buffer_.missing();
    return transfer_->failure ? ByteRange{range.begin, range.begin} : range;
  }

  Result<> take(std::string_view bytes) override {
    make_room(transfer_, part_);
    transfer_->come_bytes += bytes.size();
    return buffer_.add(bytes, [this](std::uint64_t offset, std::string_view block) {
      if ((offset + block.size()) % kFollowLeast == 0) transfer_->changed.notify_all();
      return transfer_->file.write(offset, block);
    });
  }

  void start_over() override { buffer_ = {transfer_->range(part_), kBlockBytes}; }

  void slow_down() override { transfer_->count.refused(); }

 private:
  TransferPtr transfer_;
  std::size_t part_;
  BlockBuffer& buffer_;  // parts stay where they are
};

Async<> fetch_part(TransferPtr transfer, std::size_t part) {
  const ByteRange range = transfer->range(part);
  // Not more: what is reserved stays taken when the download breaks.
  if (transfer->remote.has_ranges()) transfer->file.reserve(range.begin, range.size());
  PartSink sink(transfer, part);
  co_return co_await read_range(&transfer->remote, &sink);
}

Async<> run_stream(TransferPtr transfer) {
  while (!transfer->failure && transfer->streams <= transfer->streams_wanted()) {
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
  for (; missing > 0 && transfer->streams < transfer->streams_wanted(); --missing) {
    ++transfer->streams;
    transfer->services.tasks.spawn("fetch " + transfer->remote.file.name, run_stream(transfer));
  }
  return missing > 0;
}

Async<> steer(TransferPtr transfer) {
  Clock& clock = transfer->remote.clock;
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
  const std::uint64_t size = transfer->remote.file.size;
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

// "" when the file has that digest, else what it has instead.
Async<std::string> compare(TransferPtr transfer, OfferedDigest digest) {
  if (digest.kind == OfferedDigest::Kind::kNone) co_return "";
  const auto check = std::make_shared<DigestCheck>(std::move(digest), transfer->remote.file.size);
  Reader reader = [check](std::string_view data) { check->add(data); };
  CO_CHECK(co_await follow(transfer, std::move(reader)));
  co_return check->difference();
}

Async<> verify_offered(TransferPtr transfer) {
  const RemoteFile& remote = transfer->remote;
  CO_TRY(std::string difference, co_await compare(transfer, remote.file.offered));
  if (difference.empty()) co_return Result<>();
  CO_TRY(const OfferedDigest exact, co_await remote.source.exact_digest(remote.uri, remote.file));
  if (exact != remote.file.offered) {
    CO_TRY(difference, co_await compare(transfer, exact));
  }
  if (difference.empty()) co_return Result<>();
  co_return std::unexpected(damaged(remote.file, difference));
}

// Beside the SHA-256, so that both have a core.
Async<> check_offered(TransferPtr transfer) {
  // A source may tell its digest as late as with the first bytes.
  while (transfer->there_from(0) == 0 && !transfer->failure) co_await transfer->changed.wait();
  Result<> verified = co_await verify_offered(transfer);
  if (!verified) transfer->fail_with(std::move(verified).error());
  transfer->is_checking = false;
  transfer->changed.notify_all();
  co_return Result<>();
}

Async<std::string> hash(TransferPtr transfer) {
  const auto sha256 = std::make_shared<Sha256>();
  Reader reader = [sha256](std::string_view data) { sha256->add(data); };
  const Result<> read = co_await follow(transfer, std::move(reader));
  if (!read) transfer->fail_with(read.error());
  while (transfer->streams > 0 || transfer->is_checking) co_await transfer->changed.wait();
  if (transfer->failure) co_return std::unexpected(*transfer->failure);
  co_return agreed_sha256(transfer->remote.file, sha256->hex());
}

}  // namespace

Async<std::string> download(DownloadServices services, RemoteFile remote, std::string path,
                            DownloadOptions options) {
  DYN_ASSERT(remote.file.size > 0);
  CO_TRY(DiskFile file, DiskFile::create(path));
  const auto transfer =
      std::make_shared<Transfer>(services, std::move(remote), std::move(file), options);
  const Guard guard(transfer);
  CO_CHECK(find_parts(*transfer));
  const bool is_long = start_streams(transfer);
  if (is_long) services.tasks.spawn("steer", steer(transfer));
  services.tasks.spawn("check " + transfer->remote.file.name, check_offered(transfer));
  Result<std::string> digest = co_await hash(transfer);
  if (!digest && digest.error().kind == Error::Kind::kConflict) {
    (void)remove_tree(path);
    (void)remove_tree(path + ".parts");
  }
  co_return digest;
}

}  // namespace dynamod::adapter
