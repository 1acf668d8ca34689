// SHA-256 over OpenSSL.
#include "adapter/cache/digest.h"

#include <algorithm>
#include <array>

#include <openssl/evp.h>

#include "base/text/hash.h"

namespace dynamod::adapter {

bool is_digest(std::string_view text) {
  return text.size() == kSha256Digits &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

struct Sha256::Context {
  EVP_MD_CTX* value = EVP_MD_CTX_new();

  Context() = default;
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  ~Context() { EVP_MD_CTX_free(value); }
};

Sha256::Sha256() : context_(std::make_unique<Context>()) {
  const int started = EVP_DigestInit_ex(context_->value, EVP_sha256(), nullptr);
  DYN_ASSERT(started == 1);
}

Sha256::~Sha256() = default;

void Sha256::add(std::string_view data) {
  const int added = EVP_DigestUpdate(context_->value, data.data(), data.size());
  DYN_ASSERT(added == 1);
}

std::string Sha256::hex() {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  const int ended = EVP_DigestFinal_ex(context_->value, digest.data(), &size);
  DYN_ASSERT(ended == 1);
  return to_hex({reinterpret_cast<const char*>(digest.data()), size});
}

bool is_code_file(std::string_view name) {
  return name.ends_with(".py") || name.ends_with(".pyc") || name.ends_with(".so");
}

std::string stored_name(std::string_view name) {
  return std::string(name) + (is_code_file(name) ? "%" : "");
}

std::string content_digest(std::vector<FileDigest> files) {
  std::ranges::sort(files, {}, &FileDigest::name);
  std::string lines;
  for (const FileDigest& file : files) lines += file.sha256 + "  " + file.name + "\n";
  return sha256_hex(lines);
}

}  // namespace dynamod::adapter
