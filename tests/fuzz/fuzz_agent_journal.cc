// Any bytes as an agent's journal: what is read can be written and read again.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "agent/journal.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::agent;
  const auto journal = decode_journal(std::string_view(reinterpret_cast<const char*>(data), size));
  if (journal) DYN_ASSERT(decode_journal(encode_journal(*journal)) == *journal);
  return 0;
}
