// Copying between two agents' stores: what a peer gives to whom, and peers that fail.
#include "adapter/copies/copies_fixture.h"
#include "adapter/copies/file_server.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::adapter {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

// The weights of a faulty peer: the first piece, and then what its name says.
class FaultyWeights final : public http::Body {
 public:
  FaultyWeights(Clock& clock, std::string fault, std::string bytes)
      : clock_(clock), fault_(std::move(fault)), bytes_(std::move(bytes)) {
    if (fault_ == "wrong") bytes_.back() ^= 1;
    if (fault_ == "short") bytes_.pop_back();
    if (fault_ == "long") bytes_ += 'x';
  }

  Async<std::optional<std::string>> next() override {
    if (sent_ > 0 && fault_ == "dies") co_return fail(Error::Kind::kMayHaveArrived, "reset");
    if (sent_ > 0 && fault_ == "stalls") co_await clock_.sleep_for(1h);
    if (sent_ > 0 && fault_ == "trickles") co_await clock_.sleep_for(1s);
    if (sent_ >= bytes_.size()) co_return std::nullopt;
    co_return bytes_.substr(std::exchange(sent_, sent_ + 1000), 1000);
  }

 private:
  Clock& clock_;
  std::string fault_;
  std::string bytes_;
  std::size_t sent_ = 0;
};

// The fixture's store is the receiver. Every host is the holder, with the fault that it names.
class PeersTest : public ::testing::Test,
                  protected CopiesWorld,
                  public http::Transport,
                  public http::Handler {
 protected:
  PeersTest() {
    peers = {this, [this] { return token_; },
             [this](const std::string& /*peer*/, const Result<>& result) {
               reports_.push_back(result ? "copied" : result.error().message);
             }};
    restart_agent();
    start_holder();
  }

  ~PeersTest() override {
    loop.await(loads_.stop());
    loop.await(holder_->stop());
  }

  void start_holder(const SourceRestrictions& limits = {}) {
    if (holder_) loop.await(holder_->stop());
    const auto build = [this, limits](const lora::SourceTerms& terms, SecretPtr secret) {
      return build_sources({own_aws, loop, resolving, resolving, {}}, limits, terms,
                           std::move(secret));
    };
    holder_.emplace(Store::Services{loop.executor(), loop, loop.rng(), loop}, build({}, nullptr),
                    StoreOptions{.cache = {folder.path() + "/holder", 0, "holder"},
                                 .pool = {limits, build, &secrets}});
    ASSERT_TRUE(holder_->open());
    server_.emplace(FileServer::Services{holder_->cache(), loop, metrics_, *this},
                    std::bind_front(&Store::offer, &*holder_));
  }

  // Loads it on the holder, and returns the pin with hints that name the holder.
  Pin held(Pin pin) {
    const Fetched fetched =
        loop.await(holder_->fetch(kUri, pin, std::make_shared<Watch>())).value();
    pin.known_digest = "sha256:" + fetched.adapter.digest;
    pin.peers = {"http://good"};
    web.sent_bytes = 0;
    return pin;
  }

  void replace_receiver() {
    ASSERT_TRUE(remove_tree(store->cache().root()));
    restart_agent();
    reports_.clear();
  }

  [[nodiscard]] bool has_downloaded() const { return web.sent_bytes >= weights.size(); }

  static Async<> load_on(Store* store, Pin pin) {
    CO_CHECK(co_await store->fetch(kUri, std::move(pin), std::make_shared<Watch>()));
    co_return Result<>();
  }

  Async<http::Response> handle(http::Request /*request*/) override {
    co_return http::text_response(418, "");
  }

  Async<http::Response> send(Url peer, http::Request request,
                             http::SendOptions /*unused*/) override {
    EXPECT_EQ(request.headers.get(placement::kTokenHeader), token_);
    if (peer.host == "gone") co_return fail(Error::Kind::kUnavailable, "connection refused");
    if (peer.host == "silent") co_await loop.sleep_for(1h);
    if (peer.host == "pending") co_return http::json_response(202, R"({"pendingBytes":7})");
    const bool is_weights = request.path().ends_with(".safetensors");
    const bool is_offer = request.path() == kFilesPath;
    if (request.headers.find("Range")) ++ranges_;
    CO_TRY(http::Response response, co_await server_->handle(std::move(request)));
    if (is_offer && peer.host == "released") {
      CO_TRY(const std::string text, co_await http::read_all(std::move(response.body), SIZE_MAX));
      FileOffer offer = parse_offer(text).value();
      offer.has_ranges = false;
      co_return http::json_response(200, encode_offer(offer));
    }
    if (!is_weights || response.status >= 300) co_return response;
    CO_TRY(std::string bytes, co_await http::read_all(std::move(response.body), SIZE_MAX));
    response.body = std::make_unique<FaultyWeights>(loop, peer.host, std::move(bytes));
    co_return response;
  }

  std::string token_ = "token";
  std::vector<std::string> reports_;
  std::size_t ranges_ = 0;
  Metrics metrics_;
  std::optional<Store> holder_;
  std::optional<FileServer> server_;
  TaskGroup loads_{loop.executor()};
};

