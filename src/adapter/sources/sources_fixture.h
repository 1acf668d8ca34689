// One adapter at every kind of source: a web server, a bucket, the hub and a folder, and a store
// that fetches from them in virtual time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include "adapter/adapter_fixture.h"
#include "adapter/sources/aws/aws_fixture.h"
#include "adapter/sources/aws/s3_source.h"
#include "adapter/sources/cloud/azure_source.h"
#include "adapter/sources/cloud/cloud_fixture.h"
#include "adapter/sources/cloud/gcs_source.h"
#include "adapter/sources/file_source.h"
#include "adapter/sources/hf_source.h"
#include "adapter/sources/http_source.h"
#include "adapter/sources/oci/oci_fixture.h"
#include "adapter/sources/oci/oci_source.h"
#include "adapter/sources/web_fixture.h"
#include "adapter/store.h"
#include "adapter/verify/inspect.h"
#include "testing/sim_loop.h"

namespace dynamod::adapter {

// A page of a bucket's list, from web.files: those of bucket.s3.us-east-1.amazonaws.com.
inline std::optional<http::Response> list_bucket(const ScriptedWeb& web, const std::string& place) {
  const auto mark = place.find("/?");
  if (mark == std::string::npos) return std::nullopt;
  std::string prefix;
  std::string from;
  for (const auto& [name, value] : *decode_query(place.substr(mark + 2))) {
    if (name == "prefix") prefix = value;
    if (name == "continuation-token") from = value;
  }
  const std::string start = place.substr(0, mark + 1);
  std::string body =
      "<?xml version=\"1.0\"?><ListBucketResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
      "<EncodingType>url</EncodingType>";
  std::size_t count = 0;
  for (auto file = web.files.lower_bound(start + std::max(prefix, from)); file != web.files.end();
       ++file) {
    if (!file->first.starts_with(start + prefix)) break;
    const std::string key = file->first.substr(start.size());
    if (++count > 1000) {
      body += fmt::format(
          "<IsTruncated>true</IsTruncated><NextContinuationToken>{}</NextContinuationToken>", key);
      break;
    }
    body +=
        fmt::format("<Contents><Key>{}</Key><ETag>&quot;{}&quot;</ETag><Size>{}</Size></Contents>",
                    percent_encode(key), etag_of(file->second), file->second.size());
  }
  return http::text_response(200, body + "</ListBucketResult>", "application/xml");
}

inline constexpr char kBucket[] = "bucket.s3.us-east-1.amazonaws.com";
inline constexpr char kStorage[] = "storage.test";  // where the hub keeps its files
inline constexpr char kCommit[] = "0123456789abcdef0123456789abcdef01234567";

// The hub's answers about org/a, whose files are those of storage.test: the commit, pages of what
// is at its top, and redirects for the rest.
inline std::optional<http::Response> answer_as_hub(const ScriptedWeb& web,
                                                   const std::string& place) {
  if (!place.starts_with("hub.test/")) return std::nullopt;
  const std::string resolve = fmt::format("hub.test/org/a/resolve/{}/", kCommit);
  const std::string tree = fmt::format("hub.test/api/models/org/a/tree/{}", kCommit);
  if (place.starts_with(resolve)) {
    http::Response response = http::text_response(302, "");
    response.headers.set("Location",
                         fmt::format("https://{}/{}", kStorage, place.substr(resolve.size())));
    return response;
  }
  if (!place.starts_with(tree)) {
    return http::json_response(200, fmt::format(R"({{"id":"org/a","sha":"{}"}})", kCommit));
  }
  const auto cursor = place.find("?cursor=");
  const std::string from = cursor == std::string::npos ? "" : place.substr(cursor + 8);
  const std::string start = std::string(kStorage) + "/";
  std::string entries = R"({"type":"directory","path":"checkpoint-1"})";
  std::string link;
  std::size_t count = 0;
  for (auto file = web.files.lower_bound(start + from);
       file != web.files.end() && file->first.starts_with(start); ++file) {
    const std::string name = file->first.substr(start.size());
    if (++count > 1000) {
      link = fmt::format(R"(<https://huggingface.co/api/...?cursor={}>; rel="next")", name);
      break;
    }
    entries += fmt::format(R"(,{{"type":"file","path":"{}","lfs":{{"oid":"{}","size":{}}}}})", name,
                           sha256_hex(file->second), file->second.size());
  }
  http::Response response = http::json_response(200, "[" + entries + "]");
  if (!link.empty()) response.headers.set("Link", link);
  return response;
}

// Reads the folder. Tests run as root too, whom no permission stops.
class FolderReader final : public Offload {
 public:
  explicit FolderReader(Offload& offload) : offload_(offload) {}

  void run(std::move_only_function<void()> job, std::move_only_function<void()> done) override {
    auto work = [denied = is_denied, job = std::move(job)] mutable {
      constexpr uid_t kNobody = 65'534;
      if (denied) (void)::setfsuid(kNobody);
      job();
      if (denied) (void)::setfsuid(::geteuid());
    };
    offload_.run(std::move(work), std::move(done));
  }

  bool is_denied = false;

