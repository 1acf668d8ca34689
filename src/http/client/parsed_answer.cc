// A ResponseReader, fed once.
#include "http/client/parsed_answer.h"

#include "http/pool/response_reader.h"

namespace dynamod::http {

std::optional<ParsedAnswer> parse_answer(std::string_view bytes) {
  ResponseReader reader("GET");
  const bool complete = reader.put(bytes) && reader.put_end();
  if (!reader.has_head()) return std::nullopt;
  return ParsedAnswer{reader.status(), reader.take_headers(), reader.take_body(), complete};
}

}  // namespace dynamod::http
