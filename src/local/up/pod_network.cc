// A claim is an abstract Unix socket: it is visible to all users of a network namespace, needs no
// shared directory, and ends with its process.
#include "local/up/pod_network.h"

#include <cerrno>
#include <charconv>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/text/hash.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kFirstNetwork = 16;  // the second byte of the address
constexpr unsigned kNetworks = 200;

}  // namespace

std::optional<UniqueFd> claim_name(const std::string& name) {
  UniqueFd claim(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path + 1, name.size());
  const auto length = static_cast<socklen_t>(sizeof(address.sun_family) + 1 + name.size());
  const bool is_taken =
      ::bind(claim.get(), reinterpret_cast<const sockaddr*>(&address), length) != 0 &&
      errno == EADDRINUSE;
  if (is_taken) return std::nullopt;
  return claim;
}

Result<PodNetwork> claim_pod_network(Files& files, const std::string& node_folder) {
  // The file exists only if the node once had to leave the network that its path selects.
  const std::string path = node_folder + "/network";
  const std::string stored = files.read(path).value_or("");
  unsigned preferred = static_cast<std::uint8_t>(sha256(node_folder)[0]) % kNetworks;
  std::from_chars(stored.data(), stored.data() + stored.size(), preferred);
  for (unsigned step = 0; step < kNetworks; ++step) {
    const unsigned index = (preferred + step) % kNetworks;
    std::string prefix = fmt::format("127.{}", kFirstNetwork + index);
    auto claim = claim_name("dynamod-pod-network-" + prefix);
    if (!claim) continue;
    if (step > 0) CHECK_OK(files.write(path, std::to_string(index)));
    return PodNetwork{std::move(prefix), *std::move(claim)};
  }
  return fail(
      Error::Kind::kUnavailable,
      fmt::format("all {} pod networks of this machine are in use: stop another `dynamod up`",
                  kNetworks));
}

}  // namespace dynamod::cli
