// The base class of the sources for S3, Cloud Storage and Blob Storage. An adapter there is either
// the objects directly under a prefix or one archive, and "/*" stands for the directories under a
// prefix. This class selects the files; a subclass lists pages, and describes and opens objects.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapter/sources/source.h"

namespace dynamod::adapter {

struct StoredObject {
  std::string key;  // It is spelled as in a URI's path.
  SourceFile file;
};

struct ObjectPage {
  std::vector<StoredObject> objects;
  std::vector<std::string> directories;  // common prefixes, which end with "/"
  std::string next;                      // continuation token; "" on the last page

  // Notes the server's own time of the listing.
  void set_date(std::optional<WallTime> date) {
    for (StoredObject& object : objects) object.file.listed_at = date;
  }
};

// Returns the part of the key after its last "/".
[[nodiscard]] std::string object_name(const std::string& key);

// A bucket is a URI's authority, and keys and prefixes are in terms of its path.
class ObjectStoreSource : public Source {
 public:
  [[nodiscard]] Async<Snapshot> look(lora::SourceUri uri) override;
  [[nodiscard]] Async<Snapshot> look_in_folder(lora::SourceUri uri, std::string root) override;
  [[nodiscard]] Async<std::vector<Candidate>> look_below(lora::SourceUri uri) override;
  [[nodiscard]] Async<std::vector<std::string>> sample_below(lora::SourceUri uri) override;
  [[nodiscard]] Async<Snapshot> list_tree(lora::SourceUri uri,
                                          std::vector<std::string> guesses) override;
  [[nodiscard]] Async<SourceFile> detail(lora::SourceUri uri, SourceFile file) override;
  [[nodiscard]] Async<std::optional<SourceFile>> find_signature(
      lora::SourceUri uri, std::optional<SourceFile> listed) override;

  // The error of an empty prefix names what its parent directory has. After this call, it does so
  // only if `may_list` accepts the parent's URI.
  void confine(std::function<bool(std::string_view uri)> may_list) {
    may_list_ = std::move(may_list);
  }

 protected:
  enum class Depth : std::uint8_t { kTop, kAll };

  explicit ObjectStoreSource(lora::SourceScheme scheme) : scheme_(scheme) {}

  // Returns the object's URI, such as "s3://bucket/key".
  [[nodiscard]] std::string place(const std::string& bucket, const std::string& key) const;

  // Lists up to 1,000 entries. `next` is the previous page's token, or "" for the first page.
  virtual Async<ObjectPage> list_page(std::string bucket, std::string prefix, Depth depth,
                                      std::string next) = 0;
  // Describes one object. It must work without the permission to list the bucket.
  virtual Async<SourceFile> describe_object(std::string bucket, std::string key) = 0;
  // Whether a listed or described file needs with_details() before it is read. By default none
  // does.
  [[nodiscard]] virtual bool needs_details(const SourceFile& file) const;
  virtual Async<SourceFile> with_details(std::string bucket, SourceFile file);

 private:
  struct Listing;

  Async<Snapshot> look_in_directory(lora::SourceUri uri);
  // The object at `uri` itself. Error kNotFound if its first bytes are not those of an archive.
  Async<Snapshot> look_at_unnamed_archive(lora::SourceUri uri);
  Async<Listing> list(std::string bucket, std::string prefix, int pages_max);
  // Describes what the parent directory holds, for the error about an empty prefix.
  Task<std::string> neighbours(std::string bucket, std::string prefix);

  lora::SourceScheme scheme_;
  std::function<bool(std::string_view uri)> may_list_;
};

}  // namespace dynamod::adapter
