// Adds the engine's API keys to the agent's requests, and explains a 401 or 403.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/system/files.h"
#include "http/transport.h"

namespace dynamod::engine {

inline constexpr std::size_t kKeySizeMax = 8192;  // what servers allow for a header line

// Where one key comes from. The first of `value`, `file` and `inherited` that is not empty counts.
struct KeySource {
  std::string flag = {};  // This flag sets `value`. With "-file" appended, it sets `file`.
  std::string value = {};
  std::string file = {};       // read for every request; it may be missing or empty
  std::string variable = {};   // the engine's own environment variable; "" if it has none
  std::string inherited = {};  // the value of `variable`
};

struct EngineKeys {
  KeySource api = {};
  KeySource admin = {};
  std::vector<std::string> admin_paths = {};  // routes that take the admin key
};

// Returns `text` without surrounding white space. Error kInvalid if it cannot be sent in a header;
// the message never contains the key.
[[nodiscard]] Result<std::string> parse_key(std::string_view text);

[[nodiscard]] inline bool is_denied(const Error& error) {
  return error.kind == Error::Kind::kUnauthorized || error.kind == Error::Kind::kForbidden;
}

// A request that the engine denies is repeated with each other key: the one that it last accepted,
// the route's own, then that of the other kind. So a key file may change before the engine does.
// If all are denied, the error is kUnauthorized or kForbidden and says what to do.
class KeyedTransport final : public http::Transport {
 public:
  // `next` and `files` outlive the transport.
  KeyedTransport(http::Transport& next, const Files& files, EngineKeys keys)
      : next_(next), files_(files), keys_(std::move(keys)) {}

  [[nodiscard]] Async<http::Response> send(Url peer, http::Request request,
                                           http::SendOptions options) override;

  // The key that the engine last accepted on a route that takes the API key; "" if it needed none.
  [[nodiscard]] const std::string& accepted_api_key() const { return accepted_api_key_; }

 private:
  struct Key {
    std::string text = {};     // "" if there is none
    std::string origin = {};   // a flag, a path or a variable
    std::string problem = {};  // why a configured key cannot be used
  };

  [[nodiscard]] Key read(const KeySource& source) const;
  [[nodiscard]] static std::string advice(int status, bool is_admin, const KeySource& source,
                                          const Key& key);

  http::Transport& next_;
  const Files& files_;
  EngineKeys keys_;
  std::string accepted_api_key_;
  std::string accepted_admin_key_;
};

}  // namespace dynamod::engine
