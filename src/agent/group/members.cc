// A LeaderWorkerSet names follower 2 of the leader "set-0.set.ns" as "set-0-2.set.ns".
#include "agent/group/members.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace dynamod::agent {

namespace {

constexpr std::string_view kRankPlaceholder = "{rank}";

Result<Url> member_url(std::string_view flag, const std::string& host, std::uint16_t port) {
  const bool has_port = host.contains(':') && !host.ends_with(']');
  Result<Url> url =
      parse_url(has_port ? "http://" + host : fmt::format("http://{}:{}", host, port));
  if (url && !host.empty() && host.find_first_of("/@?#${ ") == std::string::npos) return url;
  return fail(Error::Kind::kInvalid,
              fmt::format(R"({}: "{}" is not a host; write HOST or HOST:PORT)", flag, host));
}

bool is_ip_literal(const std::string& host) {
  return host.contains(':') || host.find_first_not_of("0123456789.") == std::string::npos;
}

}  // namespace

Result<std::vector<Url>> group_members(const GroupSettings& settings, std::uint16_t port) {
  if (settings.rank >= settings.size) {
    return fail(Error::Kind::kInvalid, fmt::format("--group-rank {} must be below --group-size {}",
                                                   settings.rank, settings.size));
  }
  std::vector<Url> members;
  if (settings.size == 1) return members;
  TRY(members.emplace_back(), member_url("--group-leader", settings.leader, port));
  if (settings.rank > 0) return members;
  std::string pattern = settings.followers;
  if (pattern.empty() && !is_ip_literal(members.front().host)) {
    pattern = settings.leader;
    pattern.insert(std::min(pattern.find_first_of(".:"), pattern.size()),
                   fmt::format("-{}", kRankPlaceholder));
  }
  const std::size_t at = pattern.find(kRankPlaceholder);
  if (at == std::string::npos) {
    return fail(Error::Kind::kInvalid,
                "--group-followers: write the followers' host with {rank} in it, such as "
                "engine-{rank}.engine");
  }
  for (unsigned rank = 1; rank < settings.size; ++rank) {
    std::string host = pattern;
    host.replace(at, kRankPlaceholder.size(), std::to_string(rank));
    TRY(members.emplace_back(), member_url("--group-followers", host, port));
  }
  return members;
}

std::string member_name(const Url& member) {
  return is_ip_literal(member.host) ? member.host : member.host.substr(0, member.host.find('.'));
}

}  // namespace dynamod::agent
