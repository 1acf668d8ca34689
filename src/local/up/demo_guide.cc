// Asks by the same path as `dynamod ask`.
#include "local/up/demo_guide.h"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "install/install_names.h"
#include "kube/client/curl_options.h"
#include "kube/client/port_forward.h"
#include "local/demo/client_examples.h"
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

}  // namespace

Url demo_store_url(const std::string& data_dir) {
  const std::string hash = sha256(data_dir);
  const auto octet = [&hash](std::size_t index) {
    return 1 + static_cast<std::uint8_t>(hash[index]) % 254;
  };
  // Pods have addresses up to 127.215.
  return {"http", fmt::format("127.250.{}.{}", octet(0), octet(1)), kStorePort, "/"};
}

Result<> DemoGuide::start(MachineDoors& doors) {
  doors_ = &doors;
  TRY(const Url url, parse_url(setup_.store_url));
  auto listener = http::make_tcp_listener(doors.executor, url.host, url.port);
  if (!listener) return std::unexpected(std::move(listener).error().within("the demo's S3 store"));
  server_ = std::make_unique<http::Server>(doors.executor, *doors.clock, store_);
  server_->listen(*std::move(listener));
  return {};
}

Async<> DemoGuide::when_ready(OneMachine& machine, Say say) {
  if (setup_.on_demand) {
    CO_CHECK(co_await ask_on_demand(machine, say));
  } else {
    CO_CHECK(co_await ask_each_model(machine, say));
  }
  say(fmt::format("Answered by {}.\n", setup_.scenario->label));
  CO_TRY(origin_, co_await find_origin(machine));
  co_return Result<>();
}

std::string DemoGuide::suggested_model() const {
  if (setup_.on_demand) return local::on_demand_name(1);
  return std::string(setup_.scenario->has_adapters ? "my-custom-lora"
                                                   : setup_.scenario->base_model);
}

Async<std::string> DemoGuide::find_origin(OneMachine& machine) {
  const std::string ns(kDefaultNamespace);
  CO_TRY(const ui::ModelRoutes routes,
         co_await ui::find_routes(machine.client(), ns, suggested_model()));
  Url peer = routes.peers.front();
  const kube::ObjectKey key{ns, peer.host};
  CO_TRY(const kube::Pod pod, co_await machine.client().get<kube::Pod>(key));
  peer.host = pod.status.pod_ip;
  co_return peer.origin();
}

Async<> DemoGuide::ask_each_model(OneMachine& machine, Say say) {
  const local::Scenario& scenario = *setup_.scenario;
  std::set<std::string> answers;
  for (const std::string& model : local::demo_models(scenario)) {
    CO_TRY(const Reply reply, co_await show_answer(machine, model, say));
    if (scenario.has_adapters && (reply.text.empty() || !answers.insert(reply.text).second))
      co_return not_its_own(model);
  }
  co_return Result<>();
}

Async<> DemoGuide::ask_on_demand(OneMachine& machine, Say say) {
  const std::string model = local::on_demand_name(kFirstAsked);
  say(fmt::format(
      "{} adapters are declared, and none is loaded: TOTAL and READY count only the copies\n"
      "that are always kept. The first request loads one:\n",
      local::kOnDemandAdapters));
  CO_CHECK(co_await show_answer(machine, model, say));
  say("The next request finds it:\n");
  CO_TRY(const Reply again, co_await show_answer(machine, model, say));
  if (again.answer.load != "hit") {
    co_return fail(Error::Kind::kInternal,
                   model + " was not found loaded: see `dynamod logs gateway`");
  }
  say("Another name has other weights:\n");
  const std::string other_model = local::on_demand_name(kSecondAsked);
  CO_TRY(const Reply other, co_await show_answer(machine, other_model, say));
  if (other.text.empty() || other.text == again.text) co_return not_its_own(other_model);
  co_return Result<>();
}

Async<DemoGuide::Reply> DemoGuide::show_answer(OneMachine& machine, std::string model, Say say) {
  const bool is_tiny = setup_.scenario->weights == local::Weights::kTiny;
  const ui::Question question{.prompt = kDemoQuestion,
                              .max_tokens = is_tiny ? kTinyModelTokens : kDemoTokensMax};
  say(fmt::format("$ dynamod ask {} '{}'", model, question.prompt));
  CO_TRY(Reply reply, co_await answer_of(machine, model, question));
  const std::string origin = ui::origin_text(reply.answer);
  say(reply.text + "\n" + (origin.empty() ? "" : origin + "\n"));
  co_return reply;
}

Async<DemoGuide::Reply> DemoGuide::answer_of(OneMachine& machine, std::string model,
                                             ui::Question question) {
  Clock& clock = *doors_->clock;
  const std::string ns(kDefaultNamespace);
  const client::ClusterAccess access = machine.plane().access();
  const auto connector =
      http::make_curl_connector(doors_->executor, *doors_->offload, client::curl_options(access));
  client::PortForwardTransport transport(doors_->executor, clock, *connector, access, ns);
  std::string answer;
  const ui::AnswerSink collect = [&answer](const std::string& text) {
    answer += text;
    return Result<>();
  };
  const SteadyTime limit = clock.now() + kDiscoveryLimit;
  for (;;) {
    answer.clear();
    const auto routes = co_await ui::find_routes(machine.client(), ns, model);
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
  const local::Scenario& scenario = *setup_.scenario;
  const std::string closing = fmt::format(
      "{}  # See what is happening, in a terminal (also as `kubectl dynamo status`) or a browser:\n"
      "  dynamod kubectl status\n"
      "  dynamod ui\n"
      "  # The manifests are in {}/manifests\n",
      origin_.empty() ? "" : local::client_examples(origin_, suggested_model()), setup_.directory);
  if (setup_.on_demand) {
    return fmt::format(
        "  dynamod ask {0} 'Who wrote Hamlet?'\n"
        "  # Keep one copy of it loaded:\n"
        "  kubectl scale dynamomodel/{0} --replicas=1\n"
        "  kubectl get dynamomodel/{0} -o wide\n{1}",
        suggested_model(), closing);
  }
  std::string text = fmt::format("  dynamod ask {} 'Who wrote Hamlet?'\n", suggested_model());
  text += "  kubectl get dynamomodel,pods\n";
  if (scenario.has_adapters) {
    text +=
        "  # Update the adapter, then ask it again:\n"
        "  kubectl patch dynamomodel my-lora --type merge -p "
        "'{\"spec\":{\"source\":{\"uri\":\"s3://my-bucket/loras/my-lora-v2\"}}}'\n";
  }
  return text + closing;
}

Task<> DemoGuide::stop() {
  if (server_) co_await server_->stop(Duration::zero());
  server_.reset();
}

}  // namespace dynamod::cli
