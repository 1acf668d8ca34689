// One request at a time, in the background, so that it survives the load that started it.
#include "agent/engine/version_finder.h"

#include <utility>

#include "base/document/json.h"

namespace dynamod::engine {

VersionFinder::VersionFinder(const Context& context, http::Transport& transport, Url engine,
                             engines::EngineKind kind, Listener on_change)
    : context_(context),
      http_(transport, std::move(engine)),
      traits_(engines::traits_of(kind)),
      on_change_(std::move(on_change)),
      tasks_(context.executor) {}

Task<> VersionFinder::refresh() {
  if (!asking_.is_locked() && (!next_request_ || context_.clock.now() >= *next_request_)) {
    tasks_.spawn("ask the engine for its version", ask(asking_.try_lock()));
  }
  while (asking_.is_locked() && !next_request_) co_await asking_.wait_for_holder();
}

Async<> VersionFinder::ask(AsyncMutex::Lock lock) {
  const Result<EngineAnswer> answer = co_await http_.get(traits_.versions.route, kVersionLimit);
  if (answer && answer->status == 200) {
    const json::value body = decode_json(answer->body).value_or(json::value());
    text_ = string_at(body, "version");
    if (const auto version = engines::parse_engine_version(text_)) adopt(*version);
  }
  // An engine that is still starting is asked again by the next load.
  const bool is_starting =
      answer ? answer->status == 503 : answer.error().kind == Error::Kind::kUnavailable;
  // Until the version is known, tenants may be refused, so a busy engine is soon asked again.
  const bool is_busy = !version_ && (!answer || answer->status >= 500);
  const Duration pause = is_busy ? kVersionLimit : kVersionPause;
  next_request_ = is_starting ? std::nullopt : std::optional(context_.clock.now() + pause);
  lock.reset();
  co_return Result<>();
}

void VersionFinder::adopt(engines::EngineVersion version) {
  if (std::exchange(version_, version) == version) return;
  if (version > traits_.versions.newest) {
    context_.log.warning(
        "The engine is newer than the rules for its adapters, so it decides what they would refuse",
        {{"version", version.text()}, {"rules", traits_.versions.newest.text()}});
  } else {
    context_.log.info("Adapters are checked by the rules of the engine's version",
                      {{"version", version.text()}});
  }
  on_change_(version);
}

}  // namespace dynamod::engine
