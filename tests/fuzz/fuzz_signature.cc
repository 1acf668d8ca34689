// PEM text with trusted signers, and from the first "{" on a signature or the statement in one.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "adapter/signature/bundle.h"
#include "adapter/verify/integrity.h"
#include "base/text/hash.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::string trust(text.substr(0, text.find('{')));
  const std::string document(text.substr(trust.size()));
  (void)adapter::parse_signed_statement(document);

  const lora::SourceTerms terms{.trust = {trust}};
  const adapter::SignatureFile signature{document.size(), document};
  const WallTime now(std::chrono::years(56));
  const auto files = adapter::signed_files(
      terms, {{"adapter_config.json"}, {"adapter_model.safetensors"}, {"vocab.json"}}, signature,
      now);
  if (!files) return 0;
  // The fuzzer cannot sign, so only the corpus's own content can verify.
  DYN_ASSERT(files->back().sha256 == sha256_hex("{}"));
  DYN_ASSERT(!adapter::check_integrity(terms, *files, signature, now));
  return 0;
}
