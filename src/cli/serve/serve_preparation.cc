// Turns the options into a plan, and prepares what the plan needs on this machine.
#include "cli/serve/serve_preparation.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include <fmt/format.h>

#include "adapter/cache/room_request.h"
#include "adapter/verify/slot_model.h"
#include "adapter/verify/slot_use.h"
#include "adapter/verify/tensor_names.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/check_command.h"
#include "cli/serve/running_engine.h"
#include "cli/serve/start_check.h"
#include "local/demo/capacity.h"
#include "local/runtimes/catalog.h"
#include "local/serve/engine_room.h"
#include "local/serve/slot_choice.h"
#include "local/serve/trained_base.h"
#include "local/serve/vllm_choice.h"
#include "local/up/engine_facts.h"
#include "local/up/engine_start.h"
#include "local/up/node_host.h"
#include "local/up/worker_starts.h"
#include "ui/check_report.h"
#include "ui/console.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

bool starts_vllm(const serve::ServePlan& plan) {
  return plan.engine == engines::EngineKind::kVllm && plan.engine_url.empty();
}

std::vector<node::ImageMapping> serve_images(std::vector<node::ImageMapping> images, const Env& env,
                                             const std::string& data_dir) {
  images.push_back(own_image());
  images.push_back(own_image());
  images.back().pattern = "*/dynamod:*";
  for (node::ImageMapping& image : images) {
    std::map<std::string, std::string> variables = serve::inherited_variables(env);
    variables.merge(image.variables);
    // Without mounts a pod has no ServiceAccount token.
    if (image.virtualenv.empty()) variables["DYNAMOD_KUBECONFIG"] = data_dir + "/kubeconfig";
    image.variables = std::move(variables);
  }
  return images;
}

// All workers get the same slots, so those must fit the worker with the least memory.
void give_engine_memory(const std::vector<EngineStart>& starts, serve::SlotNeeds& needs) {
  const EngineStart tightest = std::ranges::min(starts, {}, [](const EngineStart& start) {
    return start.gpu_share * static_cast<double>(start.gpu_bytes);
  });
  needs.gpu_bytes = tightest.gpu_bytes;
  needs.unestimated_use = tightest.unestimated_use;
  if (tightest.gpu_share > 0)
    needs.user.gpu_share = std::min(needs.user.gpu_share, tightest.gpu_share);
}

}  // namespace

ServePreparation::ServePreparation(ProcessDoors& doors, const Env& env, const ServeOptions& options,
                                   std::string cache_dir)
    : doors_(doors),
      env_(env),
      options_(options),
      cache_dir_(std::move(cache_dir)),
      tools_(doors, env),
      hub_(doors, env) {}

Async<> ServePreparation::plan(ServeSetup* setup) {
  serve::ServePlan& plan = setup->plan;
  for (const std::string& text : options_.adapters)
    setup->arguments.push_back(serve::parse_adapter_argument(text, env_.get("HOME")));
  if (starts_vllm(plan)) read_engine_config(tools_, plan.engine_flags);
  plan.rank_limit = plan.engine_flags.rank_limit;
  auto finding = options_.engine_url.empty() ? find_base(setup) : find_running_engine(setup);
  CO_CHECK(co_await std::move(finding));
  setup->expected.base_name = plan.base_name;
  if (starts_vllm(plan)) CO_CHECK(co_await choose_vllm(setup));

  CheckFlags rules;
  rules.engine = engines::traits_of(plan.engine).name;
  rules.engine_version = engine_version_;
  adapter::EngineLimits& limits = setup->expected.engine;
  if (!checked_engine(rules)) rules.engine_version.clear();  // a build from source, such as "dev"
  CO_TRY(limits, checked_engine(rules));
  if (!plan.engine_flags.words.empty() || !plan.engine_url.empty())
    limits.setup = adapter::EngineLimits::Setup::kUnknown;
  if (setup->expected.base && plan.engine_url.empty() &&
      plan.engine != engines::EngineKind::kMock) {
    if (const auto refusal = adapter::base_model_refusal(*setup->expected.base, limits))
      say("warning: " + *refusal);
  }
  const bool derives_rank = plan.rank_limit == 0 && plan.engine_url.empty();
  limits.rank_max = derives_rank ? serve::kRankMax : plan.rank_limit;
  if (starts_vllm(plan)) limits.slots = plan.engine_flags.slots;
  // An engine that someone else has started may have any chat template.
  if (!plan.engine_url.empty()) limits.slots.has_template_flag = true;
  // The agents do not see a config file.
  limits.knows_vocabulary =
      starts_vllm(plan) && plan.engine_flags.config_file == serve::ConfigFile::kNone;
  const bool fits_vocabulary =
      starts_vllm(plan) && serve::may_add_vocabulary_flag(plan.vllm.version, plan.engine_flags);
  // An adapter that needs the flag will get it, so the check must not warn of its absence.
  if (fits_vocabulary) limits.slots.has_vocabulary_flag = true;
  CO_CHECK(co_await check_adapters(setup));
  growth_ = {.raises_rank = derives_rank, .adds_vocabulary = fits_vocabulary};
  co_await survey_sources(setup);
  if (fits_vocabulary) fit_vocabulary(*setup);
  // No `serve` runs beside a cluster's workers.
  if (!options_.output.empty()) growth_ = {};
  // fit_slots() chooses again if it knows the model's sizes.
  setup->rooms = serve::choose_rooms(
      {.rank_limit = plan.rank_limit, .has_vocabulary = limits.slots.has_vocabulary_flag}, growth_);
  // A cluster has other GPUs than this machine.
  if (starts_vllm(plan) && options_.output.empty()) CO_CHECK(co_await check_start(setup));
  if (starts_vllm(plan) && may_choose_slots(plan)) CO_CHECK(co_await fit_slots(setup));
  limits.rank_max = plan.rank_limit;
  co_return offer_rooms(*setup);
}

