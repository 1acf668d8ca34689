// Converts an adapter as an agent of `serve` would for this model, card and flags. Prints the type,
// or nothing if the adapter stays as it is.
#include <cstddef>
#include <cstdio>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "adapter/convert/conversion.h"
#include "adapter/verify/inspect.h"
#include "local/serve/lora_dtype.h"

namespace dynamod {
namespace {

Result<> convert(const std::vector<std::string>& words) {
  if (words.size() < 4)
    return fail(Error::Kind::kInvalid, "usage: FROM TO MODEL CAPABILITY [ENGINE_FLAG...]");
  TRY(const adapter::BaseModel base, adapter::read_base_config(words[2]));
  TRY(const serve::EngineFlags flags, serve::read_engine_flags({words.begin() + 4, words.end()}));
  const auto type = serve::lora_dtype(flags, base, std::vector{std::stoi(words[3])});
  if (!type) return {};
  TRY(const auto conversion, adapter::open_conversion(words[0], *type));
  if (!conversion) return {};
  CHECK_OK(adapter::make_folder(words[1]));
  CHECK_OK(adapter::write_conversion(*conversion, words[1]));
  fmt::print("{}", adapter::name_of(*type));
  return {};
}

}  // namespace
}  // namespace dynamod

int main(int argc, char** argv) {
  const auto converted = dynamod::convert({argv + 1, argv + argc});
  if (!converted) fmt::print(stderr, "{}\n", converted.error().message);
  return converted ? 0 : 1;
}
