// List, watch, and what each failure means.
#include "kube/runtime/informer_core.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

#include "base/with_timeout.h"
#include "http/server/watchdog.h"
#include "kube/runtime/list_schedule.h"

namespace dynamod::runtime {

namespace {

constexpr const char* kVersion = "metadata.resourceVersion";
constexpr Duration kBackoffBase = std::chrono::milliseconds(100);
constexpr Duration kBackoffMax =
    std::chrono::seconds(5);  // one request in that time harms no server
constexpr unsigned kRelistDoublingsMax = 6;
constexpr double kRelistJitter =
    0.5;  // wide: a server that comes back is met by all informers of all programs
constexpr Duration kAbsentPoll = std::chrono::seconds(30);
constexpr unsigned kAbsentDoublingsMax = 9;  // until then it is asked for more often
// A watch that ends within kWatchShort and brought nothing is resumed at once this many times in a
// row, because the API server ends the watches of a type whose CRD it has just taken in. Further
// ones are failures: some proxies end each watch at once.
constexpr unsigned kShortWatchesMax = 1;
// How long after the end of a watch its silence means that the connection is dead.
constexpr Duration kSilence = std::chrono::seconds(10);

// resourceVersions of one resource grow, and may be compared as numbers (Kubernetes KEP-5504).
// Those of a server that writes them otherwise are not compared.
std::optional<std::uint64_t> as_number(std::string_view version) {
  std::uint64_t number = 0;
  const auto [end, error] =
      std::from_chars(version.data(), version.data() + version.size(), number);
  if (error != std::errc() || end != version.data() + version.size()) return std::nullopt;
  return number;
}

bool is_after(const std::string& version, const std::string& position) {
  const auto a = as_number(version);
  const auto b = as_number(position);
  return !a || !b || *a > *b;
}

}  // namespace

// Gathers one list before anything of it is seen.
class InformerSink final : public client::ListSink {
 public:
  explicit InformerSink(const InformerCore& core) : core_(core) {}

  [[nodiscard]] Result<> take(std::string_view item) override {
    TRY(const auto decoded, decode_json_strict(item, {}, JsonMemory::kShortLived));
    ErasedEntry entry = core_.read(decoded.value);
    // An unchanged object is shared with the store, so that a relist does not double the memory.
    const ErasedEntry known = core_.store_.find(entry.meta->key());
    if (known.meta && known.meta->resource_version == entry.meta->resource_version &&
        known.meta->uid == entry.meta->uid) {
      entry = known;
    }
    kube::ObjectKey key = entry.meta->key();
    entries.insert_or_assign(std::move(key), std::move(entry));
    return {};
  }

  void start_over() override { entries.clear(); }

  std::map<kube::ObjectKey, ErasedEntry> entries;

