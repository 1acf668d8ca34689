// Writing the status of an object: only what differs, and the copy holds the answer at once, so
// that the next look does not write or tell it again.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "kube/client/kube_client.h"
#include "kube/runtime/informer.h"
#include "kube/wire/merge_difference.h"

namespace dynamod::runtime {

enum class StatusWrite : std::uint8_t {
  kUnchanged,  // it has this status
  kWritten,
  kGone,  // and needs none
};

// `client` and `cache` outlive the call.
template <class T, class Status>
[[nodiscard]] Async<StatusWrite> write_status(client::KubeClient& client, Informer<T>& cache,
                                              std::shared_ptr<const T> object, Status status) {
  if (status == object->status) co_return StatusWrite::kUnchanged;
  const client::PatchOptions options{
      .subresource = "status", .resource_version = "", .uid = object->metadata.uid};
  json::value patch = kube::status_patch(object->status, status);
  const auto written =
      co_await client.merge_patch(T::kType, object->metadata.key(), std::move(patch), options);
  if (!written && written.error().kind == Error::Kind::kNotFound) co_return StatusWrite::kGone;
  if (!written) co_return std::unexpected(written.error());
  cache.note_write(*written);
  co_return StatusWrite::kWritten;
}

}  // namespace dynamod::runtime
