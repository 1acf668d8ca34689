// The journal as text, and as a file.
#include "agent/journal.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "agent/journal_file.h"
#include "testing/sim_loop.h"

namespace dynamod::agent {
namespace {

TEST(Journal, ComesBackAsItWas) {
  const Version one{"s3://b/one", "11", "aa", "main"};
  const Version two{"s3://b/two", "22", "bb", "", "it differs", "/models/two"};
  const Journal journal = {{"org/a", {one, std::nullopt}}, {"b c", {one, two}}, {"d", {{}, two}}};
  const auto decoded = decode_journal(encode_journal(journal));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(*decoded, journal);
  EXPECT_FALSE(decode_journal("[]"));
  EXPECT_FALSE(decode_journal(R"({"adapters":)"));
}

TEST(Journal, HasRoomForTenThousandAdaptersThatAreReplaced) {
  const std::string digest(64, 'a');
  const std::string path(100, 'p');
  Journal journal;
  for (int i = 0; i < 10'000; ++i) {
    const Version version{fmt::format("s3://models/{}/{}", path, i), digest, digest, digest, ""};
    journal[fmt::format("organisation/adapter-{}", i)] = {version, version};
  }
  const auto read = decode_journal(encode_journal(journal));
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_TRUE(*read == journal);
}

}  // namespace
}  // namespace dynamod::agent
