// Lists a base model's source, and finds there the files of a pin, or those that a rule chooses.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapter/download/range_reader.h"
#include "adapter/weights/further_files.h"
#include "adapter/weights/shard_index.h"
#include "protocol/weights/orders.h"

namespace dynamod::adapter {

// The files that one weights::Rule, or a pin, selects from a source.
struct ModelChoice {
  SourceFiles files = {};  // They are sorted by name, and have their sizes.
  weights::Selection selection = {};
  std::shared_ptr<const ShardIndex> index = std::make_shared<ShardIndex>();
};

struct ModelListing {
  Snapshot snapshot = {};  // It has the files of both choices.
  ModelChoice chosen = {};
  // What the other weights::Rule selects, if that differs and the order names a digest or signers.
  // The digest or signature may have been made for these files.
  std::optional<ModelChoice> other = {};
  std::vector<std::string> lost = {};  // The pin names these, and the source lacks them.
};

// Returns what a pin of these files would be. It has a digest if all their SHA-256 are known.
[[nodiscard]] weights::Pin pin_of(lora::SourceScheme scheme, const std::string& source_revision,
                                  const ModelChoice& choice);

// Lists the source and selects the model's files: those that the pin names, or else by the rule. It
// downloads only shard indexes. `remote.file` is ignored, and the errors are those of a Source.
[[nodiscard]] Async<ModelListing> list_model(RemoteFile remote, weights::Order order);

}  // namespace dynamod::adapter
