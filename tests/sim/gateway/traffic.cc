// The mock engine's text names the weights that produced it, and no proxy changes that text.
#include "sim/gateway/traffic.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "protocol/placement/version.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kLongAnswerTokens = 120;  // 3 s
constexpr std::size_t kDigestDigits = 64;
// Three attempts, each with a full hold and the detection of a silent worker.
constexpr Duration kRequestTimeMax = 3min;

// What a client makes of a body with status 200.
struct Completion {
  std::string text;
  std::set<std::string> models;
  bool has_error = false;
  bool has_ended = false;
  bool began_with_keep_alive = false;  // Its headers were then sent before a worker was chosen.

  void add(std::string_view object) {
    const Result<json::value> value = decode_json(object);
    if (!value) return;
    has_error = has_error || find_json(*value, "error") != nullptr;
    if (has_error) return;
    text += string_at(*value, "choices[0].text");
    models.insert(string_at(*value, "model"));
  }

  // "base" for the base model; "" if the text breaks off before it says.
  [[nodiscard]] std::string weights() const {
    if (text.contains("from base")) return "base";
    const std::size_t mark = text.find("sha256:");
    return mark == std::string::npos ? "" : text.substr(mark + 7, kDigestDigits);
  }
};

Completion read_completion(std::string_view body, const Question& question) {
  Completion completion;
  if (!question.is_streamed) {
    completion.add(body);
    completion.has_ended = !completion.models.empty();
    return completion;
  }
  completion.began_with_keep_alive = body.starts_with(':');
  for (std::size_t end = body.find('\n'); end != std::string_view::npos; end = body.find('\n')) {
    const std::string_view line = body.substr(0, end);
    body.remove_prefix(end + 1);
    if (line == "data: [DONE]") {
      completion.has_ended = true;
    } else if (line.starts_with("data: ")) {
      completion.add(line.substr(6));
    }
  }
  return completion;
}

// Appends to `text` what arrives before an error. Both outlive the call.
Async<> read_into(http::Body* body, std::string* text) {
  while (body != nullptr) {
    CO_TRY(const std::optional<std::string> piece, co_await body->next());
    if (!piece) break;
    *text += *piece;
  }
  co_return Result<>();
}

http::Request completion_request(const Question& question, std::size_t number) {
  const json::object body{{"model", question.model},
                          {"prompt", "Hello"},
                          {"stream", question.is_streamed},
                          {"max_tokens", question.tokens},
                          {"ignore_eos", true}};
  return {.method = "POST",
          .target = "/v1/completions",
          .headers = {{"Content-Type", "application/json"},
                      {"x-request-id", fmt::format("{}-{}", question.mark, number)}},
          .body = http::text_body(encode_json(body))};
}

// "" if nothing is wrong with an answer that has status 200, apart from the choice of its weights.
std::string defect_of(const Completion& completion, const Question& question,
                      const http::Headers& headers, const Result<>& transfer) {
  if (std::ranges::any_of(completion.models,
                          [&](const auto& one) { return one != question.model; }))
    return "has another model's name";
  const std::string weights = completion.weights();
  const bool names_weights =
      !completion.began_with_keep_alive || !headers.get(placement::kDigestHeader).empty();
  if (weights.size() == kDigestDigits && names_weights &&
      headers.get(placement::kDigestHeader) != "sha256:" + weights)
    return "has the header of other weights";
  if (!transfer || completion.has_error) return "";
  const auto words = std::ranges::count(completion.text, ' ') + 1;
  const bool is_whole = completion.has_ended && std::cmp_equal(words, question.tokens);
  return is_whole ? "" : "is incomplete and ends without an error";
}

}  // namespace

