// What goes wrong on the way and at the source, of every kind of source alike: either the adapter
// comes whole, or one sentence says why, and nothing partial is ever seen.
#include <chrono>
#include <csignal>
#include <deque>
#include <filesystem>
#include <optional>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

struct Place {
  std::string uri;
  std::string weights;  // of web.files, or of the disk
  std::string digest = "SHA-256";  // that the source offers, and Answers name

  [[nodiscard]] bool is_folder() const { return uri.starts_with("file:"); }
};

class SourceFaultsTest : public ::testing::Test, public SourceWorld {
 public:
  SourceFaultsTest() {
    (void)::getrlimit(RLIMIT_FSIZE, &file_limit);
    web.has_digests = true;
    heal();
  }

  ~SourceFaultsTest() override { (void)::setrlimit(RLIMIT_FSIZE, &file_limit); }

  // In the order of Answers.
  [[nodiscard]] std::vector<Place> places() const {
    const std::string name = "/adapter_model.safetensors";
    return {{"http://w.test/a", "w.test/a" + name},
            {"s3://bucket/a", std::string(kBucket) + "/a" + name},
            {"hf://org/a", kStorage + name},
            {"file://" + folder.path() + "/a", folder.path() + "/a" + name},
            {"gs://bucket/a", gcs_place("a" + name), "MD5"},
            {"az://account/box/a", azure_place("a" + name), "MD5"},
            {kOciUri, oci_blob_place(weights)}};
  }

  void heal() {
    (void)::setrlimit(RLIMIT_FSIZE, &file_limit);
    web.faults.clear();
    web.look_faults.clear();
    serve_everywhere();
    reader.is_denied = false;
    replace(folder.path() + "/a/adapter_model.safetensors", weights);
  }

  // As an editor saves it: another file under the name.
  static void replace(const std::string& path, const std::string& content) {
    write_text(path + ".new", content);
    std::filesystem::rename(path + ".new", path);
  }

