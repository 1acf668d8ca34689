#include "cli/ask_client.h"

#include <algorithm>
#include <utility>

#include "cli/plugin/session.h"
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

Async<> print_answer(http::Transport& transport, Clock& clock, ui::ModelRoutes routes,
                     AskRequest request) {
  AnswerPrinter printer;
  const ui::AnswerSink print = [&printer](const std::string& text) { return printer.print(text); };
  auto asked = co_await ui::ask(transport, clock, std::move(routes), request.question, print);
  if (!asked) asked.error().message += advice_for(asked.error(), request);
  CO_TRY(const ui::Answer answer, std::move(asked));
  printer.end_line();
  if (const std::string origin = ui::origin_text(answer); !origin.empty())
    plugin::Session::note(origin);
  if (answer.finish_reason == "length")
    plugin::Session::note("(the answer was cut off; --max-tokens allows a longer one)");
  co_return Result<>();
}

Async<ui::ModelRoutes> routes_in_cluster(plugin::Session& session, std::string model) {
  Result<> opened = co_await session.connect();
  if (!opened) {
    if (opened.error().kind != Error::Kind::kConflict)
      opened.error().message +=
          "\nStart `dynamod demo` or `dynamod serve`, or name a server with --url.";
    co_return std::unexpected(opened.error());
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
  if (request.url.empty()) {
    CO_TRY(const ui::ModelRoutes routes, co_await routes_in_cluster(session, request.model));
    if (routes.is_base_instead)
      plugin::Session::note("The modelType of " + request.model +
                            " is not lora, so the base model " + routes.model + " answers.");
    co_return co_await print_answer(session.pods(session.ns()), session.clock(), routes, request);
  }
  auto url = parse_url(request.url);
  if (!url) co_return std::unexpected(std::move(url).error().within("--url"));
  http::Transport& transport = session.direct(*url);
  const ui::ModelRoutes routes{.model = request.model, .peers = {*url}};
  co_return co_await print_answer(transport, session.clock(), routes, request);
}

}  // namespace dynamod::cli