 private:
  Offload& offload_;
};

inline Async<> fetch_beside(Store* store, std::string uri, std::shared_ptr<Watch> watch,
                            std::optional<Result<Fetched>>* fetched) {
  *fetched = co_await store->fetch(std::move(uri), std::move(watch));
  co_return Result<>();
}

struct SourceWorld {
  SourceWorld() {
    write_adapter(folder.path() + "/a", {.rank = 1000});  // 64 kB
    config = *read_small(folder.path() + "/a/adapter_config.json", kConfigSizeMax);
    weights = *read_small(folder.path() + "/a/adapter_model.safetensors", 1 << 20);
    restart();
  }

  SourceWorld(const SourceWorld&) = delete;
  SourceWorld& operator=(const SourceWorld&) = delete;

  ~SourceWorld() { loop.await(store->stop()); }

  // As after a crash of the process: what is on disk stays.
  void restart() {
    if (store) loop.await(store->stop());
    store.reset();
    const auto local = std::make_shared<FileSource>(reader);
    sources[lora::SourceScheme::kHttp] = std::make_shared<HttpSource>(web);
    sources[lora::SourceScheme::kHttps] = sources[lora::SourceScheme::kHttp];
    sources[lora::SourceScheme::kS3] =
        std::make_shared<S3Source>(web, loop, identity, options.part_bytes);
    const CloudServices cloud{loop, {cloud_env}, *files, web, web};
    sources[lora::SourceScheme::kGs] = std::make_shared<GcsSource>(cloud);
    sources[lora::SourceScheme::kAz] = std::make_shared<AzureSource>(cloud);
    sources[lora::SourceScheme::kOci] =
        std::make_shared<OciSource>(RegistryServices{cloud, web, processes, identity, web});
    sources[lora::SourceScheme::kFile] = local;
    sources[lora::SourceScheme::kHf] =
        std::make_shared<HfSource>(web, [this] { return hub; }, local);
    store = std::make_unique<Store>(
        Store::Services{loop.executor(), loop, loop.rng(), loop}, sources,
        StoreOptions{.cache = {folder.path() + "/cache", 0, "agent"}, .download = options});
    ASSERT_TRUE(store->open());
  }

  // The same adapter at every kind of source.
  void serve_everywhere() {
    serve("w.test/a");
    serve(std::string(kBucket) + "/a");
    serve(kStorage);
    serve(azure_place("a"));
    web.files[gcs_place("a/adapter_config.json")] = config;
    web.files[gcs_place("a/adapter_model.safetensors")] = weights;
    serve_artifact(web, {{"adapter_config.json", config}, {"adapter_model.safetensors", weights}});
    web.custom = [this](const std::string& place, const http::Request&) {
      auto answer = answer_as_hub(web, place);
      if (!answer) answer = answer_with_manifest(web, place);
      if (!answer) answer = answer_as_clouds(web, place);
      return answer ? std::move(answer) : list_bucket(web, place);
    };
  }

  void serve(const std::string& place) {
    web.files[place + "/adapter_config.json"] = config;
    web.files[place + "/adapter_model.safetensors"] = weights;
  }

  std::string fetch(const std::string& uri) {
    return answer(loop.await(store->fetch(uri, std::make_shared<Watch>())));
  }

  // "" or the word and the sentence.
  std::string answer(const Result<Fetched>& fetched) {
    if (fetched) {
      EXPECT_EQ(*store->cache().verify(fetched->adapter), "");
      return "";
    }
    return fmt::format("{}: {}", to_string(source_reason(fetched.error())),
                       fetched.error().message);
  }

  [[nodiscard]] std::vector<std::string> visible() const {
    return *list_folder(folder.path() + "/cache/adapters");
  }

  // What a broken fetch has left.
  [[nodiscard]] std::vector<std::string> partial() const {
    return *list_folder(folder.path() + "/cache/partial");
  }

  // Faults are scripted in the order of the requests, so files come one after the other.
  DownloadOptions options{.part_bytes = 16'384, .streams = 2, .files = 1};
  testing::SimLoop loop;
  FolderReader reader{loop};
  TemporaryFolder folder;
  std::string config;
  std::string weights;
  ScriptedWeb web{loop};
  Env env{{{"AWS_ACCESS_KEY_ID", "AKIDEXAMPLE"}, {"AWS_SECRET_ACCESS_KEY", "secret"}}};
  Env cloud_env{{{"NO_GCE_CHECK", "true"}, {"AZURE_TOKEN_CREDENTIALS", "dev"}, {"HOME", folder.path()}}};
  std::unique_ptr<Files> files = make_real_files();
  ScriptedProcesses processes;
  std::vector<std::string> warnings;
  AwsIdentity identity{{loop, env, *files, web, web, processes,
                        [this](const std::string& warning) { warnings.push_back(warning); }}};
  HubAccess hub{.endpoint = "https://hub.test",
                .token = "hf_secret",
                .token_place = "HF_TOKEN",
                .cache = folder.path() + "/hub"};
  Sources sources;
  std::unique_ptr<Store> store;
};

}  // namespace dynamod::adapter
