// Declares the flags, prepares, and runs an instance or prints the manifests.
#include "cli/serve/serve_command.h"

#include <filesystem>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/text/host_names.h"
#include "cli/adapters/adapter_world.h"
#include "cli/framework/command_line.h"
#include "cli/framework/flags.h"
#include "cli/machine/up_options.h"
#include "cli/serve/request_metrics.h"
#include "cli/serve/room_raiser.h"
#include "cli/serve/running_engine.h"
#include "cli/serve/serve_directory.h"
#include "cli/serve/serve_guide.h"
#include "cli/services/folder_flag.h"
#include "cli/services/publish_flags.h"
#include "gateway/tenants/client_keys.h"
#include "gateway/tenants/keys_file.h"
#include "http/server/listener.h"
#include "kinds/model/local_source.h"
#include "kinds/worker/idle_state.h"
#include "local/up/directories.h"
#include "local/up/launch.h"
#include "local/up/migration.h"
#include "ui/console.h"
#include "ui/plugin/output_text.h"
#include "ui/shell_command.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr int kServeWorkersMax = 256;
constexpr Duration kServeReadyLimit =
    std::chrono::hours(1);  // large models load and compile slowly

void add_serve_flags(Command& command, ServeOptions& options) {
  add_option(command, "BASE", options.base,
             "the base model: a name on the hub, or a directory; default: the one that the "
             "adapters' configs name");
  add_option(command, "ADAPTER", options.adapters,
             "[NAME=] and an adapter's directory or URI, or a directory of adapters");
  add_option(command, "ENGINE_FLAG", options.engine_flags, "passed to `vllm serve`").repeats =
      Repeats::kAfterDashes;
  add_option(command, "--host", options.host, "address to listen on");
  add_option(command, "--port", options.port, "port to listen on")
      .between(1, UINT16_MAX)
      .show_default("8000");
  add_flag(command, "api-keys-file", options.api_keys_file,
           "file of the API keys that clients must send: one on each line, or YAML with tenants");
  add_option(command, "--allow-anonymous", options.allows_anonymous,
             "serve other machines although there are no API keys");
  add_option(command, "--watch", options.watch,
             "serve checkpoints as they are saved into the directories")
      .excludes("--dry-run");
  add_option(command, "--fresh", options.fresh,
             "delete the adapters of earlier runs with this base model, with their history and "
             "cached files");
  add_folder_flag(command, options.folders, RelativePaths::kResolved);
  add_publish_flags(command, options.publish);
  add_option(command, "--idle-after", options.idle_after,
             "stop the engine after this long without a request, such as 15m; the next request "
             "starts it again");
  add_option(command, "--workers", options.workers, "number of engines, each with its own GPUs")
      .between(1, kServeWorkersMax);
  add_option(command, "--engine", options.engine,
             "mock checks and loads adapters, but runs no model")
      .one_of({"vllm", "mock"})
      .excludes("--engine-url");
  add_option(command, "--engine-url", options.engine_url,
             "use this vLLM or SGLang, which runs on this machine")
      .excludes("--workers");
  add_option(command, "--detach", options.up.detach,
             "continue in the background once it serves; `dynamod down` stops it");
  add_option(command, "--dry-run", options.dry_run, "check the adapters, and start nothing");
  add_option(command, "-o,--output", options.output, "print the manifests for a cluster")
      .one_of({"yaml", "json"})
      .needs("--dry-run");
  add_option(command, "--data-dir", options.up.data_dir,
             "directory for the adapters that it remembers, their cache, and the pods")
      .show_default("~/.local/state/dynamod-serve/PORT");
  options.up.ready_timeout = kServeReadyLimit;
  add_flag(command, "ready-timeout", options.up.ready_timeout, "how long --detach waits")
      .show_default("1h");
  add_flag(command, "metrics-bind-address", options.up.metrics_bind_address,
           "HOST:PORT of /metrics, for requests and models; 0 serves none");
  add_log_level_flag(command, options.up.log_level);
}

// Returns null if the engine gets no key.
const char* engine_key_variable(const Env& env) {
  for (const char* variable : {"VLLM_API_KEY", "SGLANG_API_KEY"}) {
    if (!env.get(variable).empty()) return variable;
  }
  return nullptr;
}

