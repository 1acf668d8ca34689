// Expands each value of -f into the texts to read.
#include "local/manifests/manifest_sources.h"

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <span>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <glob.h>

#include "base/document/manifest_text.h"

namespace dynamod::local {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kSkippedNamedMax = 20;
// It limits one directory tree, and stops `-R -f /` early.
constexpr std::size_t kEntriesMax = 100'000;

bool is_url(std::string_view source) {
  return source.starts_with("http://") || source.starts_with("https://");
}

std::string url_without_secrets(std::string url) {
  url.resize(std::min(url.find_first_of("?#"), url.size()));
  const std::size_t host = url.find("//") + 2;
  const std::size_t at = url.rfind('@', url.find('/', host));
  if (at != std::string::npos) url.erase(host, at + 1 - host);
  return url;
}

std::vector<std::string> paths_matching(const std::string& pattern) {
  glob_t found{};
  std::vector<std::string> paths;
  if (::glob(pattern.c_str(), 0, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return paths;
}

struct Listing {
  std::vector<fs::path> manifests = {};
  std::vector<std::string> other_files = {};  // both relative to the directory
  std::vector<std::string> subdirectories = {};
};

Result<Listing> list_manifests(const fs::path& directory, Subdirectories subdirectories) {
  Listing listing;
  std::error_code code;
  fs::path last = directory;
  std::size_t count = 0;
  for (fs::recursive_directory_iterator entry(directory, code), end; !code && entry != end;
       entry.increment(code)) {
    if (++count > kEntriesMax) {
      return fail(Error::Kind::kTooLarge,
                  fmt::format("-f {}: more than {} entries: name a smaller directory",
                              directory.string(), kEntriesMax));
    }
    last = entry->path();
    const std::string name = last.lexically_relative(directory);
    const fs::path extension = last.extension();
    std::error_code unreadable;  // reading the file reports it
    if (entry->is_directory(unreadable)) {
      if (subdirectories == Subdirectories::kRead && !entry->is_symlink(unreadable)) continue;
      entry.disable_recursion_pending();
      listing.subdirectories.push_back(name);
    } else if (extension == ".yaml" || extension == ".yml" || extension == ".json") {
      listing.manifests.push_back(last);
    } else {
      listing.other_files.push_back(name);
    }
  }
  if (code) return fail(Error::Kind::kInvalid, "-f " + last.string() + ": " + code.message());
  std::ranges::sort(listing.manifests);
  std::ranges::sort(listing.other_files);
  std::ranges::sort(listing.subdirectories);
  return listing;
}

std::string some_names(std::span<const std::string> names) {
  const std::size_t shown = std::min(names.size(), kSkippedNamedMax);
  const std::string text = fmt::format("{}", fmt::join(names.first(shown), ", "));
  return shown == names.size() ? text : fmt::format("{} and {} more", text, names.size() - shown);
}

class SourceReader {
 public:
  SourceReader(const ManifestReaders& readers, Subdirectories subdirectories)
      : readers_(readers), subdirectories_(subdirectories) {}

  // A comma separates sources, unless it is part of an existing name or of a URL.
  Result<> read_list(const std::string& list) {
    const bool is_one_url = is_url(list) && !list.contains(",http");
    if (list.empty() || is_one_url || readers_.files.exists(list)) return read(list);
    for (const auto part : std::views::split(list, ','))
      CHECK_OK(read(std::string(part.begin(), part.end())));
    return {};
  }

  Manifests take() { return std::move(manifests_); }

 private:
  Result<> read(const std::string& source) {
    if (source.empty()) return fail(Error::Kind::kInvalid, "-f: the file name is empty");
    if (source == "-") return add("standard input", readers_.standard_input());
    if (is_url(source)) return add(url_without_secrets(source), readers_.download(source));
    std::error_code code;
    if (fs::exists(fs::status(source, code))) return read_path(source);
    const std::vector<std::string> matches = paths_matching(source);
    for (const std::string& path : matches) CHECK_OK(read_path(path));
    if (!matches.empty()) return {};
    if (source.contains("://")) {
      return fail(Error::Kind::kInvalid, "-f " + url_without_secrets(source) +
                                             ": only http:// and https:// URLs can be read");
    }
    const bool is_missing = code == std::errc::no_such_file_or_directory;
    return fail(
        Error::Kind::kInvalid,
        "-f " + source + ": " + (is_missing ? "no such file or directory" : code.message()));
  }

  Result<> read_path(const std::string& path) {
    std::error_code code;
    if (!fs::is_directory(path, code)) return read_file(path);
    TRY(const Listing listing, list_manifests(path, subdirectories_));
    std::vector<std::string> skipped;
    if (!listing.other_files.empty()) {
      skipped.push_back(fmt::format("skipped {}: only .yaml, .yml and .json files are read",
                                    some_names(listing.other_files)));
    }
    if (!listing.subdirectories.empty()) {
      skipped.push_back(fmt::format("skipped {}: {}", some_names(listing.subdirectories),
                                    subdirectories_ == Subdirectories::kSkip
                                        ? "subdirectories are read only with -R"
                                        : "links to directories are not followed"));
    }
    if (listing.manifests.empty()) {
      skipped.insert(skipped.begin(), "no .yaml, .yml or .json file in it");
      return fail(Error::Kind::kInvalid, fmt::format("-f {}: {}", path, fmt::join(skipped, "; ")));
    }
    for (const std::string& warning : skipped) manifests_.warnings.push_back(path + ": " + warning);
    for (const fs::path& file : listing.manifests) CHECK_OK(read_file(file));
    return {};
  }

  Result<> read_file(const std::string& path) {
    TRY(const std::string bytes, readers_.files.read(path, kManifestBytesMax));
    return add_manifests(path, bytes, manifests_);
  }

  Result<> add(const std::string& name, Result<std::string> bytes) {
    if (!bytes) return std::unexpected(std::move(bytes).error().within(name));
    return add_manifests(name, *bytes, manifests_);
  }

  const ManifestReaders& readers_;
  Subdirectories subdirectories_;
  Manifests manifests_{.command = readers_.command};
};

}  // namespace

Result<Manifests> read_manifests(const ManifestReaders& readers,
                                 const std::vector<std::string>& sources,
                                 Subdirectories subdirectories) {
  SourceReader reader(readers, subdirectories);
  for (const std::string& source : sources) CHECK_OK(reader.read_list(source));
  return reader.take();
}

}  // namespace dynamod::local
