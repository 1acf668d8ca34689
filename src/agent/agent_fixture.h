// A whole agent in virtual time, on a real folder and an engine that does what a test wants.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/sources/file_source.h"
#include "agent/agent.h"
#include "base/count_guard.h"
#include "protocol/worker/lora_api.h"
#include "testing/sim_loop.h"

namespace dynamod::agent {

class ScriptedEngine final : public engine::Engine {
 public:
  explicit ScriptedEngine(Clock& clock) : clock_(clock) {}

  [[nodiscard]] std::string_view kind() const override { return engine_kind; }

  [[nodiscard]] engine::Traits traits() const override {
    return {.derives_ids = engine_kind == "dynamo",
            .has_frontend = engine_kind == "dynamo",
            .forgets_prompts_on_unload = engine_kind == "sglang",
            .reads_links = engine_kind == "sglang"};
  }

  [[nodiscard]] const std::vector<std::string>& base_names() const override { return bases; }

  [[nodiscard]] Duration lingers() const override { return lingering; }

  Async<> load(std::string name, std::string folder) override {
    calls.push_back("load " + name);
    if (latency > Duration::zero()) co_await clock_.sleep_for(latency);
    if (const auto failure = take(load_failures, folder)) co_return std::unexpected(*failure);
    held[name] = folder;
    co_return Result<>();
  }

  Async<> unload(std::string name) override {
    calls.push_back("unload " + name);
    if (unload_latency > Duration::zero()) co_await clock_.sleep_for(unload_latency);
    if (unload_failure) co_return std::unexpected(*unload_failure);
    held.erase(name);
    if (dies_of_unload) state = engine::EngineState::kStarting;
    co_return Result<>();
  }

  Async<std::vector<engine::HeldAdapter>> list() override {
    std::vector<engine::HeldAdapter> adapters;
    for (const auto& [name, folder] : held) adapters.push_back({name, says_folders ? folder : ""});
    co_return adapters;
  }

  Async<engine::NextToken> next_token(std::string adapter) override {
    calls.push_back("ask " + (adapter.empty() ? "base" : adapter));
    if (answer_failure) co_return std::unexpected(*answer_failure);
    const auto place = held.find(adapter);
    if (!adapter.empty() && place == held.end()) co_return fail(Error::Kind::kNotFound, "no model");
    const bool differs = !adapter.empty() && !idle.contains(place->second);
    co_return engine::NextToken{differs ? " Rex" : " Tom", {}};
  }

  Task<engine::EngineHealth> health() override {
    co_return engine::EngineHealth{state, denial,
                                   denial.empty() ? cause : engine::HealthCause::kDenied};
  }

  Task<placement::DynamoInstance> find_instance(SteadyTime /*since*/) override {
    co_return placement::DynamoInstance{.id = instance_id, .sequences = sequences};
  }

  Task<std::optional<std::size_t>> open_requests(SteadyTime /*since*/) override {
    co_return requests;
  }

  Task<bool> is_asleep() override { co_return sleeps; }

  [[nodiscard]] std::string warning(const std::string& name) const override {
    return warnings.contains(name) ? warnings.at(name) : "";
  }

  std::optional<std::size_t> requests = 0;  // that bypass the agent
  std::string denial;
  std::vector<std::string> bases;
  std::map<std::string, std::string> warnings;
  std::string engine_kind = "scripted";
  std::map<std::string, std::string> held;
  std::vector<std::string> calls;
  std::map<std::string, Error> load_failures;  // by folder; "" is any, each once
  std::optional<Error> unload_failure;
  std::optional<Error> answer_failure;
  std::set<std::string> idle;  // folders of adapters without effect
  engine::EngineState state = engine::EngineState::kReady;
  engine::HealthCause cause = engine::HealthCause::kOther;
  std::uint64_t instance_id = 0;
  std::uint32_t sequences = 0;
  Duration latency{};
  Duration unload_latency{};
  Duration lingering{};
  bool says_folders = true;
  bool dies_of_unload = false;
  bool sleeps = false;

 private:
  static std::optional<Error> take(std::map<std::string, Error>& failures,
                                   const std::string& folder) {
    auto place = failures.find(folder);
    if (place == failures.end()) place = failures.find("");
    if (place == failures.end()) return std::nullopt;
    Error error = std::move(place->second);
    failures.erase(place);
    return error;
  }

  Clock& clock_;
};

// Folders, and how often a file of one was read.
class CountedFiles final : public adapter::Source {
 public:
  explicit CountedFiles(Offload& offload) : files_(offload) {}

