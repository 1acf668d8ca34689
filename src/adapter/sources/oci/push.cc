// Each blob goes in one PUT: Artifact Registry and ghcr.io do not support chunked uploads.
#include "adapter/sources/oci/push.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/oci/manifest.h"
#include "adapter/sources/oci/oci_source.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr unsigned kPushTries = 4;
constexpr Duration kPushPause = std::chrono::seconds(1);

using BodyPtr = std::unique_ptr<http::Body>;

class CountedBody final : public http::Body {
 public:
  CountedBody(BodyPtr body, std::uint64_t size_bytes, std::shared_ptr<Progress> progress)
      : body_(std::move(body)), left_bytes_(size_bytes), progress_(std::move(progress)) {}

  Async<std::optional<std::string>> next() override {
    CO_TRY(std::optional<std::string> piece, co_await body_->next());
    if (piece) {
      left_bytes_ -= piece->size();
      progress_->done_bytes += piece->size();
    }
    co_return piece;
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return left_bytes_; }

 private:
  BodyPtr body_;
  std::uint64_t left_bytes_;
  std::shared_ptr<Progress> progress_;
};

Async<BodyPtr> open_text(std::string text) {
  co_return http::text_body(std::move(text));
}

// `content` outlives the call.
Async<BodyPtr> open_counted(const PushContent* content, SourceFile file,
                            std::shared_ptr<Progress> progress) {
  const ByteRange whole{0, file.size};
  CO_TRY(OpenRange opened, co_await content->source.open(content->uri, std::move(file), whole));
  co_return std::make_unique<CountedBody>(std::move(opened.body), whole.end, std::move(progress));
}

}  // namespace

std::string PushContent::manifest_digest() const {
  return "sha256:" + sha256_hex(encode_oci_manifest(files));
}

struct ArtifactPusher::Blob {
  SourceFile file;
  std::function<Async<BodyPtr>()> open;
};

ArtifactPusher::ArtifactPusher(const RegistryServices& services, lora::SourceUri target,
                               std::shared_ptr<Progress> progress)
    : clock_(services.cloud.clock),
      client_(services, RegistryClient::Access::kPush),
      target_(std::move(target)),
      progress_(std::move(progress)) {}

Async<std::uint64_t> ArtifactPusher::push(PushContent content) {
  std::vector<Blob> blobs{{{.name = "the config", .sha256 = sha256_hex(kEmptyOciConfig)},
                           [] { return open_text(std::string(kEmptyOciConfig)); }}};
  std::uint64_t total_bytes = 0;
  for (const SourceFile& file : content.files) {
    auto open = [this, &content, file, before = total_bytes] {
      progress_->done_bytes = before;  // an earlier attempt may have counted some
      return open_counted(&content, file, progress_);
    };
    blobs.push_back({file, std::move(open)});
    total_bytes += file.size;
  }
  progress_->total_bytes = total_bytes;
  std::uint64_t done_bytes = 0;
  for (const Blob& blob : blobs) {
    auto attempt = [this, &blob] { return upload(blob); };
    CO_CHECK(co_await with_retries(std::move(attempt)));
    done_bytes += blob.file.size;
    progress_->done_bytes = done_bytes;
  }
  const std::string manifest = encode_oci_manifest(content.files);
  auto attempt = [this, &manifest] { return put_manifest(manifest); };
  CO_CHECK(co_await with_retries(std::move(attempt)));
  co_return uploaded_bytes_;
}

Async<> ArtifactPusher::with_retries(std::function<Async<>()> attempt) {
  for (unsigned tries = 1;; ++tries) {
    const Result<> done = co_await attempt();
    if (done || !is_worth_a_try(done.error()) || tries == kPushTries) co_return done;
    const Duration pause = done.error().retry_after.value_or(kPushPause * tries);
    if (pause > kRetryAfterMax) co_return done;
    co_await clock_.sleep_for(pause);
  }
}

Async<> ArtifactPusher::upload(Blob blob) {
  const std::string digest = "sha256:" + blob.file.sha256;
  RegistryRequest request{.repository = oci_repository(target_),
                          .subject = oci_reference(target_),
                          .method = "HEAD",
                          .path = "blobs/" + digest};
  CO_TRY(const WebAnswer present, co_await client_.send(request));
  if (present.response.status == 200) co_return Result<>();

  request.method = "POST";
  request.path = "blobs/uploads/";
  CO_TRY(const WebAnswer started, co_await expect_success(request));
  const std::string location = started.response.headers.get("Location");
  auto url = resolve_location(started.url, location);
  if (location.empty() || !url) {
    co_return fail(Error::Kind::kBadRequest,
                   request.subject + ": the registry names no upload URL");
  }
  url->target += (url->target.contains('?') ? "&" : "?") + encode_query({{"digest", digest}});

  request.subject = fmt::format("{} to {}", blob.file.name, request.subject);
  request.method = "PUT";
  request.location = *std::move(url);
  request.headers.set("Content-Type", "application/octet-stream");
  request.body = std::move(blob.open);
  CO_CHECK(co_await expect_success(std::move(request)));
  uploaded_bytes_ += blob.file.size;
  co_return Result<>();
}

Async<> ArtifactPusher::put_manifest(std::string manifest) {
  const std::string digest = "sha256:" + sha256_hex(manifest);
  const RegistryRequest request{
      .repository = oci_repository(target_),
      .subject = oci_reference(target_),
      .method = "PUT",
      .path = "manifests/" + (target_.revision.empty() ? "latest" : target_.revision),
      .headers = {{"Content-Type", kOciManifestType}},
      .body = [manifest] { return open_text(manifest); }};
  CO_TRY(const WebAnswer stored, co_await expect_success(request));
  const std::string stored_digest = stored.response.headers.get("Docker-Content-Digest");
  if (stored_digest.empty() || stored_digest == digest) co_return Result<>();
  co_return fail(Error::Kind::kConflict,
                 request.subject + ": the registry stored the manifest under another digest");
}

Async<WebAnswer> ArtifactPusher::expect_success(RegistryRequest request) {
  CO_TRY(WebAnswer answer, co_await client_.send(request));
  if (answer.response.status / 100 == 2) co_return answer;
  Error error = co_await registry_error(request.subject, std::move(answer.response));
  co_return std::unexpected(std::move(error));
}

}  // namespace dynamod::adapter