// Adds the modules of folders and runs to what is needed, and derives the rank limit.
Task<> ServePreparation::survey_sources(ServeSetup* setup) {
  serve::ServePlan& plan = setup->plan;
  std::vector<SurveyedSource> sources =
      unattended_sources(options_, setup->arguments, adapter::read_room_requests(cache_dir_));
  growth_.is_unattended = !sources.empty();
  if (growth_.raises_rank)
    plan.rank_limit = serve::first_rank_limit(needed_.rank, growth_.is_unattended);
  if (!options_.output.empty() || !growth_.adds_vocabulary) co_return;
  survey_.emplace(doors_, *checker_, std::move(sources), plan.rank_limit);
  sources = co_await survey_->run();
  for (const SurveyedSource& source : sources) needed_.add(0, source.needs.targets);
}

Result<> ServePreparation::offer_rooms(ServeSetup& setup) const {
  const serve::EngineRoom first = room_of(setup.rooms.first);
  const serve::RoomOffer& offer = setup.plan.offer = serve::room_offer(first, setup.rooms.larger);
  setup.expected.engine.rank_ceiling = offer.rank_ceiling;
  setup.expected.engine.adds_vocabulary = offer.has_vocabulary;
  // A request that this start meets stays, so that the next one reads its adapter too.
  for (const adapter::RoomRequest& request : adapter::read_room_requests(cache_dir_)) {
    if (!first.meets(request) && !options_.dry_run)
      CHECK_OK(adapter::remove_room_request(cache_dir_, request));
  }
  return {};
}

// An installed runtime keeps its device, and a cluster has GPUs.
Async<> ServePreparation::choose_vllm(ServeSetup* setup) {
  serve::ServePlan& plan = setup->plan;
  device_ = local::Device::kCuda;
  if (options_.output.empty()) {
    CO_CHECK(co_await tools_.look_for_gpus());
    device_ = tools_.store().vllm_device().value_or(tools_.hardware().device());
  }
  plan.vllm = serve::choose_vllm(device_, setup->expected.base, plan.engine_flags);
  engine_version_ = plan.vllm.version;
  if (!plan.vllm.line.empty()) say(plan.vllm.line);
  co_return Result<>();
}

void ServePreparation::fit_vocabulary(ServeSetup& setup) const {
  serve::ServePlan& plan = setup.plan;
  const bool is_used = std::ranges::any_of(needed_.targets, adapter::is_vocabulary);
  // On a cluster, nothing would add the flag for a later adapter.
  const bool has_flag = is_used || (!options_.output.empty() && growth_.is_unattended &&
                                    serve::may_use_vocabulary(setup.expected.base));
  serve::EngineFlags& flags = plan.engine_flags;
  setup.expected.engine.slots.has_vocabulary_flag = flags.slots.has_vocabulary_flag = has_flag;
  if (!has_flag) return;
  flags.words.emplace(flags.words.begin(), serve::kVocabularyFlag);
  say(serve::vocabulary_flag_line(is_used ? "an adapter has" : "a later adapter may have"));
}

