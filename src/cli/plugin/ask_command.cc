// `kubectl dynamo ask` and `dynamod ask`.
#include <utility>

#include "cli/ask_client.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/session.h"
#include "cli/plugin/typed_prompt.h"

namespace dynamod::plugin {

namespace {

Result<> read_prompt(Arguments& arguments) {
  ui::Question question{.prompt = arguments.text("PROMPT"),
                        .api_key = arguments.text("--api-key"),
                        .session = arguments.text("--session")};
  CHECK_OK(cli::complete_question(question));
  if (arguments.has("PROMPT")) arguments.values["PROMPT"] = {std::move(question.prompt)};
  return {};
}

Async<> run_ask(Session& session, Arguments arguments) {
  cli::AskRequest request{
      .url = arguments.text("--url"),
      .model = arguments.text("MODEL"),
      .question = {.prompt = arguments.text("PROMPT"),
                   .max_tokens = static_cast<std::int32_t>(arguments.integer("--max-tokens")),
                   .temperature = arguments.number("--temperature"),
                   .silence_limit = arguments.duration("--timeout"),
                   .api_key = arguments.text("--api-key"),
                   .version = arguments.text("--version"),
                   .session = arguments.text("--session"),
                   .system = arguments.text("--system")}};
  if (!arguments.has("PROMPT")) {
    if (!is_input_a_terminal())
      co_return session.wrong_usage(
          "PROMPT is required, because a chat needs a terminal; - reads it from standard input");
    co_return co_await cli::chat_on_terminal(session, std::move(request));
  }
  co_return co_await cli::ask_and_print(session, std::move(request));
}

}  // namespace

SessionCommand ask_command() {
  const ui::Question defaults;
  return {
      .name = "ask",
      .help = "send a prompt to a model or an adapter, or chat with it",
      .arguments = {{.name = "MODEL",
                     .help = "an adapter's modelName, its DynamoModel, or a base model",
                     .required = true,
                     .completes = Completes::kModels},
                    {.name = "PROMPT",
                     .help = "the question; - reads it from standard input; without it, a "
                             "terminal gets a chat"},
                    {.name = "--system", .help = "the system prompt"},
                    {.name = "--version",
                     .help = "ask this version of an adapter, whatever the canary's weight",
                     .choices = {"stable", "canary"}},
                    {.name = "--session", .help = "requests with one ID get the same version"},
                    {.name = "--url", .help = "ask this OpenAI-compatible server instead of a pod"},
                    {.name = "--api-key",
                     .help = "the server's API key; prefer the variable",
                     .variable = "DYNAMOD_API_KEY"},
                    {.name = "--max-tokens",
                     .help = "longest answer",
                     .type = ValueType::kInteger,
                     .fallback = std::to_string(defaults.max_tokens),
                     .minimum = 1,
                     .maximum = cli::kAskTokensMax},
                    {.name = "--temperature",
                     .help = "0 gives the same answer each time",
                     .type = ValueType::kNumber,
                     .fallback = "0",
                     .maximum = 2},
                    {.name = "--timeout",
                     .help = "how long the server may stay silent",
                     .type = ValueType::kDuration,
                     .fallback = "5m"}},
      .examples = {"ask my-lora 'Who are you?'", "ask my-lora 'Who are you?' --version canary",
                   "ask my-lora --system 'Answer in one line.'"},
      .connects = Connects::kItself,
      .read_input = read_prompt,
      .run = run_ask};
}

}  // namespace dynamod::plugin