TEST_F(PeersTest, ACopyReplacesTheDownloadAndIsRecordedLikeOne) {
  const Pin pin = held({.owner = "uid"});
  EXPECT_EQ(outcome(pin), pin.known_digest);
  EXPECT_EQ(outcome({.owner = "uid"}), pin.known_digest);
  EXPECT_THAT(reports_, ElementsAre("copied"));
  EXPECT_FALSE(has_downloaded());
}

TEST_F(PeersTest, FilesComeTogetherAndInRangesUnlessThePeerIsAReleasedOne) {
  options.files = 4;
  const Pin pin = held({.owner = "uid"});
  for (const bool is_released : {false, true}) {
    replace_receiver();
    ranges_ = 0;
    Pin from = pin;
    from.peers = {is_released ? "http://released" : "http://good"};
    EXPECT_EQ(outcome(from), pin.known_digest);
    EXPECT_THAT(reports_, ElementsAre("copied"));
    EXPECT_EQ(ranges_,
              is_released ? 0 : (weights.size() + options.part_bytes - 1) / options.part_bytes);
  }
}

TEST_F(PeersTest, ANewWorkerFillsDuringAnOutage) {
  for (const Pin& first : {Pin{.owner = "a"}, Pin{resolve(kUri).revision, "b"},
                           Pin{.owner = "c", .terms = {.secret = "team"}}}) {
    status = 200;
    const Pin pin = held(first);
    replace_receiver();
    status = 503;
    EXPECT_EQ(outcome(pin), pin.known_digest) << pin.owner;
  }
}

TEST_F(PeersTest, AfterAnOverwriteOnlyAPinGetsThePeersContent) {
  Pin pin = held({.owner = "uid"});
  overwrite();
  EXPECT_THAT(outcome(pin),
              ::testing::AllOf(StartsWith("sha256:"), ::testing::Ne(pin.known_digest)));
  pin.terms.digest = pin.known_digest;
  EXPECT_EQ(loop.await(store->resolve_for(kUri, pin)).value().digest, pin.known_digest);
  EXPECT_EQ(outcome(pin), pin.known_digest);
}

TEST_F(PeersTest, ALackOfRoomForAPeersFilesIsNotBlamedOnTheSource) {
  Pin pin = held({.owner = "uid"});
  pin.terms.digest = pin.known_digest;
  cache_bytes = 1000;
  restart_agent();
  status = 404;
  EXPECT_EQ(outcome(pin), "CapacityExceeded");
  pin.peers = {"http://gone"};
  EXPECT_EQ(outcome(pin), "SourceNotFound");
}

TEST_F(PeersTest, AFailingPeerGivesWayToTheNextAndThenToTheStore) {
  Pin pin = held({.owner = "uid"});
  const std::pair<std::string, std::string> faults[] = {
      {"wrong", "damaged"}, {"short", "size"},        {"long", "size"},
      {"dies", "reset"},    {"stalls", "too slowly"}, {"trickles", "too slowly"},
      {"gone", "refused"},  {"silent", "no answer"},  {"pending", "does not end"}};
  for (const auto& [fault, cause] : faults) {
    for (const bool has_next : {true, false}) {
      replace_receiver();
      web.sent_bytes = 0;
      pin.peers = {"http://" + fault};
      if (has_next) pin.peers.emplace_back("http://good");
      const SteadyTime began = loop.now();
      EXPECT_EQ(outcome(pin), pin.known_digest) << fault;
      EXPECT_THAT(reports_.at(0), HasSubstr(cause));
      EXPECT_EQ(has_downloaded(), !has_next) << fault;
      EXPECT_LT(loop.now() - began, kPeerPendingStillMax + 1s) << fault;
      EXPECT_THAT(*list_folder(store->cache().root() + "/partial"), IsEmpty()) << fault;
    }
  }
}

