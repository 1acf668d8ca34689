// Where adapters come from: one interface over S3, Hugging Face, HTTP and folders. A source is
// looked at first, which pins what will be fetched; then ranges of its files are read.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/offered_digest.h"
#include "base/async.h"
#include "base/system/clock.h"
#include "http/message.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::adapter {

// Up to this, a file is read in one go.
inline constexpr std::uint64_t kPartBytes = std::uint64_t{8} << 20;

// The name under which model-signing writes a signature.
inline constexpr std::string_view kSignatureName = "model.sig";

// The longest wait that a server may ask for: the hub's rate limits have windows of five minutes.
inline constexpr Duration kRetryAfterMax = std::chrono::minutes(6);

// Of the files at and below a base model's URI, of which up to 2,000 are chosen.
inline constexpr std::size_t kTreeFilesMax = 50'000;

// list_tree() appends this to the name of a packed layer. No model may have a file of such a name.
inline constexpr std::string_view kPackedMark = " (packed)";

struct SourceFile {
  enum class Ranges : std::uint8_t { kYes, kNo };

  std::string name = {};  // "adapter_config.json"; only a base model's may have directories
  std::uint64_t size = 0;
  // What tells this content from any other of the same place (an ETag, a blob's id, a time of
  // change); "" when the source has nothing of the kind.
  std::string version = {};
  std::string sha256 = {};     // hexadecimal, when the source says it
  OfferedDigest offered = {};  // another digest that it says
  std::string locator = {};    // the source's own word for the file
  Ranges ranges = Ranges::kYes;
  // Of a local file: its ctime, which a writer cannot set back. Only the cache compares it, because
  // a change of owner or mode must not make another revision.
  std::string changed_at = {};
  // Of an adapter's local file: a hash of some of its bytes. It is part of the revision, because
  // build tools give different files the same modification time.
  std::string sample = {};
  // When it was written, and when that was reported, both by the store's clock. Either may be
  // unknown. They only tell whether an upload has ended; see adapter/listing.h.
  std::optional<WallTime> written_at = {};
  std::optional<WallTime> listed_at = {};

  friend bool operator==(const SourceFile&, const SourceFile&) = default;
};

struct Snapshot {
  enum class Form : std::uint8_t {
    kFiles,
    kArchive,  // one or more archives, and any plain files beside them (download/layers.h)
    kImage,    // the layers of a container image, whose names sort from the lowest to the top
  };

  Form form = Form::kFiles;
  std::string revision = {};           // a commit or version that people know; "" without one
  std::vector<SourceFile> files = {};  // those that belong to an adapter, by name
  // kSignatureName beside them, if the source has one. It is no part of the revision or the digest.
  std::optional<SourceFile> signature = {};
  std::optional<SourceFile> chat_template = {};  // The same holds for chat_template.jinja.
};

// An adapter to fetch, and what a list of many has shown of it, where that is all there is to know.
struct Candidate {
  std::string uri;
  std::optional<Snapshot> snapshot = {};
};

struct ByteRange {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;  // behind the last byte

  [[nodiscard]] std::uint64_t size() const { return end - begin; }
};

struct OpenRange {
  std::unique_ptr<http::Body> body;
  OfferedDigest offered = {};  // of the whole file, where the source tells it only now
};

// Returns the reason for an error of a source, of its content, or of the cache that receives it.
[[nodiscard]] lora::EndpointReason source_reason(const Error& error);
[[nodiscard]] lora::Cause source_cause(const Error& error);

// Whether the same call may work a little later.
[[nodiscard]] bool is_worth_a_try(const Error& error);

// Errors of all calls:
//   kNotFound                  nothing is there; the message says what was looked for, and where
//   kUnauthorized, kForbidden  who was refused
//   kInvalid                   something is there, and it is no adapter
//   kConflict                  it changed since it was looked at
//   kUnavailable, kMayHaveArrived, timeouts, kRateLimited (retry_after)   worth another try
class Source {
 public:
  virtual ~Source() = default;
  [[nodiscard]] virtual Async<Snapshot> look(lora::SourceUri uri) = 0;
  // Works like look(), for a name that a client has chosen below the URI `root`. If the source can
  // tell, a directory with neither config nor weights is kNotFound, and a missing root kUnavailable.
  [[nodiscard]] virtual Async<Snapshot> look_in_folder(lora::SourceUri uri, std::string root);
  // The adapters in the folders that `uri`, which ends with "/*", stands for. kBadRequest where a
  // source has no such lists.
  [[nodiscard]] virtual Async<std::vector<Candidate>> look_below(lora::SourceUri uri);
  // The URIs of some adapters at any depth below `uri`, which ends with "/*". It takes one request,
  // however many there are. Empty where a source has no such lists.
  [[nodiscard]] virtual Async<std::vector<std::string>> sample_below(lora::SourceUri uri);
  // All files at and below `uri`, by their relative paths, in any order; the caller checks the
  // names. A source that cannot list returns those of `guesses` that exist. Error kInvalid for an
  // archive, and for more than kTreeFilesMax files.
  [[nodiscard]] virtual Async<Snapshot> list_tree(lora::SourceUri uri,
                                                  std::vector<std::string> guesses);
  [[nodiscard]] virtual bool can_list() const { return true; }
  // Adds to a file of list_tree() what takes a request of its own: its checksum, or its size where
  // the list says 0.
  [[nodiscard]] virtual Async<SourceFile> detail(lora::SourceUri uri, SourceFile file);
  // Exactly the bytes of `range`, of exactly the version that was looked at. The source outlives
  // the body.
  [[nodiscard]] virtual Async<OpenRange> open(lora::SourceUri uri, SourceFile file,
                                              ByteRange range) = 0;
  // For a file that did not match `file.offered`. If that rested on a guess, such as parts of equal
  // size, returns the digest without the guess, or kNone if there is none; else `file.offered`.
  [[nodiscard]] virtual Async<OfferedDigest> exact_digest(lora::SourceUri uri, SourceFile file);
  // The signature beside the files of `uri`, ready for open(); `listed` is Snapshot::signature.
  // Called only if a signature is required, so this is the place for requests that look() can save.
  [[nodiscard]] virtual Async<std::optional<SourceFile>> find_signature(
      lora::SourceUri uri, std::optional<SourceFile> listed);
};

// `error` of a fetch of `uri`, as users see it: escaped, and with the form to write instead if
// `uri` looks like a browser's URL or another tool's spelling.
[[nodiscard]] Error explain_fetch_error(Error error, std::string_view uri);

// "a, b and 3 more", or "nothing".
[[nodiscard]] std::string names_text(const std::vector<std::string>& names);

[[nodiscard]] bool has_file(const std::vector<SourceFile>& files, std::string_view name);

// Error kInvalid, for an adapter that mlx-lm has saved.
[[nodiscard]] std::unexpected<Error> refuse_mlx(std::string_view place);

// Both kInvalid, for list_tree().
[[nodiscard]] std::unexpected<Error> refuse_large_tree(std::string_view place);
[[nodiscard]] std::unexpected<Error> refuse_packed_model(std::string_view place);

// kInvalid, with the way out.
[[nodiscard]] std::unexpected<Error> refuse_pickle(std::string_view place);

// Whether `files` make an adapter. `all` are the names that are there, so that the message can say
// what was found instead.
[[nodiscard]] Result<> check_names(const std::string& place, const std::vector<SourceFile>& files,
                                   const std::vector<std::string>& all);

}  // namespace dynamod::adapter
