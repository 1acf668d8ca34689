#include "adapter/weights/model_failure.h"

#include "adapter/sources/source.h"

namespace dynamod::adapter {
namespace {

weights::Reason model_reason(const Error& error) {
  using enum Error::Kind;
  if (error.cause == Error::Cause::kDiskFailed) return weights::Reason::kVolumeFailed;
  switch (error.kind) {
    case kNotFound:
      return weights::Reason::kSourceNotFound;
    case kUnauthorized:
    case kForbidden:
      return weights::Reason::kSourceDenied;
    case kInvalid:
      return weights::Reason::kInvalidModel;
    case kGone:
      return weights::Reason::kSourceChanged;
    case kConflict:
      return weights::Reason::kDownloadFailed;
    case kTooLarge:
      return weights::Reason::kNoSpace;
    default:
      return weights::Reason::kSourceUnavailable;
  }
}

}  // namespace

bool is_volume_error(const Error& error) {
  return error.kind == Error::Kind::kTooLarge || error.cause == Error::Cause::kDiskFailed;
}

ModelFailure model_failure(const Error& error) {
  return {model_reason(error), explain_fetch_error(error, "").message, source_cause(error)};
}

}  // namespace dynamod::adapter