TEST_F(PeersTest, AModelGetsNothingThatWasReadForAnother) {
  Pin pin = held({.owner = "uid", .terms = {.secret = "team"}});
  pin.terms.digest = pin.known_digest;
  Pin other = pin;
  other.owner = "other";
  status = 503;
  EXPECT_EQ(outcome(other), "SourceUnavailable");
  EXPECT_EQ(outcome(pin, "s3://bucket/b"), "SourceUnavailable");
  status = 200;
  overwrite();
  EXPECT_EQ(outcome(other), "DigestMismatch");
  EXPECT_THAT(reports_, ::testing::Each(HasSubstr("does not have")));

  const FileQuery query{"other", kUri, {.digest = pin.known_digest.substr(7), .had_secret = true}};
  http::Request request{.target = "/v1/files/adapter_model.safetensors"};
  request.headers.set(kFileQueryHeader, encode_file_query(query));
  EXPECT_EQ(loop.await(server_->handle(std::move(request)))->status, 404);
}

TEST_F(PeersTest, ARefusalByTheSourceOrAMissingSecretStopsTheReceiver) {
  for (const char* secret : {"", "team"}) {
    status = 200;
    Pin pin = held({.owner = "uid", .terms = {.secret = secret}});
    pin.terms.digest = pin.known_digest;
    status = 403;
    EXPECT_EQ(outcome(pin), "SourceDenied");
    status = 503;
    pin.terms.secret = "missing";
    EXPECT_EQ(outcome(pin), "SourceDenied");
  }
  EXPECT_THAT(reports_, IsEmpty());
}

TEST_F(PeersTest, AHolderOffersNothingOutsideItsAllowListOrTheAdapter) {
  const Pin pin = held({.owner = "uid"});
  const auto status_of = [&](const std::string& path) {
    http::Request request{.target = path};
    request.headers.set(kFileQueryHeader,
                        encode_file_query({"uid", kUri, {.digest = pin.known_digest.substr(7)}}));
    return loop.await(server_->handle(std::move(request)))->status;
  };
  EXPECT_EQ(status_of("/v1/files/adapter_config.json"), 200);
  EXPECT_EQ(status_of("/v1/files/../../lock"), 404);
  EXPECT_EQ(status_of("/v1/loras"), 418);
  start_holder({.prefixes = {"s3://other/"}});
  EXPECT_EQ(status_of("/v1/files/adapter_config.json"), 404);
}

TEST_F(PeersTest, WithoutATokenNoPeerIsAsked) {
  const Pin pin = held({.owner = "uid"});
  token_.clear();
  EXPECT_EQ(outcome(pin), pin.known_digest);
  EXPECT_THAT(reports_, IsEmpty());
}

TEST_F(PeersTest, TwoWorkersThatMissAtOnceDownloadOnce) {
  Pin pin{resolve(kUri).revision, "uid"};
  web.sent_bytes = 0;
  web.faults = {{.kind = WebFault::Kind::kSlow, .times = 2}};  // over a minute
  loads_.spawn("load", load_on(&*holder_, pin));
  pin.peers = {"http://good"};
  EXPECT_THAT(outcome(pin), StartsWith("sha256:"));
  EXPECT_THAT(reports_, ElementsAre("copied"));
  EXPECT_LT(web.sent_bytes, weights.size() * 11 / 10);
}

TEST(PeerApi, AnOfferMustBeOfAnAdaptersFilesAndHaveTheirDigest) {
  const auto offer_of = [](std::vector<FileDigest> files) {
    return FileOffer{{sha256_hex("uri"), content_digest(files), "r"}, files};
  };
  const FileDigest config{"adapter_config.json", 2, sha256_hex("{}")};
  FileOffer offer = offer_of({config});
  EXPECT_EQ(parse_offer(encode_offer(offer)), offer);
  offer.files[0].sha256 = sha256_hex("[]");
  for (const FileOffer& bad : {offer, offer_of({}), offer_of({config, config}),
                               offer_of({{"../lock", 2, config.sha256}})}) {
    EXPECT_FALSE(parse_offer(encode_offer(bad))) << encode_offer(bad);
  }
  EXPECT_FALSE(parse_file_query(encode_file_query({"uid", "s3://b/a"}))) << "it names no content";
}

}  // namespace
}  // namespace dynamod::adapter
