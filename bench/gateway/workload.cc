// The client of bench/gateway's workloads: holds conversations of random sizes with random models,
// and prints one line of JSON. The same seed gives the same requests at the same times.
#include <algorithm>
#include <cmath>
#include <iostream>
#include <map>
#include <random>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/document/json.h"
#include "base/seconds.h"
#include "base/system/process_doors.h"
#include "base/task_group.h"
#include "http/client/pooled_transport.h"

namespace dynamod::bench {
namespace {

constexpr std::size_t kBytesPerToken = 4;
constexpr std::size_t kQuestionTokens = 100;

struct Workload {
  std::string url;
  std::vector<std::string> models;  // their popularity follows Zipf's law, unless `is_even`
  double rate = 0;                  // conversations a second, as a Poisson process; or else
  std::size_t clients = 0;          // each starts one when its last has ended
  double ramp = 0;                  // seconds over which the clients start
  std::size_t count = SIZE_MAX;     // of conversations
  double seconds = 60;
  double warm_up = 0;
  double limit = 0.5;      // seconds within which a first token is in time
  std::size_t shared = 0;  // tokens that all prompts start with
  double prompt = 100;     // mean tokens
  double output = 100;
  double spread = 0;  // sigma of the lognormal distribution of both
  int turns = 1;
  double think = 0;      // mean seconds between turns
  double patience = 0;   // seconds after which a client gives up; 0 is never
  int retries = 0;       // after a timeout or a 429, as OpenAI's SDK makes them
  bool is_even = false;  // models are equally popular, and sizes uniform within `spread`
  bool is_whole = false;
  bool names_session = false;
  std::uint64_t seed = 0;
};

Duration from_seconds(double seconds) {
  return std::chrono::round<Duration>(std::chrono::duration<double>(seconds));
}

// Returns 0 if there are no values.
double percentile(std::vector<double> values, std::size_t percent) {
  std::ranges::sort(values);
  return values.empty() ? 0 : values[(values.size() - 1) * percent / 100];
}

void add_text(std::string& text, std::size_t tokens, std::mt19937_64& random) {
  std::generate_n(std::back_inserter(text), tokens * kBytesPerToken,
                  [&random] { return static_cast<char>('a' + (random() % 26)); });
}

class Clients {
 public:
  Clients(const Executor& executor, Clock& clock, http::Transport& transport, Url url,
          Workload load)
      : clock_(clock),
        transport_(transport),
        url_(std::move(url)),
        load_(std::move(load)),
        began_at_(clock.now()),
        counted_from_(clock.now() + from_seconds(load_.warm_up)),
        judged_until_(clock.now() + from_seconds(load_.seconds - load_.limit)),
        tasks_(executor) {
    std::vector<double> weights;
    while (weights.size() < load_.models.size())
      weights.push_back(load_.is_even ? 1 : 1.0 / static_cast<double>(weights.size() + 1));
    popularity_ = {weights.begin(), weights.end()};
  }

  Task<> run() {
    for (std::size_t index = 0; index < load_.clients; ++index)
      tasks_.spawn("client", repeat(load_.ramp * static_cast<double>(index) /
                                    static_cast<double>(load_.clients)));
    if (load_.rate > 0) tasks_.spawn("arrivals", arrive());
    co_await clock_.sleep_for(from_seconds(load_.seconds));
    is_over_ = true;
    co_await tasks_.stop();
  }

  // A request that is still without a token counts with its wait so far.
  [[nodiscard]] json::object report() const {
    double sum = 0;
    for (const double one : first_tokens_) sum += one;
    return {{"mean_ms", sum / static_cast<double>(std::max(first_tokens_.size(), 1UZ))},
            {"p90_ms", percentile(first_tokens_, 90)},
            {"p95_ms", percentile(first_tokens_, 95)},
            {"p99_ms", percentile(first_tokens_, 99)},
            {"judged", judged_},
            {"in_time", in_time_},
            {"lag_p99_ms", percentile(lags_, 99)},
            {"answered_tokens", json::value_from(answered_tokens_)},
            {"outcomes", json::value_from(outcomes_)}};
  }

