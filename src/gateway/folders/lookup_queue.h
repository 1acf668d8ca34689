// Decides when a name under a folder is looked up in its store, and remembers the results for a
// moment. Pure: the caller passes the time, and guards the object with a lock.
//
// Only the store can tell a wrong name from a right one, so in each folder a tenant has a budget of
// misses and a share of the running lookups. A connection that has just had a miss may use only
// half of that budget. So a flood does not lock out the other clients of its tenant, or of a
// gateway without keys, unless it opens a connection for each name. Names for which the store has
// just failed have a share of their own, and so have overdue looks, so neither delays other names.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "base/lru_map.h"
#include "base/system/clock.h"
#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

inline constexpr std::size_t kRunningLookupsMax = 32;
inline constexpr std::size_t kTenantRunningLookupsMax = 8;
inline constexpr std::size_t kTenantWaitingLookupsMax = 1024;
// A tenant may have 200 misses at once, and 20 a second after that.
inline constexpr int kMissBurst = 200;
inline constexpr Duration kMissCost = std::chrono::milliseconds(50);
// An adapter that is copied after a miss is found this much later.
inline constexpr Duration kMissMemory = std::chrono::seconds(2);
// A lookup without an error is repeated after this time, if a request still lacks its model.
inline constexpr Duration kLookupPause = std::chrono::milliseconds(500);
// The result of an overdue look holds as long as one of the operator's would.
inline constexpr Duration kOverdueMemory = std::chrono::seconds(30);

struct Lookup {
  enum class Purpose : std::uint8_t {
    kFiles,    // The name has no version that can answer.
    kOverdue,  // It has one, but the operator has not looked at its source for a while.
  };

  std::string tenant = {};  // "" on a gateway without keys
  std::string name = {};
  std::string connection = {};  // the client's address and port
  std::string folder = {};      // its name prefix
  Purpose purpose = Purpose::kFiles;
  std::string occasion = {};  // Only lookups that agree in it share their result.
  bool is_retry = false;      // The queue sets it if the store has failed for the name last time.
};

struct LookupResult {
  struct Awaited {
    std::string revision;  // It is "" if the listing has failed.
    SteadyTime until;
  };

  // It ends the requests. Without it they keep waiting for the model.
  std::optional<inference::ApiError> error = std::nullopt;
  std::string cause = {};  // It says what they wait for.
  // An overdue look has found something that the operator has yet to judge.
  std::optional<Awaited> awaited = std::nullopt;
};

class LookupQueue {
 public:
  // Returns the remembered result, or a 429 if the tenant is at a limit. Otherwise it queues the
  // lookup, unless that is already queued or running, and returns nothing.
  [[nodiscard]] std::optional<LookupResult> ask(Lookup lookup, SteadyTime now);

  // Returns the next lookup that may start, from the tenant with the fewest running ones. Queued
  // lookups that ask() would now refuse get that error as their result.
  [[nodiscard]] std::optional<Lookup> start_next(SteadyTime now);

  // Call it once for each lookup that has started. Any error but a 503 counts as a miss, unless
  // the lookup is an overdue look.
  void finish(const Lookup& lookup, LookupResult result, SteadyTime now);

 private:
  using Key = std::tuple<std::string, std::string, std::string>;  // tenant, name and occasion
  using AccountKey = std::tuple<std::string, std::string, Lookup::Purpose, bool>;

  struct Account {
    std::deque<Lookup> waiting;
    std::size_t running = 0;
    SteadyTime paid_at = {};  // The budget is full again at this time.
  };

  struct Remembered {
    LookupResult result;
    SteadyTime until;
  };

  // Losing an entry early costs only another lookup.
  static constexpr std::size_t kRememberedMax = 4096;

  [[nodiscard]] static Key key_of(const Lookup& lookup);
  [[nodiscard]] static AccountKey account_of(const Lookup& lookup);
  [[nodiscard]] bool is_spent(const Account& account, const Lookup& lookup, SteadyTime now) const;
  void remember(const Lookup& lookup, LookupResult result, SteadyTime now);

  std::map<AccountKey, Account> accounts_;
  std::set<Key> open_;  // These lookups are queued or running.
  std::size_t running_ = 0;
  LruMap<Key, Remembered> results_{kRememberedMax};
  LruMap<std::string, SteadyTime> missed_at_{kRememberedMax};  // The key is a connection.
};

}  // namespace dynamod::gateway
