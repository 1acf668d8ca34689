// Any bytes as --adapters-from, and as a client's model name: a name that gets a URI stays below
// its folder, and names a valid object.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/text/host_names.h"
#include "gateway/publishing/call.h"
#include "kinds/model/folder.h"
#include "protocol/lora/source_prefix.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::gateway;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto folder = kinds::parse_folder(text)) {
    DYN_ASSERT(kinds::parse_folder(folder->text()) == folder);
    const std::optional<std::string> uri = kinds::adapter_uri(*folder, folder->name_prefix + "x");
    DYN_ASSERT(!uri || lora::is_under_prefix(*uri, folder->uri));
  }

  for (const std::string root : {"s3://b/p/", "file:///p/", "https://h/p/", "hf://o/r/",
                                 "oci://h/p/", "gs://b/p/", "az://account/container/"}) {
    const std::optional<std::string> uri = kinds::adapter_uri({"a/", root}, text);
    if (!uri) continue;
    DYN_ASSERT(uri->starts_with(root) && uri->size() > root.size());
    const std::string rest = "/" + uri->substr(root.size());
    DYN_ASSERT(!rest.contains("/.") && !rest.contains("//"));
    DYN_ASSERT(rest.find_first_of("%?#@:;\\* ") == std::string::npos);
    DYN_ASSERT(is_dns_label(published_object(text, *uri)));
  }
  return 0;
}