Async<std::string> Traffic::exchange(GatewayProcess* gateway, Question question) {
  RequestEntry entry(environment_, question.model, gateway->name());
  if (question.tokens > kLongAnswerTokens) entry.note_long();
  const SteadyTime known_since = gateway->informed_until();
  const std::string label =
      fmt::format("the request of {:.3f} for {} through {}",
                  std::chrono::duration<double>(environment_.loop.now().time_since_epoch()).count(),
                  question.model, gateway->name());
  const auto failed = [&](const std::string& cause) {
    environment_.note(label + " failed: " + cause);
    return fail(Error::Kind::kUnavailable, label + ": " + cause);
  };
  const std::chrono::seconds answer_time(question.tokens / kTokensPerSecond);
  const http::SendOptions options{.deadline = kRequestTimeMax + answer_time + question.start_wait};
  http::Request request = completion_request(question, ++sent_);
  if (environment_.options.has_graph) request.headers.set("x-api-key", kClientKey);
  Result<http::Response> response =
      co_await transport_->send(url_of(gateway->address()), std::move(request), options);
  std::string body;
  Result<> transfer;
  if (response) {
    transfer = co_await read_into(response->body.get(), &body);
  } else {
    transfer = std::unexpected(response.error());
  }
  if (!transfer && transfer.error().kind == Error::Kind::kTimeout)
    environment_.violate(label + " never ends");
  if (!response) co_return failed(response.error().message);
  // Nearly all of these clients wait, so no fault of the fleet may look like an overload.
  if (response->status == 429 && body.contains(R"("code":"overloaded")"))
    environment_.violate(label + " is refused for overload");
  if (response->status != 200) co_return failed(fmt::format("{} {}", response->status, body));

  const Completion completion = read_completion(body, question);
  const std::string defect = defect_of(completion, question, response->headers, transfer);
  if (!defect.empty()) environment_.violate(fmt::format("the answer to {} {}", label, defect));
  const std::string weights = completion.weights();
  const bool is_right = question.model == kBaseModel
                            ? weights == "base"
                            : models_.may_answer(question.model, weights, known_since);
  if (!weights.empty() && !is_right) {
    environment_.violate(fmt::format("wrong weights: {} was answered by {} on {}", label, weights,
                                     response->headers.get(placement::kWorkerHeader)));
  }
  if (!transfer || completion.has_error) {
    co_return failed(completion.text.empty() ? "the answer broke off at its start: " + body
                                             : "the answer broke off");
  }
  entry.note_answer();
  co_return weights;
}

Async<> Traffic::count(Async<std::string> answer) {
  const Result<std::string> weights = co_await std::move(answer);
  if (weights) {
    ++answered_;
  } else {
    failures_.push_back(weights.error().message);
  }
  co_return Result<>();
}

Async<> Traffic::leave_early(Async<std::string> answer, Duration patience) {
  (void)co_await with_timeout(environment_.loop, patience, "client", std::move(answer));
  co_return Result<>();
}

void Traffic::send(GatewayProcess& gateway, Question question) {
  tasks_.spawn("request", count(exchange(&gateway, std::move(question))));
}

void Traffic::send_and_leave(GatewayProcess& gateway, Question question, Duration patience) {
  tasks_.spawn("request", leave_early(exchange(&gateway, std::move(question)), patience));
}

std::string Traffic::ask(GatewayProcess& gateway, const std::string& model) {
  const Result<std::string> weights = environment_.loop.await(exchange(&gateway, {model}));
  return weights ? *weights : weights.error().message;
}

void Traffic::start(std::vector<std::string> names, unsigned per_second) {
  is_generating_ = true;
  tasks_.spawn("traffic", generate(std::move(names), per_second));
}

Async<> Traffic::generate(std::vector<std::string> names, unsigned per_second) {
  while (is_generating_) {
    std::vector<GatewayProcess*> ready;
    for (const auto& gateway : gateways_) {
      if (gateway->is_ready()) ready.push_back(gateway.get());
    }
    const std::size_t first = environment_.below(names.size());
    Question question{names[std::min(first, environment_.below(names.size()))]};
    question.is_streamed = environment_.chance(25);
    if (!question.is_streamed && environment_.chance(20)) question.tokens = kLongAnswerTokens;
    if (ready.empty()) {
      failures_.emplace_back("no gateway is ready");
    } else {
      GatewayProcess& gateway = *ready[environment_.below(ready.size())];
      if (environment_.chance(5)) {
        send_and_leave(gateway, question, environment_.between(0ms, 500ms));
      } else {
        send(gateway, question);
      }
    }
    co_await environment_.loop.sleep_for(environment_.between(0ms, Duration(2s) / per_second));
  }
  co_return Result<>();
}

void Traffic::finish() {
  is_generating_ = false;
  environment_.loop.await(tasks_.wait_idle());
}

}  // namespace dynamod::sim
