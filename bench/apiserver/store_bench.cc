// What durability costs beyond SQLite: 16 writers that each wait for their commit, through the
// store of the API server, beside SQLite alone that is given the same rows in groups of 16. Both in
// turns on the same disk; prints the medians and their ratio.
//   store_bench [FOLDER] [OBJECTS] [ROUNDS]
#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/task_group.h"
#include "local/apiserver/store/sqlite.h"
#include "local/apiserver/store/sqlite_journal.h"
#include "testing/real_loop.h"

namespace dynamod {
namespace {

namespace fs = std::filesystem;
using namespace apiserver;

constexpr int kWriters = 16;
constexpr std::size_t kObjectBytes = 1'024;

// Number `i` as the API server would store it.
StoredObject object_number(int i, Revision revision) {
  StoredObject object;
  object.key = {"default", fmt::format("object-{}", i)};
  object.revision = revision;
  object.uid = fmt::format("00000000-0000-4000-8000-{:012}", i);
  object.bytes.reserve(kObjectBytes);  // and no more: it stays in memory
  fmt::format_to(std::back_inserter(object.bytes),
                 R"({{"metadata":{{"name":"object-{}"}},"data":")", i);
  object.bytes.append(kObjectBytes - object.bytes.size() - 2, 'x').append("\"}");
  return object;
}

// Of all threads of the process.
double cpu_seconds() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

template <class T, class E>
T must(std::expected<T, E> result, std::string_view what) {
  if (result) {
    if constexpr (std::is_void_v<T>) {
      return;
    } else {
      return *std::move(result);
    }
  }
  std::cerr << what << " failed\n";
  std::exit(1);
}

Async<> write_one_by_one(Store* store, int* next, int count) {
  while (*next < count) {
    Write write{.collection = "configmaps"};
    write.object = object_number((*next)++, store->next_revision());
    CO_TRY(const ObjectPtr object, co_await store->commit(std::move(write)));
    DYN_ASSERT(object->revision <= store->revision());
  }
  co_return Result<>();
}

struct Measured {
  double per_second = 0;
  double cpu_us = 0;  // for each object
};

// Time and processor time since it was made.
class Watch {
 public:
  explicit Watch(const Clock& clock) : clock_(clock) {}

  [[nodiscard]] Measured read(int count) const {
    const double cpu = cpu_seconds() - cpu_begin_;
    return {.per_second = count / std::chrono::duration<double>(clock_.now() - begin_).count(),
            .cpu_us = 1e6 * cpu / count};
  }

