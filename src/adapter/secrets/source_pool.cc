#include "adapter/secrets/source_pool.h"

#include <algorithm>

#include <fmt/format.h>

namespace dynamod::adapter {

SourcePool::SourcePool(Clock& clock, Sources plain, SourcePoolOptions options)
    : clock_(clock),
      options_(std::move(options)),
      plain_(std::make_shared<SourceSet>(SourceSet{
          .sources = std::move(plain), .guard = SourceGuard(options_.restrictions, {})})) {
  if (options_.secrets != nullptr) secrets_.emplace(clock, *options_.secrets);
}

Async<std::shared_ptr<SourceSet>> SourcePool::acquire(std::string uri, lora::SourceTerms terms) {
  SourceGuard guard(options_.restrictions, terms);
  CO_CHECK(guard.check(uri));
  if (terms.secret.empty() && terms.allowed.empty() && terms.within.empty()) co_return plain_;
  if (!options_.build || (!terms.secret.empty() && !secrets_)) {
    co_return fail(Error::Kind::kForbidden, "only an agent can use a Secret or an allow-list");
  }
  SecretPtr secret;
  if (!terms.secret.empty()) {
    CO_TRY(secret, co_await secrets_->get(terms.secret));
    CO_CHECK(secret->check_covers(uri));
  }
  const Key key(secret ? secret->version : "", terms.allowed, terms.within);
  if (!sets_.contains(key)) {
    if (secret) drop_earlier_versions(*secret);
    CO_CHECK(make_room());
    sets_[key] = std::make_shared<SourceSet>(
        SourceSet{++last_id_, options_.build(terms, secret), std::move(guard), secret});
  }
  const std::shared_ptr<SourceSet> set = sets_.at(key);
  set->last_used = clock_.now();
  co_return set;
}

void SourcePool::drop_earlier_versions(const SourceSecret& current) {
  std::erase_if(sets_, [&current](const auto& keyed) {
    const SecretPtr& secret = keyed.second->secret;
    return keyed.second.use_count() == 1 && secret && secret->name == current.name &&
           secret->version != current.version;
  });
}

Result<> SourcePool::make_room() {
  if (sets_.size() < kSourceSetsMax) return {};
  const auto rank = [](const auto& keyed) {
    return std::pair(keyed.second.use_count() > 1, keyed.second->last_used);
  };
  const auto oldest = std::ranges::min_element(sets_, {}, rank);
  if (oldest->second.use_count() > 1) {
    return fail(Error::Kind::kRateLimited,
                fmt::format("the agent is fetching with {} different Secrets or allow-lists: try "
                            "again when one of them has finished",
                            kSourceSetsMax));
  }
  sets_.erase(oldest);
  return {};
}

}  // namespace dynamod::adapter
