// One task fetches, so callers can ask for a fetch but never multiply it.
#include "agent/auth/cluster_keys.h"

#include <utility>

#include "base/document/json_fields.h"
#include "base/wait_for.h"

namespace dynamod::agent {

namespace {

constexpr std::int64_t kStoredKeysFormat = 1;
constexpr double kKeyRefreshJitter = 0.1;

}  // namespace

ClusterKeys::ClusterKeys(Services services, std::string path)
    : services_(std::move(services)), path_(std::move(path)), tasks_(services_.executor) {}

void ClusterKeys::start() {
  Result<std::string> stored = services_.files.read(path_);
  const Result<> adopted = stored ? adopt(*std::move(stored)) : std::unexpected(stored.error());
  if (!adopted && adopted.error().kind != Error::Kind::kNotFound) {
    services_.log.warning("Ignoring the stored token keys",
                          {{"file", path_}, {"error", adopted.error().message}});
  }
  tasks_.spawn("fetch the cluster's keys", run());
}

Task<> ClusterKeys::refresh() {
  if (state_ != State::kFetching) is_fetch_wanted_ = true;
  if (state_ == State::kPausing) co_return;
  wanted_.notify_all();
  const auto is_over = [this] { return state_ == State::kPausing; };
  (void)co_await wait_for(services_.clock, fetched_, kKeyWaitLimit, is_over);
}

Async<> ClusterKeys::run() {
  const auto is_wanted = [this] { return is_fetch_wanted_; };
  for (bool was_failing = false;;) {
    state_ = State::kFetching;
    is_fetch_wanted_ = false;
    const Result<> fetched = co_await fetch();
    state_ = State::kPausing;
    fetched_.notify_all();
    if (!fetched && !was_failing) {
      services_.log.warning(
          "Cannot read the cluster's token keys",
          {{"error", fetched.error().message}, {"known_keys", std::to_string(keys_.size())}});
    }
    was_failing = !fetched;
    co_await services_.clock.sleep_for(kKeyFetchPause);
    if (was_failing && fetched.error().kind != Error::Kind::kNotFound) continue;
    state_ = State::kIdle;
    const Duration period = services_.rng.jitter(kKeyRefreshPeriod, kKeyRefreshJitter);
    (void)co_await wait_for(services_.clock, wanted_, period, is_wanted);
  }
}

// Error kNotFound if the cluster offers no keys where the agent can read them, which is not worth
// a quick retry. A source that fails keeps its previous keys.
Async<> ClusterKeys::fetch() {
  Result<json::value> published = co_await services_.fetch();
  if (published && !jwt::read_key_set(*published)) {
    published = fail(Error::Kind::kNotFound, "the API server's key set has no usable key");
  }
  if (published) {
    CO_CHECK(co_await store(*published, issued_));
  } else if (published.error().kind != Error::Kind::kNotFound &&
             published.error().kind != Error::Kind::kForbidden) {
    co_return fail(Error::Kind::kUnavailable,
                   published.error().message + "; check that the pod reaches the API server");
  }
  const Result<json::value> issued = co_await services_.fetch_issuer(published_);
  if (issued && (published || !issued->is_null())) co_return co_await store(published_, *issued);
  std::string causes =
      published ? "the API server lacks the key of the pod's own token" : published.error().message;
  if (!issued) causes += "; " + issued.error().message;
  co_return fail(Error::Kind::kNotFound,
                 causes +
                     "; let the pod get /openid/v1/jwks or reach the cluster's issuer, or permit "
                     "TokenReviews (the chart's value tokenReview)");
}

Async<> ClusterKeys::store(json::value published, json::value issued) {
  json::object stored{{"format", kStoredKeysFormat}, {"jwks", std::move(published)}};
  if (!issued.is_null()) stored["issuerJwks"] = std::move(issued);
  std::string text = encode_json(stored);
  if (text == text_) co_return Result<>();
  CO_CHECK(adopt(std::move(text)));
  services_.log.info("Read the cluster's token keys", {{"keys", std::to_string(keys_.size())}});
  auto write = [this] { return services_.files.write(path_, text_); };
  const Result<> written = co_await offload(services_.offload, std::move(write));
  if (!written) {
    services_.log.warning("Cannot store the token keys, so a restart needs the API server",
                          {{"error", written.error().message}});
  }
  co_return Result<>();
}

Result<> ClusterKeys::adopt(std::string text) {
  TRY(json::value stored, decode_json(text));
  if (!stored.is_object() || integer_in(stored.get_object(), "format") != kStoredKeysFormat) {
    return fail(Error::Kind::kInvalid, "unknown format");
  }
  json::value published = std::move(stored.get_object()["jwks"]);
  json::value issued = std::move(stored.get_object()["issuerJwks"]);
  Result<jwt::KeySet> keys = jwt::read_key_set(published);
  if (Result<jwt::KeySet> more = jwt::read_key_set(issued)) {
    if (keys) more->merge(*keys);
    keys = std::move(more);
  }
  TRY(keys_, std::move(keys));
  published_ = std::move(published);
  issued_ = std::move(issued);
  text_ = std::move(text);
  ++generation_;
  return {};
}

}  // namespace dynamod::agent
