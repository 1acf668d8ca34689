// Declares the models, waits for them and for the gateway, and says what serves.
#include "cli/serve/serve_guide.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "cli/adapters/adapter_world.h"
#include "cli/serve/answer_warnings.h"
#include "cli/serve/running_engine.h"
#include "cli/serve/served_models.h"
#include "cli/services/publish_flags.h"
#include "install/install_names.h"
#include "kinds/model/assessment.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/local_source.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"
#include "local/demo/client_examples.h"
#include "protocol/lora/source_uri.h"
#include "ui/shell_command.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

using kinds::DynamoModel;

constexpr Duration kAddressLimit = std::chrono::seconds(30);
// An adapter that an earlier run has added may have a source that hangs. The start goes on without
// it once no model has come to an outcome for this long.
constexpr Duration kKeptModelLimit = std::chrono::seconds(30);
constexpr std::size_t kNamedModelsMax = 16;

// A refused adapter's model is suspended too. A folder's model is no part of the start.
bool is_inactive(const DynamoModel& model) {
  return model.spec.suspend || model.metadata.deleting() || kinds::is_parked(model.metadata) ||
         model.spec.model_type != kinds::ModelType::kLora || kinds::is_folder_model(model.metadata);
}

std::string folder_line(const kinds::Folder& folder, const Files& files) {
  const std::string path = kinds::local_path(folder.uri);
  const char* remark = "";
  if (!path.empty() && !files.exists(path)) remark = " The directory does not exist yet.";
  if (!path.empty() && files.exists(path + "/adapter_config.json"))
    remark = " But it is itself an adapter: name the directory above it.";
  return fmt::format("  Each adapter NAME in {} is served as {}NAME.{}",
                     path.empty() ? lora::source_text(folder.uri) : path, folder.name_prefix,
                     remark);
}

bool is_named(const DynamoModel& model, const serve::LastStart& command_line) {
  const auto named = command_line.find(model.spec.model_name);
  return named != command_line.end() && model.spec.source &&
         model.spec.source->uri == named->second.uri;
}

}  // namespace

std::vector<std::string> folder_and_idle_lines(const ServeOptions& options, const Files& files) {
  std::vector<std::string> lines;
  lines.reserve(options.folders.size() + 1);
  for (const kinds::Folder& folder : options.folders)
    lines.push_back(ui::terminal_line(folder_line(folder, files)));
  if (!options.idle_after.empty())
    lines.push_back(
        fmt::format("  The engine stops after {} without a request.", options.idle_after));
  return lines;
}

ServeGuide::ServeGuide(const ServeOptions& options, ServeSetup& setup, Instance& instance,
                       InstanceScreen& screen)
    : narrator(narrated_graph(setup.plan), instance, screen),
      options_(options),
      setup_(setup),
      doors_(&instance.doors),
      instance_(instance),
      machine_(instance.machine),
      screen_(screen),
      suggested_(setup.plan.base_name) {
  if (options_.watch)
    follower_ = std::make_unique<CheckpointFollower>(*doors_, setup_, options_.up.data_dir);
}

// The gateway starts after this, so it never takes a named adapter for an unknown one.
Async<> ServeGuide::declare_models() {
  client::KubeClient* client = &machine_.client();
  serve::LastStart& named = setup_.memory.last_start;
  for (CheckedModel& model : std::exchange(setup_.models, {})) {
    const std::string_view mark =
        model.is_update ? kinds::kRestoringAnnotation : kinds::kAwaitedAnnotation;
    make_object(make_object(model.manifest, "metadata"), "annotations")[mark] = "true";
    named[model.adapter.name] = {model.adapter.uri, model.adapter.stamp, model.digest};
    CO_CHECK(co_await apply_checked_model(client, std::move(model), doors_->clock->wall()));
  }
  CO_CHECK(setup_.memory.write_last_start());
  for (const auto& [adapter, error] : setup_.refused)
    CO_CHECK(co_await record_refusal(&machine_.client(), &*setup_.manifests, adapter, error));
  co_return Result<>();
}

