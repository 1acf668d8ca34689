#include "cli/serve/source_survey.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/async.h"
#include "base/result.h"
#include "base/task_group.h"
#include "base/wait_for.h"
#include "kinds/model/folder.h"
#include "kinds/model/local_source.h"
#include "local/serve/adapter_search.h"

namespace dynamod::cli {

namespace {

// A store that hangs delays the start by this much.
constexpr Duration kSurveyLimit = std::chrono::seconds(5);
constexpr std::size_t kLocalSampleMax = 256;
constexpr std::size_t kStoreSampleMax = 32;  // Each takes three requests.
constexpr std::size_t kReadersPerSource = 8;

}  // namespace

Async<> SourceSurvey::read_sample(Sample uris, SurveyedSource* source) {
  while (!uris->empty()) {
    std::string uri = std::move(uris->back());
    uris->pop_back();
    const auto checked = co_await checker_.check(std::move(uri), CheckDepth::kHeader);
    if (!checked || checked->rank > rank_max_) continue;
    source->needs.add(checked->rank, checked->targets);
  }
  ++finished_readers_;
  changed_.notify_all();
  co_return Result<>();
}

Async<> SourceSurvey::survey_source(SurveyedSource* source) {
  const Sample uris = std::make_shared<std::vector<std::string>>();
  if (const std::string path = kinds::local_path(source->uri); !path.empty()) {
    *uris = serve::sample_adapters(path, kLocalSampleMax);
  } else {
    const auto listed = co_await checker_.sample(source->uri);
    // Neighbours in a list tend to come from one run.
    const std::size_t count = listed ? std::min(listed->size(), kStoreSampleMax) : 0;
    for (std::size_t i = 0; i < count; ++i) uris->push_back((*listed)[i * listed->size() / count]);
  }
  for (const std::string& suspect : source->suspects) {
    std::erase(*uris, suspect);
    uris->push_back(suspect);
  }
  for (std::size_t i = 0; i < kReadersPerSource; ++i)
    tasks_.spawn("read adapters' headers", read_sample(uris, source));
  co_return Result<>();
}

std::vector<SurveyedSource> unattended_sources(const ServeOptions& options,
                                               const std::vector<serve::AdapterArgument>& arguments,
                                               const std::vector<adapter::RoomRequest>& earlier) {
  std::vector<SurveyedSource> sources;
  for (const kinds::Folder& folder : options.folders) {
    sources.push_back({.uri = folder.uri});
    for (const adapter::RoomRequest& request : earlier) {
      if (kinds::find_folder(options.folders, request.name) != &folder) continue;
      if (auto uri = kinds::adapter_uri(folder, request.name))
        sources.back().suspects.push_back(*std::move(uri));
    }
  }
  for (const gateway::PublishSource& run : options.publish.sources)
    sources.push_back({.uri = run.prefix});
  for (const serve::AdapterArgument& argument : arguments) {
    if (options.watch && !argument.path.empty()) sources.push_back({.uri = argument.uri});
  }
  return sources;
}

Task<std::vector<SurveyedSource>> SourceSurvey::run() {
  if (sources_.empty()) co_return sources_;
  const Result<> started = co_await checker_.start();
  if (!started) co_return sources_;
  for (SurveyedSource& source : sources_) tasks_.spawn("list adapters", survey_source(&source));
  const auto is_done = [this] { return finished_readers_ == kReadersPerSource * sources_.size(); };
  (void)co_await wait_for(clock_, changed_, kSurveyLimit, is_done);
  co_await stop();
  co_return sources_;
}

}  // namespace dynamod::cli
