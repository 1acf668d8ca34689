#include "protocol/weights/assignment.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "base/seconds.h"

namespace dynamod::weights {

namespace {

constexpr std::size_t kHoldersMax = 3;
constexpr Duration kPacePeriod = std::chrono::seconds(10);
// A reader is behind if it needs more than this time, and is also slow in one of these two ways.
constexpr double kTolerableSeconds = 30;
constexpr double kSlowBytesPerSecond = 1e6;
constexpr double kSlowShareOfBest = 0.25;
// If this many readers are all slow, the cause is probably the source.
constexpr int kSlowReadersMax = 2;

bool has_all(std::string_view files) {
  return files.find_first_not_of(kFileVerified) == std::string_view::npos;
}

// Takes up to `count` usable candidates, going round from a place that `seed` chooses.
template <class T>
std::vector<T> take_in_turn(const std::vector<T>& candidates, std::uint64_t seed, std::size_t count,
                            const auto& is_usable) {
  std::vector<T> taken;
  for (std::size_t step = 0; step < candidates.size() && taken.size() < count; ++step) {
    const T& candidate = candidates[(seed + step) % candidates.size()];
    if (is_usable(candidate)) taken.push_back(candidate);
  }
  return taken;
}

// How many more files this worker may claim: its even share among the cold workers at most.
std::size_t claims_left(const Report& report, std::size_t cold) {
  if (!report.can_read) return 0;
  const std::size_t files = report.files.size();
  const std::uint64_t mean_bytes = std::max<std::uint64_t>(report.found.size_bytes / files, 1);
  const std::size_t limit = std::min(
      std::max<std::size_t>(kClaimedBytesMax / mean_bytes, report.files_at_once + kSpareClaims),
      (files + cold - 1) / cold);
  return limit -
         std::min(limit, static_cast<std::size_t>(std::ranges::count(report.files, kFileClaimed)));
}

}  // namespace

void ReaderPace::observe(const Report& report, SteadyTime now) {
  has_failed_ = is_failure(report.reason);
  const auto claims = report.can_read ? std::ranges::count(report.files, kFileClaimed) : 0;
  if (since_ && claims > 0 && now < *since_ + kPacePeriod) return;
  const double seconds = to_seconds(now - since_.value_or(now));
  if (seconds > 0)
    rate_ =
        static_cast<double>(report.source_bytes - std::min(report.source_bytes, bytes_)) / seconds;
  // A report has no single sizes, so the bytes that are left are spread evenly over their files.
  const auto left = static_cast<double>(report.found.size_bytes -
                                        std::min(report.found.size_bytes, report.done_bytes));
  const auto open = std::ssize(report.files) - std::ranges::count(report.files, kFileVerified);
  is_far_from_done_ = since_ && left * static_cast<double>(claims) >
                                    rate_ * kTolerableSeconds * static_cast<double>(open);
  since_ = claims > 0 ? std::optional(now) : std::nullopt;
  bytes_ = report.source_bytes;
}

bool ReaderPace::is_behind(double best_rate) const {
  return has_failed_ ||
         (is_far_from_done_ && rate_ < std::max(kSlowBytesPerSecond, best_rate * kSlowShareOfBest));
}

void FileBoard::Claims::add(char state, bool is_behind, int count) {
  if (state == kFileClaimed || state == kFileCopying) (is_behind ? behind : timely) += count;
}

void FileBoard::set(const std::string& address, std::string_view files, bool is_behind) {
  const std::string nothing(supplies_.size(), kFileMissing);
  const bool stays = !files.empty() && files.size() == supplies_.size();
  if (!stays) files = nothing;
  Worker& worker = workers_.try_emplace(address, Worker{address, nothing}).first->second;
  const auto update = [&worker](Workers& list, bool was_in, bool is_in) {
    if (is_in && !was_in) list.push_back(&worker);
    if (was_in && !is_in) std::erase(list, &worker);
  };
  for (std::size_t file = 0; file < supplies_.size(); ++file) {
    Supply& supply = supplies_[file];
    update(supply.holders, worker.files[file] == kFileVerified, files[file] == kFileVerified);
    supply.claims.add(worker.files[file], worker.is_behind, -1);
    supply.claims.add(files[file], is_behind, 1);
  }
  update(complete_, has_all(worker.files), has_all(files));
  worker.files = files;
  worker.is_behind = is_behind;
  if (!stays) workers_.erase(address);
}

FileBoard::Workers FileBoard::useless_to(const std::string& address, const Report& report) const {
  std::set<std::string> addresses{address};
  for (const BadPeer& bad : report.bad_peers) {
    if (bad.file == BadPeer::kAllFiles) addresses.insert(bad.address);
  }
  Workers useless;
  for (const std::string& one : addresses) {
    if (const auto found = workers_.find(one); found != workers_.end())
      useless.push_back(&found->second);
  }
  std::ranges::sort(useless);
  return useless;
}

Origins FileBoard::assign(const std::string& address, const Report& report,
                          std::uint64_t seed) const {
  Origins origins;
  if (report.files.empty() || report.files.size() != supplies_.size()) return origins;
  const Workers useless = useless_to(address, report);
  std::set<std::pair<int, std::string_view>> damaged;
  for (const BadPeer& bad : report.bad_peers) damaged.emplace(bad.file, bad.address);
  std::size_t cold = 1 + workers_.size() - complete_.size();
  for (const Worker* worker : useless) cold -= has_all(worker->files) ? 0U : 1U;
  origins.reads_at_once = (report.files_at_once + cold - 1) / cold;
  std::size_t claims = claims_left(report, cold);
  std::map<const Worker*, int> listed;
  std::vector<std::size_t> overdue;
  origins.files.assign(report.files.size(), kNoOrigin);
  for (std::size_t file = 0; file < report.files.size(); ++file) {
    const char state = report.files[file];
    if (state == kFileVerified || state == kFileCopying) continue;
    const Workers holder =
        take_in_turn(supplies_[file].holders, seed + file, 1, [&](const Worker* one) {
          return !std::ranges::binary_search(useless, one) &&
                 !damaged.contains({static_cast<int>(file), one->address});
        });
    Claims others = supplies_[file].claims;
    for (const Worker* worker : useless) others.add(worker->files[file], worker->is_behind, -1);
    if (!holder.empty()) {
      const auto [entry, is_new] = listed.emplace(holder.front(), static_cast<int>(listed.size()));
      if (is_new) origins.peers.push_back(holder.front()->address);
      origins.files[file] = entry->second;
    } else if (state == kFileClaimed) {
      origins.files[file] = kFromSource;
    } else if (others.timely + others.behind == 0 && claims > 0) {
      --claims;
      origins.files[file] = kFromSource;
    } else if (others.timely == 0 && others.behind < kSlowReadersMax) {
      overdue.push_back(file);
    }
  }
  // Only an idle worker takes over, and it starts with what the slow one would reach last.
  if (std::ranges::count(origins.files, kFromSource) > 0) return origins;
  for (const std::size_t file :
       std::span(overdue).last(std::min({overdue.size(), claims, origins.reads_at_once})))
    origins.files[file] = kFromSource;
  return origins;
}

std::vector<std::string> FileBoard::holders(const std::string& address, const Report& report,
                                            std::uint64_t seed) const {
  const Workers useless = useless_to(address, report);
  const auto is_usable = [&](const Worker* one) {
    return !std::ranges::binary_search(useless, one);
  };
  std::vector<std::string> addresses;
  for (const Worker* one : take_in_turn(complete_, seed, kHoldersMax, is_usable))
    addresses.push_back(one->address);
  return addresses;
}

void note_claims(const Origins& origins, std::string& files) {
  for (std::size_t file = 0; file < std::min(files.size(), origins.files.size()); ++file) {
    if (origins.files[file] == kFromSource) files[file] = kFileClaimed;
  }
}

}  // namespace dynamod::weights
