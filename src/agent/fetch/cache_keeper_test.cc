// When an agent sweeps its cache, and how it asks remote sources before it evicts.
#include "agent/fetch/cache_keeper.h"

#include <chrono>
#include <filesystem>

#include "adapter/copies/record_files.h"
#include "agent/demand/demand_fixture.h"
#include "agent/group/group_cache.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;

class CacheKeeperTest : public DemandTest {
 protected:
  placement::RetentionAnswer tell(const placement::RetentionUpdate& update) {
    const auto [status, body] =
        call("POST", "/v1/revocations", placement::encode_retention(update));
    EXPECT_EQ(status, 200) << body;
    return placement::parse_retention_answer(body);
  }

  static placement::RetentionUpdate whole_log(const std::string& serving) {
    return {
        .named = {{.uid = "uid-a", .serving = {serving}}}, .is_first = true, .is_current = true};
  }

  // Reads the directory for the model `a`. No engine holds the copy.
  std::string read_version(const std::string& directory) {
    adapter::Pin pin;
    pin.owner = "uid-a";
    const auto fetched =
        loop.await(storage->fetch(uri(directory), pin, std::make_shared<adapter::Watch>()));
    EXPECT_TRUE(store->cache().release(fetched.value().adapter.digest));
    return "sha256:" + fetched.value().adapter.digest;
  }

  bool is_cached(const std::string& digest) {
    return std::filesystem::exists(storage->folder_of(adapter::hex_of_digest(digest)));
  }
};

TEST_F(CacheKeeperTest, SweepsOnlyWhileAnOperatorHasToldEverything) {
  const std::string first = read_version("one");
  tell(whole_log(first));
  const std::string second = read_version("two");
  tell(whole_log(second));
  stop();
  start();
  loop.run_for(1h);
  EXPECT_TRUE(tell({.is_current = true}).needs_all);
  loop.run_for(1min);
  tell({.is_first = true});
  loop.run_for(1min);
  EXPECT_TRUE(is_cached(first));

  EXPECT_FALSE(tell({.is_current = true}).needs_all);
  loop.run_for(30s);
  EXPECT_FALSE(is_cached(first));
  EXPECT_TRUE(is_cached(second));
}

TEST_F(CacheKeeperTest, ReportsTheModelsOfItsFleetThatANewLogLacksAndKeepsTheirFiles) {
  const auto survey = [this](const std::string& fleet, std::vector<placement::NamedDigests> named) {
    return tell({.named = std::move(named),
                 .is_first = true,
                 .is_current = true,
                 .fleet = fleet,
                 .wants_unnamed = true})
        .unnamed;
  };
  const std::vector<std::string> none;
  const std::vector<std::string> only_a{"uid-a"};
  const std::string digest = read_version("one");
  const placement::NamedDigests named{.uid = "uid-a", .serving = {digest}};
  EXPECT_EQ(survey("fleet", {}), none) << "it does not know the fleet before this message";
  EXPECT_EQ(survey("fleet", {}), only_a) << "the model has never had names";
  EXPECT_EQ(survey("fleet", {named}), none);
  EXPECT_EQ(survey("fleet", {}), only_a) << "the operator has restarted";
  stop();
  start();
  EXPECT_EQ(tell({.is_current = true, .fleet = "fleet", .wants_unnamed = true}).unnamed, none);
  EXPECT_EQ(survey("other", {}), none);
  EXPECT_EQ(survey("fleet", {}), only_a);
  loop.run_for(1min);
  EXPECT_TRUE(is_cached(digest));
}

TEST_F(CacheKeeperTest, KeepsAnUnnamedCopyWhileTheOperatorIsSilent) {
  tell(whole_log(read_version("one")));
  const std::string accepted_unheard = read_version("two");
  loop.run_for(1h);
  EXPECT_TRUE(is_cached(accepted_unheard));
}

TEST_F(CacheKeeperTest, AFirstLoadOutranksALaterRefusedReadAlsoAfterARestart) {
  const std::string good = read_version("one");
  write_adapter(folder.path() + "/one", {.content = '\3', .extra = R"(,"use_dora":true)"});
  const std::string refused = read_version("one");
  stop();
  start();
  ASSERT_TRUE(store->cache().clear());
  EXPECT_TRUE(is_cached(good));
  EXPECT_FALSE(is_cached(refused));
}

TEST_F(CacheKeeperTest, StoresNamesThatCameBeforeTheFiles) {
  const std::string digest = read_version("one");
  ASSERT_TRUE(store->cache().clear());
  ASSERT_TRUE(adapter::remove_tree(store->cache().root() + "/reads-1"));
  tell(whole_log(digest));
  read_version("one");
  EXPECT_TRUE(adapter::load_record(store->cache().root(), "uid-a").names);
}

