// Uploads in parts, requester pays, and what an S3 server may make us do or print.
#include "adapter/sources/aws/s3_source.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;

class S3SourceTest : public ::testing::Test, public SourceWorld {
 protected:
  // The weights were uploaded in parts that begin with `sizes`; one more has the rest.
  void upload_in_parts(const std::vector<std::size_t>& sizes) {
    ASSERT_TRUE(remove_tree(folder.path() + "/cache"));
    restart();
    serve(std::string(kBucket) + "/a");
    std::vector<std::string> parts;
    std::size_t at = 0;
    for (const std::size_t size : sizes)
      parts.push_back(weights.substr(std::exchange(at, at + size), size));
    parts.push_back(weights.substr(at));
    std::string digests;
    for (const std::string& part : parts) digests += sha256(part);
    const std::string checksum = fmt::format("{}-{}", encode_base64(sha256(digests)), parts.size());
    web.custom = [this, parts, checksum](
                     const std::string& place,
                     const http::Request& request) -> std::optional<http::Response> {
      if (request.method != "HEAD") return list_bucket(web, place);
      const auto equals = place.find('=');
      if (equals == std::string::npos)
        return http::Response{.headers = {{"x-amz-checksum-sha256", checksum}}};
      const std::size_t number = std::stoul(place.substr(equals + 1));
      ++part_requests;
      if (number > reported_parts) return http::text_response(501, "");
      return http::Response{
          .status = 206,
          .headers = {{"Content-Length", std::to_string(parts.at(number - 1).size())}}};
    };
  }

  void damage() { web.files[std::string(kBucket) + "/a/adapter_model.safetensors"].back() ^= 1; }

  std::size_t reported_parts = 100;
  int part_requests = 0;
};

TEST_F(S3SourceTest, VerifiesPartsOfAnySizes) {
  const std::vector<std::size_t> rows[] = {{24'000, 24'000},
                                           {24'000, 28'000},
                                           {10'000, 40'000},
                                           {50'000, 5000, 5000},
                                           {30'000, weights.size() - 30'000}};
  for (const auto& sizes : rows) {
    upload_in_parts(sizes);
    EXPECT_EQ(fetch("s3://bucket/a"), "") << sizes[1];
    upload_in_parts(sizes);
    damage();
    EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr("it was damaged")) << sizes[1];
  }
}

TEST_F(S3SourceTest, EqualPartsCostOneRequest) {
  upload_in_parts({24'000, 24'000});
  EXPECT_EQ(fetch("s3://bucket/a"), "");
  EXPECT_EQ(part_requests, 1);
}

TEST_F(S3SourceTest, WithoutTheSizesOfAllPartsOnlyEqualOnesAreVerified) {
  reported_parts = 1;
  upload_in_parts({10'000, 40'000});
  EXPECT_EQ(fetch("s3://bucket/a"), "");
  upload_in_parts({24'000, 24'000});
  damage();
  EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr("it was damaged"));
}

TEST_F(S3SourceTest, PaysForRequestsOnlyWhenToldTo) {
  serve_everywhere();
  web.look_faults = {{.kind = WebFault::Kind::kStatus,
                      .status = 403,
                      .body = "<Error><Code>AccessDenied</Code></Error>"}};
  EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr("needs AWS_REQUEST_PAYER=requester"));
  EXPECT_FALSE(web.headers.front().find("x-amz-request-payer"));
  auto variables = env.all();
  variables["AWS_REQUEST_PAYER"] = "requester";
  env = Env(variables);
  web.headers.clear();
  EXPECT_EQ(fetch("s3://bucket/a"), "");
  for (const http::Headers& headers : web.headers) {
    EXPECT_EQ(headers.get("x-amz-request-payer"), "requester");
    EXPECT_THAT(headers.get("Authorization"), HasSubstr(";x-amz-request-payer"));
  }
  variables["AWS_REQUEST_PAYER"] = "owner";
  env = Env(variables);
  EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr("AWS_REQUEST_PAYER is \"owner\""));
}

TEST_F(S3SourceTest, AReportedRegionCannotNameAnotherHost) {
  web.faults = {{.kind = WebFault::Kind::kStatus,
                 .status = 301,
                 .headers = {{"x-amz-bucket-region", "other.test/"}}}};
  EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr("301"));
  EXPECT_THAT(web.calls, ::testing::ElementsAre(std::string(kBucket) + "/"));
}

TEST_F(S3SourceTest, AnotherStoreMayReportAnyRegion) {
  auto variables = env.all();
  variables["AWS_ENDPOINT_URL"] = "http://store.test";
  env = Env(variables);
  web.faults = {
      {.kind = WebFault::Kind::kStatus,
       .status = 400,
       .body = "<Error><Code>AuthorizationHeaderMalformed</Code><Region>rack_1</Region></Error>"}};
  EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr("404"));
  EXPECT_THAT(web.headers.back().get("Authorization"), HasSubstr("/rack_1/s3/"));
}

TEST_F(S3SourceTest, EscapesWhatTheServerSays) {
  serve_everywhere();
  web.look_faults = {{.kind = WebFault::Kind::kStatus,
                      .status = 400,
                      .body = "<Error><Code>A&#27;[2J</Code><Message>b&#10;c</Message></Error>"}};
  EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr(R"(A\x1b[2J (b\x0ac))"));
  web.files[std::string(kBucket) + "/odd/\x1b]0;x\a"] = "";
  EXPECT_THAT(fetch("s3://bucket/odd"), HasSubstr(R"(there is \x1b]0;x\x07)"));
}

}  // namespace
}  // namespace dynamod::adapter