 private:
  const InformerCore& core_;
};

InformerCore::InformerCore(InformerServices services, kube::ResourceType type,
                           client::ListQuery query, Decode decode)
    : services_(services),
      type_(type),
      query_(std::move(query)),
      decode_(decode),
      restarts_(services.metrics.counter(
          "dynamod_watch_restarts_total",
          "Watches that broke, and lists made because a position was too old.",
          {{"resource", type.resource_name()}})),
      tasks_(services.executor) {}

void InformerCore::start() {
  tasks_.spawn("informer of " + type_.resource_name(), run());
}

Task<> InformerCore::stop() {
  return tasks_.stop();
}

Task<> InformerCore::wait_synced() {
  while (!contact_.synced && contact_.state != Contact::State::kAbsent) co_await changed_.wait();
}

Task<> InformerCore::wait_answered() {
  using enum Contact::State;
  while (!contact_.synced && contact_.state != kAbsent && contact_.state != kRefused)
    co_await changed_.wait();
}

Async<> InformerCore::run() {
  Clock& clock = services_.clock;
  ListSchedule schedule(services_.rng);
  bool is_list_due = false;
  while (true) {
    Result<> step;
    if (position_.empty() || is_list_due) {
      is_list_due = false;
      if (schedule.earliest() > clock.now()) co_await clock.sleep_until(schedule.earliest());
      step = co_await list_once();
      if (step) schedule.note_list(clock.now());
    } else {
      const SteadyTime started = clock.now();
      const std::uint64_t applied_before = applied_;
      step = co_await watch_once();
      if (!step) restarts_.add();
      const WatchEnd end{.error = step ? std::nullopt : std::optional(step.error().kind),
                         .had_events = applied_ != applied_before,
                         .has_lasted = contact_.state == Contact::State::kConnected &&
                                       clock.now() - started >= kWatchShort};
      is_list_due = schedule.note_watch(end, clock.now());
    }
    if (step) continue;
    const Error error = std::move(step).error();
    note_failure(error);
    // The list follows the failed watch directly. If the server is down, both fail, and the request
    // that finds it back is a watch.
    const Duration pause =
        is_list_due ? error.retry_after.value_or(Duration::zero()) : pause_after(error);
    co_await clock.sleep_for(pause);
  }
}

Async<> InformerCore::list_once() {
  const bool are_watches_failing = !position_.empty();
  const auto written_before = written_;
  const auto sink = std::make_shared<InformerSink>(*this);
  CO_TRY(std::string position, co_await services_.client.list(type_, query_, sink));
  for (auto& [key, entry] : std::exchange(written_, {})) {
    // The list supersedes earlier writes even if their versions are higher, as they are after the
    // server was restored from a backup.
    const auto earlier = written_before.find(key);
    if (earlier != written_before.end() && earlier->second.object == entry.object) continue;
    if (!is_after(entry.meta->resource_version, position)) continue;
    sink->entries.insert_or_assign(key, entry);
    written_.emplace(key, std::move(entry));
  }
  store_.replace(std::move(sink->entries));
  position_ = std::move(position);
  contact_.synced = true;
  // The copy is current, but the watches' error stands until one of them works.
  if (are_watches_failing) {
    contact_.last_contact = services_.clock.now();
  } else {
    note_contact();
  }
  changed_.notify_all();
  co_return Result<>{};
}

Async<> InformerCore::watch_once() {
  const SteadyTime started = services_.clock.now();
  const client::WatchQuery query{query_, position_, kWatchLimit};
  CO_TRY(auto accepted, co_await services_.client.watch(type_, query));
  // A server may accept watches and break each at once. So the back-off goes on until one lasts or
  // brings an event, and after several short ones, acceptance does not count as contact either.
  if (short_watches_ <= kShortWatchesMax) {
    contact_.last_contact = services_.clock.now();
    contact_.last_error.reset();
    set_state(Contact::State::kConnected);
  }
  http::Watchdog lasting(services_.clock);
  lasting.arm(kWatchShort, [this] { note_contact(); });
  auto stream = std::make_shared<client::WatchStream>(std::move(accepted));
  const std::uint64_t applied_before = applied_;
  const Result<> ended = co_await follow(std::move(stream));
  const bool useful = applied_ != applied_before || services_.clock.now() - started >= kWatchShort;
  short_watches_ = useful ? 0 : short_watches_ + 1;
  if (ended && useful) note_contact();
  if (!ended || short_watches_ <= kShortWatchesMax) co_return ended;
  co_return fail(Error::Kind::kMayHaveArrived,
                 "watch " + type_.resource_name() +
                     ": each watch ends at once; check the proxies in front of the API server");
}

Async<> InformerCore::follow(std::shared_ptr<client::WatchStream> stream) {
  const SteadyTime accepted = services_.clock.now();
  const SteadyTime dead = accepted + kWatchLimit + kSilence;
  const std::string what = "watch " + type_.resource_name();
  while (true) {
    Result<std::optional<kube::WatchEvent>> event;
    if (stream->buffered()) {
      event = co_await stream->next();
    } else {
      const Duration left = std::max(dead - services_.clock.now(), Duration::zero());
      event = co_await with_timeout(services_.clock, left, what, stream->next());
    }
    if (!event) co_return std::unexpected(std::move(event).error());
    if (!*event) co_return Result<>{};
    // A bookmark or a repeated event may open each of the watches that fail.
    const bool is_change = (*event)->type != kube::WatchEvent::Type::kBookmark &&
                           is_after(string_at((*event)->object, kVersion), position_);
    if (is_change || services_.clock.now() - accepted >= kWatchShort) note_contact();
    apply_event(**event);
  }
}

ErasedEntry InformerCore::read(const json::value& document) const {
  std::vector<kube::Problem> problems;
  ErasedEntry entry = decode_(document, problems, services_.client.texts());
  if (!problems.empty()) {
    services_.log.warning("An object has fields that cannot be read; they are taken as absent",
                          {{"resource", type_.resource_name()},
                           {"object", entry.meta->key().text()},
                           {"error", kube::problems_text(problems)}});
  }
  return entry;
}

// A watch gives each change once and in the order of versions: what is not after the position was
// seen already.
void InformerCore::apply_event(const kube::WatchEvent& event) {
  if (event.type == kube::WatchEvent::Type::kBookmark) {
    std::string version = string_at(event.object, kVersion);
    if (!version.empty() && is_after(version, position_)) position_ = std::move(version);
    return;
  }
  std::string version = string_at(event.object, kVersion);
  if (!is_after(version, position_)) return;
  position_ = std::move(version);
  ++applied_;
  if (event.type != kube::WatchEvent::Type::kDeleted && held(event.object)) return;
  ErasedEntry entry = read(event.object);
  if (is_stale(*entry.meta)) return;
  if (event.type == kube::WatchEvent::Type::kDeleted) {
    store_.erase(entry.meta->key());
  } else {
    store_.put(std::move(entry));
  }
}

// The copy's object when it is this very state; null otherwise.
ErasedObject InformerCore::held(const json::value& document) const {
  const ErasedEntry known = store_.find(
      {string_at(document, "metadata.namespace"), string_at(document, "metadata.name")});
  const bool is_same = known.meta && known.meta->resource_version == string_at(document, kVersion);
  return is_same ? known.object : nullptr;
}

// The copy holds a later write of ours.
bool InformerCore::is_stale(const kube::ObjectMeta& seen) const {
  const auto written = written_.find(seen.key());
  return written != written_.end() &&
         !is_after(seen.resource_version, written->second.meta->resource_version) &&
         seen.resource_version != written->second.meta->resource_version;
}

ErasedObject InformerCore::note_write(const json::value& written) {
  if (ErasedObject known = held(written)) return known;
  const ErasedEntry entry = read(written);
  const std::string& version = entry.meta->resource_version;
  if (!position_.empty() && !is_after(version, position_)) return entry.object;
  const ErasedEntry copy = store_.find(entry.meta->key());
  if (copy.meta && !is_after(version, copy.meta->resource_version)) return entry.object;
  std::erase_if(written_, [&](const auto& known) {
    return !position_.empty() && !is_after(known.second.meta->resource_version, position_);
  });
  ErasedEntry& known = written_[entry.meta->key()];
  if (known.meta != nullptr && !is_after(version, known.meta->resource_version))
    return entry.object;
  known = entry;
  store_.put(entry);
  return entry.object;
}

void InformerCore::note_contact() {
  contact_.last_contact = services_.clock.now();
  contact_.last_error.reset();
  failures_ = 0;
  set_state(Contact::State::kConnected);
}

void InformerCore::note_failure(const Error& error) {
  contact_.last_error = error;
  // A watch that breaks is daily business; it is news when it cannot be resumed.
  Contact::State state = contact_.state == Contact::State::kConnected
                             ? Contact::State::kConnecting
                             : Contact::State::kUnreachable;
  switch (error.kind) {
    case Error::Kind::kGone:
      position_.clear();
      state = Contact::State::kConnecting;
      break;
    case Error::Kind::kNotFound:
      position_.clear();
      state = Contact::State::kAbsent;
      break;
    case Error::Kind::kForbidden:
    case Error::Kind::kUnauthorized:
      state = Contact::State::kRefused;
      break;
    default:
      break;
  }
  const bool news = state != contact_.state;
  set_state(state);
  if (!news || state == Contact::State::kConnecting) return;
  services_.log.warning(state == Contact::State::kAbsent
                            ? "The API server does not serve a resource"
                            : "Lost contact with the API server for a resource",
                        {{"resource", type_.resource_name()}, {"error", error.message}});
}

void InformerCore::set_state(Contact::State state) {
  if (state == contact_.state) return;
  contact_.state = state;
  changed_.notify_all();
  for (const auto& handler : contact_handlers_) handler(contact_);
}

Duration InformerCore::pause_after(const Error& error) {
  if (error.kind == Error::Kind::kNotFound) {
    // Mostly its CRD is on its way.
    const std::int64_t factor = std::int64_t{1} << std::min(failures_++, kAbsentDoublingsMax);
    return services_.rng.jitter(std::min(kAbsentPoll, kBackoffBase * factor), kRelistJitter);
  }
  const Duration asked = error.retry_after.value_or(Duration::zero());
  return std::max(asked, backoff(failures_++));
}

Duration InformerCore::backoff(unsigned doublings) {
  const std::int64_t factor = std::int64_t{1} << std::min(doublings, kRelistDoublingsMax);
  return services_.rng.jitter(std::min(kBackoffMax, kBackoffBase * factor), kRelistJitter);
}

}  // namespace dynamod::runtime
