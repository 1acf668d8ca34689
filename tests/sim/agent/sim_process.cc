// The effects, and the invariants that each of them checks.
#include "sim/agent/sim_process.h"

#include <utility>

#include <fmt/format.h>

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr std::string_view kCache = "/cache/";

}  // namespace

bool AgentMachine::chance(double probability) {
  return static_cast<double>(loop.rng().next() % 1000) < probability * 1000;
}

void AgentMachine::note(const std::string& line) {
  const std::chrono::duration<double> time = loop.now().time_since_epoch();
  lines.push_back(fmt::format("{:9.3f} {}", time.count(), line));
}

// A dead process waits here until its tasks are cancelled.
Task<> SimProcess::pause() {
  co_await machine_.loop.sleep_for(machine_.loop.rng().next() % 100 * 1ms);
  while (dead_) co_await machine_.loop.sleep_for(24h);
}

Task<> SimProcess::kill_point() {
  co_await pause();
  if (machine_.kill_countdown == 0 || --machine_.kill_countdown > 0) co_return;
  kill();
  co_await pause();
}

Result<> SimProcess::check_engine() const {
  if (machine_.loop.now() >= machine_.engine_up_at) return {};
  return fail(Error::Kind::kUnavailable, "connection refused");
}

Result<> SimProcess::check_disk() {
  if (!machine_.chance(machine_.disk_errors)) return {};
  machine_.note("disk error");
  return fail(Error::Kind::kUnavailable, "No space left on device");
}

// `digest` "" unloads.
Async<> SimProcess::change_engine(std::string name, std::string digest) {
  if (!changing_.insert(name).second)
    machine_.violations.push_back("two calls at once for " + name);
  co_await kill_point();
  Result<> result = check_engine();
  const bool is_lost = result && machine_.chance(machine_.lost_answers);
  const bool arrives = result && (!is_lost || machine_.chance(0.5));
  if (arrives && digest.empty()) machine_.engine.erase(name);
  if (arrives && digest == "broken") result = fail(Error::Kind::kInvalid, "size mismatch");
  if (arrives && result && !digest.empty()) {
    if (!machine_.holds.contains(digest)) machine_.violations.push_back("loaded evicted " + digest);
    machine_.engine[name] = digest;
  }
  if (is_lost) result = fail(Error::Kind::kMayHaveArrived, "connection reset");
  machine_.note(fmt::format("engine: {} := '{}', {}, {}", name, digest,
                            arrives ? "arrived" : "dropped",
                            result ? "ok" : result.error().message));
  co_await kill_point();
  changing_.erase(name);
  co_return result;
}

Async<> SimProcess::load(std::string name, std::string folder) {
  return change_engine(std::move(name), digest_of(folder));
}

Async<> SimProcess::unload(std::string name) {
  return change_engine(std::move(name), "");
}

Async<std::vector<engine::HeldAdapter>> SimProcess::list() {
  co_await pause();
  CO_CHECK(check_engine());
  std::vector<engine::HeldAdapter> held;
  for (const auto& [name, digest] : machine_.engine)
    held.push_back({name, machine_.engine_names_folders ? folder_of(digest) : ""});
  co_await pause();
  co_return held;
}

Async<engine::NextToken> SimProcess::next_token(std::string adapter) {
  co_await kill_point();
  CO_CHECK(check_engine());
  if (!adapter.empty() && !machine_.engine.contains(adapter))
    co_return fail(Error::Kind::kNotFound, "no such model");
  const bool has_effect = !adapter.empty() && machine_.engine.at(adapter) != "idle";
  co_return engine::NextToken{has_effect ? " Arr" : " The", {}};
}

Task<engine::EngineHealth> SimProcess::health() {
  co_await pause();
  co_return engine::EngineHealth{
      check_engine() ? engine::EngineState::kReady : engine::EngineState::kStarting, ""};
}

Async<adapter::Fetched> SimProcess::fetch(std::string uri, adapter::Pin pin,
                                          std::shared_ptr<adapter::Watch> /*watch*/) {
  co_await kill_point();
  const std::string path = uri.substr(0, uri.find('?'));
  adapter::Fetched fetched;
  fetched.adapter.digest = path.substr(path.rfind('/') + 1);
  fetched.adapter.revision = pin.revision;
  fetched.was_cached = machine_.holds.contains(fetched.adapter.digest);
  fetched.adapter.folder = folder_of(fetched.adapter.digest);
  if (fetched.adapter.digest == "missing") co_return fail(Error::Kind::kNotFound, "no such key");
  if (fetched.adapter.digest == "bigrank")
    fetched.report.problems.push_back({lora::EndpointReason::kRankTooHigh, "rank 64"});
  machine_.holds.insert(fetched.adapter.digest);
  co_await kill_point();
  co_return fetched;
}

Async<adapter::Resolved> SimProcess::resolve(std::string uri, adapter::Pin /*pin*/) {
  co_await pause();
  const std::string path = uri.substr(0, uri.find('?'));
  if (path.ends_with("/missing")) co_return fail(Error::Kind::kNotFound, "no such key");
  co_return adapter::Resolved{"of-" + path.substr(path.rfind('/') + 1)};
}

Async<bool> SimProcess::is_intact(std::string digest) {
  co_await kill_point();
  co_return machine_.holds.contains(digest);
}

Async<std::set<std::string>> SimProcess::holds() {
  co_await pause();
  co_return machine_.holds;
}

Async<> SimProcess::hold_only(std::set<std::string> digests) {
  co_await kill_point();
  std::erase_if(machine_.holds,
                [&](const std::string& digest) { return !digests.contains(digest); });
  for (const auto& [name, digest] : machine_.engine) {
    if (!machine_.holds.contains(digest))
      machine_.violations.push_back(
          fmt::format("released {}, which the engine holds as {}", digest, name));
  }
  co_await kill_point();
  co_return Result<>();
}

Async<> SimProcess::keep_alive() {
  co_await pause();
  co_return Result<>();
}

std::string SimProcess::folder_of(const std::string& digest) const {
  return std::string(kCache) + digest;
}

std::string SimProcess::digest_of(std::string_view folder) const {
  return folder.starts_with(kCache) ? std::string(folder.substr(kCache.size())) : "";
}

Async<std::string> SimProcess::read_journal() {
  co_return machine_.journal;
}

Async<> SimProcess::replace_journal(std::string text) {
  co_await kill_point();
  CO_CHECK(check_disk());
  machine_.journal_bytes_written += text.size();
  machine_.journal = std::move(text);
  co_await kill_point();
  co_return Result<>();
}

Async<> SimProcess::append_journal(std::string text) {
  co_await kill_point();
  const std::size_t torn_at = machine_.loop.rng().next() % text.size();
  machine_.journal += text.substr(0, torn_at);
  co_await kill_point();
  CO_CHECK(check_disk());
  machine_.journal += text.substr(torn_at);
  machine_.journal_bytes_written += text.size();
  co_await kill_point();
  co_return Result<>();
}

Async<std::string> SimProcess::read_demand_names() {
  co_return machine_.demand_names;
}

Async<> SimProcess::write_demand_names(std::string text) {
  co_await kill_point();
  CO_CHECK(check_disk());
  machine_.demand_names = std::move(text);
  co_await kill_point();
  co_return Result<>();
}

}  // namespace dynamod::sim