// Only a dry run reports here. Otherwise equip() does, after it has named the device.
Async<> ServePreparation::check_start(ServeSetup* setup) {
  const serve::ServePlan& plan = setup->plan;
  StartCheck check{&tools_, &hub_, &env_, &plan, setup->expected.base, device_};
  engines_ = co_await check_engine_starts(std::move(check));
  if (!options_.dry_run) co_return Result<>();
  if (!tools_.gpus().visible.empty() || !tools_.gpus().why_none.empty()) {
    const auto runtime =
        tools_.choose(plan.vllm.runtime, tools_.store().vllm_device(), UnusableGpus::kRefuse);
    const auto count = runtime ? count_gpus(plan, *runtime) : std::unexpected(runtime.error());
    if (!count) say("warning: " + count.error().message);
  }
  if (engines_.refusal) say("warning: " + engines_.refusal->message);
  std::set<std::string> printed;
  for (const std::string& line : new_note_lines(engines_.starts, printed)) say(line);
  co_return Result<>();
}

// A flag of ours would override the same setting in a config file that we cannot see, such as a
// cluster's.
bool ServePreparation::may_choose_slots(const serve::ServePlan& plan) const {
  const serve::ConfigFile file = plan.engine_flags.config_file;
  if (file == serve::ConfigFile::kNone) return !engines_.refusal;
  if (!options_.output.empty()) return false;
  if (file == serve::ConfigFile::kUnread)
    say("warning: the file of --config cannot be read, so dynamod does not choose the slots.");
  return file == serve::ConfigFile::kRead && !engines_.refusal;
}

Async<> ServePreparation::fit_slots(ServeSetup* setup) {
  serve::ServePlan& plan = setup->plan;
  const std::optional<adapter::BaseModel>& base = setup->expected.base;
  std::optional<engines::SlotModel> model = base ? adapter::slot_model_of(*base) : std::nullopt;
  if (!model) {
    say("The cost of the engine's slots is not known without the base model's sizes.");
    co_return Result<>();
  }
  const serve::EngineFlags& flags = plan.engine_flags;
  const bool keeps_rank = flags.rank_limit != 0 || needed_.rank == 0;
  serve::SlotNeeds needs{
      .model = *std::move(model),
      .user = flags.slots,
      .rank_limit = plan.rank_limit,
      .rank_limit_min = keeps_rank ? plan.rank_limit : serve::rank_limit_for(needed_.rank),
      .host_slots = flags.host_slots,
      .targets = needed_.targets,
      .checkpoint_bytes = plan.base_path.empty() ? 0 : checkpoint_bytes(plan.base_path),
      .cache = flags.cache,
      .batch_size = flags.batch_size,
      .names_both_counts = flags.config_file == serve::ConfigFile::kRead};
  if (options_.output.empty()) {  // a cluster has other GPUs than this machine
    needs.runs_on_cpu = device_ == local::Device::kCpu;
    give_engine_memory(engines_.starts, needs);
    needs.ram_bytes = local::available_memory(*doors_.files).value_or(0) /
                      static_cast<std::uint64_t>(std::max(plan.workers, 1));
  }
  adapter::EngineLimits& limits = setup->expected.engine;
  setup->rooms = serve::choose_rooms(needs, adapter::slot_rules_of(limits), growth_);
  const serve::SlotChoice& choice = setup->rooms.first;
  // The hub is asked only if the size of its files can change the choice.
  const bool may_add_slots = choice.settings.batch_slots > engines::kDefaultBatchSlots ||
                             needs.model.bytes_per_weight != 2;
  if (plan.base_path.empty() && needs.gpu_bytes != 0 && flags.slots.batch_slots == 0 &&
      may_add_slots) {
    const std::optional<std::uint64_t> hub_bytes = co_await hub_.weight_bytes(plan.base_name);
    needs.hub_bytes = hub_bytes.value_or(0);
    setup->rooms = serve::choose_rooms(needs, adapter::slot_rules_of(limits), growth_);
  }
  for (const std::string& line : choice.report) say(line);
  plan.rank_limit = choice.settings.rank;
  plan.slot_flags = choice.flags;
  limits.has_chosen_targets = choice.settings.targets != flags.slots.targets;
  limits.slots = choice.settings;
  co_return Result<>();
}

