// Any bytes as the file of `dynamod inject`, with its record annotation: neither it nor a second
// run on its output crashes.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "install/inject.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const install::InjectOptions& options :
       {install::InjectOptions{}, install::InjectOptions{.base_model = "m", .for_gateway = true}}) {
    const auto injected = install::inject_agent(text, options);
    if (!injected) continue;
    DYN_ASSERT(!injected->notes.empty());
    (void)install::inject_agent(injected->yaml, options);
  }
  return 0;
}
