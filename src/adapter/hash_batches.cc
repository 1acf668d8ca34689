// A batch owns its files while it is hashed, so a caller may be cancelled at any time.
#include "adapter/hash_batches.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <span>
#include <utility>

#include "adapter/sha256_lanes.h"
#include "base/broadcast.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kWaitForOthers = std::chrono::milliseconds(10);  // less than one request takes

void hash_all(std::vector<SmallFile>& files) {
  std::vector<std::string_view> texts;
  texts.reserve(files.size());
  for (const SmallFile& file : files) texts.emplace_back(file.bytes);
  std::vector<std::string> digests = sha256_in_lanes(texts);
  for (std::size_t i = 0; i < files.size(); ++i) files[i].sha256 = std::move(digests[i]);
}

}  // namespace

struct HashBatches::Batch {
  std::vector<SmallFile> files;
  bool is_hashed = false;
  Broadcast hashed;
};

HashBatches::~HashBatches() {
  if (open_) clock_.cancel(timer_);
}

Task<std::vector<SmallFile>> HashBatches::hash(std::vector<SmallFile> files) {
  if (!open_) {
    open_ = std::make_shared<Batch>();
    timer_ = clock_.at(clock_.now() + kWaitForOthers, [this] { start(); });
  }
  const std::shared_ptr<Batch> batch = open_;
  const std::size_t first = batch->files.size();
  std::ranges::move(files, std::back_inserter(batch->files));
  if (batch->files.size() >= kSha256Lanes) {
    clock_.cancel(timer_);
    start();
  }
  while (!batch->is_hashed) co_await batch->hashed.wait();
  std::ranges::move(std::span(batch->files).subspan(first, files.size()), files.begin());
  co_return files;
}

void HashBatches::start() {
  const std::shared_ptr<Batch> batch = std::exchange(open_, nullptr);
  auto done = [batch] {
    batch->is_hashed = true;
    batch->hashed.notify_all();
  };
  offload_.run([batch] { hash_all(batch->files); }, std::move(done));
}

}  // namespace dynamod::adapter