  // 2.5 MB: several blocks, and more than a download keeps in memory.
  void serve_large(std::uint64_t part_bytes) {
    write_adapter(folder.path() + "/large", {.rank = 40'000});
    weights = *read_small(folder.path() + "/large/adapter_model.safetensors", 4 << 20);
    for (std::size_t at = 10'000; at < weights.size(); at += 999)
      weights[at] = static_cast<char>(at);
    options.part_bytes = part_bytes;
    heal();
    restart();
  }

  void forget_everything() {
    ASSERT_TRUE(remove_tree(folder.path() + "/cache"));
    restart();
  }

  rlimit file_limit{};
};

// --- what happens at the source ---

using Event = void (*)(SourceFaultsTest&, const Place&);

void write_weights(SourceFaultsTest& world, const Place& place, const std::string& content) {
  if (place.is_folder()) {
    SourceFaultsTest::replace(place.weights, content);
  } else {
    world.web.files[place.weights] = content;
  }
}

void changes(SourceFaultsTest& world, const Place& place) {
  std::string other = world.weights;
  other.back() ^= 1;
  write_weights(world, place, other);
}

void shrinks(SourceFaultsTest& world, const Place& place) {
  write_weights(world, place, world.weights.substr(0, world.weights.size() / 2));
}

void vanishes(SourceFaultsTest& world, const Place& place) {
  world.web.files.erase(place.weights);
  if (place.is_folder()) std::filesystem::remove(place.weights);
}

void denies(SourceFaultsTest& world, const Place& place) {
  const WebFault forbidden{.kind = WebFault::Kind::kStatus, .status = 403, .times = 100};
  world.web.faults = {forbidden};
  world.web.look_faults = {forbidden};
  world.reader.is_denied = true;
  if (place.is_folder()) (void)::chmod(place.weights.c_str(), 0);
}

// Files that cannot grow are what a full disk is to a program.
// NOLINTNEXTLINE(misc-const-correctness): as all faults of the table
void fills_the_disk(SourceFaultsTest& world, const Place&) {
  const rlimit small{.rlim_cur = 20'000, .rlim_max = world.file_limit.rlim_max};
  (void)std::signal(SIGXFSZ, SIG_IGN);
  (void)::setrlimit(RLIMIT_FSIZE, &small);
}

// --- the table ---

struct Trouble {
  std::deque<WebFault> looks = {};  // lists, descriptions, first bytes
  std::deque<WebFault> reads = {};
  Event first = nullptr;
  Event midway = nullptr;  // when a part of the weights is there
};

// "" when the adapter comes whole in the end, else the word and a part of the sentence; null where
// it cannot happen.
struct Answers {
  const char* http;
  const char* s3;  // gs:// and az:// too
  const char* hf;  // oci:// too
  const char* file;
};

constexpr Answers web(const char* answer) {
  return {answer, answer, answer, nullptr};
}

constexpr Answers all(const char* answer) {
  return {answer, answer, answer, answer};
}

struct FaultRow {
  const char* name;
  Trouble trouble;
  Answers answers;
  Duration takes = {};  // at least
};

constexpr std::size_t kEver = 100;

WebFault status(int code, std::size_t times = 1) {
  return {.kind = WebFault::Kind::kStatus, .status = code, .times = times};
}

WebFault with_headers(WebFault fault, http::Headers headers) {
  fault.headers = std::move(headers);
  return fault;
}

std::vector<FaultRow> faults_of_looks() {
  using enum WebFault::Kind;
  const WebFault limited = with_headers(status(429), {{"Retry-After", "90"}});
  const WebFault dated =
      with_headers(status(429), {{"Date", "Fri, 02 Jan 2026 03:59:00 GMT"},
                                 {"Retry-After", "Fri, 02 Jan 2026 04:00:30 GMT"}});
  return {
      {"refused once", {.looks = {{.kind = kRefused}}}, web("")},
      {"refused",
       {.looks = {{.kind = kRefused, .times = kEver}}},
       web("SourceUnavailable: ... connection refused")},
      {"reset once", {.looks = {{.kind = kReset}}}, web("")},
      {"reset",
       {.looks = {{.kind = kReset, .times = kEver}}},
       web("SourceUnavailable: ... connection reset")},
      {"stalled once", {.looks = {{.kind = kStall}}}, web("")},
      {"stalled",
       {.looks = {{.kind = kStall, .times = kEver}}},
       web("SourceUnavailable: ... no answer came")},
      {"403", {.looks = {status(403)}}, web("SourceDenied: ... 403")},
      {"429", {.looks = {limited}}, web(""), 90s},
      {"429 until a date", {.looks = {dated}}, web(""), 90s},
      {"500 for a while", {.looks = {status(500, 3)}}, web("")},
      {"500", {.looks = {status(500, kEver)}}, web("SourceUnavailable: ... 500")},
  };
}

std::vector<FaultRow> faults_of_reads() {
  using enum WebFault::Kind;
  const WebFault limited = with_headers(status(429), {{"Retry-After", "90"}});
  const WebFault loops = with_headers(status(302, kEver), {{"Location", "/again"}});
  return {
      {"refused once", {.reads = {{.kind = kRefused}}}, web("")},
      {"refused",
       {.reads = {{.kind = kRefused, .times = kEver}}},
       web("SourceUnavailable: ... connection refused")},
      {"reset", {.reads = {{.kind = kReset, .at = 5000, .times = 8}}}, web("")},
      {"reset at once",
       {.reads = {{.kind = kReset, .times = kEver}}},
       web("SourceUnavailable: ... connection reset")},
      {"stalled once", {.reads = {{.kind = kStall, .at = 5000}}}, web("")},
      {"stalled",
       {.reads = {{.kind = kStall, .times = kEver}}},
       web("SourceUnavailable: ... no byte came")},
      {"truncated", {.reads = {{.kind = kTruncate, .at = 100, .times = 3}}}, web("")},
      {"longer than said",
       {.reads = {{.kind = kLonger}}},
       web("SourceUnavailable: ... adapter_config.json is longer")},
      {"damaged",
       {.reads = {{}, {.kind = kDamage}}},
       web("SourceUnavailable: ... adapter_model.safetensors has the SHA-256 ")},
      {"damaged after a reset",
       {.reads = {{.kind = kReset, .at = 10}, {.kind = kDamage}}},
       web("SourceUnavailable: ... adapter_config.json has the SHA-256 ")},
      {"slow", {.reads = {{.kind = kSlow, .times = kEver}}}, web("")},
      {"401", {.reads = {status(401)}}, web("SourceDenied: ... ")},
      {"404", {.reads = {status(404)}}, web("SourceNotFound: ... 404")},
      {"416",
       {.reads = {status(416)}},
       web("SourceUnavailable: ... adapter_config.json changed while it was fetched")},
      {"429", {.reads = {limited}}, web(""), 90s},
      {"500 for a while", {.reads = {status(500, 3)}}, web("")},
      {"500", {.reads = {status(500, kEver)}}, web("SourceUnavailable: ... 500")},
      {"redirect loop", {.reads = {loops}}, web("SourceUnavailable: ... ")},
  };
}

std::vector<FaultRow> faults_at_the_source() {
  const char* const changed = "SourceUnavailable: ... changed while it was fetched";
  return {
      // The hub pins a commit, so there only the digest can differ.
      {"changes",
       {.midway = changes},
       {changed, changed, "SourceUnavailable: ... the source says", changed}},
      {"shrinks", {.midway = shrinks}, all(changed)},
      {"vanishes", {.midway = vanishes}, all("SourceNotFound: ... adapter_model.safetensors")},
      {"may not be read", {.first = denies}, all("SourceDenied: ... ")},
      {"may not be read any more",
       {.midway = denies},
       all("SourceDenied: ... adapter_model.safetensors")},
      {"the disk is full",
       {.first = fills_the_disk},
       all("CapacityExceeded: ... free some space, or give the cache a larger volume or another directory")},
  };
}

// --- the tests ---

class EveryFaultTest : public SourceFaultsTest {
 protected:
  std::string fetch_through(const Trouble& trouble, const Place& place) {
    web.look_faults = trouble.looks;
    web.faults = trouble.reads;
    if (trouble.first != nullptr) trouble.first(*this, place);
    const auto watch = std::make_shared<Watch>();
    std::optional<Result<Fetched>> fetched;
    TaskGroup tasks(loop.executor());
    tasks.spawn("fetch", fetch_beside(store.get(), place.uri, watch, &fetched));
    const auto is_midway = [&] {
      const auto progress = watch->progress.load();
      return fetched || (progress && progress->done_bytes > config.size());
    };
    EXPECT_TRUE(loop.run_until(is_midway));
    if (trouble.midway != nullptr) trouble.midway(*this, place);
    EXPECT_TRUE(loop.run_until([&] { return fetched.has_value(); }));
    loop.await(tasks.stop());
    return answer(*fetched);
  }

  void expect(const FaultRow& row, const Place& place, std::string expected) {
    if (const auto at = expected.find("SHA-256"); at != std::string::npos) {
      expected.replace(at, std::string_view("SHA-256").size(), place.digest);
    }
    SCOPED_TRACE(place.uri + ": " + row.name);
    forget_everything();
    const SteadyTime start = loop.now();
    const std::string said = fetch_through(row.trouble, place);
    EXPECT_GE(loop.now() - start, row.takes);
    EXPECT_LE(loop.now() - start, 5min);
    if (expected.empty()) {
      EXPECT_EQ(said, "");
    } else {
      const auto gap = expected.find("... ");
      EXPECT_THAT(said, StartsWith(expected.substr(0, gap)));
      EXPECT_THAT(said, HasSubstr(expected.substr(gap + 4)));
      EXPECT_THAT(visible(), IsEmpty());
      // A full disk is nobody's to keep.
      if (expected.starts_with("CapacityExceeded")) EXPECT_THAT(partial(), IsEmpty());
    }
    heal();
    EXPECT_EQ(fetch(place.uri), "");
  }

  void expect_all(const std::vector<FaultRow>& rows) {
    const std::vector<Place> from = places();
    for (const FaultRow& row : rows) {
      const char* const answers[] = {row.answers.http, row.answers.s3, row.answers.hf,
                                     row.answers.file, row.answers.s3, row.answers.s3,
                                     row.answers.hf};
      for (std::size_t i = 0; i < from.size(); ++i) {
        if (answers[i] != nullptr) expect(row, from[i], answers[i]);
      }
    }
  }
};

TEST_F(EveryFaultTest, OfLooksIsMendedOrNamed) {
  expect_all(faults_of_looks());
}

TEST_F(EveryFaultTest, OfReadsIsMendedOrNamed) {
  expect_all(faults_of_reads());
}

TEST_F(EveryFaultTest, OfReadsIntoMemoryIsMendedOrNamed) {
  options.part_bytes = kPartBytes;  // the weights are a small file then
  expect_all(faults_of_reads());
}

TEST_F(EveryFaultTest, AtTheSourceIsNamed) {
  expect_all(faults_at_the_source());
}

TEST_F(SourceFaultsTest, APartOfSeveralBlocksGoesOnAtTheByteWhereItBroke) {
  serve_large(1'000'000);
  web.faults = {{}, {.kind = WebFault::Kind::kReset, .at = 300'001, .times = kEver}};
  EXPECT_EQ(fetch("hf://org/a"), "");
  EXPECT_EQ(web.sent_bytes, config.size() + weights.size());
}

TEST_F(SourceFaultsTest, TheDigestOfS3sFirstAnswerHoldsForWhatComesAfterABreak) {
  serve_large(kPartBytes);
  const WebFault reset{.kind = WebFault::Kind::kReset, .at = 300'001};
  web.faults = {{}, reset, {.kind = WebFault::Kind::kDamage}};
  EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr("adapter_model.safetensors has the SHA-256 "));
  EXPECT_THAT(visible(), IsEmpty());
  web.faults = {{}, reset};
  EXPECT_EQ(fetch("s3://bucket/a"), "");
}

TEST_F(SourceFaultsTest, AFetchGoesOnWhereAKilledProcessEnded) {
  for (const Place& place : places()) {
    SCOPED_TRACE(place.uri);
    forget_everything();
    const auto watch = std::make_shared<Watch>();
    std::optional<Result<Fetched>> fetched;
    TaskGroup tasks(loop.executor());
    tasks.spawn("fetch", fetch_beside(store.get(), place.uri, watch, &fetched));
    // More than the streams have under way, so one part is whole.
    const std::uint64_t enough = config.size() + options.streams * options.part_bytes;
    ASSERT_TRUE(loop.run_until([&] {
      const auto progress = watch->progress.load();
      return progress && progress->done_bytes > enough;
    }));
    loop.await(tasks.stop());
    restart();
    web.sent_bytes = 0;
    EXPECT_EQ(fetch(place.uri), "");
    EXPECT_LT(web.sent_bytes, weights.size());
  }
}

}  // namespace
}  // namespace dynamod::adapter
