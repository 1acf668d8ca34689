#include "cli/serve/rank_survey.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/async.h"
#include "base/result.h"
#include "base/task_group.h"
#include "base/with_timeout.h"
#include "kinds/model/folder.h"
#include "kinds/model/snapshots.h"
#include "local/serve/adapter_search.h"
#include "local/serve/engine_room.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::cli {

namespace {

// A store that hangs delays the start by this much.
constexpr Duration kSurveyLimit = std::chrono::seconds(5);
constexpr std::size_t kLocalSampleMax = 256;
constexpr std::size_t kStoreSampleMax = 32;  // Each takes three requests.
constexpr std::size_t kReadersPerSource = 8;

using Sample = std::shared_ptr<std::vector<std::string>>;

Async<> read_sample(AdapterChecker* checker, Sample uris, SurveyedSource* source) {
  while (!uris->empty()) {
    std::string uri = std::move(uris->back());
    uris->pop_back();
    const auto checked = co_await checker->check(std::move(uri), CheckDepth::kHeader);
    if (!checked || checked->rank > serve::kLaterRankMax) continue;
    ++source->adapters;
    source->needs.add(checked->rank, checked->targets);
  }
  co_return Result<>();
}

Async<> survey_source(AdapterChecker* checker, TaskGroup* tasks, SurveyedSource* source) {
  const Sample uris = std::make_shared<std::vector<std::string>>();
  if (const std::string path = kinds::local_path(source->uri); !path.empty()) {
    *uris = serve::sample_adapters(path, kLocalSampleMax);
  } else {
    const auto listed = co_await checker->sample(source->uri);
    // Neighbours in a list tend to come from one run.
    const std::size_t count = listed ? std::min(listed->size(), kStoreSampleMax) : 0;
    for (std::size_t i = 0; i < count; ++i) uris->push_back((*listed)[i * listed->size() / count]);
  }
  std::erase(*uris, source->suspect);
  if (!source->suspect.empty()) uris->push_back(source->suspect);
  for (std::size_t i = 0; i < kReadersPerSource; ++i)
    tasks->spawn("read adapters' headers", read_sample(checker, uris, source));
  co_return Result<>();
}

Async<> survey_all(AdapterChecker* checker, TaskGroup* tasks,
                   std::vector<SurveyedSource>* sources) {
  CO_CHECK(co_await checker->start());
  for (SurveyedSource& source : *sources)
    tasks->spawn("list adapters", survey_source(checker, tasks, &source));
  co_await tasks->wait_idle();
  co_return Result<>();
}

}  // namespace

std::string SurveyedSource::text() const {
  const std::string path = kinds::local_path(uri);
  const std::string place = path.empty() ? lora::source_text(uri) : path;
  if (adapters == 0) {
    return fmt::format("No adapter is known in {}, so the engine gets room for rank {}.", place,
                       serve::kLaterRankMax);
  }
  return fmt::format("The highest rank is {} in a sample of {} from {}.", needs.rank, adapters,
                     place);
}

std::vector<SurveyedSource> unattended_sources(const ServeOptions& options,
                                               const std::vector<serve::AdapterArgument>& arguments,
                                               const std::string& suspect) {
  std::vector<SurveyedSource> sources;
  for (const kinds::Folder& folder : options.folders) {
    sources.push_back({.uri = folder.uri});
    if (kinds::find_folder(options.folders, suspect) == &folder)
      sources.back().suspect = kinds::adapter_uri(folder, suspect).value_or("");
  }
  for (const gateway::PublishSource& run : options.publish.sources)
    sources.push_back({.uri = run.prefix});
  for (const serve::AdapterArgument& argument : arguments) {
    if (options.watch && !argument.path.empty()) sources.push_back({.uri = argument.uri});
  }
  return sources;
}

Task<std::vector<SurveyedSource>> RankSurvey::run() {
  if (sources_.empty()) co_return sources_;
  auto reading = survey_all(&checker_, &tasks_, &sources_);
  (void)co_await with_timeout(clock_, kSurveyLimit, "the sources", std::move(reading));
  co_await stop();
  co_return sources_;
}

}  // namespace dynamod::cli
