// Every manifest is checked against its digest before it is read; the store checks the blobs.
#include "adapter/sources/oci/oci_source.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::adapter {

namespace {

constexpr int kIndexDepthMax = 3;
constexpr const char* kAcceptedManifests =
    "application/vnd.oci.image.manifest.v1+json, application/vnd.oci.image.index.v1+json, "
    "application/vnd.docker.distribution.manifest.v2+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json";

// A range of a body that has the whole blob.
class BlobSlice final : public http::Body {
 public:
  BlobSlice(std::unique_ptr<http::Body> whole, ByteRange range)
      : whole_(std::move(whole)), range_(range) {}

  Async<std::optional<std::string>> next() override {
    while (offset_ < range_.end) {
      CO_TRY(const std::optional<std::string> piece, co_await whole_->next());
      if (!piece) break;
      const std::uint64_t start = std::exchange(offset_, offset_ + piece->size());
      const std::uint64_t begin = std::max(start, range_.begin);
      if (begin < offset_)
        co_return std::optional(piece->substr(begin - start, range_.end - begin));
    }
    co_return std::nullopt;
  }

 private:
  std::unique_ptr<http::Body> whole_;
  ByteRange range_;
  std::uint64_t offset_ = 0;
};

}  // namespace

std::string oci_reference(const lora::SourceUri& uri) {
  return fmt::format("oci://{}/{}{}{}", uri.authority, uri.path,
                     lora::is_content_digest(uri.revision) ? '@' : ':',
                     uri.revision.empty() ? "latest" : uri.revision);
}

Async<Snapshot> OciSource::look(lora::SourceUri uri) {
  CO_TRY(Artifact artifact, co_await find_artifact(uri));
  OciManifest& manifest = artifact.manifest;
  if (!manifest.kitfile_digest.empty()) {
    CO_TRY(const std::string kitfile, co_await fetch_kitfile(uri, manifest.kitfile_digest));
    name_kit_layers(manifest.layers, kitfile);
  }
  const auto select = manifest.is_image ? image_layers : select_layers;
  CO_TRY(Snapshot snapshot, select(oci_reference(uri), manifest.layers));
  snapshot.revision = std::move(artifact.revision);
  co_return co_await probe_ranges(std::move(uri), std::move(snapshot));
}

Async<Snapshot> OciSource::list_tree(lora::SourceUri uri, std::vector<std::string> /*guesses*/) {
  CO_TRY(Artifact artifact, co_await find_artifact(uri));
  CO_TRY(Snapshot snapshot, file_layers(oci_reference(uri), artifact.manifest));
  snapshot.revision = std::move(artifact.revision);
  if (snapshot.files.empty()) co_return snapshot;
  co_return co_await probe_ranges(std::move(uri), std::move(snapshot));
}

Async<OciSource::Artifact> OciSource::find_artifact(lora::SourceUri uri) {
  const std::string place = oci_reference(uri);
  std::string revision;
  OciManifest manifest;
  for (int depth = 0; depth == 0 || !manifest.child_digest.empty(); ++depth) {
    if (depth > kIndexDepthMax) {
      co_return fail(Error::Kind::kInvalid,
                     fmt::format("{} has more than {} indexes in each other: name the artifact by "
                                 "its digest",
                                 place, kIndexDepthMax));
    }
    if (depth > 0) uri.revision = manifest.child_digest;
    CO_TRY(const std::string text, co_await fetch_manifest(uri));
    if (depth == 0) revision = "sha256:" + sha256_hex(text);
    auto parsed = parse_oci_manifest(text);
    if (!parsed) co_return fail(Error::Kind::kInvalid, place + " " + parsed.error().message);
    manifest = *std::move(parsed);
  }
  co_return Artifact{std::move(revision), std::move(manifest)};
}

// Ranges are optional for registries. Without them each part would start at the first byte.
Async<Snapshot> OciSource::probe_ranges(lora::SourceUri uri, Snapshot snapshot) {
  const SourceFile largest = std::ranges::max(snapshot.files, {}, &SourceFile::size);
  if (largest.size > kPartBytes) {
    const ByteRange first_byte{0, 1};
    CO_TRY(const http::Response probe, co_await fetch_blob(uri, largest, first_byte));
    for (SourceFile& file : snapshot.files) {
      if (probe.status == 200) file.ranges = SourceFile::Ranges::kNo;
    }
  }
  co_return snapshot;
}

Async<std::string> OciSource::fetch_manifest(lora::SourceUri uri) {
  const std::string place = oci_reference(uri);
  RegistryRequest request{.repository = oci_repository(uri),
                          .subject = place,
                          .path = "manifests/" + (uri.revision.empty() ? "latest" : uri.revision),
                          .headers = {{"Accept", kAcceptedManifests}}};
  CO_TRY(WebAnswer answer, co_await client_.send(std::move(request)));
  if (answer.response.status != 200) {
    Error error = co_await registry_error(place, std::move(answer.response));
    co_return std::unexpected(std::move(error));
  }
  auto text = co_await http::read_all(std::move(answer.response.body), kManifestBytesMax);
  if (!text) co_return server_fault(std::move(text).error(), place);
  const std::string expected = lora::is_content_digest(uri.revision)
                                   ? uri.revision
                                   : answer.response.headers.get("Docker-Content-Digest");
  const std::string digest = "sha256:" + sha256_hex(*text);
  if (lora::is_content_digest(expected) && digest != expected) {
    co_return fail(
        Error::Kind::kConflict,
        fmt::format("{}: the manifest has the digest {} instead of {}: it was changed on "
                    "the way or in the registry",
                    place, digest, expected));
  }
  co_return text;
}

// Returns "" if the registry lacks it or has changed it: the layers suffice.
Async<std::string> OciSource::fetch_kitfile(lora::SourceUri uri, std::string digest) {
  const SourceFile config{.name = "the Kitfile", .locator = digest};
  const ByteRange whole;
  auto response = co_await fetch_blob(std::move(uri), config, whole);
  Result<std::string> text = std::string();
  if (response) {
    text = co_await http::read_all(std::move(response->body), kManifestBytesMax);
  } else {
    text = std::unexpected(response.error());
  }
  if (!text && is_worth_a_try(text.error())) co_return text;
  co_return text && "sha256:" + sha256_hex(*text) == digest ? *std::move(text) : std::string();
}

Async<OpenRange> OciSource::open(lora::SourceUri uri, SourceFile file, ByteRange range) {
  CO_TRY(http::Response response, co_await fetch_blob(std::move(uri), file, range));
  if (response.status == 200 && range.size() < file.size) {
    co_return OpenRange{std::make_unique<BlobSlice>(std::move(response.body), range)};
  }
  CO_CHECK(check_range(response, file, range));
  co_return OpenRange{std::move(response.body)};
}

Async<http::Response> OciSource::fetch_blob(lora::SourceUri uri, SourceFile file, ByteRange range) {
  const std::string subject = fmt::format("{} of {}", file.name, oci_reference(uri));
  RegistryRequest request{
      .repository = oci_repository(uri), .subject = subject, .path = "blobs/" + file.locator};
  if (range.size() > 0) request.headers.set("Range", range_header(range));
  CO_TRY(WebAnswer answer, co_await client_.send(std::move(request)));
  if (answer.response.status >= 400 && answer.response.status != 416) {
    Error error = co_await registry_error(subject, std::move(answer.response));
    co_return std::unexpected(std::move(error));
  }
  co_return std::move(answer.response);
}

}  // namespace dynamod::adapter
