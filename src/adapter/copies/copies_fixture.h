// A store whose bucket can be overwritten, refuse credentials or go down. For tests.
#pragma once

#include <string>

#include <gmock/gmock.h>

#include "adapter/secrets/secrets_fixture.h"

namespace dynamod::adapter {

struct CopiesWorld : TermsWorld {
  static constexpr const char* kUri = "s3://bucket/a";

  CopiesWorld() {
    serve(std::string(kBucket) + "/a");
    web.custom = [this](const std::string& place,
                        const http::Request& /*request*/) -> std::optional<http::Response> {
      if (status != 200) return http::text_response(status, "");
      return list_bucket(web, place);
    };
    secrets.put(loop, "team", {{"AWS_ACCESS_KEY_ID", "AKIDTEAM"}, {"AWS_SECRET_ACCESS_KEY", "x"}});
  }

  void overwrite() {
    write_adapter(folder.path() + "/b", {.rank = 1000, .content = '\2'});
    web.files[std::string(kBucket) + "/a/adapter_model.safetensors"] =
        *read_small(folder.path() + "/b/adapter_model.safetensors", 1 << 20);
  }

  // The digest, or the reason of the failure.
  std::string outcome(const Pin& pin, const std::string& uri = kUri) {
    const Result<Fetched> fetched = get(uri, pin);
    if (!fetched) return std::string(to_string(source_reason(fetched.error())));
    if (fetched->report.problems.empty()) return "sha256:" + fetched->adapter.digest;
    return std::string(to_string(fetched->report.problems.front().reason));
  }

  int status = 200;  // of the bucket
};

}  // namespace dynamod::adapter