  [[nodiscard]] Async<adapter::Snapshot> look(lora::SourceUri uri) override {
    ++looks;
    if (before_look) co_await before_look();
    co_return co_await files_.look(std::move(uri));
  }

  [[nodiscard]] Async<adapter::OpenRange> open(lora::SourceUri uri, adapter::SourceFile file,
                                               adapter::ByteRange range) override {
    ++reads;
    const CountGuard running(open_reads);
    if (before_read) co_await before_read(uri.path);
    co_return co_await files_.open(std::move(uri), std::move(file), range);
  }

  std::function<Task<>()> before_look;
  std::function<Task<>(std::string)> before_read;  // gets the adapter's directory
  std::size_t open_reads = 0;
  std::size_t looks = 0;
  std::size_t reads = 0;

 private:
  adapter::FileSource files_;
};

class AgentTest : public ::testing::Test {
 protected:
  AgentTest() {
    write_adapter(folder.path() + "/one", {.content = '\1'});
    write_adapter(folder.path() + "/two", {.content = '\2'});
    start();
  }

  ~AgentTest() override { stop(); }

  void start() {
    store = std::make_unique<adapter::Store>(
        adapter::Store::Services{loop.executor(), loop, loop.rng(), loop},
        adapter::Sources{{lora::SourceScheme::kFile, files}},
        adapter::StoreOptions{.cache = {folder.path() + "/cache", cache_bytes, "agent"},
                              .download = {.files = 1},  // so that a read stands for a download
                              .expected = {.engine = {.rank_max = 16, .rank_ceiling = rank_ceiling}}});
    ASSERT_TRUE(store->open());
    storage = make_disk_storage(*store, loop);
    whole = std::make_unique<Agent>(
        Adapters::Services{
            {loop.executor(), loop, loop.rng(), log, metrics}, faults, *storage, engine},
        options);
    adapters = &whole->adapters();
    ASSERT_TRUE(loop.await(whole->start()));
    loop.run_for(std::chrono::milliseconds(1));
  }

  // As SIGKILL leaves it: what is on disk and in the engine.
  void stop() {
    if (!whole) return;
    loop.await(whole->stop());
    loop.await(store->stop());
    whole.reset();
    storage.reset();
    store.reset();
  }

  static void write_adapter(const std::string& path, const adapter::TestAdapter& content) {
    adapter::write_adapter(path, content);
  }

  [[nodiscard]] std::string uri(const std::string& name) const {
    return "file://" + folder.path() + "/" + name;
  }

  [[nodiscard]] std::string folder_of(const std::string& name) const {
    const auto place = engine.held.find(name);
    return place == engine.held.end() ? "" : place->second;
  }

  // Status and body.
  std::pair<int, std::string> call(const std::string& method, const std::string& target,
                                   const std::string& body = "", const std::string& prefer = "") {
    http::Request request{.method = method, .target = target};
    if (!body.empty()) {
      request.headers.set("Content-Type", "application/json");
      request.body = http::text_body(body);
    }
    if (!prefer.empty()) request.headers.set("Prefer", prefer);
    auto response = loop.await(whole->handler().handle(std::move(request)));
    EXPECT_TRUE(response);
    return {response->status, *loop.await(http::read_all(std::move(response->body), 1 << 20))};
  }

  std::string load(const std::string& name, const std::string& source) {
    return call("POST", "/v1/loras", worker::encode_load_request({name, source})).second;
  }

  std::string prove(const std::string& name, const std::string& source) {
    return call("POST", "/v1/loras", worker::encode_load_request({name, source, true})).second;
  }

  std::string unload(const std::string& name) {
    return call("DELETE", worker::unload_target(name)).second;
  }

  std::string list() { return call("GET", "/v1/loras").second; }

  testing::SimLoop loop;
  adapter::TemporaryFolder folder;
  Log log{loop, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics;
  Faults faults;
  ScriptedEngine engine{loop};
  std::shared_ptr<CountedFiles> files = std::make_shared<CountedFiles>(loop);
  std::unique_ptr<adapter::Store> store;
  std::unique_ptr<Storage> storage;
  std::uint64_t cache_bytes = 0;
  unsigned rank_ceiling = 0;
  AdaptersOptions options{"tiny"};
  std::unique_ptr<Agent> whole;
  Adapters* adapters = nullptr;  // of `whole`
};

}  // namespace dynamod::agent
