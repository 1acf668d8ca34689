// The store is assembled as `dynamod agent --agent-auth` does it, but on the agent's own loop.
#include "sim/versions/real_disk.h"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "adapter/copies/file_server.h"
#include "adapter/secrets/source_setup.h"
#include "adapter/sources/aws/aws_fixture.h"
#include "adapter/store.h"
#include "agent/storage.h"
#include "base/metrics.h"
#include "base/system/env.h"
#include "base/system/files.h"

namespace dynamod::sim {

namespace {

class RealDisk final : public AgentDisk {
 public:
  RealDisk(Environment& environment, http::Transport& bucket, adapter::CacheOptions cache)
      : loop_(environment.loop),
        peers_(environment.net.client(cache.agent)),
        identity_({loop_, env_, *files_, bucket, bucket, processes_, [](const auto&) {}}) {
    const auto build = [this, &bucket](const lora::SourceTerms& terms, adapter::SecretPtr secret) {
      return adapter::build_sources({identity_, loop_, bucket, bucket, {}}, {}, terms,
                                    std::move(secret));
    };
    store_.emplace(adapter::Store::Services{loop_.executor(), loop_, loop_.rng(), loop_},
                   build({}, nullptr),
                   adapter::StoreOptions{.cache = std::move(cache),
                                         .pool = {.build = build},
                                         .peers = {peers_.get(), [] { return "token"; }}});
    if (const Result<> opened = store_->open(); !opened)
      environment.violate("an agent cannot open its cache: " + opened.error().message);
    storage_ = agent::make_disk_storage(*store_, loop_);
  }

  agent::Storage& storage() override { return *storage_; }

  http::Handler& serve_files(http::Handler& next) override {
    return server_.emplace(adapter::FileServer::Services{store_->cache(), loop_, metrics_, next},
                           std::bind_front(&adapter::Store::offer, &*store_));
  }

  // Only the store's destruction releases its locks. Its last offloaded jobs must run before that.
  Task<> close() override {
    co_await store_->stop();
    co_await loop_.sleep_for(std::chrono::microseconds(1));
    store_.reset();
  }

 private:
  testing::SimLoop& loop_;
  std::unique_ptr<http::Transport> peers_;
  Env env_{{{"AWS_ACCESS_KEY_ID", "AKIDEXAMPLE"}, {"AWS_SECRET_ACCESS_KEY", "secret"}}};
  std::unique_ptr<Files> files_ = make_real_files();
  adapter::ScriptedProcesses processes_;
  adapter::AwsIdentity identity_;
  Metrics metrics_;
  std::optional<adapter::Store> store_;
  std::unique_ptr<agent::Storage> storage_;
  std::optional<adapter::FileServer> server_;
};

}  // namespace

std::unique_ptr<AgentDisk> open_real_disk(Environment& environment, http::Transport& bucket,
                                          adapter::CacheOptions cache) {
  return std::make_unique<RealDisk>(environment, bucket, std::move(cache));
}

}  // namespace dynamod::sim
