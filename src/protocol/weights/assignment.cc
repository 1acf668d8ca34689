// A call costs files times peers at worst, and about one step a file once peers have them.
#include "protocol/weights/assignment.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace dynamod::weights {

namespace {

constexpr std::size_t kHoldersMax = 3;

// Peers of other content, and those that this worker cannot reach, are of no use to it.
std::vector<Peer> usable_peers(const Report& report, std::span<const Peer> peers) {
  std::set<std::string_view> unreachable;
  for (const BadPeer& bad : report.bad_peers) {
    if (bad.file == BadPeer::kAllFiles) unreachable.insert(bad.address);
  }
  std::vector<Peer> usable;
  for (const Peer& peer : peers) {
    const bool fits = report.files.empty() || peer.files.size() == report.files.size();
    if (fits && !peer.files.empty() && !unreachable.contains(peer.address)) usable.push_back(peer);
  }
  return usable;
}

bool has_all(const Peer& peer) {
  return peer.files.find_first_not_of(kFileVerified) == std::string_view::npos;
}

// How many more files this worker may claim: its even share among the cold workers at most.
std::size_t claims_left(const Report& report, std::size_t cold) {
  if (!report.can_read) return 0;
  const std::size_t files = report.files.size();
  const std::uint64_t mean_bytes = std::max<std::uint64_t>(report.found.size_bytes / files, 1);
  const std::size_t limit =
      std::min(std::max<std::size_t>(kClaimedBytesMax / mean_bytes, kClaimedFilesMin),
               (files + cold - 1) / cold);
  return limit -
         std::min(limit, static_cast<std::size_t>(std::ranges::count(report.files, kFileClaimed)));
}

struct Supply {
  std::optional<std::size_t> holder;
  bool is_coming = false;  // a peer reads it from the source, or copies it
};

Supply supply_of(std::size_t file, const std::vector<Peer>& peers, std::size_t first,
                 const std::set<std::pair<int, std::string_view>>& damaged) {
  Supply supply;
  for (std::size_t step = 0; step < peers.size() && !supply.holder; ++step) {
    const std::size_t index = (first + step) % peers.size();
    const char state = peers[index].files[file];
    if (state == kFileMissing) continue;
    if (state != kFileVerified) {
      supply.is_coming = true;
    } else if (!damaged.contains({static_cast<int>(file), peers[index].address})) {
      supply.holder = index;
    }
  }
  return supply;
}

}  // namespace

Origins assign_files(const Report& report, std::span<const Peer> peers, std::uint64_t seed) {
  Origins origins;
  if (report.files.empty()) return origins;
  const std::vector<Peer> usable = usable_peers(report, peers);
  std::set<std::pair<int, std::string_view>> damaged;
  for (const BadPeer& bad : report.bad_peers) damaged.emplace(bad.file, bad.address);
  const auto cold =
      1 + usable.size() - static_cast<std::size_t>(std::ranges::count_if(usable, has_all));
  origins.reads_at_once = (kReadsAtOnce + cold - 1) / cold;
  std::size_t claims = claims_left(report, cold);
  std::map<std::size_t, int> listed;  // from an index of `usable` to one of `origins.peers`
  origins.files.assign(report.files.size(), kNoOrigin);
  for (std::size_t file = 0; file < report.files.size(); ++file) {
    const char state = report.files[file];
    if (state == kFileVerified || state == kFileCopying) continue;
    const std::size_t first = usable.empty() ? 0 : (seed % usable.size()) + file;
    const Supply supply = supply_of(file, usable, first, damaged);
    if (supply.holder) {
      const auto [entry, is_new] = listed.emplace(*supply.holder, static_cast<int>(listed.size()));
      if (is_new) origins.peers.emplace_back(usable[*supply.holder].address);
      origins.files[file] = entry->second;
    } else if (state == kFileClaimed) {
      origins.files[file] = kFromSource;
    } else if (!supply.is_coming && claims > 0) {
      --claims;
      origins.files[file] = kFromSource;
    }
  }
  return origins;
}

std::vector<std::string> choose_holders(const Report& report, std::span<const Peer> peers,
                                        std::uint64_t seed) {
  std::vector<Peer> usable = usable_peers(report, peers);
  std::erase_if(usable, [](const Peer& peer) { return !has_all(peer); });
  std::vector<std::string> holders;
  for (std::size_t step = 0; step < std::min(usable.size(), kHoldersMax); ++step)
    holders.emplace_back(usable[(seed % usable.size() + step) % usable.size()].address);
  return holders;
}

void note_claims(const Origins& origins, std::string& files) {
  for (std::size_t file = 0; file < std::min(files.size(), origins.files.size()); ++file) {
    if (origins.files[file] == kFromSource) files[file] = kFileClaimed;
  }
}

}  // namespace dynamod::weights
