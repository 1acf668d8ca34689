// A simulated network with one engine on it, and a directory for the driver's files.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "base/document/json.h"
#include "base/system/folders.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::engine {

class DriverTest : public ::testing::Test, public http::Handler {
 public:
  DriverTest() { listen(); }

  ~DriverTest() override { EXPECT_TRUE(folders->remove(directory)); }

  Async<http::Response> handle(http::Request request) override {
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), 1 << 20));
    co_return answer(request, decode_json(body).value_or(json::value()));
  }

 protected:
  virtual http::Response answer(const http::Request& request, const json::value& body) = 0;

  void listen() { net.listen(url.host + ":8000", *this); }

  void stop_listening() { net.close(url.host + ":8000"); }

  // The names in `directory`.
  [[nodiscard]] std::vector<std::string> files() const {
    return folders->list(directory).value_or(std::vector<std::string>());
  }

  // The body of /v1/models for pairs of name and path.
  template <class Adapters>
  static http::Response models(const Adapters& adapters) {
    json::array data{json::object{{"id", "tiny"}}};
    for (const auto& [name, path] : adapters)
      data.push_back(json::object{{"id", name}, {"root", path}, {"parent", "tiny"}});
    return http::json_response(200, encode_json(json::object{{"data", std::move(data)}}));
  }

  testing::SimLoop loop;
  testing::SimNet net{loop};
  Url url{"http", "127.0.0.1", 8000, "/"};
  std::unique_ptr<Folders> folders = make_real_folders();
  std::string directory = ::testing::TempDir() + "driver-" + std::to_string(::getpid());
};

}  // namespace dynamod::engine