 private:
  // Notes the time from its start to its end.
  class Stopwatch {
   public:
    explicit Stopwatch(Clients& clients) : clients_(clients), began_(clients.clock_.now()) {}

    Stopwatch(const Stopwatch&) = delete;
    Stopwatch& operator=(const Stopwatch&) = delete;

    ~Stopwatch() {
      if (began_ >= clients_.counted_from_)
        clients_.first_tokens_.push_back(1000 * to_seconds(clients_.clock_.now() - began_));
    }

   private:
    Clients& clients_;
    SteadyTime began_;
  };

  Async<> repeat(double delay) {
    co_await clock_.sleep_for(from_seconds(delay));
    while (begun_ < load_.count) CO_CHECK(co_await converse(begun_++));
    co_return Result<>();
  }

  Async<> arrive() {
    std::mt19937_64 random(load_.seed);
    for (SteadyTime due = clock_.now(); begun_ < load_.count;) {
      due += from_seconds(std::exponential_distribution(load_.rate)(random));
      co_await clock_.sleep_until(due);
      if (due >= counted_from_) lags_.push_back(1000 * to_seconds(clock_.now() - due));
      tasks_.spawn("conversation", converse(begun_++));
    }
    co_return Result<>();
  }

  Async<> converse(std::size_t number) {
    std::mt19937_64 random((load_.seed << 32U) + number + 1);
    const auto size = [this, &random](double mean) {
      const double factor =
          load_.is_even
              ? 1 + (load_.spread * std::uniform_real_distribution(-1.0, 1.0)(random))
              : std::exp(load_.spread * (std::normal_distribution()(random) - (load_.spread / 2)));
      return static_cast<std::size_t>(std::max(mean * std::min(factor, 8.0), 1.0));
    };
    const std::string& model = load_.models[popularity_(random)];
    std::string prompt(load_.shared * kBytesPerToken, 's');
    add_text(prompt, size(load_.prompt), random);
    for (int turn = 1;; ++turn) {
      const std::size_t output = size(load_.output);
      const std::string body = fmt::format(
          R"({{"messages":[{{"role":"user","content":"{}"}}],"max_tokens":{},"stream":{},"model":"{}"}})",
          prompt, output, !load_.is_whole, model);
      const std::string session = load_.models.size() > 1 ? model : std::to_string(number);
      const Result<int> status = co_await ask_with_retries(body, session);
      if (is_over_) co_return fail(Error::Kind::kCancelled, "the time is over");
      const char* failure = !status && status.error().is_timeout() ? "abandoned" : "broken";
      if (clock_.now() >= counted_from_) ++outcomes_[status ? std::to_string(*status) : failure];
      if (status == 200) count_answer(output);
      if (turn == load_.turns || status != 200) co_return Result<>();
      add_text(prompt, output + kQuestionTokens, random);
      co_await clock_.sleep_for(
          from_seconds(load_.think * std::exponential_distribution()(random)));
    }
  }

  void count_answer(std::size_t tokens) {
    const auto second =
        static_cast<std::size_t>((clock_.now() - began_at_) / std::chrono::seconds(1));
    answered_tokens_.resize(second + 1);
    answered_tokens_[second] += tokens;
  }

  // The pauses are the SDK's backoff, and the Retry-After for clients that wait about 5 s.
  Async<int> ask_with_retries(std::string body, std::string session) {
    for (int retry = 0;; ++retry) {
      http::Request request{
          .method = "POST",
          .target = "/v1/chat/completions",
          .headers = {{"Authorization", "Bearer sk-bench"}, {"Content-Type", "application/json"}},
          .body = http::text_body(body)};
      if (load_.names_session) request.headers.set("x-session-id", session);
      const Result<int> status = co_await ask(std::move(request));
      const bool has_timed_out = !status && status.error().is_timeout();
      if (retry == load_.retries || is_over_ || (!has_timed_out && status != 429)) co_return status;
      const double pause = has_timed_out ? 0.5 * std::pow(2, retry) : 3;
      co_await clock_.sleep_for(from_seconds(pause));
    }
  }

