#include "adapter/sources/source_guard.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/web.h"
#include "protocol/lora/source_prefix.h"

namespace dynamod::adapter {

namespace {

// A store redirects to a few hosts of its storage. Beyond this, all its requests are restricted.
constexpr std::size_t kRedirectOriginsMax = 4096;

constexpr std::string_view kAddressRefusal =
    "sources may not reach loopback, link-local or metadata addresses: use another host, or ask "
    "an administrator to set the agent's --allow-address";

}  // namespace

class SourceGuard::GuardedTransport final : public http::Transport {
 public:
  GuardedTransport(SourceGuard guard, lora::SourceScheme scheme, http::Transport& inner)
      : guard_(std::move(guard)), scheme_(scheme), inner_(inner) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    peer.target = request.target;
    if (is_web()) {
      CO_CHECK(guard_.check(peer.text()));
    }
    if (is_restricted(peer)) {
      options.permits_address = [allowed = guard_.allowed_addresses_](std::string_view address) {
        return is_permitted_address(address, allowed);
      };
    }
    auto response = co_await inner_.send(peer, std::move(request), std::move(options));
    if (response) {
      remember_redirect(peer, response->headers.get("Location"));
    } else if (response.error().kind == Error::Kind::kForbidden) {
      response = fail_forbidden(Error::Cause::kRule, std::string(kAddressRefusal));
    }
    co_return response;
  }

 private:
  [[nodiscard]] bool is_web() const {
    return scheme_ == lora::SourceScheme::kHttp || scheme_ == lora::SourceScheme::kHttps;
  }

  [[nodiscard]] bool restricts_every_origin() const {
    return is_web() || scheme_ == lora::SourceScheme::kOci || guard_.has_secret_ ||
           redirect_origins_.size() >= kRedirectOriginsMax;
  }

  // Only a literal address or localhost is exempt: the owner of a name decides what it resolves to.
  [[nodiscard]] bool is_named_by_a_prefix(const Url& peer) const {
    return (peer.host == "localhost" || parse_address_range(peer.host)) &&
           std::ranges::count(guard_.named_servers_, lora::prefix_server(peer.origin())) > 0;
  }

  [[nodiscard]] bool is_restricted(const Url& peer) const {
    return guard_.restricts_addresses_ && !is_named_by_a_prefix(peer) &&
           (restricts_every_origin() || redirect_origins_.contains(peer.origin()));
  }

  // A source may keep a redirect's target and ask it directly later.
  void remember_redirect(const Url& from, std::string_view location) {
    if (location.empty() || !guard_.restricts_addresses_ || restricts_every_origin()) return;
    const auto target = resolve_location(from, location);
    if (target && target->origin() != from.origin()) redirect_origins_.insert(target->origin());
  }

  SourceGuard guard_;
  lora::SourceScheme scheme_;
  http::Transport& inner_;
  std::set<std::string> redirect_origins_;
};

std::unexpected<Error> SourceGuard::AllowList::refuse() const {
  return fail_forbidden(
      Error::Cause::kRule,
      fmt::format("{} {}: use an allowed source, or ask an administrator to add a prefix", rule,
                  lora::allowed_prefixes_text(prefixes)));
}

SourceGuard::SourceGuard(const SourceRestrictions& agent, const lora::SourceTerms& terms)
    : has_secret_(!terms.secret.empty()),
      restricts_addresses_(agent.any() || !terms.allowed.empty() || has_secret_),
      allowed_addresses_(agent.allowed_addresses) {
  if (!agent.prefixes.empty()) lists_.push_back({"the agent's --allow-source", agent.prefixes});
  if (!terms.allowed.empty()) lists_.push_back({"the source policy", terms.allowed});
  if (!terms.within.empty()) lists_.push_back({"spec.source.within", terms.within});
  // Terms come with a request, so they cannot lift what the agent's flags restrict.
  for (const std::string& prefix : agent.any() ? agent.prefixes : terms.allowed) {
    named_servers_.push_back(lora::prefix_server(prefix));
  }
  std::erase(named_servers_, "");
}

Result<> SourceGuard::check(std::string_view uri) const {
  for (const AllowList& list : lists_) {
    if (!lora::is_under_any_prefix(uri, list.prefixes)) return list.refuse();
  }
  return {};
}

std::unique_ptr<http::Transport> SourceGuard::transport(lora::SourceScheme scheme,
                                                        http::Transport& inner) const {
  return std::make_unique<GuardedTransport>(*this, scheme, inner);
}

}  // namespace dynamod::adapter
