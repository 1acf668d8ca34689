// Any bytes as an answer of S3 or STS.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "adapter/sources/aws/s3_xml.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::adapter;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)parse_s3_page(text);
  (void)parse_s3_refusal(text);
  (void)parse_assumed_role(text, "fuzz");
  return 0;
}
