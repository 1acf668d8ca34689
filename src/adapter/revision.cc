#include "adapter/revision.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kRevisionDigits = 32;
constexpr std::size_t kCommitDigits = 40;

}  // namespace

std::string revision_of(lora::SourceScheme scheme, const Snapshot& snapshot) {
  if (!snapshot.revision.empty()) return snapshot.revision;
  std::vector<std::string> lines;
  for (const SourceFile& file : snapshot.files) {
    std::string_view version = file.version.empty() ? file.sha256 : file.version;
    if (version.empty()) return "";
    // The version of a local file ends with its inode, which differs between machines.
    if (scheme == lora::SourceScheme::kFile) version = version.substr(0, version.rfind('-'));
    lines.push_back(fmt::format("{}\t{}\t{}{}\n", file.name, file.size, version, file.sample));
  }
  std::ranges::sort(lines);
  std::string text;
  for (const std::string& line : lines) text += line;
  return "files-" + sha256_hex(text).substr(0, kRevisionDigits);
}

std::string content_revision(std::string_view digest) {
  return fmt::format("sha256-{}", digest.substr(0, kRevisionDigits));
}

bool is_derived_revision(std::string_view revision) {
  return revision.starts_with("files-") || revision.starts_with("sha256-");
}

bool is_commit(std::string_view revision) {
  return revision.size() >= kCommitDigits &&
         revision.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string fingerprint_of(const lora::SourceUri& uri, const Snapshot& snapshot) {
  const std::string path = uri.path.substr(0, uri.path.find_last_not_of('/') + 1);
  std::string text = fmt::format("{}://{}/{}\n", to_string(uri.scheme), uri.authority, path);
  // A SHA-256 is the content's own name, however it is asked for. An ETag or a date tells only
  // versions of one address apart, and the query or the user may say which content is there.
  const bool has_digests = std::ranges::none_of(
      snapshot.files, [](const SourceFile& file) { return file.sha256.empty(); });
  if (!has_digests) text += fmt::format("{}\t{}\n", uri.user_info, uri.query);
  for (const SourceFile& file : snapshot.files) {
    text += fmt::format("{}\t{}\t{}\t{}{}\n", file.name, file.size, file.version, file.sha256,
                        file.changed_at);
  }
  return sha256_hex(text);
}

std::string fingerprint_of_pin(std::string_view uri, const Pin& pin) {
  return sha256_hex(
      fmt::format("pin {} {} {}", sha256_hex(uri), sha256_hex(pin.owner), pin.revision));
}

std::string narrow_fingerprint(std::string fingerprint, std::string_view condition) {
  if (condition.empty()) return fingerprint;
  return sha256_hex(fmt::format("only {} {}", fingerprint, condition));
}

std::unexpected<Error> source_changed(std::string_view uri, std::string_view wanted,
                                      std::string_view found) {
  return fail(Error::Kind::kGone,
              fmt::format("{} has revision {}, and the model was accepted with {}: restore the "
                          "files, or release the new ones",
                          lora::source_text(uri), found, wanted));
}

}  // namespace dynamod::adapter
