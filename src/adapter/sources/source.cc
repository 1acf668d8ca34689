// What every source says when its files are no adapter.
#include "adapter/sources/source.h"

#include <algorithm>

#include <fmt/format.h>

#include "adapter/sources/server_text.h"
#include "adapter/verify/inspect.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kNamesShown = 5;
constexpr std::size_t kMessageMax = std::size_t{16} << 10;  // the longest URI, and some names

}  // namespace

Async<std::vector<Candidate>> Source::look_below(lora::SourceUri uri) {
  co_return fail(
      Error::Kind::kBadRequest,
      fmt::format("\"/*\" is for s3://, gs:// and az://: name each adapter of {}://",
                  to_string(uri.scheme)));
}

Async<std::vector<std::string>> Source::sample_below(lora::SourceUri /*uri*/) {
  co_return std::vector<std::string>();
}

Async<Snapshot> Source::look_in_folder(lora::SourceUri uri, std::string /*root*/) {
  co_return co_await look(std::move(uri));
}

Async<Snapshot> Source::list_tree(lora::SourceUri uri, std::vector<std::string> /*guesses*/) {
  co_return fail(Error::Kind::kInvalid,
                 fmt::format("{}:// has no base models here", to_string(uri.scheme)));
}

Async<SourceFile> Source::detail(lora::SourceUri /*uri*/, SourceFile file) {
  co_return file;
}

Async<OfferedDigest> Source::exact_digest(lora::SourceUri /*uri*/, SourceFile file) {
  co_return file.offered;
}

Async<std::optional<SourceFile>> Source::find_signature(lora::SourceUri /*uri*/,
                                                        std::optional<SourceFile> listed) {
  co_return listed;
}

Error explain_fetch_error(Error error, std::string_view uri) {
  if (error.kind == Error::Kind::kRateLimited && error.retry_after) {
    const auto wait = std::chrono::ceil<std::chrono::seconds>(*error.retry_after);
    error.message += fmt::format("; it asks to wait {} s", wait.count());
  }
  // The error of a URI that does not parse has the advice already.
  if (lora::parse_source_uri(uri)) {
    const std::string advice = lora::source_uri_advice(uri);
    if (!advice.empty()) error.message += "; " + advice;
  }
  error.message = server_text(error.message, kMessageMax);
  return error;
}

bool is_worth_a_try(const Error& error) {
  using enum Error::Kind;
  return error.kind == kUnavailable || error.kind == kMayHaveArrived || error.is_timeout() ||
         error.kind == kRateLimited || error.kind == kServerTimeout;
}

lora::EndpointReason source_reason(const Error& error) {
  using enum lora::EndpointReason;
  if (error.cause == Error::Cause::kDiskFailed) return kVolumeFailed;
  switch (error.kind) {
    case Error::Kind::kNotFound:
      return kSourceNotFound;
    case Error::Kind::kUnauthorized:
    case Error::Kind::kForbidden:
      return kSourceDenied;
    case Error::Kind::kInvalid:
      return kInvalidAdapter;
    case Error::Kind::kTooLarge:
      return kCapacityExceeded;
    case Error::Kind::kGone:
      return kSourceChanged;
    default:
      return kSourceUnavailable;
  }
}

lora::Cause source_cause(const Error& error) {
  if (error.cause != lora::Cause::kUnknown) return error.cause;
  if (error.kind == Error::Kind::kTooLarge) return lora::Cause::kDiskFull;
  const bool is_denied = source_reason(error) == lora::Reason::kSourceDenied;
  return is_denied ? lora::Cause::kCredentials : lora::Cause::kUnknown;
}

std::string names_text(const std::vector<std::string>& names) {
  if (names.empty()) return "nothing";
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), kNamesShown); ++i) {
    text.append(i == 0 ? "" : ", ").append(server_text(names[i]));
  }
  if (names.size() > kNamesShown) text += fmt::format(" and {} more", names.size() - kNamesShown);
  return text;
}

bool has_file(const std::vector<SourceFile>& files, std::string_view name) {
  return std::ranges::find(files, name, &SourceFile::name) != files.end();
}

std::unexpected<Error> refuse_large_tree(std::string_view place) {
  return fail(Error::Kind::kInvalid,
              fmt::format("{} has more than {} files: name the directory of the model itself",
                          place, kTreeFilesMax));
}

std::unexpected<Error> refuse_packed_model(std::string_view place) {
  return fail(Error::Kind::kInvalid,
              fmt::format("{} is packed, and workers share a base model file by file: store its "
                          "files in a directory, or push each as a plain layer with `oras push`",
                          place));
}

std::unexpected<Error> refuse_pickle(std::string_view place) {
  return fail(Error::Kind::kInvalid,
              fmt::format("{} has its weights as pickle, which runs code when it is read: save "
                          "them again with save_pretrained(..., safe_serialization=True)",
                          place));
}

std::unexpected<Error> refuse_mlx(std::string_view place) {
  return fail(Error::Kind::kInvalid,
              fmt::format("{} is in MLX's format ({}), and engines read only PEFT's: convert it, "
                          "or merge it with `mlx_lm.fuse` and serve the result as a base model",
                          place, kMlxWeightsFile));
}

Result<> check_names(const std::string& place, const std::vector<SourceFile>& files,
                     const std::vector<std::string>& all) {
  const std::string seen = names_text(all);
  if (!has_file(files, kAdapterConfigFile)) {
    return fail(Error::Kind::kInvalid,
                fmt::format("No adapter found for {}: adapter_config.json is missing; there is {}",
                            place, seen));
  }
  if (has_file(files, kWeightsFile)) return {};
  if (std::ranges::any_of(all, is_pickle_file)) return refuse_pickle(place);
  if (std::ranges::count(all, kMlxWeightsFile) > 0) return refuse_mlx(place);
  return fail(Error::Kind::kInvalid,
              fmt::format("{} has no {}; there is {}", place, kWeightsFile, seen));
}

}  // namespace dynamod::adapter
