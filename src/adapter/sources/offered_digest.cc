// OpenSSL has the digests, and crc.h the CRCs.
#include "adapter/sources/offered_digest.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <limits>
#include <utility>

#include <fmt/format.h>
#include <openssl/evp.h>

#include "adapter/sources/crc.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

class DigestCheck::Algorithm {
 public:
  virtual ~Algorithm() = default;
  virtual void add(std::string_view data) = 0;
  [[nodiscard]] virtual std::string end() = 0;  // and starts again
};

namespace {

using Kind = OfferedDigest::Kind;

class OpenSslDigest final : public DigestCheck::Algorithm {
 public:
  explicit OpenSslDigest(const EVP_MD* kind) : kind_(kind), context_(EVP_MD_CTX_new()) { start(); }

  OpenSslDigest(const OpenSslDigest&) = delete;
  OpenSslDigest& operator=(const OpenSslDigest&) = delete;

  ~OpenSslDigest() override { EVP_MD_CTX_free(context_); }

  void add(std::string_view data) override {
    const int added = EVP_DigestUpdate(context_, data.data(), data.size());
    DYN_ASSERT(added == 1);
  }

  std::string end() override {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    const int ended = EVP_DigestFinal_ex(context_, digest.data(), &size);
    DYN_ASSERT(ended == 1);
    start();
    return {reinterpret_cast<const char*>(digest.data()), size};
  }

 private:
  void start() {
    const int started = EVP_DigestInit_ex(context_, kind_, nullptr);
    DYN_ASSERT(started == 1);
  }

  const EVP_MD* kind_;
  EVP_MD_CTX* context_;
};

class Crc final : public DigestCheck::Algorithm {
 public:
  Crc(CrcStep step, std::size_t size) : step_(step), size_(size) {}

  void add(std::string_view data) override { value_ = step_(value_, data); }

  std::string end() override {
    const std::uint64_t value = std::exchange(value_, 0);
    std::string bytes;
    for (std::size_t i = size_; i-- > 0;) {
      bytes += static_cast<char>(value >> (8 * i) & 0xFFU);
    }
    return bytes;
  }

 private:
  CrcStep step_;
  std::size_t size_;
  std::uint64_t value_ = 0;
};

struct KindRow {
  Kind kind;
  std::string_view name;
  std::size_t bytes;
};

constexpr std::array kKinds = {
    KindRow{Kind::kSha256, "SHA-256", 32}, KindRow{Kind::kSha1, "SHA-1", 20},
    KindRow{Kind::kGitBlob, "git id", 20}, KindRow{Kind::kCrc64Nvme, "CRC64NVME", 8},
    KindRow{Kind::kCrc32c, "CRC32C", 4},   KindRow{Kind::kCrc32, "CRC32", 4},
    KindRow{Kind::kMd5, "MD5", 16},
};

std::unique_ptr<DigestCheck::Algorithm> make_algorithm(Kind kind) {
  switch (kind) {
    case Kind::kNone:
      return nullptr;
    case Kind::kSha256:
      return std::make_unique<OpenSslDigest>(EVP_sha256());
    case Kind::kSha1:
    case Kind::kGitBlob:
      return std::make_unique<OpenSslDigest>(EVP_sha1());
    case Kind::kCrc64Nvme:
      return std::make_unique<Crc>(extend_crc64_nvme, digest_bytes(kind));
    case Kind::kCrc32c:
      return std::make_unique<Crc>(extend_crc32c, digest_bytes(kind));
    case Kind::kCrc32:
      return std::make_unique<Crc>(extend_crc32, digest_bytes(kind));
    case Kind::kMd5:
      return std::make_unique<OpenSslDigest>(EVP_md5());
  }
  return nullptr;
}

}  // namespace

std::string_view to_string(OfferedDigest::Kind kind) {
  const auto row = std::ranges::find(kKinds, kind, &KindRow::kind);
  return row == kKinds.end() ? "none" : row->name;
}

std::size_t digest_bytes(OfferedDigest::Kind kind) {
  const auto row = std::ranges::find(kKinds, kind, &KindRow::kind);
  return row == kKinds.end() ? 0 : row->bytes;
}

std::string from_hex(std::string_view text) {
  if (text.size() % 2 != 0) return "";
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); i += 2) {
    unsigned byte = 0;
    const char* end = text.data() + i + 2;
    const auto [last, error] = std::from_chars(text.data() + i, end, byte, 16);
    if (error != std::errc{} || last != end) return "";
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

DigestCheck::DigestCheck(OfferedDigest offered, std::uint64_t size_bytes)
    : offered_(std::move(offered)), algorithm_(make_algorithm(offered_.kind)) {
  if (algorithm_ && has_parts()) begin_part();
  if (offered_.kind != Kind::kGitBlob) return;
  const std::string head = fmt::format("blob {}", size_bytes);
  algorithm_->add({head.c_str(), head.size() + 1});  // with the zero
}

DigestCheck::~DigestCheck() = default;

bool DigestCheck::has_parts() const {
  return offered_.part_bytes != 0 || !offered_.part_sizes.empty();
}

// Ends the part before it. Bytes beyond the listed parts make one more, which cannot match.
void DigestCheck::begin_part() {
  if (parts_begun_ > 0) parts_ += algorithm_->end();
  const std::vector<std::uint64_t>& sizes = offered_.part_sizes;
  if (parts_begun_ < sizes.size()) {
    part_left_ = sizes[parts_begun_];
  } else {
    part_left_ = sizes.empty() ? offered_.part_bytes : std::numeric_limits<std::uint64_t>::max();
  }
  ++parts_begun_;
}

void DigestCheck::add(std::string_view data) {
  if (!algorithm_) return;
  if (!has_parts()) return algorithm_->add(data);
  while (!data.empty()) {
    if (part_left_ == 0) begin_part();
    const auto step = static_cast<std::size_t>(std::min<std::uint64_t>(part_left_, data.size()));
    algorithm_->add(data.substr(0, step));
    data.remove_prefix(step);
    part_left_ -= step;
  }
}

std::string DigestCheck::difference() {
  if (!algorithm_) return "";
  if (has_parts()) {
    while (parts_begun_ < offered_.part_sizes.size()) begin_part();  // the last may be empty
    parts_ += algorithm_->end();
    algorithm_->add(parts_);
  }
  const std::string found = algorithm_->end();
  if (found == offered_.value) return "";
  return fmt::format("the {} {}, the source says {}", to_string(offered_.kind), to_hex(found),
                     to_hex(offered_.value));
}

}  // namespace dynamod::adapter
