// Sums, order, annotations and proportions.
#include "local/controllers/rollout_sets.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <tuple>
#include <utility>

namespace dynamod::controllers::builtin {

namespace {

constexpr std::size_t kHistoryBytesMax = 2000;  // about a hundred revisions

constexpr std::string_view kNotCopied[] = {"kubectl.kubernetes.io/last-applied-configuration",
                                           kRevision,
                                           kRevisionHistory,
                                           kDesiredReplicas,
                                           kMaxReplicas,
                                           "deprecated.deployment.rollback.to"};

std::int64_t number_of(const kube::Labels& annotations, std::string_view name) {
  const auto found = annotations.find(name);
  if (found == annotations.end()) return 0;
  std::int64_t number = 0;
  const std::string& text = found->second;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? number : 0;
}

// A set that serves again keeps the numbers it had before.
void remember_revision(kube::Labels& annotations, const std::string& old) {
  std::string& history = annotations[kRevisionHistory];
  while (!history.empty() && history.size() + old.size() + 1 > kHistoryBytesMax) {
    const auto comma = history.find(',');
    history.erase(0, comma == std::string::npos ? history.size() : comma + 1);
  }
  history.append(history.empty() ? "" : ",").append(old);
}

// The change of one set when all together may have `size` replicas, by its part of what they had.
std::int32_t fraction(const Deployment& deployment, const SizedSet& set, std::int32_t size) {
  if (deployment.spec.replicas == 0) return -set.replicas;
  std::int64_t before = number_of(set.annotations, kMaxReplicas);
  if (before <= 0) before = deployment.status.replicas;
  if (before <= 0) return 0;
  const double wanted =
      static_cast<double>(set.replicas) * static_cast<double>(size) / static_cast<double>(before);
  return static_cast<std::int32_t>(std::round(wanted)) - set.replicas;
}

}  // namespace

std::int32_t total_replicas(const SizedSets& sets) {
  std::int32_t total = 0;
  for (const SizedSet* const set : sets) total += set->replicas;
  return total;
}

std::int32_t total_available(const SizedSets& sets) {
  std::int32_t total = 0;
  for (const SizedSet* const set : sets) total += set->available();
  return total;
}

SizedSets active(const SizedSets& sets) {
  SizedSets found;
  std::ranges::copy_if(sets, std::back_inserter(found),
                       [](const SizedSet* set) { return set->replicas > 0; });
  return found;
}

void sort_by_age(SizedSets& sets) {
  std::ranges::sort(sets, {}, [](const SizedSet* set) {
    return std::pair(set->set->metadata.creation_timestamp,
                     std::string_view(set->set->metadata.name));
  });
}

void sort_by(SizedSets& sets, const std::function<std::int64_t(const SizedSet&)>& number) {
  std::map<std::int64_t, SizedSets> groups;
  for (SizedSet* const set : sets) groups[number(*set)].push_back(set);
  sets.clear();
  for (const auto& [key, group] : groups) std::ranges::copy(group, std::back_inserter(sets));
}

std::int64_t revision_of(const SizedSet& set) {
  return number_of(set.annotations, kRevision);
}

void annotate(SizedSet& set, const Deployment& deployment, std::int64_t revision) {
  for (const auto& [name, value] : deployment.metadata.annotations)
    if (std::ranges::find(kNotCopied, name) == std::end(kNotCopied)) set.annotations[name] = value;
  if (revision_of(set) >= revision) return;
  const auto old = set.annotations.find(kRevision);
  if (old != set.annotations.end()) remember_revision(set.annotations, std::string(old->second));
  set.annotations[kRevision] = std::to_string(revision);
}

std::vector<Share> share_out(const Deployment& deployment, SizedSets sets, std::int32_t surge) {
  const std::int32_t wanted = deployment.spec.replicas;
  const std::int32_t size = wanted > 0 ? wanted + surge : 0;
  const std::int32_t difference = size - total_replicas(sets);
  // Larger ones first; of equal ones the newer grows first, and the older shrinks first.
  sort_by_age(sets);
  if (difference > 0) std::ranges::reverse(sets);
  sort_by(sets, [](const SizedSet& set) { return -std::int64_t{set.replicas}; });

  std::vector<Share> shares;
  std::int32_t given = 0;
  for (SizedSet* const set : sets) {
    std::int32_t part = 0;
    if (difference != 0 && difference != given) {
      const std::int32_t own = fraction(deployment, *set, size);
      const std::int32_t left = difference - given;
      part = difference > 0 ? std::min(own, left) : std::max(own, left);
    }
    shares.push_back({set, set->replicas + part});
    given += part;
  }
  if (!shares.empty() && difference != 0)
    shares.front().replicas = std::max(shares.front().replicas + difference - given, 0);
  return shares;
}

}  // namespace dynamod::controllers::builtin
