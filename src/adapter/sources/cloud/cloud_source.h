// The base class of the gs:// and az:// sources. It sends the requests that a derived class
// authorizes, and turns a denial into an error that names the identity that was used.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "adapter/sources/cloud/token_client.h"
#include "adapter/sources/object_store_source.h"

namespace dynamod::adapter {

class CloudSource : public ObjectStoreSource {
 protected:
  struct Query {
    std::string bucket;
    std::string key;   // The object's key or the listed prefix, for messages.
    std::string path;  // below the endpoint, percent-encoded
    FormFields parameters = {};
    http::Headers headers = {};
  };

  struct Authorized {
    WebRequest web;
    std::string identity = {};  // completes "Asked ...": "as the managed identity"
    bool may_renew = false;     // the credentials, or their absence, come from a TokenCache
  };

  struct Refusal {
    std::string explanation;  // ": " and the server's explanation, or "" if it gave none
    bool is_denial = false;   // other credentials may help, whatever the status is
  };

  struct TextAnswer {
    std::string text;
    std::optional<WallTime> date;  // It is the server's own time.
  };

  // `transport` outlives the source.
  CloudSource(lora::SourceScheme scheme, http::Transport& transport)
      : ObjectStoreSource(scheme), web_(transport) {}

  // Returns a success, or the 412 or 416 that check_range() explains. Follows no redirect. A
  // denied request is repeated once if a newer token can be had.
  Async<http::Response> get(Query query);
  // Works like get(), and returns the whole body.
  Async<TextAnswer> get_text(Query query);

  // Adds the token, or says in `identity` that there is none in `places`.
  static void use_token(Authorized& request, const std::optional<AccessToken>& token,
                        const std::string& places);

  // Builds the request for a query, with its URL and credentials.
  virtual Async<Authorized> authorize(Query query) = 0;
  // See TokenCache::forget().
  virtual void forget_token() = 0;
  [[nodiscard]] virtual Refusal read_refusal(std::string_view body) const = 0;

 private:
  Web web_;
};

}  // namespace dynamod::adapter
