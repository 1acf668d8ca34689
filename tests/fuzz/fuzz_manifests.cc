// Any bytes as a file of `dynamod up -f`: each object that is accepted has a type and a name, and
// is accepted again as JSON.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/document/json_fields.h"
#include "local/manifests/manifest_objects.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  local::Manifests manifests;
  if (!local::add_manifests("file", {reinterpret_cast<const char*>(data), size}, manifests))
    return 0;
  local::order_manifests(manifests, "default");
  for (const local::Manifest& manifest : manifests.objects) {
    for (const char* field : {"apiVersion", "kind", "metadata.name"})
      DYN_ASSERT(!text_at(manifest.object, field).empty());
    local::Manifests again;
    DYN_ASSERT(local::add_manifests("file", encode_json(manifest.object), again));
    DYN_ASSERT(again.objects.size() == 1);
  }
  return 0;
}