  Async<int> ask(http::Request request) {
    http::SendOptions limits;
    if (load_.patience > 0) limits.deadline = from_seconds(load_.patience);
    const SteadyTime began = clock_.now();
    const bool is_judged = began >= counted_from_ && began < judged_until_;
    if (is_judged) ++judged_;
    std::optional<Stopwatch> first_token(std::in_place, *this);
    CO_TRY(http::Response response, co_await transport_.send(url_, std::move(request), limits));
    CO_TRY(const std::optional<std::string> first, co_await response.body->next());
    first_token.reset();
    const bool is_quick = clock_.now() - began <= from_seconds(load_.limit);
    if (is_judged && is_quick && response.status == 200) ++in_time_;
    CO_TRY(const std::string rest, co_await read_all(std::move(response.body), SIZE_MAX));
    const bool is_complete =
        (first.value_or("") + rest).contains(load_.is_whole ? "usage" : "[DONE]");
    if (response.status == 200 && !is_complete) co_return fail(Error::Kind::kInvalid, "incomplete");
    co_return response.status;
  }

  Clock& clock_;
  http::Transport& transport_;
  Url url_;
  Workload load_;
  SteadyTime began_at_;
  SteadyTime counted_from_;
  SteadyTime judged_until_;  // A later request has less than the limit before the run ends.
  std::discrete_distribution<std::size_t> popularity_;
  std::size_t begun_ = 0;
  bool is_over_ = false;
  std::size_t judged_ = 0;
  std::size_t in_time_ = 0;  // of the judged requests; a refusal is never in time
  std::vector<double> first_tokens_;
  std::vector<double> lags_;  // by which a busy machine has delayed each arrival, in milliseconds
  std::map<std::string, std::size_t> outcomes_;
  std::vector<std::size_t> answered_tokens_;  // of the answers that have ended in each second
  TaskGroup tasks_;
};

Async<> generate(cli::ProcessDoors* doors, Workload load) {
  CO_TRY(const Url url, parse_url(load.url));
  const auto dialer = http::make_tcp_dialer(doors->executor);
  http::PooledTransport transport(doors->executor, *doors->clock, *dialer);
  Clients clients(doors->executor, *doors->clock, transport, url, std::move(load));
  co_await clients.run();
  std::cout << encode_json(clients.report()) << "\n";
  co_await transport.stop();
  co_return Result<>{};
}

}  // namespace
}  // namespace dynamod::bench

int main(int argc, char** argv) {
  using namespace dynamod;
  CLI::App app("Holds conversations, and prints the times to their first tokens");
  bench::Workload load;
  app.add_option("--url", load.url)->required();
  app.add_option("--models", load.models, "the most popular first")->required();
  app.add_option("--rate", load.rate, "conversations a second");
  app.add_option("--clients", load.clients, "each starts a conversation when its last has ended");
  app.add_option("--ramp", load.ramp, "seconds over which the clients start");
  app.add_option("--count", load.count, "of conversations");
  app.add_option("--seconds", load.seconds);
  app.add_option("--warm-up", load.warm_up, "seconds that do not count");
  app.add_option("--limit", load.limit, "seconds within which a first token is in time");
  app.add_option("--shared", load.shared, "tokens that all prompts start with");
  app.add_option("--prompt", load.prompt, "mean tokens");
  app.add_option("--output", load.output, "mean tokens");
  app.add_option("--spread", load.spread, "sigma of the lognormal distribution of both");
  app.add_option("--turns", load.turns)->check(CLI::PositiveNumber);
  app.add_option("--think", load.think, "mean seconds between turns");
  app.add_option("--patience", load.patience, "seconds after which a client gives up");
  app.add_option("--retries", load.retries, "after a timeout or a 429");
  app.add_option("--even", load.is_even, "equally popular models, and sizes within the spread");
  app.add_option("--whole", load.is_whole, "do not stream");
  app.add_option("--names-session", load.names_session,
                 "x-session-id is the model or conversation");
  app.add_option("--seed", load.seed);
  CLI11_PARSE(app, argc, argv);
  cli::ProcessDoors doors(LogLevel::kInfo);
  const Result<> ended = cli::run_to_end(doors, bench::generate(&doors, load));
  if (!ended) std::cerr << ended.error().message << "\n";
  return ended ? 0 : 1;
}
