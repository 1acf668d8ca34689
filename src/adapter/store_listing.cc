// Lists a source without checking its files, for a gateway's lookup or the operator's look.
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "adapter/listing.h"
#include "adapter/store.h"
#include "base/with_timeout.h"
#include "protocol/lora/inner_prefix.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kDefaultListingLimit = std::chrono::minutes(2);

// Returns the directory whose absence means a lost volume, and not a deleted adapter.
std::string root_of_listing(const SourceJob& job) {
  if (job.terms.within.size() == 1) return lora::prefix_root(job.terms.within.front());
  const std::string_view uri = job.uri;
  return std::string(uri.substr(0, uri.rfind('/', uri.find_last_not_of('/')) + 1));
}

// A folder's listing does not find an archive whose name lacks an ending, but a declared model may
// follow one.
Async<Snapshot> list_adapter(SourceAccess* access, SourceJob job, bool follows) {
  SourceJob in_folder = job;
  in_folder.folder = root_of_listing(job);
  Result<Snapshot> listed = co_await access->look(std::move(in_folder));
  if (listed || listed.error().kind != Error::Kind::kNotFound || !follows) co_return listed;
  Result<Snapshot> archive = co_await access->look(std::move(job));
  if (archive || is_worth_a_try(archive.error())) co_return archive;
  co_return listed;
}

}  // namespace

Async<Resolved> Store::list_job(Job job, Pin pin) {
  const Duration limit = pin.listing_limit.value_or(kDefaultListingLimit);
  auto listing = list_adapter(&access_, job, pin.follows);
  CO_TRY(Snapshot snapshot,
         co_await with_timeout(services_.clock, limit, "the source", std::move(listing)));
  Resolved resolved{revision_of(job.parsed.scheme, snapshot)};
  resolved.listing = listing_of(job.parsed.scheme, snapshot, services_.clock.wall());
  if (!resolved.revision.empty() || !pin.follows) co_return resolved;
  // Only the content shows whether a source without versions has changed.
  auto watch = std::make_shared<Watch>();
  CO_TRY(const Fetched whole, co_await fetch_listed(job, std::move(snapshot), std::move(watch)));
  resolved.revision = content_revision(whole.adapter.digest);
  co_return resolved;
}

}  // namespace dynamod::adapter
