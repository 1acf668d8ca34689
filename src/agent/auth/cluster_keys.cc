// One task fetches, so callers can ask for a fetch but never multiply it.
#include "agent/auth/cluster_keys.h"

#include <utility>

#include "agent/copies/wait.h"
#include "base/document/json_fields.h"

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
          "Cannot read the cluster's token keys; check that the pod reaches the API server and may "
          "get /openid/v1/jwks",
          {{"error", fetched.error().message}, {"known_keys", std::to_string(keys_.size())}});
    }
    was_failing = !fetched;
    co_await services_.clock.sleep_for(kKeyFetchPause);
    if (was_failing) continue;
    state_ = State::kIdle;
    const Duration period = services_.rng.jitter(kKeyRefreshPeriod, kKeyRefreshJitter);
    (void)co_await wait_for(services_.clock, wanted_, period, is_wanted);
  }
}

Async<> ClusterKeys::fetch() {
  CO_TRY(const json::value document, co_await services_.fetch());
  std::string text = encode_json(json::object{{"format", kStoredKeysFormat}, {"jwks", document}});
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
  TRY(const json::value stored, decode_json(text));
  if (!stored.is_object() || integer_in(stored.get_object(), "format") != kStoredKeysFormat) {
    return fail(Error::Kind::kInvalid, "unknown format");
  }
  TRY(keys_, jwt::read_key_set(object_in(stored.get_object(), "jwks")));
  text_ = std::move(text);
  ++generation_;
  return {};
}

}  // namespace dynamod::agent
