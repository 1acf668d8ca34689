// llm-compressor writes a scheme, and ModelOpt writes either a scheme or the name of a type.
#include "adapter/verify/quantized_cache.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

std::uint64_t cache_bits_of(const json::object& quantization) {
  for (const json::object* part : {&object_in(quantization, "quantization"), &quantization}) {
    for (const char* key : {"kv_cache_scheme", "kv_cache_quant_algo"}) {
      if (const json::object& scheme = object_in(*part, key); !scheme.empty())
        return integer_in(scheme, "num_bits") == 4 ? 4 : 8;
      const std::string name = lower(text_in(*part, key));
      if (name == "fp8") return 8;
      if (name == "nvfp4") return 4;
    }
  }
  return 0;
}

std::uint64_t cache_bits_in_file(std::string_view text) {
  const Result<json::value> document = decode_json(text);
  return document && document->is_object() ? cache_bits_of(document->get_object()) : 0;
}

}  // namespace dynamod::adapter
