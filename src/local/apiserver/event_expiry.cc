// One queue in the order of writes: an event that was written again is met at its old place first,
// and passed over because its revision is another.
#include "local/apiserver/event_expiry.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "local/apiserver/own_request.h"

namespace dynamod::apiserver {

namespace {

const Collection kEvents = "events";
constexpr Duration kPeriod = std::chrono::minutes(1);
// One step of the loop removes no more; the rest has a minute's time.
constexpr std::size_t kForgetMax = 1'000;

}  // namespace

Async<> EventExpiry::follow() {
  for (;;) {
    written_.clear();
    CO_TRY(const auto cursor, core_.store.watch(kEvents, "", core_.store.revision()));
    std::vector<ObjectPtr> events = core_.store.list(kEvents, "");
    std::ranges::sort(events, {}, [](const ObjectPtr& event) { return event->revision; });
    for (const ObjectPtr& event : events)
      written_.push_back({.key = event->key, .revision = event->revision});
    for (;;) {
      const auto changes = co_await cursor->next(kPeriod);
      if (!changes) break;
      for (const Change& change : *changes)
        if (change.type != Change::Type::kDeleted)
          written_.push_back(
              {.key = change.object->key, .revision = change.revision, .when = core_.clock.now()});
      CO_CHECK(co_await forget_old());
    }
  }
}

// By the times that the server keeps of its writes, and never ahead of now.
SteadyTime EventExpiry::time_of(const StoredObject& event) const {
  const auto object = decode_json(event.bytes);
  if (!object || !object->is_object()) return core_.clock.now();
  const json::object& metadata = object_in(object->get_object(), "metadata");
  WallTime last = parse_time(text_in(metadata, "creationTimestamp")).value_or(WallTime());
  for (const json::value& entry : array_in(metadata, "managedFields")) {
    if (!entry.is_object()) continue;
    last = std::max(last, parse_time(text_in(entry.get_object(), "time")).value_or(last));
  }
  const Duration age = core_.clock.wall() - last;
  return core_.clock.now() - std::max(age, Duration::zero());
}

Async<> EventExpiry::forget_old() {
  const SteadyTime limit = core_.clock.now() - kEventLifetime;
  for (std::size_t i = 0; i < kForgetMax; ++i) {
    if (written_.empty()) break;
    Written& first = written_.front();
    const ObjectPtr found = core_.store.find(kEvents, first.key);
    if (!found || found->revision != first.revision) {
      written_.pop_front();
      continue;
    }
    if (!first.when) first.when = time_of(*found);
    if (*first.when > limit) break;
    const Written oldest = std::move(first);
    written_.pop_front();
    const ResourcePtr events = core_.registry.find("", "v1", "events");
    const DeleteOptions options;
    const auto removed =
        co_await writes_.remove_object(make_own_request(core_, events, oldest.key), options);
    // A full disk: there is another minute.
    if (!removed && removed.error().code() >= 500) {
      written_.push_front(oldest);
      break;
    }
  }
  co_return Result<>();
}

}  // namespace dynamod::apiserver