 private:
  const Clock& clock_;
  SteadyTime begin_ = clock_.now();
  double cpu_begin_ = cpu_seconds();
};

Measured through_the_store(const fs::path& folder, int count) {
  testing::RealLoop loop;
  const auto offload = make_thread_offload(loop.executor(), 1);
  auto journal =
      make_sqlite_journal(loop.clock(), *offload, {.path = (folder / "store.db").string()});
  auto store = must(loop.await(open_store(loop.executor(), loop.clock(), std::move(journal))),
                    "opening a store");
  TaskGroup writers(loop.executor(), [](const std::string&, const Error& error) {
    std::cerr << error.message << "\n";
    std::exit(1);
  });
  int next = 0;
  const Watch watch(loop.clock());
  for (int i = 0; i < kWriters; ++i)
    writers.spawn("writer", write_one_by_one(store.get(), &next, count));
  loop.await(writers.wait_idle());
  const Measured measured = watch.read(count);
  DYN_ASSERT(store->count("configmaps") == static_cast<std::size_t>(count));
  loop.await(store->close());
  return measured;
}

constexpr auto kTable = R"(
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA synchronous = FULL;
  PRAGMA journal_mode = WAL;
  PRAGMA wal_autocheckpoint = 1000;
  CREATE TABLE change (
    revision INTEGER PRIMARY KEY, collection TEXT NOT NULL, namespace TEXT NOT NULL,
    name TEXT NOT NULL, removed INTEGER NOT NULL, create_revision INTEGER NOT NULL,
    uid TEXT NOT NULL, decided_at INTEGER NOT NULL, labels TEXT, fields TEXT, object BLOB NOT NULL
  ) STRICT;
)";

Measured through_sqlite_alone(const fs::path& folder, int count) {
  testing::RealLoop loop;  // for its clock
  const std::string path = (folder / "alone.db").string();
  std::ofstream(path).close();
  auto database = must(Sqlite::open(path), "opening a database");
  must(database.execute(kTable), "making the table");
  auto insert =
      must(database.prepare("INSERT INTO change VALUES (?,?,?,?,?,?,?,?,?,?,?)"), "insert");
  auto begin_group = must(database.prepare("BEGIN IMMEDIATE"), "begin");
  auto commit = must(database.prepare("COMMIT"), "commit");
  const Watch watch(loop.clock());
  for (int i = 0; i < count; ++i) {
    if (i % kWriters == 0) must(begin_group.run(), "begin");
    const StoredObject object = object_number(i, static_cast<Revision>(i) + 2);
    const auto revision = static_cast<std::int64_t>(object.revision);
    insert.bind(1, revision);
    insert.bind_text(2, "configmaps");
    insert.bind_text(3, object.key.ns);
    insert.bind_text(4, object.key.name);
    insert.bind(5, 0);
    insert.bind(6, revision);
    insert.bind_text(7, object.uid);
    insert.bind(8, 1'767'322'800'000 + i);
    insert.bind_null(9);
    insert.bind_null(10);
    insert.bind_blob(11, object.bytes);
    must(insert.run(), "insert");
    if (i % kWriters == kWriters - 1 || i + 1 == count) must(commit.run(), "commit");
  }
  return watch.read(count);
}

// In a process of its own, as the server is: what an earlier round left of the heap is no part of
// it.
template <class Measure>
Measured apart(Measure measure) {
  int ends[2];
  DYN_ASSERT(::pipe(ends) == 0);
  const pid_t child = ::fork();
  DYN_ASSERT(child >= 0);
  Measured measured;
  if (child == 0) {
    measured = measure();
    ::_exit(::write(ends[1], &measured, sizeof(measured)) == sizeof(measured) ? 0 : 1);
  }
  ::close(ends[1]);
  if (::read(ends[0], &measured, sizeof(measured)) != sizeof(measured)) std::exit(1);
  ::close(ends[0]);
  ::waitpid(child, nullptr, 0);
  return measured;
}

Measured median(const std::vector<Measured>& rounds) {
  const auto middle = [&](auto field) {
    std::vector<double> values;
    for (const Measured& each : rounds) values.push_back(each.*field);
    std::ranges::sort(values);
    return values[values.size() / 2];
  };
  return {.per_second = middle(&Measured::per_second), .cpu_us = middle(&Measured::cpu_us)};
}

int run(const fs::path& folder, int count, int rounds) {
  std::vector<Measured> store;
  std::vector<Measured> alone;
  for (int round = 0; round < rounds; ++round) {
    const fs::path place = folder / fmt::format("store_bench.{}", round);
    fs::create_directories(place);
    store.push_back(apart([&] { return through_the_store(place, count); }));
    alone.push_back(apart([&] { return through_sqlite_alone(place, count); }));
    fs::remove_all(place);
    std::cout << fmt::format("round {}: store {:.0f}/s, SQLite alone {:.0f}/s\n", round + 1,
                             store.back().per_second, alone.back().per_second)
              << std::flush;
  }
  const Measured ours = median(store);
  const Measured bare = median(alone);
  std::cout << fmt::format(
      "{} writers, {} objects of {} bytes, median of {}: store {:.0f}/s ({:.1f} us of processor "
      "each), SQLite alone in groups of {} {:.0f}/s ({:.1f} us): {:.0f} %\n",
      kWriters, count, kObjectBytes, rounds, ours.per_second, ours.cpu_us, kWriters,
      bare.per_second, bare.cpu_us, 100 * ours.per_second / bare.per_second);
  return 0;
}

}  // namespace
}  // namespace dynamod

int main(int argc, char** argv) {
  const std::string folder = argc > 1 ? argv[1] : ".";
  return dynamod::run(folder, argc > 2 ? std::atoi(argv[2]) : 20'000,
                      argc > 3 ? std::atoi(argv[3]) : 5);
}
