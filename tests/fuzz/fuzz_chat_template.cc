// Any bytes as a chat template, as a tokenizer_config.json, and as a template's stored form.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "adapter/verify/template_files.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::adapter;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const std::string_view name : {kTemplateFile, kTokenizerConfigFile}) {
    const auto parsed = template_in_file(name, text);
    DYN_ASSERT(decode_template(encode_template(parsed)) == parsed);
  }
  if (const auto decoded = decode_template(text)) DYN_ASSERT(encode_template(decoded) == text);
  return 0;
}
