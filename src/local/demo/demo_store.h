// The demo's adapters behind a read-only S3 API, and behind as much of the Hugging Face API as a
// download needs. They are at every address that Dynamo's documentation names, in any bucket.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "http/handler.h"

namespace dynamod::local {

class DemoStore final : public http::Handler {
 public:
  DemoStore();

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  struct Object {
    std::string_view content;
    std::string etag;
  };

  [[nodiscard]] http::Response list_bucket(std::string_view query) const;
  [[nodiscard]] http::Response list_repository(const std::string& repository) const;
  [[nodiscard]] http::Response get(const std::string& key, const std::string& range) const;

  std::map<std::string, Object> objects_;
};

}  // namespace dynamod::local