// Completes the options, and returns what the plan takes from them. An error is wrong usage.
Result<serve::ServePlan> read_options(ServeOptions& options, const Env& env) {
  const auto refuse = [](const char* text) { return fail(Error::Kind::kInvalid, text); };
  const bool has_engine = !options.engine_url.empty();
  if (options.base.empty() && !has_engine)
    return refuse("BASE is required, as in: dynamod serve Qwen/Qwen3-0.6B ./adapters");
  if (has_engine && !options.engine_flags.empty())
    return refuse("a running engine takes no flags after --: restart it with them");
  if (!options.output.empty() && (has_engine || options.engine != "vllm"))
    return refuse("manifests for a cluster start vLLM: leave out --engine and --engine-url");
  if (has_engine && !options.idle_after.empty())
    return refuse(
        "--idle-after can stop only an engine that dynamod starts: leave out --engine-url");
  if (const auto time = kinds::parse_idle_after(options.idle_after);
      !time && !options.idle_after.empty())
    return std::unexpected(Error(time.error()).within("--idle-after"));
  serve::ServePlan plan{.engine = engines::find_engine(options.engine)->kind,
                        .workers = options.workers,
                        .idle_after = options.idle_after};
  for (const kinds::Folder& folder : options.folders) plan.folders.push_back(folder.text());
  TRY(plan.engine_flags, serve::read_engine_flags(options.engine_flags));
  CHECK_OK(check_publish_flags(options.publish, !options.api_keys_file.empty()));
  plan.publish_flags = publish_arguments(options.publish);
  if (options.host == "localhost") options.host = "127.0.0.1";
  const bool has_keys = !options.api_keys_file.empty() || engine_key_variable(env) != nullptr;
  if (has_keys && options.api_keys_file.empty() && !options.publish.sources.empty())
    return refuse(
        "the engine's API key cannot publish: add --api-keys-file, with a tenant that has a "
        "`publish` entry");
  if (!has_keys && !options.allows_anonymous && !options.dry_run && !is_loopback_host(options.host))
    return refuse(
        "with this --host, everyone on the network could use the models: require a key with "
        "--api-keys-file, or add --allow-anonymous");
  if (options.port == 0) {
    options.port = kUsualServePort;
    if (has_engine) {
      TRY(const Url url, parse_engine_url(options.engine_url));
      if (url.port == options.port) ++options.port;
    }
  }
  UpOptions& up = options.up;
  if (up.metrics_bind_address.ends_with(fmt::format(":{}", options.port)))
    return refuse("--metrics-bind-address needs another port than --port");
  if (up.data_dir.empty())
    up.data_dir = fmt::format("{}-serve/{}", default_data_dir(env), options.port);
  up.data_dir = serve::parse_adapter_argument(std::filesystem::absolute(up.data_dir), "").path;
  up.busy_port = BusyPort::kTakeAnother;
  up.paces_background = false;
  if (!options.api_keys_file.empty())
    plan.api_keys_file = std::filesystem::absolute(options.api_keys_file);
  return plan;
}

Result<> check_keys_file(const ServeOptions& options, const Files& files) {
  const std::string& path = options.api_keys_file;
  const auto text = files.read(path, gateway::kKeysFileBytesMax);
  gateway::ClientKeys keys;
  auto count = text ? keys.replace(*text) : std::unexpected(text.error());
  if (!count) return std::unexpected(std::move(count).error().within("--api-keys-file"));
  if (const std::string& name = options.publish.trainer_tenant; !name.empty()) {
    const std::optional<gateway::TenantPtr> tenant = keys.find(name);
    if (tenant && (*tenant)->publish &&
        !gateway::allowed_prefixes(options.publish.sources, &*(*tenant)->publish).empty())
      return {};
    return fail(
        Error::Kind::kInvalid,
        fmt::format(
            "--trainer-tenant: {} needs the tenant {}, with a key and a `publish` entry whose "
            "`from` is under --publish-from",
            path, name));
  }
  if (*count > 0) return {};
  return fail(Error::Kind::kInvalid,
              "--api-keys-file " + path + " has no key: write one on each line");
}

