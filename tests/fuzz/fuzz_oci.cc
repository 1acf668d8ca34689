// Any bytes as what a registry or a docker config says: no layer gets a name that leaves the
// adapter's directory or a locator that leaves the repository, and no token leaves its header.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "adapter/sources/oci/challenge.h"
#include "adapter/sources/oci/docker_config.h"
#include "adapter/sources/oci/manifest.h"
#include "adapter/sources/web.h"
#include "protocol/lora/source_terms.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::adapter;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto manifest = parse_oci_manifest(text)) {
    DYN_ASSERT(manifest->child_digest.empty() || lora::is_content_digest(manifest->child_digest));
    const auto select = manifest->is_image ? image_layers : select_layers;
    const auto snapshot = select("place", manifest->layers);
    DYN_ASSERT(!snapshot || !snapshot->files.empty());
    for (const SourceFile& file : snapshot.value_or(Snapshot()).files) {
      DYN_ASSERT(!file.name.contains('/') && !file.name.starts_with('.'));
      DYN_ASSERT(lora::is_content_digest(file.locator));
    }
  }
  std::vector<OciLayer> kit{{.sha256 = std::string(64, 'a')}};
  name_kit_layers(kit, text);
  if (const auto next = resolve_location({"https", "registry", 443, "/v2/a/?b"}, text)) {
    DYN_ASSERT(next->target.starts_with('/'));
    DYN_ASSERT(next->origin() == "https://registry" || text.contains("//"));
  }
  (void)parse_registry_challenge({{"WWW-Authenticate", std::string(text)}});
  if (const auto token = parse_registry_token(text)) {
    DYN_ASSERT(token->header.find_first_of("\r\n") == std::string::npos);
  }
  if (const auto match = match_docker_config(text, {"registry.test:5000", "team/a"})) {
    DYN_ASSERT(!match->helper.contains('/'));
  }
  (void)parse_helper_login(text);
  if (const auto api = ecr_api(text)) DYN_ASSERT(!api->region.contains('.'));
  return 0;
}
