// The lanes, and what a list says.
#include "agent/adapters.h"

#include <utility>

#include <fmt/format.h>

namespace dynamod::agent {

namespace {

constexpr std::size_t kQueueMax = 64;      // callers that ask for one name at a time
constexpr std::size_t kLanesMax = 10'000;  // names with work under way
constexpr std::size_t kShownMax = 20'000;  // with those whose load failed

Reply busy(const std::string& name) {
  return refused({lora::EndpointReason::kLoadFailed,
                  fmt::format("LoRA adapter '{}' has too many requests under way: wait for their "
                              "answers",
                              name)},
                 name);
}

}  // namespace

Adapters::Adapters(Services services, AdaptersOptions options)
    : services_(std::move(services)),
      options_(std::move(options)),
      file_(services_.storage),
      ready_metric_(services_.metrics.gauge("dynamod_agent_ready",
                                            "1 while the engine answers and takes adapters")),
      held_metric_(
          services_.metrics.gauge("dynamod_agent_adapters", "adapters that the engine holds")),
      tasks_(services_.executor, [this](const std::string& task, const Error& error) {
        services_.log.error("A task of the agent failed",
                            {{"task", task}, {"error", error.message}});
      }) {}

Adapters::~Adapters() = default;

Async<> Adapters::start() {
  CO_TRY(journal_, co_await file_.load());
  tasks_.spawn("follow the engine", watch_engine());
  co_return Result<>();
}

Task<Reply> Adapters::load(worker::LoadRequest wanted, Wait wait) {
  if (wanted.name.empty()) {
    co_return refused(
        {lora::EndpointReason::kLoadFailed, "'lora_name' is required and must be a string"},
        std::nullopt);
  }
  if (readiness_ != Readiness::kReady) co_return no_handler("load_lora", wanted.name);
  const auto work = std::make_shared<Work>();
  work->name = std::move(wanted.name);
  work->uri = std::move(wanted.uri);
  work->probe = wanted.probe || options_.probe;
  Reply reply = co_await ask(work, wait);
  co_return reply;
}

Task<Reply> Adapters::unload(std::string name) {
  if (readiness_ != Readiness::kReady) co_return no_handler("unload_lora", name);
  const auto work = std::make_shared<Work>();
  work->kind = Work::Kind::kUnload;
  work->name = std::move(name);
  Reply reply = co_await ask(work, Wait::kForTheEnd);
  co_return reply;
}

Task<Reply> Adapters::ask(WorkPtr work, Wait wait) {
  const std::string& name = work->name;
  const auto lane = lanes_.find(name);
  const bool idle = lane == lanes_.end();
  if (idle ? lanes_.size() >= kLanesMax : lane->second.size() >= kQueueMax) co_return busy(name);
  lanes_[name].push_back(work);
  if (idle) tasks_.spawn("change " + name, run_lane(name));
  if (wait == Wait::kNot) co_return accepted(name);
  while (!work->reply) co_await work->done.wait();
  co_return *work->reply;
}

Async<> Adapters::run_lane(std::string name) {
  while (!lanes_[name].empty()) {
    const WorkPtr work = lanes_[name].front();
    Reply reply;
    switch (work->kind) {
      case Work::Kind::kLoad:
        reply = co_await load_now(work);
        break;
      case Work::Kind::kUnload:
        reply = co_await unload_now(name);
        break;
      case Work::Kind::kRestore:
        reply = co_await restore_now(name);
        break;
    }
    const char* result = reply.status < 300 ? "success" : "error";
    services_.metrics
        .counter("dynamod_agent_changes_total", "loads, replacements and unloads by their end",
                 {{"result", result}})
        .add();
    lanes_[name].pop_front();
    work->reply = std::move(reply);
    work->done.notify_all();
  }
  lanes_.erase(name);
  ++changes_;
  if (shown_.size() > kShownMax) shown_.clear();
  co_return co_await update_holds();
}

std::string Adapters::folder_of(const Version& version) const {
  return version.digest.empty() ? version.folder : services_.storage.folder_of(version.digest);
}

Reply Adapters::list() const {
  if (readiness_ != Readiness::kReady) return no_handler("list_loras", std::nullopt);
  std::vector<std::string> served;
  std::map<std::string, worker::AdapterReport> adapters;
  for (const auto& [name, entry] : journal_) {
    if (!entry.held) continue;
    if (!lost_.contains(name)) served.push_back(name);
    worker::AdapterReport& adapter = adapters[name];
    adapter.uri = entry.held->uri;
    adapter.source = entry.held->source;
    adapter.revision = entry.held->revision;
    if (!entry.held->digest.empty()) adapter.digest = "sha256:" + entry.held->digest;
    adapter.state = worker::AdapterState::kLoaded;
    adapter.message = entry.held->proof;
  }
  for (const auto& [name, shown] : shown_) {
    worker::AdapterReport& adapter = adapters[name];  // of one that is replaced: what serves still
    if (adapter.source.empty()) adapter.uri = shown.uri;
    adapter.state = shown.state;
    adapter.message = shown.message;
    const auto progress = shown.watch ? shown.watch->progress.load() : nullptr;
    if (!progress) continue;
    adapter.bytes_done = progress->done_bytes;
    adapter.bytes_total = progress->total_bytes;
    adapter.bytes_per_second = shown.bytes_per_second;
  }
  std::vector<worker::AdapterReport> sorted;
  for (auto& [name, adapter] : adapters) {
    adapter.name = name;
    sorted.push_back(std::move(adapter));
  }
  return listed(served, sorted, services_.engine.kind());
}

}  // namespace dynamod::agent
