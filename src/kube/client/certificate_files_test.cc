// Certificates that are replaced while the program runs.
#include "kube/client/certificate_files.h"

#include "http/certificate.h"
#include "kube/client/client_fakes.h"
#include "testing/sim_loop.h"

namespace dynamod::client {
namespace {

using namespace std::chrono_literals;

class CertificateFilesTest : public ::testing::Test {
 protected:
  http::Certificate issue() {
    return *http::issue_certificate(authority, {.usage = http::CertificateUsage::kClient},
                                    loop.wall());
  }

  void put(const http::Certificate& certificate) {
    files.contents["/crt"] = certificate.certificate_pem;
    files.contents["/key"] = certificate.key_pem;
  }

  // What the next request shows.
  std::string shown() {
    EXPECT_EQ(loop.await(credentials->authorization()), "Bearer t");
    return identity->certificate_pem;
  }

  testing::SimLoop loop;
  MapFiles files;
  http::Certificate authority = *http::make_authority("authority", loop.wall(), 24h);
  std::shared_ptr<http::ClientIdentity> identity =
      std::make_shared<http::ClientIdentity>("first", "its key");
  std::shared_ptr<Credentials> credentials =
      certificate_files(files, loop, {"/crt", "/key"}, identity, fixed_token("t"));
};

TEST_F(CertificateFilesTest, AreReadAgainWhenAMinuteHasPassed) {
  const http::Certificate next = issue();
  put(next);
  loop.run_for(59s);
  EXPECT_EQ(shown(), "first");
  loop.run_for(1s);
  EXPECT_EQ(shown(), next.certificate_pem);
  EXPECT_EQ(identity->key_pem, next.key_pem);
}

TEST_F(CertificateFilesTest, AreReadAgainAfterTheServerRefusedThem) {
  const http::Certificate next = issue();
  put(next);
  EXPECT_TRUE(credentials->refused("Bearer t"));
  EXPECT_EQ(shown(), next.certificate_pem);
}

TEST_F(CertificateFilesTest, ChangeNothingWhileTheyAreBeingReplaced) {
  loop.run_for(1min);
  EXPECT_EQ(shown(), "first") << "they are not there";
  const http::Certificate next = issue();
  put(next);
  files.contents["/key"] = issue().key_pem;
  loop.run_for(1min);
  EXPECT_EQ(shown(), "first") << "the key is another one's";
  put(next);
  loop.run_for(1min);
  EXPECT_EQ(shown(), next.certificate_pem);
}

}  // namespace
}  // namespace dynamod::client
