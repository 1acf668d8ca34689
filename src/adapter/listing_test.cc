#include "adapter/listing.h"

#include <chrono>
#include <optional>

#include <gtest/gtest.h>

#include "adapter/sources/aws/s3_xml.h"
#include "adapter/sources/cloud/cloud_listings.h"
#include "base/text/timestamp.h"

namespace dynamod::adapter {
namespace {

using std::chrono::seconds;

constexpr WallTime kListedAt{std::chrono::hours(500'000)};

Snapshot dated_files(Duration config_age, Duration weights_age) {
  return {.files = {
              {.name = "adapter_config.json", .version = "c", .written_at = kListedAt - config_age},
              {.name = "adapter_model.safetensors",
               .version = "w",
               .written_at = kListedAt - weights_age}}};
}

lora::Listing listed_in_bucket(const Snapshot& snapshot, WallTime now = kListedAt) {
  return listing_of(lora::SourceScheme::kS3, snapshot, now);
}

TEST(ListingOf, TellsTheAgeOfTheNewestFileAndOfTheWeights) {
  const lora::Listing listing = listed_in_bucket(dated_files(seconds(3), seconds(40)));
  EXPECT_EQ(listing.age, seconds(3));
  EXPECT_EQ(listing.weights_age, seconds(40));
  json::object answer;
  lora::put_listing(listing, answer);
  EXPECT_EQ(lora::read_listing(answer), listing);
  EXPECT_EQ(lora::read_listing(json::object()), lora::Listing());
}

TEST(ListingOf, OnlyTheWeightsChangeTheirVersion) {
  Snapshot snapshot = dated_files(seconds(1), seconds(1));
  const lora::Listing first = listed_in_bucket(snapshot);
  snapshot.files.front().version = "c2";
  EXPECT_EQ(listed_in_bucket(snapshot).weights, first.weights);
  snapshot.files.back().version = "w2";
  EXPECT_NE(listed_in_bucket(snapshot).weights, first.weights);
}

TEST(ListingOf, TheStoresOwnClockCounts) {
  Snapshot snapshot = dated_files(seconds(3), seconds(4));
  for (SourceFile& file : snapshot.files) file.listed_at = kListedAt;
  EXPECT_EQ(listed_in_bucket(snapshot, kListedAt + seconds(900)).age, seconds(3));
}

TEST(ListingOf, AMissingOrImpossibleTimeGivesNoAge) {
  Snapshot snapshot = dated_files(seconds(-60), seconds(4));
  EXPECT_EQ(listed_in_bucket(snapshot).age, std::nullopt);
  snapshot.files.front().written_at = WallTime();
  EXPECT_EQ(listed_in_bucket(snapshot).age, std::nullopt);
  snapshot.files.front().written_at.reset();
  EXPECT_EQ(listed_in_bucket(snapshot).age, std::nullopt);
}

TEST(ListingOf, ARegistryHasOnlyWholeVersions) {
  EXPECT_EQ(listing_of(lora::SourceScheme::kOci, {}, kListedAt),
            lora::Listing{.age = lora::kListedAgeMax});
}

TEST(ListingOf, EachObjectStoreStatesWhenAFileWasWritten) {
  const WallTime time = parse_time("2026-01-02T03:04:05Z").value();
  const auto in_s3 = parse_s3_page(
      "<ListBucketResult><Contents><Key>a</Key><Size>1</Size>"
      "<LastModified>2026-01-02T03:04:05.000Z</LastModified></Contents></ListBucketResult>");
  EXPECT_EQ(in_s3.value().objects.at(0).written_at, time);
  const auto in_gcs = parse_gcs_object(
      R"({"name":"a","size":"1","generation":"1","timeCreated":"2026-01-02T03:04:05.000Z"})");
  EXPECT_EQ(in_gcs.value().written_at, time);
  const auto in_azure = parse_azure_page(
      "<EnumerationResults><Blobs><Blob><Name>a</Name><Properties><Etag>e</Etag>"
      "<Content-Length>1</Content-Length><Last-Modified>Fri, 02 Jan 2026 03:04:05 GMT"
      "</Last-Modified></Properties></Blob></Blobs></EnumerationResults>",
      "c");
  EXPECT_EQ(in_azure.value().objects.at(0).file.written_at, time);
}

}  // namespace
}  // namespace dynamod::adapter
