#include "agent/storage.h"

#include <system_error>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "agent/fetch/cache_keeper.h"
#include "base/system/files.h"
#include "base/system/unique_fd.h"

namespace dynamod::agent {

namespace {

// Each round asks a few more sources whether copies may go.
constexpr int kSourceCheckRoundsMax = 8;

// The file must exist: a new one would lack the header.
Result<> append_durably(const std::string& path, std::string_view text) {
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  bool ok = file.valid();
  while (ok && !text.empty()) {
    const ssize_t written = ::write(file.get(), text.data(), text.size());
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
    ok = written >= 0 || errno == EINTR;
  }
  if (ok && ::fdatasync(file.get()) == 0) return {};
  return fail(Error::Kind::kUnavailable,
              "append to " + path + ": " + std::generic_category().message(errno));
}

Result<> set_holds(adapter::Cache& cache, const std::set<std::string>& wanted) {
  TRY(const auto held, cache.holds());
  for (const std::string& digest : wanted) {
    if (!held.contains(digest)) CHECK_OK(cache.take(digest));
  }
  for (const std::string& digest : held) {
    if (!wanted.contains(digest)) CHECK_OK(cache.release(digest));
  }
  return {};
}

class DiskStorage final : public Storage {
 public:
  DiskStorage(adapter::Store& store, Offload& offload, std::function<Task<>()> before_fetch,
              Replicate replicate)
      : store_(store),
        offload_(offload),
        keeper_(store, offload),
        before_fetch_(std::move(before_fetch)),
        replicate_(std::move(replicate)),
        journal_(store.cache().agent_file("journal.json")),
        demand_names_(store.cache().agent_file("demand.json")) {}

  Async<adapter::Fetched> fetch(std::string uri, adapter::Pin pin,
                                std::shared_ptr<adapter::Watch> watch) override {
    auto start = [this, uri, pin, watch = std::move(watch)] {
      return store_.fetch(uri, pin, watch);
    };
    CO_TRY(adapter::Fetched fetched, co_await with_room<adapter::Fetched>(std::move(start)));
    if (fetched.report.problems.empty()) {
      placement::SourceProbe probe{
          .uri = std::move(uri), .terms = pin.terms, .revision = fetched.adapter.revision};
      co_await keeper_.note_load(pin.owner, fetched.adapter.digest, std::move(probe));
    }
    co_await keeper_.note_read(pin.owner, !fetched.was_cached);
    co_return fetched;
  }

  Async<adapter::Resolved> resolve(std::string uri, adapter::Pin pin) override {
    auto start = [this, uri = std::move(uri), pin] { return store_.resolve_for(uri, pin); };
    CO_TRY(adapter::Resolved resolved, co_await with_room<adapter::Resolved>(std::move(start)));
    if (!pin.only_lists) co_await keeper_.note_read(pin.owner, true);
    co_return resolved;
  }

  Task<std::vector<placement::Version>> earlier_first_loads() override {
    return keeper_.unnamed_loads();
  }

  Task<Replication> replicate(std::string digest) override {
    return replicate_ ? replicate_(std::move(digest)) : Storage::replicate(std::move(digest));
  }

  Async<> request_room(adapter::RoomRequest request) override {
    return offload(offload_, [root = store_.cache().root(), request = std::move(request)] {
      return adapter::write_room_request(root, request);
    });
  }

  Task<placement::RetentionAnswer> retain(placement::RetentionUpdate update,
                                          SteadyTime now) override {
    return keeper_.take(std::move(update), now);
  }

  Async<> sweep(SteadyTime now) override { return keeper_.sweep(now); }

  Async<bool> is_intact(std::string digest) override {
    return offload(offload_, [this, digest = std::move(digest)] -> Result<bool> {
      TRY(const auto cached, store_.cache().take(digest));
      return cached.has_value();
    });
  }

  Async<std::set<std::string>> find_missing(std::set<std::string> digests) override {
    return offload(offload_, [this, digests = std::move(digests)] -> Result<std::set<std::string>> {
      std::set<std::string> missing;
      for (const std::string& digest : digests) {
        if (::access(folder_of(digest).c_str(), F_OK) != 0) missing.insert(digest);
      }
      return missing;
    });
  }

  Async<std::set<std::string>> holds() override {
    return offload(offload_, [this] { return store_.cache().holds(); });
  }

  Async<> hold_only(std::set<std::string> digests) override {
    auto change = [this, digests = std::move(digests)] {
      return set_holds(store_.cache(), digests);
    };
    const Result<> changed = co_await offload(offload_, std::move(change));
    keeper_.note_release();
    co_return changed;
  }

  Async<> keep_alive() override {
    return offload(offload_, [this] { return store_.cache().keep_alive(); });
  }

  [[nodiscard]] std::string folder_of(const std::string& digest) const override {
    return store_.cache().folder_of(digest);
  }

  [[nodiscard]] std::string digest_of(std::string_view folder) const override {
    return store_.cache().digest_of(folder);
  }

  Async<std::string> read_journal() override { return read_if_present(journal_); }

  Async<> replace_journal(std::string text) override {
    return offload(offload_,
                   [this, text = std::move(text)] { return files_->write(journal_, text); });
  }

  Async<> append_journal(std::string text) override {
    return offload(offload_,
                   [this, text = std::move(text)] { return append_durably(journal_, text); });
  }

  Async<std::string> read_demand_names() override { return read_if_present(demand_names_); }

  Async<> write_demand_names(std::string text) override {
    return offload(offload_, [this, text = std::move(text)] {
      return adapter::write_small(demand_names_, text);
    });
  }

 private:
  template <class T>
  Async<T> with_room(std::function<Async<T>()> start) {
    if (before_fetch_) co_await before_fetch_();
    for (int round = 0;; ++round) {
      const std::uint64_t checks_before = keeper_.finished_checks();
      Result<T> result = co_await start();
      if (!lacks_cache_room(result) || round == kSourceCheckRoundsMax) co_return result;
      co_await keeper_.check_sources();
      if (keeper_.finished_checks() == checks_before) co_return result;
    }
  }

  Async<std::string> read_if_present(std::string path) {
    return offload(offload_, [this, path = std::move(path)] -> Result<std::string> {
      Result<std::string> text = files_->read(path, kJournalSizeMax);
      if (!text && text.error().kind == Error::Kind::kNotFound) return "";
      return text;
    });
  }

  adapter::Store& store_;
  Offload& offload_;
  CacheKeeper keeper_;
  std::function<Task<>()> before_fetch_;
  Replicate replicate_;
  std::string journal_;
  std::string demand_names_;
  std::unique_ptr<Files> files_ = make_real_files();
};

}  // namespace

std::unique_ptr<Storage> make_disk_storage(adapter::Store& store, Offload& offload,
                                           std::function<Task<>()> before_fetch,
                                           Replicate replicate) {
  return std::make_unique<DiskStorage>(store, offload, std::move(before_fetch),
                                       std::move(replicate));
}

}  // namespace dynamod::agent
