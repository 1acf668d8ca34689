// An agent sends its token to these URLs, so they have no user, path or query.
#include "protocol/placement/peers.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/url.h"

namespace dynamod::placement {

namespace {

constexpr std::string_view kPeerScheme = "http://";
constexpr std::size_t kPeerUrlBytesMax = 270;  // the longest DNS name, with a scheme and a port

bool is_peer_url(std::string_view url) {
  const auto is_of_authority = [](char c) {
    return is_alphanumeric(c) || std::string_view(".-:[]").contains(c);
  };
  return url.size() <= kPeerUrlBytesMax && url.starts_with(kPeerScheme) &&
         std::ranges::all_of(url.substr(kPeerScheme.size()), is_of_authority) && parse_url(url);
}

}  // namespace

Result<> check_peers(const std::vector<std::string>& peers) {
  if (peers.size() <= kPeersMax && std::ranges::all_of(peers, is_peer_url)) return {};
  return fail(Error::Kind::kInvalid,
              fmt::format("expected at most {} URLs of the form http://HOST:PORT", kPeersMax));
}

std::string encode_peers(const std::vector<std::string>& peers) {
  std::string header;
  for (std::size_t i = 0; i < std::min(peers.size(), kPeersMax); ++i) {
    header.append(i == 0 ? "" : ",").append(peers[i]);
  }
  return header;
}

Result<std::vector<std::string>> parse_peers(std::string_view header) {
  std::vector<std::string> peers;
  while (!header.empty() && peers.size() <= kPeersMax) {
    peers.emplace_back(header.substr(0, header.find(',')));
    header.remove_prefix(std::min(header.size(), peers.back().size() + 1));
  }
  CHECK_OK(check_peers(peers));
  return peers;
}

}  // namespace dynamod::placement
