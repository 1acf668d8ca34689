// Archives without a file ending: their signs, and every source that reads them.
#include "adapter/download/archive_signs.h"

#include <optional>
#include <string>
#include <utility>

#include <archive.h>
#include <archive_entry.h>
#include <gmock/gmock.h>

#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

TEST(StartsLikeArchive, IsFalseForOtherFiles) {
  for (const std::string& start :
       {std::string(), std::string("PK"), std::string(512, '\0'), std::string(512, '1'),
        "<!doctype html>" + std::string(512, ' '), "x" + tar_entry("a", "b")})
    EXPECT_FALSE(starts_like_archive(start)) << start;
}

TEST(AnnouncesArchive, ReadsTheTypeAndTheFileName) {
  EXPECT_TRUE(announces_archive({{"Content-Type", "Application/ZIP; x=y"}}));
  for (const char* value : {"attachment; filename=\"a.tar.gz\"; size=1", "inline;filename=A.ZIP",
                            "attachment; filename*=UTF-8''a%20b.tar.zst"})
    EXPECT_TRUE(announces_archive({{"Content-Disposition", value}})) << value;
  EXPECT_FALSE(announces_archive({{"Content-Type", "application/octet-stream"},
                                  {"Content-Disposition", "attachment; filename=a.zip.html"}}));
}

class DownloadLinkTest : public ::testing::Test, public SourceWorld {
 protected:
  [[nodiscard]] std::string packed(const char* ending) const {
    std::string bytes(std::size_t{1} << 20, '\0');
    std::size_t size = 0;
    ::archive* const writer = archive_write_new();
    EXPECT_EQ(archive_write_set_format_filter_by_ext(writer, ending), ARCHIVE_OK);
    archive_write_open_memory(writer, bytes.data(), bytes.size(), &size);
    for (const auto& [name, content] : {std::pair("a/adapter_config.json", config),
                                        std::pair("a/adapter_model.safetensors", weights)}) {
      ::archive_entry* const entry = archive_entry_new();
      archive_entry_set_pathname(entry, name);
      archive_entry_set_filetype(entry, AE_IFREG);
      archive_entry_set_size(entry, static_cast<la_int64_t>(content.size()));
      archive_write_header(writer, entry);
      archive_write_data(writer, content.data(), content.size());
      archive_entry_free(entry);
    }
    archive_write_free(writer);
    return bytes.substr(0, size);
  }

  // Paths below the link get `below`, and the link itself gets `link`; 0 serves the files.
  void answer_with(int below, int link = 0) {
    web.custom = [=](const std::string& place, const http::Request& /*request*/) {
      const int status = place.contains("/adapter_") ? below : link;
      return status == 0 ? std::nullopt : std::optional(http::text_response(status, ""));
    };
  }
};

TEST_F(DownloadLinkTest, IsReadInEveryFormatWithAndWithoutRanges) {
  for (const char* ending : {"a.tar", "a.tar.gz", "a.tar.bz2", "a.tar.xz", "a.zip"}) {
    web.files["w.test/download"] = packed(ending);
    for (const bool has_ranges : {true, false}) {
      web.has_ranges = has_ranges;
      EXPECT_EQ(fetch("http://w.test/download?id=1"), "") << ending;
    }
  }
  EXPECT_TRUE(starts_like_archive("\x28\xb5\x2f\xfd")) << "zstd";
  EXPECT_TRUE(starts_like_archive(tar_entry("a", "b"))) << "a tar without a magic number";
  EXPECT_EQ(visible().size(), 1U);
}

TEST_F(DownloadLinkTest, IsReadWhateverThePathsBelowItAnswer) {
  web.files["w.test/d"] = packed("a.tar.gz");
  for (const int status : {400, 401, 403, 405, 500}) {
    answer_with(status);
    EXPECT_EQ(fetch("http://w.test/d?signature=s"), "") << status;
  }
  web.custom = [](const std::string& place, const http::Request& /*request*/) {
    http::Response response = http::text_response(302, "");
    response.headers.set("Location", "http://w.test/d");
    return place.starts_with("any.test/") ? std::optional(std::move(response)) : std::nullopt;
  };
  EXPECT_EQ(fetch("http://any.test/get/"), "") << "every path redirects to the archive";
}

TEST_F(DownloadLinkTest, ReportsItsOwnErrorsWithoutTheQuery) {
  const std::pair<int, const char*> rows[] = {{403, "SourceDenied"},
                                              {401, "SourceDenied"},
                                              {503, "SourceUnavailable"},
                                              {400, "SourceNotFound"},
                                              {200, "SourceNotFound"}};
  for (const auto& [status, reason] : rows) {
    answer_with(404, status);
    EXPECT_THAT(fetch("http://w.test/d?signature=hunter2"),
                AllOf(StartsWith(reason), Not(HasSubstr("hunter2"))));
  }
  web.custom = {};
  web.files["w.test/d"] = "damaged";
  web.file_headers = {{"Content-Type", "application/gzip"}};
  EXPECT_THAT(fetch("http://w.test/d"), HasSubstr("the archive cannot be read"));
}

TEST_F(DownloadLinkTest, IsNotTriedForADirectory) {
  answer_with(0, 403);
  EXPECT_THAT(fetch("http://w.test/a"), StartsWith("SourceNotFound")) << "listings are forbidden";
  web.calls.clear();
  serve("w.test/a");
  EXPECT_EQ(fetch("http://w.test/a"), "");
  EXPECT_THAT(web.calls, Each(HasSubstr("/adapter_")));
}

TEST_F(DownloadLinkTest, ObjectsAndFilesNeedNoEndingEither) {
  serve_everywhere();
  for (const std::string& content : {packed("a.zip"), weights}) {
    write_text(folder.path() + "/blob", content);
    web.files[std::string(kBucket) + "/blob"] = content;
    EXPECT_EQ(fetch("s3://bucket/blob").empty(), content != weights);
    EXPECT_EQ(fetch("file://" + folder.path() + "/blob").empty(), content != weights);
  }
  EXPECT_THAT(fetch("s3://bucket/blob"), HasSubstr("nothing is there"));
}

}  // namespace
}  // namespace dynamod::adapter