TEST_F(CacheKeeperTest, ErasesADeletedModelOnceTheEngineHasLetGo) {
  engine.lingering = 1min;
  const std::string earlier = read_version("one");
  const std::string loaded = acquire(model("a"))->digest();
  EXPECT_EQ(call("POST", "/v1/revocations", R"({"uids":["uid-a"]})").first, 200);
  loop.run_for(5s);
  EXPECT_TRUE(is_cached(earlier));

  tell({.deleted = {"uid-a"}});
  EXPECT_FALSE(is_cached(earlier));
  loop.run_for(45s);
  EXPECT_TRUE(is_cached(loaded));
  loop.run_for(30s);
  EXPECT_FALSE(is_cached(loaded));

  const std::string late = read_version("two");
  loop.run_for(5s);
  EXPECT_FALSE(is_cached(late));
}

TEST_F(CacheKeeperTest, ErasesADeletedModelsDownloadThatEndsAfterTheDeletion) {
  auto running = store->cache().begin(sha256_hex("files"), 10, "uid-a").value();
  const std::string directory = running.value().folder();
  tell({.deleted = {"uid-a"}});
  loop.run_for(5s);
  EXPECT_TRUE(std::filesystem::exists(directory));
  running.reset();
  loop.run_for(5s);
  EXPECT_FALSE(std::filesystem::exists(directory));
}

TEST_F(CacheKeeperTest, ErasesTheDownloadThatADeletionHasInterrupted) {
  const CarriedRequest wanted = model("a");
  files->before_read = [this](const std::string&) { return loop.sleep_for(1h); };
  const auto downloads = [this] {
    return adapter::list_folder(store->cache().root() + "/partial").value();
  };
  begin(wanted);
  loop.run_for(1s);
  ASSERT_FALSE(downloads().empty());
  tell({.deleted = {"uid-a"}});
  loop.run_for(5s);
  EXPECT_TRUE(downloads().empty());
}

TEST_F(CacheKeeperTest, AVersionWhoseDirectoryHasMovedCanStillBeEvicted) {
  const std::string digest = read_version("one");
  std::filesystem::rename(folder.path() + "/one", folder.path() + "/moved");
  cache_bytes = store->cache().list()->front().bytes;
  stop();
  ASSERT_TRUE(adapter::remove_tree(folder.path() + "/cache/reads-1"));
  start();
  tell({.named = {{.uid = "uid-a",
                   .serving = {digest},
                   .source = sha256_hex(uri("moved")),
                   .probe = {.uri = uri("moved")}}},
        .is_first = true,
        .is_current = true});
  EXPECT_FALSE(adapter::Cache({store->cache().root(), cache_bytes}).make_room(1));
  EXPECT_EQ(ask(model("b")), "fetch");
  EXPECT_FALSE(is_cached(digest));
}

TEST_F(CacheKeeperTest, AFollowerErasesOnlyItsUnusedCopiesThatTheLeaderHasLost) {
  const std::string of_a_model = read_version("one");
  const auto copied = loop.await(store->fetch(uri("two"), std::make_shared<adapter::Watch>()));
  const std::string copy = copied.value().adapter.digest;
  const std::string leader = "file://" + folder.path();
  ASSERT_TRUE(erase_stale_copies(store->cache(), leader, {}));
  ASSERT_TRUE(store->cache().release(copy));
  ASSERT_TRUE(erase_stale_copies(store->cache(), leader, {copy}));
  ASSERT_TRUE(erase_stale_copies(store->cache(), "http://another", {}));
  EXPECT_TRUE(is_cached(copy));
  ASSERT_TRUE(erase_stale_copies(store->cache(), leader, {}));
  EXPECT_FALSE(is_cached(copy));
  EXPECT_TRUE(is_cached(of_a_model));
}

// The cache has room for two adapters. Its web server is played by a directory.
class RemoteEvictionTest : public ::testing::Test {
 protected:
  RemoteEvictionTest() {
    for (const char name : {'a', 'b', 'c'})
      adapter::write_adapter(path_of(name), {.content = name});
    EXPECT_TRUE(store_.open());
  }

  ~RemoteEvictionTest() override { loop_.await(store_.stop()); }

  [[nodiscard]] std::string path_of(char name) const { return folder_.path() + "/" + name; }

  static std::uint64_t adapter_bytes() {
    const adapter::TemporaryFolder sample;
    adapter::write_adapter(sample.path());
    return std::filesystem::file_size(sample.path() + "/adapter_config.json") +
           std::filesystem::file_size(sample.path() + "/adapter_model.safetensors");
  }

  // Fetches the model's version, and names it if an operator has seen that. Returns its
  // directory, or "".
  std::string serve(char name) {
    const std::string uri = "https://store.test" + path_of(name);
    adapter::Pin pin;
    pin.owner = std::string(1, name);
    const auto fetched = loop_.await(storage_->fetch(uri, pin, std::make_shared<adapter::Watch>()));
    if (!fetched) return "";
    placement::RetentionUpdate update{.named = {{.uid = pin.owner,
                                                 .serving = {"sha256:" + fetched->adapter.digest},
                                                 .source = sha256_hex(uri),
                                                 .probe = {.uri = uri}}},
                                      .is_first = true,
                                      .is_current = true};
    if (has_operator_) tell(std::move(update));
    EXPECT_TRUE(loop_.await(storage_->hold_only({})));
    return fetched->adapter.folder;
  }

