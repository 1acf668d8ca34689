#include "cli/ask_client.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/plugin/session.h"
#include "cli/plugin/typed_prompt.h"
#include "local/up/directories.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kPromptBytesMax = std::size_t{1} << 20;

// Ends the answer's last line, also after an error or a signal.
class AnswerPrinter {
 public:
  AnswerPrinter() = default;
  AnswerPrinter(const AnswerPrinter&) = delete;
  AnswerPrinter& operator=(const AnswerPrinter&) = delete;

  ~AnswerPrinter() { end_line(); }

  Result<> print(const std::string& text) {
    line_is_open_ = !text.ends_with('\n');
    return write_output(text);
  }

  void end_line() {
    if (std::exchange(line_is_open_, false)) print_line("");
  }

 private:
  bool line_is_open_ = false;
};

bool is_visible_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

std::string advice_for(const Error& error, const AskRequest& request) {
  if (error.kind == Error::Kind::kTimeout) return "\n--timeout allows a longer silence";
  if (error.kind == Error::Kind::kUnauthorized)
    return "\nput the server's API key into DYNAMOD_API_KEY";
  if (error.kind == Error::Kind::kUnavailable || error.kind == Error::Kind::kConnectTimeout ||
      error.kind == Error::Kind::kMayHaveArrived) {
    return request.url.empty() ? "\n`kubectl logs` of that pod, or `dynamod logs`, may say why"
                               : "\ncheck --url, and that the server is running";
  }
  if (error.kind == Error::Kind::kNotFound && !request.url.empty())
    return "\nthe server's /v1/models lists the names that it knows";
  return "";
}

Async<ui::Answer> print_answer(http::Transport& transport, Clock& clock, ui::ModelRoutes routes,
                               AskRequest request) {
  if (!routes.idle_base.empty())
    plugin::Session::note("Waiting for the idle workers of " + routes.idle_base + " to wake.");
  AnswerPrinter printer;
  const ui::AnswerSink print = [&printer](const std::string& text) { return printer.print(text); };
  auto asked = co_await ui::ask(transport, clock, std::move(routes), request.question, print);
  if (!asked) asked.error().message += advice_for(asked.error(), request);
  co_return asked;
}

// `last_origin` is that of the previous answer, which is not repeated.
void note_answer_end(ui::Answer answer, std::string& last_origin) {
  if (answer.load == "hit") answer.load.clear();  // Only a wait for a load is news.
  const std::string origin = ui::origin_text(answer);
  if (std::exchange(last_origin, origin) != origin && !origin.empty())
    plugin::Session::note(origin);
  if (answer.finish_reason == "length")
    plugin::Session::note("(the answer was cut off; --max-tokens allows a longer one)");
}

// Returns the transport that reaches the peers of routes_of().
Async<http::Transport*> connect_for(plugin::Session& session, std::string url) {
  if (!url.empty()) {
    auto server = parse_url(url);
    if (!server) co_return std::unexpected(std::move(server).error().within("--url"));
    co_return &session.direct(*server);
  }
  Result<> opened = co_await session.connect();
  if (opened) co_return &session.pods(session.ns());
  if (opened.error().kind != Error::Kind::kConflict)
    opened.error().message +=
        "\nStart `dynamod demo` or `dynamod serve`, or name a server with --url.";
  co_return std::unexpected(opened.error());
}

Async<ui::ModelRoutes> routes_of(plugin::Session& session, std::string url, std::string model) {
  if (!url.empty()) {
    CO_TRY(const Url server, parse_url(url));
    co_return ui::ModelRoutes{.model = model, .peers = {{server, model}}};
  }
  auto routes = co_await ui::find_routes(session.client(), session.ns(), std::move(model));
  if (routes) co_return routes;
  std::string& message = routes.error().message;
  if (routes.error().kind == Error::Kind::kUnavailable)
    message += "\nthe kubeconfig names the API server " + session.access().server.origin();
  for (const std::string& other : find_targets(session.env()).running) {
    if (other != session.directory())
      message += "\nto ask another running instance, add --data-dir " + ui::shell_quote(other);
  }
  co_return routes;
}

void note_base_instead(const ui::ModelRoutes& routes, const std::string& word) {
  if (!routes.is_base_instead) return;
  plugin::Session::note("The modelType of " + word + " is not lora, so the base model " +
                        routes.model + " answers.");
}

// Pods may have been replaced since the last turn.
Async<ui::Answer> print_turn(plugin::Session& session, http::Transport* transport,
                             AskRequest request) {
  CO_TRY(const ui::ModelRoutes routes, co_await routes_of(session, request.url, request.model));
  co_return co_await print_answer(*transport, session.clock(), routes, request);
}

}  // namespace

Result<> check_api_key(std::string_view key) {
  if (is_visible_ascii(key)) return {};
  return fail(Error::Kind::kInvalid, "--api-key: a key has only visible ASCII characters");
}

Result<> complete_question(ui::Question& question) {
  CHECK_OK(check_api_key(question.api_key));
  if (!is_visible_ascii(question.session))
    return fail(Error::Kind::kInvalid, "--session: an ID has only visible ASCII characters");
  if (question.prompt != "-") return {};
  auto prompt = read_standard_input(kPromptBytesMax);
  if (!prompt) return std::unexpected(std::move(prompt).error().within("standard input"));
  question.prompt = *std::move(prompt);
  return {};
}

Async<> ask_and_print(plugin::Session& session, AskRequest request) {
  CO_TRY(http::Transport* const transport, co_await connect_for(session, request.url));
  CO_TRY(const ui::ModelRoutes routes, co_await routes_of(session, request.url, request.model));
  note_base_instead(routes, request.model);
  CO_TRY(const ui::Answer answer,
         co_await print_answer(*transport, session.clock(), routes, request));
  std::string origin;
  note_answer_end(answer, origin);
  co_return Result<>();
}

Async<> chat_on_terminal(plugin::Session& session, AskRequest request) {
  CO_TRY(http::Transport* const transport, co_await connect_for(session, request.url));
  CO_TRY(const ui::ModelRoutes routes, co_await routes_of(session, request.url, request.model));
  note_base_instead(routes, request.model);
  ui::Question& question = request.question;
  // During a canary, the whole chat then stays on one version.
  if (question.session.empty())
    question.session = fmt::format("chat-{:016x}", session.context().rng.next());
  plugin::Session::note("Chatting with " + routes.model + ". Ctrl-D ends the chat.");
  session.on_interrupt(Result<>());
  std::string origin;
  while (true) {
    std::optional<std::string> prompt = co_await plugin::read_typed_prompt(&session.clock());
    if (!prompt) break;
    question.prompt = *std::move(prompt);
    const Result<ui::Answer> answer = co_await print_turn(session, transport, request);
    if (!answer && question.history.empty()) co_return std::unexpected(answer.error());
    if (answer) {
      note_answer_end(*answer, origin);
      question.history.push_back({question.prompt, answer->text});
    } else {
      plugin::Session::note("error: " + answer.error().message);
    }
    plugin::Session::note("");
  }
  co_return Result<>();
}

}  // namespace dynamod::cli
