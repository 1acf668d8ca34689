#include "adapter/sources/source_guard.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/web.h"
#include "protocol/lora/inner_prefix.h"
#include "protocol/lora/source_prefix.h"

namespace dynamod::adapter {

namespace {

// A store redirects to a few hosts of its storage. Beyond this, all its requests are restricted.
constexpr std::size_t kRedirectOriginsMax = 4096;

constexpr std::string_view kAddressRefusal =
    "sources may not reach loopback, link-local or metadata addresses: use another host, or ask "
    "an administrator to set the agent's --allow-address";

constexpr std::string_view kPrivateAddressRefusal =
    "sources may not reach private, loopback, link-local or metadata addresses: use another host, "
    "or ask an administrator to name a private one in the source policy, or to set the agent's "
    "--allow-address";

// Only the model's own list may have inner prefixes.
constexpr std::string_view kWithinRule = "spec.source.within";

bool list_covers(const SourceGuard::AllowList& list, std::string_view uri) {
  if (list.rule != kWithinRule) return lora::is_under_any_prefix(uri, list.prefixes);
  return std::ranges::any_of(list.prefixes, [uri](const std::string& prefix) {
    return lora::is_under_prefix(uri, lora::plain_prefix(prefix));
  });
}

// Returns "hf://ORG/NAME" if the request asks the hub to describe that repository, and else "".
std::string described_repository(std::string_view target) {
  constexpr std::string_view kModels = "/api/models/";
  target = target.substr(0, target.find('?'));
  const std::size_t start = target.find(kModels);
  if (start == std::string_view::npos) return "";
  target.remove_prefix(start + kModels.size());
  return fmt::format("hf://{}", target.substr(0, target.find('/', target.find('/') + 1)));
}

// The hub redirects the former names of a repository, and other spellings of its name. A list of
// ordinary prefixes permits that, because its repository has then moved as a whole.
bool permits_repository(const SourceGuard::AllowList& list, const std::string& repository) {
  return std::ranges::any_of(list.prefixes, [&repository](const std::string& prefix) {
    const std::string plain = lora::plain_prefix(prefix);
    return !lora::is_inner_prefix(prefix) || lora::is_under_prefix(plain, repository);
  });
}

}  // namespace

class SourceGuard::GuardedTransport final : public http::Transport {
 public:
  GuardedTransport(SourceGuard guard, lora::SourceScheme scheme, http::Transport& inner)
      : guard_(std::move(guard)), scheme_(scheme), inner_(inner) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    peer.target = request.target;
    if (is_web()) {
      CO_CHECK(guard_.check(peer.text()));
    } else if (scheme_ == lora::SourceScheme::kHf) {
      CO_CHECK(check_repository(described_repository(peer.target)));
    }
    const PrivateNetworks networks = private_networks(peer);
    if (is_restricted(peer)) {
      options.permits_address = [networks,
                                 allowed = guard_.allowed_addresses_](std::string_view address) {
        return is_permitted_address(address, allowed, networks);
      };
    }
    auto response = co_await inner_.send(peer, std::move(request), std::move(options));
    if (response) {
      remember_redirect(peer, response->headers.get("Location"));
    } else if (response.error().kind == Error::Kind::kForbidden) {
      const bool is_stricter = networks == PrivateNetworks::kRestricted;
      response = fail_forbidden(
          Error::Cause::kRule, std::string(is_stricter ? kPrivateAddressRefusal : kAddressRefusal));
    }
    co_return response;
  }

 private:
  [[nodiscard]] bool is_web() const {
    return scheme_ == lora::SourceScheme::kHttp || scheme_ == lora::SourceScheme::kHttps;
  }

  [[nodiscard]] Result<> check_repository(const std::string& repository) const {
    for (const AllowList& list : guard_.lists_) {
      if (!repository.empty() && !permits_repository(list, repository)) return list.refuse();
    }
    return {};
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

  // A model's author writes spec.source.within, so that list names no server.
  [[nodiscard]] PrivateNetworks private_networks(const Url& peer) const {
    const auto names_peer = [server = lora::prefix_server(peer.origin())](const AllowList& list) {
      return list.rule != kWithinRule &&
             std::ranges::count(list.prefixes, server, lora::prefix_server) > 0;
    };
    return is_web() && guard_.restricts_private_networks_ &&
                   std::ranges::none_of(guard_.lists_, names_peer)
               ? PrivateNetworks::kRestricted
               : PrivateNetworks::kPermitted;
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
  // An agent that may reach loopback runs on its user's own machine.
  restricts_private_networks_ =
      !terms.allowed.empty() ||
      (agent.restrict_addresses && !is_permitted_address("127.0.0.1", allowed_addresses_));
  if (!agent.prefixes.empty()) lists_.push_back({"the agent's --allow-source", agent.prefixes});
  if (!terms.allowed.empty()) lists_.push_back({"the source policy", terms.allowed});
  if (!terms.within.empty()) lists_.push_back({kWithinRule, terms.within});
  // Terms come with a request, so they cannot lift what the agent's flags restrict.
  for (const std::string& prefix : agent.any() ? agent.prefixes : terms.allowed) {
    named_servers_.push_back(lora::prefix_server(prefix));
  }
  std::erase(named_servers_, "");
}

Result<> SourceGuard::check(std::string_view uri) const {
  for (const AllowList& list : lists_) {
    if (!list_covers(list, uri)) return list.refuse();
  }
  return {};
}

std::unique_ptr<http::Transport> SourceGuard::transport(lora::SourceScheme scheme,
                                                        http::Transport& inner) const {
  return std::make_unique<GuardedTransport>(*this, scheme, inner);
}

}  // namespace dynamod::adapter