Async<> ServePreparation::find_base(ServeSetup* setup) {
  serve::ServePlan& plan = setup->plan;
  std::string base = options_.base;
  const std::string home = env_.get("HOME");
  const serve::AdapterArgument first = serve::parse_adapter_argument(base, home);
  // A trainer may have emptied the directory, whose last version still serves.
  const std::string earlier = setup->memory.recall_trained_base(first.uri);
  const bool is_emptied = !earlier.empty() && !doors_.files->exists(first.path + "/config.json");
  if (is_emptied || serve::names_adapters(base, home)) {
    setup->arguments.insert(setup->arguments.begin(), first);
    const bool has_no_config =
        serve::find_adapters({first}, serve::SearchMode::kWatch).adapters.empty();
    if (is_emptied && has_no_config) {
      base = earlier;
      say(fmt::format("The base model is {}, as at the last start.", base));
    } else {
      CO_TRY(base, serve::trained_base(setup->arguments));
      say(fmt::format("The base model is {}, as the adapter's config says.", base));
      setup->memory.note_trained_base(first.uri, base);
    }
  }
  CO_CHECK(name_base_model(base, plan));
  CO_TRY(setup->expected.base, read_base(plan.base_path));
  if (!plan.base_path.empty() || plan.engine == engines::EngineKind::kMock) co_return Result<>();
  auto config = co_await hub_.read_config(plan.base_name);
  if (config) {
    setup->expected.base = *std::move(config);
    co_return Result<>();
  }
  // A cluster, or the engine with its own flags, may reach what this process cannot.
  if (!options_.dry_run && !plan.engine_flags.chooses_the_download)
    co_return std::unexpected(config.error());
  say("warning: the adapters are not compared with " + config.error().message);
  co_return Result<>();
}

Async<> ServePreparation::find_running_engine(ServeSetup* setup) {
  serve::ServePlan& plan = setup->plan;
  CO_TRY(const Url url, parse_engine_url(options_.engine_url));
  RunningEngine engine(doors_, env_, url);
  CO_TRY(const EngineFacts facts, co_await engine.describe());
  plan.engine = facts.kind;
  plan.engine_url = url.origin();
  plan.rank_limit = facts.rank_limit;
  engine_version_ = facts.version;
  // The engine knows its base model, so the first argument may be an adapter.
  const bool names_base = std::ranges::count(facts.base_names, options_.base) > 0;
  plan.base_name = names_base ? options_.base : facts.base_names.front();
  if (!names_base && !options_.base.empty()) {
    const serve::AdapterArgument first =
        serve::parse_adapter_argument(options_.base, env_.get("HOME"));
    const bool is_adapter = first.path.empty() || options_.base.starts_with('.') ||
                            !first.name.empty() || doors_.files->exists(first.path);
    if (!is_adapter) {
      co_return fail(
          Error::Kind::kInvalid,
          fmt::format("{} is no path, and the engine serves {}: leave the base model out",
                      options_.base, plan.base_name));
    }
    setup->arguments.insert(setup->arguments.begin(), first);
  }
  say(fmt::format("Using {} {} at {}, which serves {}.", engines::traits_of(plan.engine).name,
                  facts.version, plan.engine_url, plan.base_name));
  if (!facts.warning.empty()) say("warning: " + facts.warning);
  // The engine's name for its model need not be one on the hub.
  if (auto config = hub_.cached_config(plan.base_name)) setup->expected.base = *std::move(config);
  if (options_.dry_run) co_return Result<>();
  // After a crash it may still hold adapters whose files this start can remove.
  co_return co_await engine.unload_from(plan.engine, cache_dir_);
}

Async<> ServePreparation::check_adapters(ServeSetup* setup) {
  const serve::RecallFor start{setup->plan.base_name, !setup->plan.publish_flags.empty(),
                               options_.fresh, options_.folders, doors_.clock->wall()};
  CO_CHECK(co_await setup->memory.recall(&doors_, start, setup->plan.base_path));
  checker_ = std::make_unique<AdapterChecker>(env_, cache_dir_, setup->expected);
  AdapterIntake intake(doors_, options_, *checker_, *setup,
                       std::bind_front(&ServePreparation::say, this));
  CO_TRY(needed_, co_await intake.run());
  co_return Result<>();
}

