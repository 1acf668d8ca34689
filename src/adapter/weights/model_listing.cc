#include "adapter/weights/model_listing.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "adapter/cache/digest.h"
#include "adapter/revision.h"
#include "adapter/weights/file_choice.h"
#include "base/task_scope.h"
#include "base/text/hash.h"
#include "base/text/size.h"

namespace dynamod::adapter {
namespace {

using weights::Rule;

constexpr std::size_t kSizesAtOnce = 16;

std::unexpected<Error> model_fault(std::string_view subject, const Error& error) {
  return fail(error.kind, fmt::format("{} {}", subject, error.message));
}

SourceFiles files_named(SourceFiles files, const std::set<std::string>& names) {
  std::erase_if(files, [&](const SourceFile& file) { return !names.contains(file.name); });
  return files;
}

std::set<std::string> shards_of(const ShardIndex& index) {
  std::set<std::string> shards;
  for (const auto& [shard, modules] : index) shards.insert(shard);
  return shards;
}

class IndexSink final : public RangeSink {
 public:
  explicit IndexSink(const SourceFile& file) : name_(file.name), missing_{0, file.size} {}

  [[nodiscard]] ByteRange missing() const override { return missing_; }

  Result<> take(std::string_view bytes) override {
    missing_.begin += bytes.size();
    const Result<> added = reader_->add(bytes);
    return added ? added : model_fault(name_, added.error());
  }

  void start_over() override {
    missing_.begin = 0;
    reader_.emplace();
  }

  Result<ShardIndex> finish() {
    Result<ShardIndex> index = reader_->finish();
    if (!index) return model_fault(name_, index.error());
    return index;
  }

 private:
  std::string name_;
  ByteRange missing_;
  std::optional<IndexReader> reader_{std::in_place};
};

// Finds `count` of the files whose sizes add up to `bytes`, and adds their names to `found`.
bool find_sum(std::span<const SourceFile> files, std::size_t count, std::uint64_t bytes,
              std::set<std::string>& found, const std::function<bool()>& is_right) {
  if (count == 0) return bytes == 0 && is_right();
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (files[i].size > bytes) continue;
    found.insert(files[i].name);
    if (find_sum(files.subspan(i + 1), count - 1, bytes - files[i].size, found, is_right))
      return true;
    found.erase(files[i].name);
  }
  return false;
}

// A pin of release 0.3.0 has no names. But in a bucket its revision is a hash of them, which tells
// a few later files from the pinned ones.
void drop_later_files(lora::SourceScheme scheme, const weights::Pin& pin, ModelChoice& choice) {
  constexpr std::size_t kLaterFilesMax = 3;
  constexpr std::size_t kCandidatesMax = 64;
  const weights::Pin now = pin_of(scheme, "", choice);
  SourceFiles candidates;
  std::ranges::copy_if(choice.files, std::back_inserter(candidates), is_companion_file,
                       &SourceFile::name);
  if (now.files <= pin.files || now.files > pin.files + kLaterFilesMax ||
      candidates.size() > kCandidatesMax)
    return;
  std::set<std::string> later;
  ModelChoice rest;
  std::size_t tries = 0;
  const auto is_right = [&] {
    if (++tries > kCandidatesMax) return false;
    rest.files = files_outside(choice.files, files_named(candidates, later));
    return pin_of(scheme, "", rest).revision == pin.revision;
  };
  if (find_sum(candidates, now.files - pin.files, now.size_bytes - pin.size_bytes, later, is_right))
    choice.files = std::move(rest.files);
}

class ModelLister {
 public:
  ModelLister(RemoteFile remote, weights::Order order)
      : remote_(std::move(remote)),
        order_(std::move(order)),
        has_pin_(!order_.pin.revision.empty()),
        rule_(has_pin_ ? order_.pin.selection.rule : order_.rule) {}