Result<> check_address(const ProcessDoors& doors, const ServeOptions& options) {
  if (const auto listener = http::make_tcp_listener(doors.executor, options.host, options.port);
      !listener)
    return fail(listener.error().kind,
                listener.error().message + "; choose another --host or --port");
  const std::string trainer_host = trainer_host_beside(options.publish, options.host);
  if (const std::uint16_t port = options.publish.trainer_port;
      port != 0 &&
      (port == options.port || !http::make_tcp_listener(doors.executor, trainer_host, port)))
    return fail(Error::Kind::kUnavailable,
                fmt::format("{} is taken, or is not this machine's: choose another --trainer-port",
                            join_host_port(trainer_host, port)));
  CHECK_OK(check_pod_ports(doors, serve::kPodPorts));
  if (const std::string& address = options.up.metrics_bind_address;
      address != "0" && !may_show_request_metrics(address, !options.api_keys_file.empty()))
    print_warning(
        "--metrics-bind-address asks for no key, so it has the metrics of requests only on a "
        "loopback address");
  return {};
}

// No thread is left afterwards, so that --detach can fork.
Result<> prepare(ServeOptions& options, const Env& env, const std::string& cache_dir,
                 ServeSetup& setup) {
  ProcessDoors doors(LogLevel::kWarning);
  if (!options.dry_run) CHECK_OK(check_address(doors, options));
  if (!options.api_keys_file.empty()) CHECK_OK(check_keys_file(options, *doors.files));
  ServePreparation preparation(doors, env, options, cache_dir);
  Result<> prepared = run_until_signal(doors, preparation.plan(&setup));
  doors.loop.restart();
  CHECK_OK(run_to_end(doors, preparation.stop()));
  if (!prepared || options.dry_run) return prepared;
  doors.loop.restart();
  CHECK_OK(run_until_signal(doors, preparation.equip(&setup, &options.up)));
  doors.loop.restart();
  return run_to_end(doors, setup.memory.commit(&doors));
}

Result<> print_cluster_manifests(const ServeOptions& options, const ServeSetup& setup) {
  const serve::ServePlan& plan = setup.plan;
  if (!plan.base_path.empty())
    print_warning("the workers need a volume with the base model at " + plan.base_path);
  if (std::ranges::any_of(setup.models,
                          [](const CheckedModel& model) { return !model.adapter.path.empty(); }))
    print_warning(
        "a cluster's workers cannot read this machine's directories: upload each adapter with "
        "`dynamod push DIRECTORY oci://REGISTRY/NAME`, and name that URI");
  for (const kinds::Folder& folder : options.folders) {
    if (const std::string path = kinds::local_path(folder.uri); !path.empty())
      print_warning("the workers need a volume with the adapters at " + path);
  }
  if (!plan.api_keys_file.empty()) {
    print_warning(
        "the gateway needs the keys: " +
        ui::ShellCommands().kubectl({"create", "secret", "generic", serve::api_keys_secret(plan),
                                     "--from-file=keys=" + plan.api_keys_file}));
  }
  json::array objects{serve::graph_manifest(plan)};
  for (const CheckedModel& model : setup.models) objects.emplace_back(model.manifest);
  if (options.output == "json") {
    const json::object list{{"apiVersion", "v1"}, {"kind", "List"}, {"items", std::move(objects)}};
    return write_output(ui::document_text(list, ui::OutputFormat::kJson));
  }
  std::string text;
  for (const json::value& object : objects) text += "---\n" + encode_yaml(object);
  return write_output(text);
}

Result<> run_dry(ServeOptions& options, const Env& env, ServeSetup& setup) {
  CHECK_OK(prepare(options, env, cache_root({}, env), setup));
  if (!options.output.empty()) CHECK_OK(print_cluster_manifests(options, setup));
  if (options.output.empty()) {
    print_line(ui::terminal_line(fmt::format(
        "{} would be served with {} adapter{}{} (dry run)", setup.plan.base_name,
        setup.models.size(), setup.models.size() == 1 ? "" : "s",
        setup.plan.rank_limit == 0 ? ""
                                   : fmt::format(" and rank limit {}", setup.plan.rank_limit))));
    for (const std::string& line : folder_and_idle_lines(options, *make_real_files()))
      print_line(line);
  }
  if (setup.refusals.empty()) return {};
  return fail(Error::Kind::kInvalid, "some adapters were refused, and are left out");
}

// With the engine's key as its own, the gateway also guards its list of models and the trainers'
// routes.
Result<> require_engine_key(ServeOptions& options, const Env& env, const std::string& path,
                            serve::ServePlan& plan) {
  const char* variable = engine_key_variable(env);
  if (!options.api_keys_file.empty() || variable == nullptr) return {};
  CHECK_OK(make_real_files()->write(path, env.get(variable) + "\n", 0600));
  options.api_keys_file = plan.api_keys_file = path;
  print_line(fmt::format("Clients must send the key in {}.", variable));
  return {};
}