Async<> ServePreparation::equip(ServeSetup* setup, UpOptions* up) {
  serve::ServePlan& plan = setup->plan;
  CO_CHECK(co_await tools_.look_for_gpus());
  up->found_gpus = tools_.gpus();
  up->gpus = 0;  // one worker sees the GPUs that the user's shell sees
  bool is_offline = false;
  if (starts_vllm(plan)) {
    CO_TRY(const local::RuntimeSpec runtime,
           tools_.choose(plan.vllm.runtime, tools_.store().vllm_device(), UnusableGpus::kRefuse));
    CO_CHECK(check_system_libraries(runtime));
    CO_TRY(up->gpus, count_gpus(plan, runtime));
    plan.machine->requests_gpus = up->gpus > 0;
    if (engines_.refusal) co_return std::unexpected(*engines_.refusal);
    for (const std::string& line : new_note_lines(engines_.starts, up->printed_engine_notes))
      say(line);
    CO_CHECK(co_await ensure_runtime(runtime));
    const std::string environment = tools_.store().directory(runtime.name);
    if (plan.base_path.empty()) is_offline = co_await hub_.is_only_cached(plan.base_name);
    if (is_offline) say(fmt::format("Using the cached {}, without the hub.", plan.base_name));
    if (plan.base_path.empty() && !is_offline && !plan.engine_flags.chooses_the_download)
      CO_CHECK(co_await hub_.download(&tools_, environment, plan.base_name));
  }
  up->images = serve_images(local::runtime_images(tools_.store(), env_, tools_.hardware()), env_,
                            up->data_dir);
  // Otherwise vLLM asks the hub for the model's files, and ends. Agents may still reach it later.
  for (node::ImageMapping& image : up->images) {
    if (is_offline && !image.virtualenv.empty()) image.variables["HF_HUB_OFFLINE"] = "1";
    if (setup->expected.engine.knows_vocabulary)
      image.variables["DYNAMOD_REFUSE_SKIPPED_VOCABULARY"] = "true";
  }
  co_return Result<>();
}

Async<> ServePreparation::ensure_runtime(local::RuntimeSpec runtime) {
  if (!tools_.has(runtime)) {
    if (runtime.name == local::kServeRuntime && tools_.store().find(local::kVllmRuntime)) {
      say(fmt::format(
          "On GPUs, `serve` uses vLLM {}. The installed runtime vllm stays for `demo`, `up` and a "
          "few older models; `dynamod runtime rm vllm` frees its disk space.",
          local::kServeVllmVersion));
    }
    CO_CHECK(local::check_disk(disk_need(tools_.store().root(), tools_.missing_bytes(runtime))));
    print_line("Downloading, once: " + tools_.download_text(runtime));
    CO_CHECK(co_await tools_.install(runtime));
  }
  // The engine inherits this variable, and would compile every module at every start.
  if (!env_.get("PYTHONDONTWRITEBYTECODE").empty())
    co_await tools_.store().compile_bytecode(&tools_.runner(), runtime);
  co_return Result<>();
}

// How many the node offers: 0 unless several workers share them.
Result<int> ServePreparation::count_gpus(const serve::ServePlan& plan,
                                         const local::RuntimeSpec& runtime) {
  if (runtime.device == local::Device::kCpu) return 0;
  int gpus = tools_.hardware().gpus;
  if (plan.workers == 1) {
    // No error, since its flags may put ranks on other machines.
    if (gpus > 0 && plan.engine_flags.gpus > gpus)
      say(fmt::format("warning: the parallel sizes need {} GPUs, and this machine shows {}",
                      plan.engine_flags.gpus, gpus));
    return 0;
  }
  // Where no driver can be asked, the user's list counts.
  const std::string named = env_.get("CUDA_VISIBLE_DEVICES");
  if (tools_.gpus().installed == 0 && !named.empty())
    gpus = static_cast<int>(std::ranges::count(named, ',')) + 1;
  if (plan.workers * plan.engine_flags.gpus <= gpus) return gpus;
  return fail(Error::Kind::kUnavailable,
              fmt::format("{} workers need {} GPUs, and {} are visible: lower --workers",
                          plan.workers, plan.workers * plan.engine_flags.gpus, gpus));
}

Async<> ServePreparation::stop() {
  if (survey_) co_await survey_->stop();
  if (checker_) co_await checker_->stop();
  co_return Result<>();
}

void ServePreparation::say(const std::string& line) const {
  if (!options_.dry_run) return print_line(ui::terminal_line(line));
  print_note(ui::terminal_line(line));
}

}  // namespace dynamod::cli