  Async<ModelListing> list() {
    ModelListing listing;
    CO_TRY(listing.snapshot,
           co_await remote_.source.list_tree(remote_.uri, guess_files(order_.include, rule_)));
    add_listed(std::move(listing.snapshot.files));
    if (const auto found = std::ranges::find(listed_, kSignatureName, &SourceFile::name);
        found != listed_.end())
      listing.snapshot.signature = *found;
    if (order_.pin.selection.names.empty()) {
      CO_TRY(listing.chosen, co_await choose(rule_, listed_));
      if (has_pin_) drop_later_files(remote_.uri.scheme, order_.pin, listing.chosen);
      describe(listing.chosen);
    } else {
      CO_TRY(listing.chosen, co_await find_pinned(&listing.lost));
    }
    listing.snapshot.files = listing.chosen.files;
    const bool has_terms = !order_.named_digest.empty() || !order_.terms.trust.empty();
    if (!has_terms || order_.rule == Rule::kKnownFiles) co_return listing;
    const Rule rule = rule_ == Rule::kKnownFiles ? Rule::kAllButCopies : Rule::kKnownFiles;
    Result<ModelChoice> other = co_await choose(rule, has_pin_ ? listing.chosen.files : listed_);
    if (!other && other.error().kind != Error::Kind::kInvalid)
      co_return std::unexpected(other.error());
    if (!other || other->files == listing.chosen.files) co_return listing;
    describe(*other);
    std::ranges::move(files_outside(other->files, listing.chosen.files),
                      std::back_inserter(listing.snapshot.files));
    listing.other = *std::move(other);
    co_return listing;
  }

 private:
  void add_listed(SourceFiles files) {
    std::ranges::move(files, std::back_inserter(listed_));
    std::ranges::sort(listed_, {}, &SourceFile::name);
    listed_.erase(std::ranges::unique(listed_, {}, &SourceFile::name).begin(), listed_.end());
  }

  // Starts a choice with those of the files that are the index's shards, or are among `files`.
  Async<ModelChoice> with_shards(SourceFiles files) {
    const std::optional<SourceFile> index = find_index(files);
    if (!index) co_return ModelChoice{std::move(files)};
    if (!indexes_.contains(index->name)) CO_CHECK(co_await read_index(*index));
    std::set<std::string> names = shards_of(*indexes_.at(index->name));
    for (const SourceFile& file : files) names.insert(file.name);
    co_return ModelChoice{.files = files_named(listed_, names), .index = indexes_.at(index->name)};
  }

  Async<> read_index(SourceFile file) {
    RemoteFile remote = remote_;
    CO_TRY(remote.file, co_await remote.source.detail(remote.uri, file));
    if (remote.file.size > kIndexBytesMax) {
      co_return fail(Error::Kind::kInvalid,
                     fmt::format("{} has {}, and the limit is {}", file.name,
                                 size_text(remote.file.size), size_text(kIndexBytesMax)));
    }
    IndexSink sink(remote.file);
    CO_CHECK(co_await read_range(&remote, &sink));
    CO_TRY(ShardIndex index, sink.finish());
    if (!remote.source.can_list()) {
      std::vector<std::string> guesses{file.name};
      std::ranges::copy(shards_of(index), std::back_inserter(guesses));
      CO_TRY(Snapshot more, co_await remote.source.list_tree(remote.uri, std::move(guesses)));
      add_listed(std::move(more.files));
    }
    indexes_[file.name] = std::make_shared<ShardIndex>(std::move(index));
    co_return Result<>();
  }

  Async<ModelChoice> choose(Rule rule, SourceFiles files) {
    const bool takes_rest = rule == Rule::kAllButCopies;
    if (takes_rest) {
      files = with_wanted_layout(std::move(files), order_.include);
    } else if (!remote_.source.can_list()) {
      const std::vector<std::string> guesses = guess_files(order_.include, rule);
      files = files_named(std::move(files), {guesses.begin(), guesses.end()});
    }
    CO_TRY(ModelChoice choice, co_await with_shards(std::move(files)));
    choice.selection.rule = rule;
    Result<SourceFiles> chosen =
        choose_files(choice.files, shards_of(*choice.index), order_.include);
    if (takes_rest && chosen) {
      chosen = add_further_files(choice.files, *chosen);
      if (const Result<> whole = check_layers(listed_, *chosen); !whole)
        chosen = std::unexpected(whole.error());
    } else if (takes_rest && !order_.needs.weights) {
      if (SourceFiles part = files_without_weights(choice.files); !part.empty())
        chosen = std::move(part);
    }
    if (!chosen) co_return model_fault("the source", chosen.error());
    CO_TRY(choice.files, co_await with_sizes(*std::move(chosen)));
    co_return choice;
  }

