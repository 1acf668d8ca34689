// Any bytes as the record of the last start of `dynamod serve`, which can be written and read
// again, and as the snapshots that release 0.5.0 has left on a model, which are converted only
// once.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "local/serve/last_start.h"
#include "local/up/snapshot_migration.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto start = serve::decode_last_start(text)) {
    DYN_ASSERT(serve::decode_last_start(serve::encode_last_start(*start)).value() == *start);
    const auto never = [](const std::string& /*uri*/) { return false; };
    const auto named =
        std::ranges::count_if(*start, [](const auto& one) { return !one.second.has_left; });
    DYN_ASSERT(std::ssize(serve::absent_adapters(*start, {}, never).leaving) == named);
  }

  serve::RememberedModel stored{
      .model = {
          .spec = {.model_type = kinds::ModelType::kLora,
                   .source = kinds::ModelSource{.uri = "file:///out", .digest = "sha256:a"}}}};
  stored.model.metadata.annotations["dynamod.dev/snapshots"] = text;
  cli::migrate_snapshots(stored, {}, cli::WrittenBy::kOtherRelease);
  const kinds::DynamoModel once = stored.model;
  cli::migrate_snapshots(stored, {}, cli::WrittenBy::kOtherRelease);
  DYN_ASSERT(stored.model == once);
  return 0;
}
