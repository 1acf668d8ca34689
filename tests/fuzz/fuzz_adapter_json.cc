// Any bytes as adapter_config.json, as a model's config.json, as the hub's list of a repository, as
// credentials of a container.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "adapter/sources/aws/aws_credentials.h"
#include "adapter/sources/hf_source.h"
#include "adapter/verify/adapter_config.h"
#include "adapter/verify/architectures.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::adapter;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto config = parse_adapter_config(text)) DYN_ASSERT(config->rank > 0);
  if (const auto base = parse_base_config(text)) (void)architecture_of(*base);
  HubListing listing = parse_hub_description(text).value_or(HubListing());
  (void)add_hub_page(text, listing);
  for (const SourceFile& file : listing.files) DYN_ASSERT(!file.name.contains('/'));
  (void)parse_credentials_json(text, "fuzz");
  return 0;
}
