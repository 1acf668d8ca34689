// A selector turns changes into what its client sees: an object that begins to match is ADDED, one
// that ceases to is DELETED.
#include "local/apiserver/watch_body.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "local/apiserver/object_codec.h"
#include "local/apiserver/registry/object.h"
#include "local/apiserver/selection.h"
#include "local/apiserver/webhook_conversion.h"

namespace dynamod::apiserver {

namespace {

// So often a watch looks up, too: whether it is still of what is served.
constexpr Duration kBookmarkPeriod = std::chrono::minutes(1);
// Of what is told in one piece: more would hold up the loop, and wait in memory for a slow client.
constexpr std::size_t kPieceBytesMax = std::size_t{64} * 1024;
constexpr std::string_view kInitialEnd = "k8s.io/initial-events-end";

class WatchBody final : public http::Body {
 public:
  WatchBody(const Core& core, Renderer renderer, WatchPlan plan)
      : core_(core),
        renderer_(std::move(renderer)),
        plan_(std::move(plan)),
        deadline_(core.clock.now() + plan_.limit),
        bookmark_at_(core.clock.now() + kBookmarkPeriod) {}

  Async<std::optional<std::string>> next() override {
    if (told_ < plan_.start.objects.size()) co_return tell_start();
    if (std::exchange(plan_.start.tells_end, false))
      co_return bookmark(plan_.start.revision, /*ends_start=*/true);
    const Resource& own = renderer_.resource();
    while (!ended_) {
      const ResourcePtr served = core_.registry.find_any(own.group, own.plural);
      // Its definition has changed: what comes now is for a new watch to tell.
      if (served && served->owner != own.owner) break;
      if (!untold_.empty()) {
        std::string text = co_await tell_changes();
        if (!text.empty()) co_return text;
        continue;
      }
      const SteadyTime now = core_.clock.now();
      if (now >= deadline_) break;
      if (now >= bookmark_at_) {
        bookmark_at_ = now + kBookmarkPeriod;
        if (plan_.options.bookmarks)
          co_return bookmark(plan_.cursor->position(), /*ends_start=*/false);
      }
      // A definition that has gone leaves the ends of its objects to tell, and no more.
      const Duration limit = served ? std::min(deadline_, bookmark_at_) - now : Duration::zero();
      auto changes = co_await plan_.cursor->next(limit);
      if (!changes) co_return last_line(changes.error());
      if (changes->empty() && !served) break;
      untold_.assign(std::make_move_iterator(changes->begin()),
                     std::make_move_iterator(changes->end()));
    }
    co_return std::nullopt;
  }

 private:
  // Empty when the client selects none of them.
  Task<std::string> tell_changes() {
    std::string text;
    while (!untold_.empty() && text.size() < kPieceBytesMax) {
      Change change = std::move(untold_.front());
      untold_.pop_front();
      auto shown = co_await converted(std::move(change));
      if (!shown) co_return text + last_line(shown.error());
      tell(text, *shown);
    }
    co_return text;
  }

  Async<Change> converted(Change change) {
    const ResourcePtr resource = renderer_.shared_resource();
    if (!core_.webhooks.serves(resource->collection)) co_return change;
    std::vector<ObjectPtr> states{change.object};
    if (change.previous) states.push_back(change.previous);
    CO_TRY(states, co_await core_.webhooks.converted(resource, std::move(states)));
    change.object = states.front();
    if (change.previous) change.previous = states.back();
    co_return change;
  }

  Result<std::optional<std::string>> tell_start() {
    std::string text;
    const auto& objects = plan_.start.objects;
    while (told_ < objects.size() && text.size() < kPieceBytesMax)
      append(text, "ADDED", renderer_.event_object(*objects[told_++]));
    if (told_ == objects.size()) {
      plan_.start.objects.clear();
      told_ = 0;
    }
    return text;
  }

  void tell(std::string& text, const Change& change) {
    const bool matches = change.type != Change::Type::kDeleted && is_selected(*change.object);
    const bool matched = change.previous && is_selected(*change.previous);
    if (matches)
      append(text, matched ? "MODIFIED" : "ADDED", renderer_.event_object(*change.object));
    else if (matched)
      append(text, "DELETED", last_seen(change));
  }

  // What the client saw last, at the revision at which it ceased to.
  Result<std::string> last_seen(const Change& change) {
    if (change.type == Change::Type::kDeleted) return renderer_.event_object(*change.object);
    TRY(json::object object, read_object(renderer_.resource(), *change.previous));
    metadata_of(object)["resourceVersion"] = std::to_string(change.revision);
    return renderer_.event_object(std::move(object));
  }

  [[nodiscard]] bool is_selected(const StoredObject& object) const {
    return selects(plan_.options, renderer_.resource(), object);
  }

  std::string bookmark(Revision revision, bool ends_start) {
    json::object object = renderer_.empty_object();
    json::object& metadata = metadata_of(object);
    metadata["resourceVersion"] = std::to_string(revision);
    if (ends_start) metadata["annotations"] = json::object{{kInitialEnd, "true"}};
    std::string text;
    append(text, "BOOKMARK", renderer_.event_object(std::move(object)));
    return text;
  }

  static void append(std::string& text, std::string_view type, const Result<std::string>& object) {
    if (!object) {
      text += error_line(object.error());
      return;
    }
    text.append(R"({"type":")").append(type).append(R"(","object":)").append(*object).append("}\n");
  }

  std::string last_line(const Error& error) {
    ended_ = true;
    return error_line(error);
  }

  // Never silence: a client that is behind must list again.
  static std::string error_line(const Error& error) {
    const Refusal refusal =
        error.kind == Error::Kind::kGone
            ? expired(fmt::format("too old resource version: {}", error.message)).error()
            : Refusal(error);
    return fmt::format(R"({{"type":"ERROR","object":{}}})", encode_json(refusal.status)) + "\n";
  }

  const Core& core_;
  Renderer renderer_;
  WatchPlan plan_;
  SteadyTime deadline_;
  SteadyTime bookmark_at_;
  std::size_t told_ = 0;  // of the start
  std::deque<Change> untold_;
  bool ended_ = false;
};

}  // namespace

std::unique_ptr<http::Body> make_watch_body(const Core& core, Renderer renderer, WatchPlan plan) {
  return std::make_unique<WatchBody>(core, std::move(renderer), std::move(plan));
}

}  // namespace dynamod::apiserver
