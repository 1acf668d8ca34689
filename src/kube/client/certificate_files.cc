// Looked at before each request, like a token file.
#include "kube/client/certificate_files.h"

#include <optional>
#include <utility>

#include "http/certificate.h"

namespace dynamod::client {

namespace {

constexpr Duration kCertificateAge = std::chrono::minutes(1);

class CertificateFiles final : public Credentials {
 public:
  CertificateFiles(const Files& files, Clock& clock, CertificatePaths paths,
                   std::shared_ptr<http::ClientIdentity> identity,
                   std::shared_ptr<Credentials> others)
      : files_(files),
        clock_(clock),
        paths_(std::move(paths)),
        identity_(std::move(identity)),
        others_(std::move(others)),
        read_at_(clock.now()) {}

  [[nodiscard]] Async<std::string> authorization() override {
    if (!read_at_ || clock_.now() - *read_at_ >= kCertificateAge) read();
    return others_->authorization();
  }

  bool refused(const std::string& authorization) override {
    (void)others_->refused(authorization);
    read_at_.reset();
    return true;
  }

 private:
  void read() {
    read_at_ = clock_.now();
    auto certificate = files_.read(paths_.certificate);
    auto key = files_.read(paths_.key);
    if (certificate && key && http::parse_certificate(*certificate, *key))
      *identity_ = {*std::move(certificate), *std::move(key)};
  }

  const Files& files_;
  Clock& clock_;
  CertificatePaths paths_;
  std::shared_ptr<http::ClientIdentity> identity_;
  std::shared_ptr<Credentials> others_;
  std::optional<SteadyTime> read_at_;
};

}  // namespace

std::shared_ptr<Credentials> certificate_files(const Files& files, Clock& clock,
                                               CertificatePaths paths,
                                               std::shared_ptr<http::ClientIdentity> identity,
                                               std::shared_ptr<Credentials> others) {
  return std::make_shared<CertificateFiles>(files, clock, std::move(paths), std::move(identity),
                                            std::move(others));
}

}  // namespace dynamod::client