Async<> ServeGuide::report_serving() {
  CO_CHECK(co_await await_models());
  CO_CHECK(co_await await_address());
  narrator.note_serving();
  screen_.say(fmt::format("\nServing OpenAI's API at {}/v1", origin().origin()));
  screen_.say("  base model: " + ui::terminal_line(setup_.plan.base_name));
  const std::size_t named = std::min(served_.size(), kNamedModelsMax);
  if (!served_.empty()) {
    suggested_ = served_.front();
    screen_.say(ui::terminal_line(fmt::format(
        "  adapters:   {}{}", fmt::join(std::span(served_).first(named), ", "),
        named == served_.size() ? "" : fmt::format(", and {} more", served_.size() - named))));
  }
  for (const std::string& line : warnings_) screen_.say(line);
  for (const std::string& refusal :
       std::span(setup_.refusals).first(std::min(setup_.refusals.size(), kNamedModelsMax)))
    screen_.say("  NOT SERVED: " + ui::terminal_line(refusal));
  if (setup_.refusals.size() > kNamedModelsMax)
    screen_.say(fmt::format("  NOT SERVED: {} more", setup_.refusals.size() - kNamedModelsMax));
  for (const std::string& refusal :
       std::span(setup_.refused_updates)
           .first(std::min(setup_.refused_updates.size(), kNamedModelsMax)))
    screen_.say("  NOT UPDATED: " + ui::terminal_line(refusal));
  for (const std::string& line : folder_and_idle_lines(options_, *doors_->files)) screen_.say(line);
  if (options_.watch) screen_.say("  New and changed checkpoints are served as they are saved.");
  for (const gateway::PublishSource& source : options_.publish.sources)
    screen_.say(ui::terminal_line("  Trainers may publish from " +
                                  (source.path.empty() ? source.prefix : source.path)));
  if (const std::uint16_t port = options_.publish.trainer_port; port != 0)
    screen_.say(
        fmt::format("  They need no key at {}.",
                    join_host_port(trainer_host_beside(options_.publish, options_.host), port)));
  screen_.say(
      "For kubectl:\n  export KUBECONFIG=" + ui::shell_quote(machine_.plane().kubeconfig()) + "\n");
  if (follower_) screen_.spawn("follow checkpoints", follower_->run(machine_, screen_));
  co_return Result<>();
}

Async<> ServeGuide::await_models() {
  const Clock& clock = *doors_->clock;
  const client::ListQuery query{.ns = std::string(kDefaultNamespace)};
  const SteadyTime begun = clock.now();
  SteadyTime progressed = begun;
  std::ptrdiff_t most_outcomes = 0;
  for (;;) {
    const SteadyTime started = clock.now();
    CO_TRY(std::vector<DynamoModel> models, co_await machine_.client().list<DynamoModel>(query));
    std::vector<std::string> restored;
    ObjectKeys awaited;
    if (const auto outcomes = std::ranges::count_if(models, has_outcome);
        outcomes > most_outcomes) {
      most_outcomes = outcomes;
      progressed = started;
    }
    for (const DynamoModel& model : models) {
      const bool has_time = is_named(model, setup_.memory.last_start)
                                ? started - begun < options_.up.ready_timeout
                                : started - progressed < kKeptModelLimit;
      if (!is_inactive(model) && !has_outcome(model) && has_time) {
        awaited.emplace(DynamoModel::kType.kind, model.metadata.key());
      } else if (!model.metadata.annotation(kinds::kRestoringAnnotation).empty()) {
        restored.push_back(model.metadata.name);
      }
    }
    co_await end_restoring(std::move(restored));
    if (!awaited.empty()) {
      co_await pause_for(std::move(awaited), poll_pause(clock.now() - started));
      continue;
    }
    std::erase_if(models, is_inactive);
    for (const DynamoModel& model : models) {
      const kinds::Assessment found = kinds::assess(model);
      if (const auto cause = setup_.unloadable.find(model.metadata.name);
          cause != setup_.unloadable.end()) {
        setup_.refusals.push_back(model.spec.model_name + ": " + cause->second);
        continue;
      }
      // After a failed update, the first request loads the previous version.
      const bool serves = found.serves || kinds::is_update_pending(model);
      if (found.is_ready() || serves) served_.emplace_back(model.spec.model_name);
      if (!found.is_ready())
        (serves ? setup_.refused_updates : setup_.refusals).push_back(failure_text(model));
    }
    warnings_ = answer_warning_lines(models);
    co_return Result<>();
  }
}

