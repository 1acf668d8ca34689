// Any bytes as a trainer's body, and as --publish-from: an accepted call stays within its tenant's
// names and prefixes, and names a valid object.
#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/text/host_names.h"
#include "gateway/publishing/call.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::gateway;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto source = parse_publish_source(text))
    DYN_ASSERT(parse_publish_source(source->text()) == source);

  const PublishOptions options{.sources = {{"/run", "file:///run"}, {"/mnt", "s3://b"}}};
  const PublishRights rights{{.patterns = {"a*"}}, {"/run/a", "/mnt/a"}};
  const auto tenant = std::make_shared<const Tenant>(Tenant{.publish = rights});
  const auto call = read_call(options, Action::kLoad, tenant, text);
  if (!call) {
    DYN_ASSERT(call.error().status == 400 || call.error().status == 403);
    return 0;
  }
  const std::string path = call->uri + "/";
  DYN_ASSERT(path.starts_with("file:///run/a/") || path.starts_with("s3://b/a/"));
  DYN_ASSERT(!path.contains("/../") && call->within.size() == 1);
  DYN_ASSERT(call->name.starts_with('a') && is_dns_label(published_object(call->name)));
  return 0;
}