Async<> serve_steps(const ServeOptions* options, ServeSetup* setup, Instance& instance,
                    InstanceScreen& screen) {
  auto& guide = instance.own<ServeGuide>(*options, *setup, instance, screen);
  // A running engine may be another user's, so the data directory's own mode decides for it.
  if (!options->engine_url.empty()) {
    std::error_code ignored;  // The engine's loads report it.
    std::filesystem::permissions(machine_cache_dir(instance.plan.options.data_dir),
                                 static_cast<std::filesystem::perms>(0755), ignored);
  }
  CO_CHECK(co_await instance.start());
  instance.machine.metrics().read_further = std::bind_front(read_request_metrics, &instance);
  screen.stop_text = "a second Ctrl-C leaves the engine running";
  screen.view().show_phase("");
  screen.say("To follow the logs: " + screen.commands().plugin({"logs", "-f"}));
  CO_CHECK(co_await guide.declare_models());
  CO_TRY(const client::AppliedManifest graph,
         co_await instance.apply(instance.plan.manifests.objects.front()));
  for (const std::string& warning : graph.warnings) screen.say("warning: " + warning);
  guide.narrator.follow();
  screen.spawn("make room for adapters",
               raise_room_on_request(&instance, &screen, setup->plan, setup->rooms));
  const WaitEnd end = co_await instance.until_ready(OnCrashLoop::kFail);
  if (end != WaitEnd::kReady) co_return co_await guide.narrator.explain(end);
  co_await screen.report_short_contexts();
  const Result<> served = co_await guide.report_serving();
  screen.view().show_phase("");
  if (!served && instance.is_unattended()) co_return served;
  if (!served) screen.say("error: " + served.error().message + "\n");
  co_return co_await screen.hand_over(guide.next_steps());
}

Result<> run_serve(ServeOptions& options, const Env& env, ServeSetup setup) {
  if (options.dry_run) return run_dry(options, env, setup);
  UpOptions& up = options.up;
  TRY(const UniqueFd claim, claim_serve_directory(up.data_dir));
  CHECK_OK(clear_last_run(up.data_dir));
  CHECK_OK(migrate_data_directory(env, up.data_dir));
  const std::string own = up.data_dir + "/serve";
  const std::string cache_dir = machine_cache_dir(up.data_dir);
  setup.memory = ServeMemory(up.data_dir);
  std::error_code error;
  setup.plan.machine = {.address = join_host_port(options.host, options.port),
                        .cache_dir = cache_dir,
                        .working_dir = std::filesystem::current_path(error),
                        .user = ::geteuid()};
  CHECK_OK(make_real_folders()->make(own));
  CHECK_OK(require_engine_key(options, env, own + "/keys", setup.plan));
  CHECK_OK(prepare(options, env, cache_dir, setup));
  up.manifests = {own + "/graph.yaml"};
  CHECK_OK(make_real_files()->write(own + "/graph.yaml",
                                    encode_yaml(serve::graph_manifest(setup.plan))));
  if (setup.plan.engine == engines::EngineKind::kMock) {
    print_line("Starting a MOCK engine: adapters are checked and loaded, but no model runs.");
  } else if (setup.plan.engine_url.empty()) {
    print_line(fmt::format("Starting vLLM with rank limit {}. It needs a minute or more.",
                           setup.plan.rank_limit));
  }
  return run_instance(up, env, std::bind_front(serve_steps, &options, &setup));
}

}  // namespace

Command serve_command(const Env& env) {
  Command command{
      .name = "serve",
      .help = "serve your own base model and adapters with OpenAI's API",
      .examples = {"Qwen/Qwen3-0.6B ./adapters support=hf://acme/support -- --max-model-len 8192",
                   "./output", "Qwen/Qwen3-0.6B ./checkpoints --watch",
                   "Qwen/Qwen3-0.6B --publish-from ./run",
                   "Qwen/Qwen3-0.6B --adapters-from acme/=s3://loras/acme/ --idle-after 15m",
                   "--engine-url localhost:8000 ./adapters"}};
  const auto options = std::make_shared<ServeOptions>();
  add_serve_flags(command, *options);
  command.run = [options, &env](const CommandLine& line) {
    Result<serve::ServePlan> plan = read_options(*options, env);
    if (!plan) return report_usage(line.path, plan.error().message);
    return report_result(run_serve(*options, env, {.plan = *std::move(plan)}));
  };
  return command;
}

}  // namespace dynamod::cli
