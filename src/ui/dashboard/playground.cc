// A task reads the model's answer into a bounded buffer, which the response's body empties.
#include "ui/dashboard/playground.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/interruptible.h"
#include "base/notifier.h"
#include "protocol/placement/version.h"
#include "ui/dashboard/api_json.h"
#include "ui/view/model_health.h"

namespace dynamod::dashboard {

namespace {

using Target = PlaygroundQuestion::Target;

constexpr std::size_t kUnreadBytesMax = std::size_t{4} << 20;  // far more than the longest answer
constexpr double kTemperatureMax = 2;

Result<Target> target_of(std::string_view word) {
  if (word == "base") return Target::kBase;
  if (word == placement::kStableVersion) return Target::kStable;
  if (word == placement::kCanaryVersion) return Target::kCanary;
  return fail(Error::Kind::kBadRequest, "target must be base, stable or canary.");
}

Result<double> number_in(const json::object& object, std::string_view name, double fallback,
                         std::pair<double, double> range) {
  const json::value* value = value_in(object, name);
  if (value == nullptr) return fallback;
  const double number = value->is_number() ? value->to_number<double>() : range.first - 1;
  if (number >= range.first && number <= range.second) return number;
  return fail(Error::Kind::kBadRequest,
              fmt::format("{} must be a number from {} to {}.", name, range.first, range.second));
}

json::object last_event(const Result<ui::Answer>& answer) {
  if (!answer) {
    std::string text = view::message_text(answer.error().message);
    if (answer.error().kind == Error::Kind::kUnauthorized)
      text += " Start `dynamod ui` with the server's API key in DYNAMOD_API_KEY.";
    return {{"error", text}};
  }
  json::object done;
  put_text(done, "finishReason", answer->finish_reason);
  put_text(done, "worker", answer->worker);
  put_text(done, "digest", answer->digest);
  put_text(done, "load", answer->load);
  return {{"done", std::move(done)}};
}

}  // namespace

Result<PlaygroundQuestion> parse_question(std::string_view body) {
  const Result<json::value> document = decode_json(body);
  if (!document || !document->is_object())
    return fail(Error::Kind::kBadRequest, "The question must be a JSON object.");
  const json::object& object = document->get_object();
  PlaygroundQuestion asked{
      .model = {std::string(text_in(object, "namespace")), std::string(text_in(object, "name"))},
      .question = {.prompt = std::string(text_in(object, "prompt"))}};
  ui::Question& question = asked.question;
  if (question.prompt.empty()) return fail(Error::Kind::kBadRequest, "The prompt is empty.");
  if (question.prompt.size() > kPromptBytesMax) {
    return fail(Error::Kind::kTooLarge,
                fmt::format("The prompt is longer than {} bytes.", kPromptBytesMax));
  }
  TRY(asked.target, target_of(text_in(object, "target")));
  TRY(const double tokens,
      number_in(object, "maxTokens", question.max_tokens, {1, kAnswerTokensMax}));
  question.max_tokens = static_cast<std::int32_t>(tokens);
  TRY(question.temperature,
      number_in(object, "temperature", question.temperature, {0, kTemperatureMax}));
  return asked;
}

struct Playground::Exchange {
  explicit Exchange(const Executor& executor) : changed(executor) {}

  void add(const json::object& event) {
    unread.append(encode_json(event)).append("\n");
    changed.notify();
  }

  std::shared_ptr<const kinds::DynamoModel> model;
  PlaygroundQuestion asked;
  std::shared_ptr<Interruption> interruption = std::make_shared<Interruption>();
  std::string unread;
  bool has_ended = false;
  Notifier changed;
};

class Playground::AnswerBody final : public http::Body {
 public:
  explicit AnswerBody(std::shared_ptr<Exchange> exchange) : exchange_(std::move(exchange)) {}

  ~AnswerBody() override { exchange_->interruption->interrupt(); }

  Async<std::optional<std::string>> next() override {
    while (exchange_->unread.empty() && !exchange_->has_ended) co_await exchange_->changed.wait();
    if (exchange_->unread.empty()) co_return std::nullopt;
    co_return std::exchange(exchange_->unread, {});
  }

 private:
  std::shared_ptr<Exchange> exchange_;
};

Playground::Playground(view::ObserverServices services, std::string api_key)
    : services_(std::move(services)), api_key_(std::move(api_key)), tasks_(services_.executor) {}

Result<std::unique_ptr<http::Body>> Playground::ask(std::shared_ptr<const kinds::DynamoModel> model,
                                                    PlaygroundQuestion asked) {
  if (asked.target == Target::kCanary && !model->spec.canary && !model->status.canary)
    return fail(Error::Kind::kBadRequest, model->metadata.name + " has no canary.");
  if (tasks_.size() >= kAnswersMax) {
    return fail(Error::Kind::kRateLimited,
                fmt::format("{} answers are running; wait for one, or stop it.", kAnswersMax));
  }
  const auto exchange = std::make_shared<Exchange>(services_.executor);
  exchange->model = std::move(model);
  exchange->asked = std::move(asked);
  tasks_.spawn("answer a prompt", run(exchange));
  return std::make_unique<AnswerBody>(exchange);
}

Async<> Playground::run(std::shared_ptr<Exchange> exchange) {
  const auto answer = co_await interruptible<ui::Answer>(exchange->interruption, send(exchange));
  exchange->has_ended = true;
  if (answer) exchange->add(last_event(*answer));
  co_return Result<>();
}

Async<ui::Answer> Playground::send(std::shared_ptr<Exchange> exchange) {
  const kinds::DynamoModel& model = *exchange->model;
  const Target target = exchange->asked.target;
  ui::Question question = std::move(exchange->asked.question);
  question.api_key = api_key_;
  ui::NamedModel named{.name = model.spec.base_model_name, .base = model.spec.base_model_name};
  if (target != Target::kBase && model.spec.model_type == kinds::ModelType::kLora) {
    named.name = model.spec.model_name;
    named.adapter = &model;
    question.version =
        target == Target::kCanary ? placement::kCanaryVersion : placement::kStableVersion;
  }
  const std::string& ns = model.metadata.ns;
  CO_TRY(const ui::ModelRoutes routes, co_await ui::find_pod_routes(services_.client, ns, named));
  const ui::AnswerSink sink = [&exchange](const std::string& text) -> Result<> {
    if (exchange->unread.size() > kUnreadBytesMax)
      return fail(Error::Kind::kTooLarge, "the page does not read the answer");
    exchange->add({{"text", text}});
    return {};
  };
  co_return co_await ui::ask(services_.pod_transports(ns), services_.clock, routes,
                             std::move(question), sink);
}

}  // namespace dynamod::dashboard
