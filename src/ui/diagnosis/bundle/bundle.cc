// The redactor learns from all objects first, because any log or event may quote their values.
#include "ui/diagnosis/bundle/bundle.h"

#include <memory>
#include <utility>

#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>

#include "base/document/yaml.h"
#include "ui/diagnosis/redactor.h"

namespace dynamod::diagnosis {

namespace {

struct BundleFile {
  std::string path = {};
  std::string text = {};
};

// Returns the redacted files, the most important first.
std::vector<BundleFile> redacted_files(BundleContent& content, Redactor& redactor) {
  for (const auto& [plural, documents] : content.objects)
    for (const json::object& document : documents) redactor.learn(document);
  for (Finding& finding : content.report.findings) finding.message = redactor.text(finding.message);
  std::vector<BundleFile> files = {{"report.txt", report_text(content.report)},
                                   {"versions.yaml", encode_yaml(content.versions)}};
  for (auto& [plural, documents] : content.objects) {
    std::string text;
    for (json::object& document : documents)
      text.append("---\n").append(encode_yaml(redactor.document(std::move(document))));
    files.push_back({fmt::format("objects/{}.yaml", plural), std::move(text)});
  }
  for (const auto& [path, text] : content.texts) files.push_back({path, redactor.text(text)});
  return files;
}

la_ssize_t append_bytes(archive* /*writer*/, void* out, const void* bytes, std::size_t size) {
  static_cast<std::string*>(out)->append(static_cast<const char*>(bytes), size);
  return static_cast<la_ssize_t>(size);
}

bool write_entry(archive* writer, const BundleFile& file, WallTime now) {
  const std::unique_ptr<archive_entry, void (*)(archive_entry*)> entry(archive_entry_new(),
                                                                       archive_entry_free);
  archive_entry_set_pathname(entry.get(), ("dynamod-bundle/" + file.path).c_str());
  archive_entry_set_filetype(entry.get(), AE_IFREG);
  archive_entry_set_perm(entry.get(), 0600);
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(file.text.size()));
  archive_entry_set_mtime(entry.get(), now.time_since_epoch() / std::chrono::seconds(1), 0);
  return archive_write_header(writer, entry.get()) == ARCHIVE_OK &&
         archive_write_data(writer, file.text.data(), file.text.size()) >= 0;
}

Result<std::string> compress_files(const std::vector<BundleFile>& files, WallTime now) {
  std::string out;
  const std::unique_ptr<archive, int (*)(archive*)> writer(archive_write_new(), archive_write_free);
  bool is_ok = archive_write_set_format_pax_restricted(writer.get()) == ARCHIVE_OK &&
               archive_write_add_filter_gzip(writer.get()) == ARCHIVE_OK &&
               archive_write_set_bytes_in_last_block(writer.get(), 1) == ARCHIVE_OK &&
               archive_write_open(writer.get(), &out, nullptr, append_bytes, nullptr) == ARCHIVE_OK;
  for (const BundleFile& file : files) is_ok = is_ok && write_entry(writer.get(), file, now);
  if (is_ok && archive_write_close(writer.get()) == ARCHIVE_OK) return out;
  const char* cause = archive_error_string(writer.get());
  return fail(Error::Kind::kInternal,
              fmt::format("compress the bundle: {}", cause == nullptr ? "unknown error" : cause));
}

}  // namespace

Result<std::string> pack_bundle(BundleContent content, WallTime now, std::size_t bytes_max) {
  Redactor redactor(Suspects::kLongValues);
  std::vector<BundleFile> files;
  std::size_t bytes = 0;
  for (BundleFile& file : redacted_files(content, redactor)) {
    if (bytes + file.text.size() > bytes_max) {
      content.omissions.push_back(file.path + ": the bundle would be too large");
      continue;
    }
    bytes += file.text.size();
    files.push_back(std::move(file));
  }
  std::string omitted;
  for (const std::string& omission : content.omissions) omitted += redactor.text(omission) + "\n";
  if (!omitted.empty()) files.push_back({"omitted.txt", std::move(omitted)});
  return compress_files(files, now);
}

}  // namespace dynamod::diagnosis
