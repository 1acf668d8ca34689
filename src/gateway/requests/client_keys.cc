// A replaced set stays valid for the requests that are checking it.
#include "gateway/requests/client_keys.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/hash.h"

namespace dynamod::gateway {

Result<std::size_t> ClientKeys::replace(std::string_view text) {
  auto digests = std::make_shared<std::set<std::string>>();
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view key = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (key.empty() || key.starts_with('#')) continue;
    if (!std::ranges::all_of(key, [](char c) { return c > ' ' && c <= '~'; })) {
      return fail(Error::Kind::kInvalid,
                  fmt::format("line {} has a space or a character that is not printable ASCII; "
                              "write one key on each line",
                              number));
    }
    digests->insert(sha256(key));
  }
  const std::size_t count = digests->size();
  const std::scoped_lock lock(mutex_);
  digests_ = std::move(digests);
  return count;
}

bool ClientKeys::admits(const http::Headers& headers) const {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const std::set<std::string>> digests = digests_;
  lock.unlock();
  if (!digests) return true;

  constexpr std::string_view kScheme = "bearer ";
  const std::string_view authorization = headers.find("authorization").value_or("");
  if (lower(authorization.substr(0, kScheme.size())) == kScheme &&
      digests->contains(sha256(trimmed(authorization.substr(kScheme.size()))))) {
    return true;
  }
  const std::optional<std::string_view> key = headers.find("x-api-key");
  return key && digests->contains(sha256(*key));
}

}  // namespace dynamod::gateway
