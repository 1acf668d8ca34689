// Reading is cheap and rare, so there is no watching of the file.
#include "kube/client/token_file.h"

#include <optional>
#include <utility>

#include "base/text/ascii.h"

namespace dynamod::client {

namespace {

constexpr Duration kTokenAge =
    std::chrono::minutes(1);  // as client-go; the kubelet renews with a fifth of the life left
constexpr std::size_t kTokenBytesMax = std::size_t{64} << 10;

class TokenFile final : public Credentials {
 public:
  TokenFile(const Files& files, Clock& clock, std::string path)
      : files_(files), clock_(clock), path_(std::move(path)) {}

  [[nodiscard]] Async<std::string> authorization() override {
    if (!read_at_ || clock_.now() - *read_at_ >= kTokenAge) CO_CHECK(read());
    co_return authorization_;
  }

  bool refused(const std::string& authorization) override {
    if (authorization == authorization_) read_at_.reset();
    return true;
  }

 private:
  Result<> read() {
    const auto text = files_.read(path_, kTokenBytesMax);
    const std::string token(text ? trimmed(*text) : "");
    if (!token.empty()) {
      authorization_ = "Bearer " + token;
      read_at_ = clock_.now();
      return {};
    }
    if (!authorization_.empty()) return {};  // it is being replaced; the next request reads again
    return fail(
        Error::Kind::kUnavailable,
        "token file " + path_ + ": " + (text ? std::string("it is empty") : text.error().message));
  }

  const Files& files_;
  Clock& clock_;
  std::string path_;
  std::string authorization_;
  std::optional<SteadyTime> read_at_;
};

}  // namespace

std::shared_ptr<Credentials> token_file(const Files& files, Clock& clock, std::string path) {
  return std::make_shared<TokenFile>(files, clock, std::move(path));
}

}  // namespace dynamod::client
