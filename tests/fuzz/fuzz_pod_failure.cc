// Any bytes as a container's log or as an API server's message: neither parser crashes, and the
// excerpt of a log is short and has no control characters.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "controllers/graph/admission/field_names.h"
#include "protocol/lora/log_excerpt.h"
#include "protocol/lora/worker_text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::string excerpt = lora::log_excerpt(text);
  DYN_ASSERT(excerpt.size() <= lora::kWorkerTextMax);
  DYN_ASSERT(std::ranges::none_of(excerpt, [](unsigned char c) { return c < ' '; }));
  DYN_ASSERT(lora::cause_before(text.substr(size / 2), text).size() <= lora::kWorkerTextMax);

  static const auto object = decode_json(R"({"spec":{"a":[{"name":"x","b":[1,{"name":"y"}]}]}})");
  const std::string named = controllers::graph::name_list_elements(text, object->as_object());
  DYN_ASSERT(named == text || text.contains("spec.a["));
  return 0;
}
