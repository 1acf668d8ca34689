#include "adapter/download/fetch_template.h"

#include <chrono>
#include <utility>

#include "adapter/download/small_file.h"
#include "adapter/verify/template_files.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kTemplateFetchLimit = std::chrono::seconds(5);  // a load waits for it

}  // namespace

Async<std::optional<ChatTemplate>> fetch_template(RemoteFile remote, SourceFile file) {
  if (file.size > kTemplateFileSizeMax) co_return std::nullopt;
  remote.file = std::move(file);
  auto reading = download_small(remote);
  CO_TRY(const SmallFile read, co_await with_timeout(remote.clock, kTemplateFetchLimit,
                                                     "the source", std::move(reading)));
  co_return template_in_file(read.file.name, read.bytes);
}

}  // namespace dynamod::adapter