  // Makes the model's version its previous one, as after an update to another URI.
  void supersede(char name, const std::string& directory) {
    const std::string digest = "sha256:" + storage_->digest_of(directory);
    tell({.named = {
              {.uid = std::string(1, name), .previous = {digest}, .source = sha256_hex("new")}}});
  }

  void tell(placement::RetentionUpdate update) {
    reported_evictions_ +=
        loop_.await(storage_->retain(std::move(update), loop_.now())).evicted.size();
  }

  std::size_t reported_evictions_ = 0;
  bool has_operator_ = true;
  testing::SimLoop loop_;
  adapter::TemporaryFolder folder_;
  adapter::Store store_{
      {loop_.executor(), loop_, loop_.rng(), loop_},
      {{lora::SourceScheme::kHttps, std::make_shared<CountedFiles>(loop_)}},
      {.cache = {
           .root = folder_.path() + "/cache", .bytes_max = 2 * adapter_bytes(), .agent = "a"}}};
  std::unique_ptr<Storage> storage_ = make_disk_storage(store_, loop_);
};

TEST_F(RemoteEvictionTest, TakesOnlyWhatItsSourceStillHas) {
  const std::string overwritten = serve('a');
  const std::string intact = serve('b');
  adapter::write_adapter(path_of('a'), {.rank = 4});
  EXPECT_NE(serve('c'), "");
  EXPECT_TRUE(std::filesystem::exists(overwritten));
  EXPECT_FALSE(std::filesystem::exists(intact));
}

TEST_F(RemoteEvictionTest, TakesAPreviousVersionFirstIfItsSourceStillHasIt) {
  const std::string serving = serve('a');
  supersede('b', serve('b'));
  EXPECT_NE(serve('c'), "");
  EXPECT_TRUE(std::filesystem::exists(serving));
  EXPECT_EQ(reported_evictions_, 0U);
}

TEST_F(RemoteEvictionTest, TakesAPreviousVersionLastIfItsSourceHasLostIt) {
  const std::string previous = serve('a');
  supersede('a', previous);
  ASSERT_NE(serve('b'), "");
  std::filesystem::remove_all(path_of('a'));
  EXPECT_NE(serve('c'), "");
  EXPECT_TRUE(std::filesystem::exists(previous));

  std::filesystem::remove_all(path_of('c'));
  EXPECT_NE(serve('b'), "");
  EXPECT_FALSE(std::filesystem::exists(previous));
  EXPECT_EQ(reported_evictions_, 1U);
}

TEST_F(RemoteEvictionTest, TakesLastWhatAnotherFleetHasReadWithASecret) {
  const std::string secret = serve('a');
  ASSERT_NE(serve('b'), "");
  ASSERT_TRUE(adapter::update_record(store_.cache().root(), "a", [](adapter::ModelRecord& record) {
    for (adapter::ContentRead& read : record.reads) read.had_secret = true;
  }));
  storage_ = make_disk_storage(store_, loop_);
  (void)loop_.await(storage_->retain({.is_first = true, .is_current = true}, loop_.now()));
  EXPECT_NE(serve('c'), "");
  EXPECT_TRUE(std::filesystem::exists(secret));

  std::filesystem::remove_all(path_of('c'));
  EXPECT_NE(serve('b'), "");
  EXPECT_FALSE(std::filesystem::exists(secret));
}

TEST_F(RemoteEvictionTest, AsksTheSourceOfAFirstLoadThatIsNotNamedYet) {
  has_operator_ = false;
  const std::string overwritten = serve('a');
  ASSERT_NE(serve('b'), "");
  adapter::write_adapter(path_of('a'), {.rank = 4});
  EXPECT_NE(serve('c'), "");
  EXPECT_TRUE(std::filesystem::exists(overwritten));
}

TEST_F(RemoteEvictionTest, RefusesADownloadRatherThanLoseAServingVersion) {
  ASSERT_NE(serve('a'), "");
  ASSERT_NE(serve('b'), "");
  adapter::write_adapter(path_of('a'), {.rank = 4});
  std::filesystem::remove_all(path_of('b'));
  EXPECT_EQ(serve('c'), "");
  EXPECT_EQ(store_.cache().list().value().size(), 2U);
}

TEST_F(RemoteEvictionTest, AsksThePublicSourcesOfAnotherFleetToo) {
  const std::string overwritten = serve('a');
  ASSERT_NE(serve('b'), "");
  adapter::write_adapter(path_of('a'), {.rank = 4});
  storage_ = make_disk_storage(store_, loop_);
  (void)loop_.await(storage_->retain({.is_first = true, .is_current = true}, loop_.now()));
  EXPECT_NE(serve('c'), "");
  EXPECT_TRUE(std::filesystem::exists(overwritten));
}

TEST_F(RemoteEvictionTest, TakesNoServingVersionBeforeAnOperatorHasSpoken) {
  ASSERT_NE(serve('a'), "");
  ASSERT_NE(serve('b'), "");
  storage_ = make_disk_storage(store_, loop_);
  EXPECT_EQ(serve('c'), "");
}

}  // namespace
}  // namespace dynamod::agent