  Async<ModelChoice> find_pinned(std::vector<std::string>* lost) {
    std::set<std::string> names;
    // A model's author can edit the annotation that a restored pin comes from.
    std::ranges::copy_if(order_.pin.selection.names, std::inserter(names, names.end()),
                         is_model_file_name);
    CO_TRY(ModelChoice choice, co_await with_shards(files_named(listed_, names)));
    if (choice.files.empty())
      co_return fail(Error::Kind::kNotFound,
                     "the source has none of the pinned files: restore them");
    names.merge(shards_of(*choice.index));
    for (const SourceFile& file : choice.files) names.erase(file.name);
    lost->assign(names.begin(), names.end());
    choice.selection = order_.pin.selection;
    CO_TRY(choice.files, co_await with_sizes(std::move(choice.files)));
    co_return choice;
  }

  Async<SourceFiles> with_sizes(SourceFiles files) {
    auto measure = [&](std::size_t i) { return complete(&files[i]); };
    CO_CHECK(co_await for_each_index(files.size(), kSizesAtOnce, std::move(measure)));
    if (const Result<> fits = check_model_files(files); !fits)
      co_return model_fault("the source", fits.error());
    co_return files;
  }

  Async<> complete(SourceFile* file) {
    if (file->size == 0) {
      CO_TRY(*file, co_await remote_.source.detail(remote_.uri, *file));
    }
    // Its parts could be those of two versions.
    if (file->version.empty() && file->sha256.empty()) file->ranges = SourceFile::Ranges::kNo;
    co_return Result<>();
  }

  void describe(ModelChoice& choice) const {
    weights::Selection& selection = choice.selection;
    std::size_t bytes = 0;
    for (const SourceFile& file : choice.files) {
      if (!choice.index->contains(file.name))
        bytes += selection.names.emplace_back(file.name).size();
    }
    if (bytes > weights::kNamesBytesMax) selection.names.clear();
    SourceFiles rest = files_outside(listed_, choice.files);
    // Every rule takes these, so they have come after the pin.
    std::erase_if(rest, [](const SourceFile& file) { return is_companion_file(file.name); });
    selection.missing = summarize_names(add_further_files(rest, {}));
    std::erase_if(rest, [](const SourceFile& file) { return !is_weights_name(file.name); });
    selection.left_out = summarize_names(rest);
  }

  RemoteFile remote_;
  weights::Order order_;
  bool has_pin_;
  Rule rule_;
  SourceFiles listed_;
  std::map<std::string, std::shared_ptr<const ShardIndex>> indexes_;
};

}  // namespace

weights::Pin pin_of(lora::SourceScheme scheme, const std::string& source_revision,
                    const ModelChoice& choice) {
  weights::Pin pin{
      .revision = revision_of(scheme, {.revision = source_revision, .files = choice.files}),
      .files = choice.files.size(),
      .selection = choice.selection};
  std::string sizes;
  std::vector<FileDigest> digests;
  for (const SourceFile& file : choice.files) {
    pin.size_bytes += file.size;
    sizes += fmt::format("{}\t{}\n", file.name, file.size);
    if (!file.sha256.empty()) digests.push_back({file.name, file.size, file.sha256});
  }
  // A web server may not tell versions apart. Then only the digest does.
  if (pin.revision.empty()) pin.revision = content_revision(sha256_hex(sizes));
  if (digests.size() == pin.files) pin.digest = "sha256:" + content_digest(std::move(digests));
  return pin;
}

Async<ModelListing> list_model(RemoteFile remote, weights::Order order) {
  ModelLister lister(std::move(remote), std::move(order));
  co_return co_await lister.list();
}

}  // namespace dynamod::adapter