// A long list needs a long pause, which ends early when the watch sees the last model settle.
Task<> ServeGuide::pause_for(ObjectKeys models, Duration limit) {
  const auto is_any_waiting = [&models, &objects = instance_.watch().objects()] {
    return std::ranges::any_of(models, [&objects](const ObjectWatch::Key& model) {
      return progress_of(objects, {model}) == Progress::kWaiting;
    });
  };
  Clock& clock = *doors_->clock;
  const bool was_waiting = is_any_waiting();
  const SteadyTime end = clock.now() + limit;
  while (clock.now() < end && is_any_waiting() == was_waiting)
    co_await clock.sleep_for(poll_pause(Duration::zero()));
}

// On a full disk this is repeated, because /health fails until it succeeds.
Task<> ServeGuide::end_restoring(std::vector<std::string> objects) {
  for (const std::string& object : objects) {
    for (;;) {
      const Result<> removed =
          co_await annotate_model(&machine_.client(), object, kinds::kRestoringAnnotation, nullptr);
      if (removed || removed.error().kind == Error::Kind::kNotFound) break;
      co_await doors_->clock->sleep_for(poll_pause(Duration::zero()));
    }
  }
}

// The gateway takes the address after it has started, and learns of models a moment after this
// process. With API keys, its refusal will do.
Async<> ServeGuide::await_address() {
  Clock& clock = *doors_->clock;
  const auto transport = http::make_curl_transport(doors_->executor, clock, direct_options());
  engine::EngineHttp gateway(*transport, origin());
  for (const SteadyTime limit = clock.now() + kAddressLimit;;) {
    const auto answer = co_await gateway.get(engine::kModelsPath, kAddressLimit);
    const auto listed = engine::read_models(answer ? answer->body : "");
    const bool lists_all =
        listed && listed->adapters.size() + listed->base_names.size() > served_.size();
    const bool wants_key = answer && answer->status == 401 && !options_.api_keys_file.empty();
    const bool is_gateway = listed || (answer && answer->status == 503);
    if (wants_key || lists_all || (is_gateway && clock.now() >= limit)) co_return Result<>();
    if (clock.now() >= limit) {
      co_return fail(
          Error::Kind::kUnavailable,
          fmt::format("the gateway does not answer at {}: {}", origin().origin(),
                      answer ? "another program has taken the port. Choose another --port"
                             : answer.error().message + ". See " +
                                   ui::logs_command_for(options_.up.data_dir)));
    }
    co_await clock.sleep_for(poll_pause(Duration::zero()));
  }
}

Url ServeGuide::origin() const {
  std::string host = options_.host == "0.0.0.0" ? "127.0.0.1" : options_.host;
  if (host == "::") host = "::1";
  return {"http", host, options_.port, "/"};
}

std::string ServeGuide::next_steps() const {
  const ui::ShellCommands commands = screen_.commands();
  return fmt::format("  {}\n  {}\n  {}\n", commands.plugin({"list"}), commands.plugin({"ui"}),
                     local::curl_example(origin().origin(), suggested_,
                                         options_.api_keys_file.empty() ? "" : "$API_KEY"));
}

Task<> ServeGuide::stop() {
  if (follower_) co_await follower_->stop();
  follower_.reset();
  const serve::ServePlan& plan = setup_.plan;
  if (plan.engine_url.empty()) co_return;
  RunningEngine engine(*doors_, doors_->env, parse_engine_url(plan.engine_url).value());
  const Result<> unloaded = co_await engine.unload_from(plan.engine, plan.machine->cache_dir);
  if (!unloaded)
    doors_->log.warning("The engine may still hold adapters",
                        {{"error", unloaded.error().message}});
}

}  // namespace dynamod::cli
