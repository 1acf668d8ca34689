// Any bytes as a model's record in a cache, and as a peer's query or offer: what is read can be
// written and read again.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "adapter/copies/model_record.h"
#include "adapter/copies/peer_api.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::adapter;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  ModelRecord record = decode_record(text);
  DYN_ASSERT(decode_record(encode_record(record)) == record);
  add_read(record, {"source", "digest", "revision"});
  DYN_ASSERT(record.reads.size() <= kReadsPerModelMax);
  if (const auto offer = parse_offer(text)) DYN_ASSERT(parse_offer(encode_offer(*offer)) == offer);
  if (const auto query = parse_file_query(text)) {
    const std::string header = encode_file_query(*query);
    DYN_ASSERT(header.size() > kFileQueryBytesMax || parse_file_query(header) == query);
  }
  return 0;
}
