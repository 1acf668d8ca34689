// The keys with which the cluster signs ServiceAccount tokens, kept current and stored on disk, so
// that an agent verifies tokens while the API server is down, also after a restart.
//
// The default ClusterRoleBinding system:service-account-issuer-discovery lets every pod read them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/broadcast.h"
#include "base/context.h"
#include "base/system/files.h"
#include "base/system/offload.h"
#include "base/task_group.h"
#include "protocol/jwt/key_set.h"

namespace dynamod::agent {

inline constexpr std::string_view kKeySetPath = "/openid/v1/jwks";
// Two fetches are at least this far apart, whatever tokens callers present.
inline constexpr Duration kKeyFetchPause = std::chrono::seconds(5);
// A key that the cluster has withdrawn is trusted for about this long.
inline constexpr Duration kKeyRefreshPeriod = std::chrono::minutes(5);
// Less than the operator waits for a list, and a gateway for its holdings.
inline constexpr Duration kKeyWaitLimit = std::chrono::seconds(2);

class ClusterKeys {
 public:
  // All outlive the object.
  struct Services : Context {
    Files& files;
    Offload& offload;
    std::function<Async<json::value>()> fetch;  // GET kKeySetPath, with a deadline
    // IssuerKeys::fetch(), with the last result of `fetch`.
    std::function<Async<json::value>(json::value)> fetch_issuer;
  };

  // `path` is the file of the stored keys.
  ClusterKeys(Services services, std::string path);

  // Reads the stored keys, which serve until the first successful fetch.
  void start();

  Task<> stop() { return tasks_.stop(); }

  // Empty until keys have been read.
  [[nodiscard]] const jwt::KeySet& keys() const { return keys_; }

  // Changes whenever keys() does.
  [[nodiscard]] std::uint64_t generation() const { return generation_; }

  // Asks for a fetch, and waits at most kKeyWaitLimit for it. During the pause after a fetch it
  // returns at once, and the next fetch follows the pause.
  Task<> refresh();

 private:
  enum class State : std::uint8_t { kFetching, kPausing, kIdle };

  Async<> run();
  Async<> fetch();
  Async<> store(json::value published, json::value issued);
  Result<> adopt(std::string text);

  Services services_;
  std::string path_;
  std::string text_;       // Holds `keys_` in their stored form.
  json::value published_;  // the API server's key set; null without one
  json::value issued_;     // the issuer's
  jwt::KeySet keys_;
  std::uint64_t generation_ = 0;
  State state_ = State::kFetching;
  bool is_fetch_wanted_ = false;
  Broadcast wanted_;
  Broadcast fetched_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
