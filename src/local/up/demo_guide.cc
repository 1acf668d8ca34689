// Asks by the same path as `dynamod ask`.
#include "local/up/demo_guide.h"

#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "controllers/graph/gateway/gateway_args.h"
#include "install/install_names.h"
#include "kinds/graph/graph_deployment.h"
#include "kube/client/curl_options.h"
#include "kube/client/port_forward.h"
#include "kube/wire/merge_difference.h"
#include "local/demo/on_demand.h"

namespace dynamod::cli {

namespace {

constexpr std::uint16_t kStorePort = 19000;
constexpr const char* kDemoQuestion = "What is the capital of France?";
// Dynamo's frontend learns of an adapter some moments after the workers have loaded it.
constexpr Duration kDiscoveryLimit = std::chrono::minutes(2);
constexpr Duration kDiscoveryPeriod = std::chrono::milliseconds(250);
constexpr std::int32_t kTinyModelTokens = 8;  // random weights never end an answer
constexpr std::int32_t kDemoTokensMax = 64;
constexpr int kFirstAsked = 417;
constexpr int kSecondAsked = 802;
static_assert(local::on_demand_weights(kFirstAsked) != local::on_demand_weights(kSecondAsked));

auto not_its_own(const std::string& model) {
  return fail(Error::Kind::kInternal,
              "the answer of " + model + " is empty or not its own: see `dynamod logs engine`");
}

// Adds the fixed port to the user's flags, or removes it if this start does not have the port.
std::string with_fixed_port_of(const local::DemoSetup& setup, std::string_view own) {
  auto args = controllers::graph::parse_gateway_args(own);
  if (!args) return std::string(own);
  const std::vector<std::string> before = args->flags;
  const std::string fixed = local::fixed_port_argument();
  if (!setup.has_fixed_port) std::erase(args->flags, fixed);
  if (setup.has_fixed_port && !args->has(fixed)) args->flags.push_back(fixed);
  if (args->flags == before) return std::string(own);
  return own.contains('"') ? encode_json(json::value_from(args->flags))
                           : fmt::format("{}", fmt::join(args->flags, " "));
}

}  // namespace

Url demo_store_url(const std::string& data_dir) {
  const std::string hash = sha256(data_dir);
  const auto octet = [&hash](std::size_t index) {
    return 1 + static_cast<std::uint8_t>(hash[index]) % 254;
  };
  // Pods have addresses up to 127.215.
  return {"http", fmt::format("127.250.{}.{}", octet(0), octet(1)), kStorePort, "/"};
}

Result<> DemoGuide::start_store() {
  const MachineDoors& doors = instance_.doors;
  TRY(const Url url, parse_url(setup_.store_url));
  auto listener = http::make_tcp_listener(doors.executor, url.host, url.port);
  if (!listener) return std::unexpected(std::move(listener).error().within("the demo's S3 store"));
  server_ = std::make_unique<http::Server>(doors.executor, *doors.clock, store_);
  server_->listen(*std::move(listener));
  return {};
}

Async<> DemoGuide::restore_models() {
  const kube::ResourceType& type = kinds::DynamoModel::kType;
  for (const auto& [file, model] : instance_.plan.manifests.objects) {
    if (text_in(model, "kind") != type.kind || !text_at(model, "metadata.namespace").empty())
      continue;
    const kube::ObjectKey key{std::string(kDefaultNamespace),
                              std::string(text_at(model, "metadata.name"))};
    const auto stored = co_await machine_.client().get(type, key);
    if (!stored) continue;
    const json::object changes =
        kube::merge_difference(object_in(stored->get_object(), "spec"), object_in(model, "spec"));
    const json::value patch = json::object{{"spec", changes}};
    const client::PatchOptions options;
    if (!changes.empty())
      CO_CHECK(co_await machine_.client().merge_patch(type, key, patch, options));
  }
  co_return Result<>();
}

Task<> DemoGuide::keep_gateway_arguments() {
  constexpr std::string_view kArguments = "dynamod.dev/gateway-args";
  const kube::ResourceType& type = kinds::DynamoGraphDeployment::kType;
  for (auto& [file, graph] : instance_.plan.manifests.objects) {
    if (text_in(graph, "kind") != type.kind || !file.starts_with(setup_.directory)) continue;
    const kube::ObjectKey key{std::string(kDefaultNamespace),
                              std::string(text_at(graph, "metadata.name"))};
    const auto stored = co_await machine_.client().get(type, key);
    if (!stored) continue;
    const std::string_view own =
        text_in(object_at(stored->get_object(), "metadata.annotations"), kArguments);
    if (own.empty() || own == local::fixed_port_argument()) continue;
    make_object(make_object(graph, "metadata"), "annotations")[kArguments] =
        with_fixed_port_of(setup_, own);
  }
}

Async<> DemoGuide::show_answers() {
  Async<> asking = setup_.on_demand ? ask_on_demand() : ask_each_model();
  const Result<> asked = co_await std::move(asking);
  if (!asked && asked.error().kind != Error::Kind::kUnauthorized) co_return asked;
  screen_.say(asked ? fmt::format("\nAnswered by {}.", setup_.scenario->label)
                    : "The gateway requires an API key. Put yours into DYNAMOD_API_KEY.");
  const std::string base(setup_.scenario->base_model);
  CO_TRY(const std::string url,
         co_await ui::find_base_url(machine_.client(), std::string(kDefaultNamespace), base));
  screen_.say("Serving OpenAI's API at " + url);
  co_return Result<>();
}

std::string DemoGuide::suggested_model() const {
  if (setup_.on_demand) return local::on_demand_name(1);
  return std::string(setup_.scenario->has_adapters ? "my-custom-lora"
                                                   : setup_.scenario->base_model);
}

Async<> DemoGuide::ask_each_model() {
  const local::Scenario& scenario = *setup_.scenario;
  std::set<std::string> answers;
  for (const std::string& model : local::demo_models(scenario)) {
    CO_TRY(const Reply reply, co_await show_answer(model));
    if (scenario.has_adapters && (reply.text.empty() || !answers.insert(reply.text).second))
      co_return not_its_own(model);
  }
  co_return Result<>();
}

Async<> DemoGuide::ask_on_demand() {
  const std::string model = local::on_demand_name(kFirstAsked);
  screen_.say(fmt::format("{} adapters are declared, and none is loaded. A request loads one:",
                          local::kOnDemandAdapters));
  CO_CHECK(co_await show_answer(model));
  screen_.say("The next request finds it:");
  CO_TRY(const Reply again, co_await show_answer(model));
  if (again.answer.load != "hit") {
    co_return fail(Error::Kind::kInternal,
                   model + " was not found loaded: see `dynamod logs gateway`");
  }
  screen_.say("Another name has other weights:");
  const std::string other_model = local::on_demand_name(kSecondAsked);
  CO_TRY(const Reply other, co_await show_answer(other_model));
  if (other.text.empty() || other.text == again.text) co_return not_its_own(other_model);
  co_return Result<>();
}

Async<DemoGuide::Reply> DemoGuide::show_answer(std::string model) {
  const bool is_tiny = setup_.scenario->weights == local::Weights::kTiny;
  const ui::Question question{.prompt = kDemoQuestion,
                              .max_tokens = is_tiny ? kTinyModelTokens : kDemoTokensMax};
  screen_.say(fmt::format("$ dynamod ask {} '{}'", model, question.prompt));
  CO_TRY(Reply reply, co_await answer_of(model, question));
  const std::string origin = ui::origin_text(reply.answer);
  screen_.say(setup_.on_demand ? reply.text + "\n" + origin : reply.text);
  co_return reply;
}

Async<DemoGuide::Reply> DemoGuide::answer_of(std::string model, ui::Question question) {
  Clock& clock = *instance_.doors.clock;
  const std::string ns(kDefaultNamespace);
  const client::ClusterAccess access = machine_.plane().access();
  const auto connector = http::make_curl_connector(
      instance_.doors.executor, *instance_.doors.offload, client::curl_options(access));
  client::PortForwardTransport transport(instance_.doors.executor, clock, *connector, access, ns);
  std::string answer;
  const ui::AnswerSink collect = [&answer](const std::string& text) {
    answer += text;
    return Result<>();
  };
  const SteadyTime limit = clock.now() + kDiscoveryLimit;
  for (;;) {
    answer.clear();
    const auto routes = co_await ui::find_routes(machine_.client(), ns, model);
    Result<ui::Answer> asked;
    if (routes) asked = co_await ui::ask(transport, clock, *routes, question, collect);
    if (routes && asked && answer.empty() && !setup_.scenario->has_adapters)
      answer = "(tokens that the vocabulary lacks; finish reason: " + asked->finish_reason + ")";
    if (routes && asked) co_return Reply{answer, *asked};
    const Error& error = routes ? asked.error() : routes.error();
    const bool may_pass =
        error.kind == Error::Kind::kNotFound || error.kind == Error::Kind::kUnavailable;
    if (!may_pass || clock.now() >= limit) co_return std::unexpected(error);
    co_await clock.sleep_for(kDiscoveryPeriod);
  }
}

std::string DemoGuide::next_steps() const {
  const ui::ShellCommands commands = screen_.commands();
  return fmt::format("  {}\n  {}\n  {}\n",
                     commands.plugin({"ask", suggested_model(), "Who wrote Hamlet?"}),
                     commands.plugin({setup_.on_demand ? "top" : "list"}), commands.plugin({"ui"}));
}

Task<> DemoGuide::stop() {
  if (server_) co_await server_->stop(Duration::zero());
  server_.reset();
}

}  // namespace dynamod::cli
