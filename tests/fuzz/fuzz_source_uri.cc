// Any bytes as a source URI: advice has nothing that redaction would hide, and a directory of a
// repository stays inside it.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/lora/source_uri.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::lora;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const std::string advice = source_uri_advice(text); !advice.empty()) {
    const auto begin = advice.find(' ') + 1;
    const std::string uri = advice.substr(begin, advice.rfind(" instead") - begin);
    DYN_ASSERT(parse_source_uri(uri) && redact_uri(uri) == uri);
  }
  const auto uri = parse_source_uri(text);
  if (uri && uri->scheme == SourceScheme::kHf) {
    const std::string path =
        "/" + hub_repository(*uri) + "/" + hub_directory(*uri) + "/" + uri->revision + "/";
    DYN_ASSERT(!path.contains("/../"));
  }
  return 0;
}
