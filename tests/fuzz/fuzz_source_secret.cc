// A Secret as the API server returns it, its refusal, and the terms header of a carried request.
#include <cstddef>
#include <cstdint>
#include <string>

#include "adapter/secrets/source_secret.h"
#include "agent/lease.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string text(reinterpret_cast<const char*>(data), size);
  // Users paste these commands into a shell.
  const std::string commands = adapter::secret_not_granted("ns", "s", text).message;
  DYN_ASSERT(commands.find_first_of("$`'\"\n&|") == std::string::npos);

  const auto request = agent::read_carried_request({{"x-dynamod-model", "a"},
                                                    {"x-dynamod-uid", "u"},
                                                    {"x-dynamod-source", "s"},
                                                    {"x-dynamod-terms", text}});
  if (request) {
    DYN_ASSERT(request->version.digest == request->terms.digest);
    DYN_ASSERT(lora::parse_source_terms(lora::encode_source_terms(request->terms)) ==
               request->terms);
  }

  const Result<json::value> object = decode_json(text);
  if (!object) return 0;
  const Result<adapter::SourceSecret> secret = adapter::read_source_secret("s", *object);
  if (!secret) return 0;
  DYN_ASSERT(secret->authorization().find_first_of("\r\n") == std::string::npos);
  (void)secret->check_covers("s3://bucket/team/a");
  for (const auto& [key, value] : secret->env.all()) (void)secret->redact(value + key, "s3://b/a");
  return 0;
}
