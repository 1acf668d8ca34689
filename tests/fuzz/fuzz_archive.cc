// Any bytes as an archive with an adapter: nothing is written outside the folder, and no more than
// the limit into it.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>

#include "adapter/cache/disk.h"
#include "adapter/download/archive.h"
#include "adapter/download/archive_signs.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  namespace fs = std::filesystem;
  static const std::string* const kPlace = [] {
    std::string pattern = (fs::temp_directory_path() / "dynamod-fuzz-XXXXXX").string();
    const char* made = ::mkdtemp(pattern.data());
    DYN_ASSERT(made != nullptr);
    std::atexit([] { (void)adapter::remove_tree(*kPlace); });
    return new std::string(pattern);
  }();
  const std::string text(reinterpret_cast<const char*>(data), size);
  DYN_ASSERT(adapter::starts_like_archive(text) ==
             adapter::starts_like_archive(text.substr(0, adapter::kArchiveStartBytes)));
  (void)adapter::announces_archive({{"Content-Type", text}, {"Content-Disposition", text}});
  const std::string& folder = *kPlace;
  constexpr std::uint64_t kLimit = 100'000;
  const std::string archive = folder + "/archive";
  const std::string into = folder + "/into";
  DYN_ASSERT(adapter::remove_tree(archive) && adapter::remove_tree(into) &&
             adapter::make_folder(into));
  const auto file = adapter::DiskFile::create(archive);
  DYN_ASSERT(file && file->write(0, {reinterpret_cast<const char*>(data), size}));
  adapter::SignatureFile signature;
  // As an image, it is two equal layers, so that its whiteouts have something to delete.
  const bool is_image = size % 2 == 1;
  const std::vector<adapter::Archive> archives(is_image ? 2 : 1, {archive, kLimit});
  const auto layering = is_image ? adapter::Layering::kStacked : adapter::Layering::kSideBySide;
  const auto files = adapter::unpack_archives(archives, layering, into, &signature);
  if (!files) return 0;
  DYN_ASSERT(signature.bytes.size() == signature.size_bytes);
  std::uint64_t bytes = 0;
  for (const adapter::FileDigest& one : *files) {
    DYN_ASSERT(fs::file_size(into + "/" + one.name) == one.size);
    bytes += one.size;
  }
  DYN_ASSERT(bytes <= kLimit);
  DYN_ASSERT(adapter::list_folder(folder)->size() == 2);
  return 0;
}
