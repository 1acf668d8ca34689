// Enforces the rules for reading sources that adapters and base models share: allow-lists, Secrets,
// the privacy of the cache, and the records of what each model has read. A store first calls
// admit(), and then lists the source with the resulting SourceJob. It must be used on its store's
// event loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapter/copies/copy_rules.h"
#include "adapter/download/range_reader.h"
#include "adapter/secrets/source_pool.h"
#include "base/lru_map.h"
#include "base/system/offload.h"

namespace dynamod::adapter {

// All of these outlive the store, and belong to its loop.
struct StoreServices {
  Executor executor;
  Clock& clock;
  Rng& rng;
  Offload& offload;
};

// Describes one call to a store, after its terms have admitted it.
struct SourceJob {
  using Lister = std::function<Async<Snapshot>(RemoteFile)>;

  std::string uri;
  lora::SourceUri parsed;
  lora::SourceTerms terms;
  std::shared_ptr<SourceSet> set;
  std::string owner = {};  // the model's UID
  // Only a base model has this. It takes the place of Source::look().
  Lister list_model = {};
  std::string folder = {};  // If it is set, Source::look_in_folder() is asked with this root.
  // A download from a peer has no owner, because it proves no access. It is for this model.
  std::string copied_for = {};

  [[nodiscard]] Source& source() const { return *set->sources.at(parsed.scheme); }

  // Returns the fingerprint narrowed to the job's Secret, if it has one, so that a job without that
  // Secret does not find the content in the cache.
  [[nodiscard]] std::string scoped(std::string fingerprint) const;
  // Names the Secret in the error, and removes its values.
  [[nodiscard]] std::unexpected<Error> explain(Error error) const;
  // Returns what the owner's record says after this job has read that content.
  [[nodiscard]] ContentRead read_of(std::string digest, std::string revision) const;
  // SourceSet::readable_pins has this key once its credentials have read the URI for the owner.
  [[nodiscard]] std::string access_key() const;
  // Returns true if the source keeps old revisions, but the allow-lists do not cover this one. It
  // may then be used only while the URI points to it.
  [[nodiscard]] bool must_be_current(std::string_view revision) const;
  // Returns whether the job may have this recorded content without any check of credentials.
  [[nodiscard]] bool is_public(const ContentRead& read) const;
  // Narrows `like` to the reads that may stand in for this job's source.
  [[nodiscard]] std::optional<ContentRead> permitted_reads(ContentRead like, CopyCase facts) const;
};

// Sums the sizes that a source states, and refuses those that no adapter has.
[[nodiscard]] Result<std::uint64_t> adapter_size(const Snapshot& snapshot);

class SourceAccess {
 public:
  struct Options {
    SourcePoolOptions pool;
    // A file:// URI may lead into neither cache. The second is that of the agent's other store.
    std::string cache_root;
    std::string other_cache;
  };

  SourceAccess(StoreServices services, Sources sources, Options options);

  // Parses the URI, checks it against the allow-lists, and obtains the credentials that `terms`
  // name. It does not contact the source. Pass `list_model` only for a base model.
  [[nodiscard]] Async<SourceJob> admit(std::string uri, lora::SourceTerms terms,
                                       SourceJob::Lister list_model = {});
  // Applies only the agent's own allow-list, as for an offer to a peer.
  [[nodiscard]] Async<> check_allowed(std::string uri);
  // This must succeed before content that a Secret has read enters the cache.
  [[nodiscard]] Async<> mark_private();

  // These list the source, with a few retries. Their errors must pass SourceJob::explain().
  [[nodiscard]] Async<Snapshot> look(SourceJob job);
  [[nodiscard]] Async<std::vector<Candidate>> look_below(SourceJob job);
  // Lists `revision` if the source still has it and the allow-lists cover it. Otherwise it lists
  // the current revision, so the caller must compare.
  [[nodiscard]] Async<Snapshot> look_for(SourceJob job, std::string revision);
  // Calls look_for(), and with a Secret or `checks_access` also check_readable().
  [[nodiscard]] Async<Snapshot> probe(SourceJob job, std::string revision, bool checks_access);
  // Calls probe(), but gives up soon, because a copy can stand in during an outage.
  [[nodiscard]] Async<Snapshot> consult_source(SourceJob job, std::string revision,
                                               bool checks_access);
  // Checks that the job's credentials can read the files, and not only list them.
  [[nodiscard]] Async<> check_readable(SourceJob job, Snapshot snapshot);
  [[nodiscard]] RemoteFile remote_of(const SourceJob& job) const;

  // These read and extend the record of what the job's model has read. A failed write is ignored,
  // because it only means that the source is asked again.
  [[nodiscard]] Task<ModelRecord> record_of(SourceJob job);
  Task<> record_read(SourceJob job, ContentRead read);

 private:
  template <class T>
  Async<T> ask(std::function<Async<T>()> question);
  Async<> check_outside_cache(std::vector<std::string> paths);

  StoreServices services_;
  Options options_;
  SourcePool pool_;
  base::LruMap<std::string, SteadyTime> outages_{kSourceSetsMax};  // when each server failed
  bool is_cache_marked_ = false;
};

}  // namespace dynamod::adapter
