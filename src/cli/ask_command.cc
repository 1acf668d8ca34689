// Chooses the transport, and prints the answer as it arrives.
#include "cli/ask_command.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "cli/cluster_session.h"
#include "cli/flags.h"
#include "cli/operator_options.h"
#include "kube/client/curl_options.h"
#include "kube/client/port_forward.h"
#include "ui/console.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr std::int32_t kTokensMax = 1 << 20;
constexpr std::size_t kPromptBytesMax = std::size_t{1} << 20;

class AskProcess {
 public:
  AskProcess(ProcessDoors& doors, const Env& env, AskFlags flags)
      : doors_(doors), flags_(std::move(flags)), session_(doors, env) {}

  Async<> run() {
    ui::ModelRoutes routes;
    if (flags_.url.empty()) {
      CO_TRY(routes, co_await use_cluster());
    } else {
      CO_TRY(routes, use_url());
    }
    const ui::AnswerSink print = [this](const std::string& text) {
      line_is_open_ = !text.ends_with('\n');
      return write_output(text);
    };
    auto asked = co_await ui::ask(*transport_, *doors_.clock, routes, flags_.question, print);
    if (!asked) asked.error().message += advice_for(asked.error());
    CO_TRY(const ui::Answer answer, std::move(asked));
    end_line();
    if (const std::string origin = ui::origin_text(answer); !origin.empty())
      std::fprintf(stderr, "%s\n", origin.c_str());
    if (answer.finish_reason == "length")
      std::fputs("(the answer was cut off; --max-tokens allows a longer one)\n", stderr);
    co_return Result<>();
  }

  void end_line() {
    if (std::exchange(line_is_open_, false)) print_line("");
  }

 private:
  [[nodiscard]] std::string advice_for(const Error& error) const {
    if (error.kind == Error::Kind::kTimeout) return "\n--timeout allows a longer silence";
    if (error.kind == Error::Kind::kUnauthorized && error.message.contains("HTTP 401:"))
      return "\nput the server's API key into DYNAMOD_API_KEY";
    if (error.kind == Error::Kind::kUnavailable || error.kind == Error::Kind::kMayHaveArrived) {
      return flags_.url.empty() ? "\n`kubectl logs` of that pod may say why"
                                : "\ncheck --url, and that the server is running";
    }
    if (error.kind == Error::Kind::kNotFound && !flags_.url.empty())
      return "\nthe server's /v1/models lists the names that it knows";
    return "";
  }

  Result<ui::ModelRoutes> use_url() {
    auto url = parse_url(flags_.url);
    if (!url) return std::unexpected(std::move(url).error().within("--url"));
    // As for an API server: the environment's proxy, except for this machine.
    transport_ = http::make_curl_transport(doors_.executor, *doors_.clock,
                                           client::curl_options({.server = *url}));
    return ui::ModelRoutes{.model = flags_.model, .peers = {*std::move(url)}};
  }

  Async<ui::ModelRoutes> use_cluster() {
    const client::KubeClientOptions options;
    Result<> opened = co_await session_.open(flags_.cluster, options);
    if (!opened) {
      opened.error().message +=
          "\n`dynamod demo` and `dynamod up` print theirs. --url names a server instead";
      co_return std::unexpected(opened.error());
    }
    const client::ClusterAccess& access = session_.access();
    const std::string ns = flags_.ns.empty() ? access.default_namespace : flags_.ns;
    offload_ = make_thread_offload(doors_.executor, 1);
    connector_ =
        http::make_curl_connector(doors_.executor, *offload_, client::curl_options(access));
    transport_ = std::make_unique<client::PortForwardTransport>(doors_.executor, *doors_.clock,
                                                                *connector_, access, ns);
    auto routes = co_await ui::find_routes(session_.client(), ns, flags_.model);
    if (!routes && routes.error().kind == Error::Kind::kUnavailable) {
      routes.error().message += "\nthe kubeconfig names the API server " + access.server.origin() +
                                "; on one machine, `dynamod status` says whether it runs";
    }
    co_return routes;
  }

  ProcessDoors& doors_;
  AskFlags flags_;
  ClusterSession session_;
  std::unique_ptr<Offload> offload_;
  std::unique_ptr<http::Connector> connector_;
  std::unique_ptr<http::Transport> transport_;
  bool line_is_open_ = false;
};

}  // namespace

void add_ask_flags(CLI::App& command, AskFlags& flags) {
  command
      .add_option("model", flags.model, "an adapter's modelName, its DynamoModel, or a base model")
      ->required();
  command
      .add_option("prompt", flags.question.prompt, "the question; - reads it from standard input")
      ->required();
  add_cluster_flags(command, flags.cluster);
  command.add_option("-n,--namespace", flags.ns, "default: the kubeconfig's")->type_name("");
  add_flag(command, "url", flags.url, "ask this OpenAI-compatible server instead of a pod");
  add_flag(command, "api-key", flags.question.api_key, "the server's API key; prefer the variable");
  add_flag(command, "max-tokens", flags.question.max_tokens, "longest answer")
      ->check(CLI::Range(1, kTokensMax));
  add_flag(command, "temperature", flags.question.temperature, "0 gives the same answer each time")
      ->check(CLI::Range(0.0, 2.0));
  add_duration_flag(command, "timeout", flags.question.silence_limit,
                    "how long the server may stay silent");
}

Result<> run_ask(const AskFlags& flags, const Env& env) {
  AskFlags complete = flags;
  if (!std::ranges::all_of(flags.question.api_key, [](char c) { return c > ' ' && c <= '~'; }))
    return fail(Error::Kind::kInvalid, "--api-key: a key has only visible ASCII characters");
  if (flags.question.prompt == "-") {
    auto prompt = read_standard_input(kPromptBytesMax);
    if (!prompt) return std::unexpected(std::move(prompt).error().within("standard input"));
    complete.question.prompt = *std::move(prompt);
  }
  ProcessDoors doors(LogLevel::kWarning);
  AskProcess process(doors, env, std::move(complete));
  Result<> ended = run_until_signal(doors, process.run());
  process.end_line();
  if (!ended) ended.error().message = ui::terminal_text(ended.error().message);
  return ended;
}

}  // namespace dynamod::cli
