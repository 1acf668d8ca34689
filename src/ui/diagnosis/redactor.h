// Removes secrets from objects, logs and messages. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/document/json.h"

namespace re2 {
class RE2;
}

namespace dynamod::diagnosis {

// Which values of variables and arguments are also removed from free text.
enum class Suspects : std::uint8_t {
  // It selects values whose name suggests a credential, and the passwords and queries of URIs.
  kCredentials,
  kLongValues,  // It adds any other value that is long enough to be a credential.
};

class Redactor {
 public:
  explicit Redactor(Suspects suspects);
  ~Redactor();

  // Remembers the secrets in `document`, so that text() finds them wherever they are quoted.
  void learn(const json::value& document);

  // Without remembered secrets, the credentials of URIs, and what has the form of a token, a
  // private key or an assignment to a credential. If there is too much to remember, returns a
  // placeholder.
  [[nodiscard]] std::string text(std::string_view input);

  // Returns the document without managedFields and the values of variables and headers. Annotations
  // and arguments keep their values only if these are known to be harmless. Messages go through
  // text().
  [[nodiscard]] json::value document(json::value value);

 private:
  void redact(json::value& value, std::string_view key);
  void redact_members(json::object& object, std::string_view key);
  void redact_arguments(json::array& words);
  void redact_annotations(json::object& annotations);
  void hide(json::value& value, std::string_view name);
  void remember(std::string_view secret);
  void remember_uris(std::string_view text);

  Suspects suspects_;
  bool is_learning_ = false;
  std::set<std::string, std::less<>> secrets_;
  std::size_t secret_bytes_ = 0;
  std::unique_ptr<re2::RE2> known_;  // matches `secrets_`; null after they have changed
};

}  // namespace dynamod::diagnosis
