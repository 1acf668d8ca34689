// One streamed chat completion.
#include "ui/ask.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/utf8.h"
#include "base/with_timeout.h"
#include "protocol/placement/version.h"
#include "ui/chat_stream.h"
#include "ui/terminal_text.h"

namespace dynamod::ui {

namespace {

http::Request chat_request(const Url& peer, const std::string& model, const Question& question) {
  // People write a server's URL with and without /v1.
  std::string prefix = peer.target;
  if (prefix.ends_with('/')) prefix.pop_back();
  if (!prefix.ends_with("/v1")) prefix += "/v1";
  json::array messages;
  const auto add = [&messages](const char* role, const std::string& content) {
    messages.emplace_back(json::object{{"role", role}, {"content", replace_invalid_utf8(content)}});
  };
  if (!question.system.empty()) add("system", question.system);
  for (const ChatTurn& turn : question.history) {
    add("user", turn.prompt);
    add("assistant", turn.answer);
  }
  add("user", question.prompt);
  const json::object body{{"model", replace_invalid_utf8(model)},
                          {"messages", std::move(messages)},
                          {"max_tokens", question.max_tokens},
                          {"temperature", question.temperature},
                          {"stream", true}};
  http::Request request{.method = "POST",
                        .target = prefix + "/chat/completions",
                        .headers = {{"Content-Type", "application/json"}},
                        .body = http::text_body(encode_json(body))};
  if (!question.api_key.empty()) request.headers.set("Authorization", "Bearer " + question.api_key);
  if (!question.version.empty()) request.headers.set(placement::kVersionHeader, question.version);
  if (!question.session.empty()) request.headers.set(placement::kSessionHeader, question.session);
  return request;
}

Answer origin_of(const http::Headers& headers) {
  constexpr std::size_t kNameBytesMax = 253;
  constexpr std::size_t kDigestBytes = 19;  // "sha256:" and twelve digits
  const auto field = [&headers](std::string_view name, std::size_t bytes_max) {
    return terminal_text(cut_utf8(headers.get(name), bytes_max));
  };
  return {.worker = field(placement::kWorkerHeader, kNameBytesMax),
          .digest = field(placement::kDigestHeader, kDigestBytes),
          .load = field(placement::kLoadHeader, kNameBytesMax),
          .version = field(placement::kVersionHeader, kNameBytesMax)};
}

Async<std::string> read_whole(Clock& clock, Duration limit, http::Response response) {
  return with_timeout(clock, limit, "the answer",
                      http::read_all(std::move(response.body), kChatEventBytesMax));
}

// A successful answer, with its body still to be read.
Async<http::Response> start_answer(http::Transport& transport, Clock& clock, Url peer,
                                   http::Request request, Duration limit) {
  const http::SendOptions options{.head_limit = limit};
  Result<http::Response> sent = co_await transport.send(peer, std::move(request), options);
  // The cluster has refused a port-forward. kUnauthorized is for the server's API key.
  if (!sent && sent.error().kind == Error::Kind::kUnauthorized)
    sent.error().kind = Error::Kind::kForbidden;
  CO_TRY(http::Response response, std::move(sent));
  const int status = response.status;
  if (status == 200) co_return response;
  const auto body = co_await read_whole(clock, limit, std::move(response));
  Error::Kind kind = Error::Kind::kInvalid;
  if (status == 401) kind = Error::Kind::kUnauthorized;
  if (status == 404) kind = Error::Kind::kNotFound;
  if (status == 503) kind = Error::Kind::kUnavailable;
  co_return fail(kind, fmt::format("HTTP {}: {}", status, refusal_text(body.value_or(""))));
}

Async<Answer> read_answer(Clock& clock, Duration limit, http::Response response, AnswerSink sink) {
  Answer answer = origin_of(response.headers);
  ChatStream chat;
  if (!response.headers.get("Content-Type").contains("text/event-stream")) {
    CO_TRY(const std::string document, co_await read_whole(clock, limit, std::move(response)));
    CO_TRY(const std::string text, chat.put_document(document));
    if (text.empty() && !chat.finished())
      co_return fail(Error::Kind::kInternal, "not a chat completion: " + refusal_text(document));
    CO_CHECK(sink(terminal_text(text)));
    answer.text = text;
    answer.finish_reason = chat.finish_reason();
    co_return answer;
  }
  while (response.body) {
    CO_TRY(const auto bytes,
           co_await with_timeout(clock, limit, "the answer", response.body->next()));
    if (!bytes) break;
    CO_TRY(const std::string text, chat.put(*bytes));
    if (!text.empty()) CO_CHECK(sink(terminal_text(text)));
    if (answer.text.size() < kAnswerTextBytesMax) answer.text += text;
  }
  answer.finish_reason = chat.finish_reason();
  if (chat.finished()) co_return answer;
  co_return fail(Error::Kind::kMayHaveArrived, "the answer ended before it was complete");
}

}  // namespace

std::string origin_text(const Answer& answer) {
  std::vector<std::string> parts;
  if (answer.load == "hit") parts.emplace_back("hit: already loaded");
  if (answer.load == "disk") parts.emplace_back("miss: loaded from the worker's disk");
  if (answer.load == "fetch") parts.emplace_back("miss: fetched from its source and loaded");
  if (!answer.version.empty()) parts.push_back(answer.version + " version");
  if (!answer.digest.empty()) parts.push_back(answer.digest);
  return parts.empty() ? "" : fmt::format("({})", fmt::join(parts, "; "));
}

Async<Answer> ask(http::Transport& transport, Clock& clock, ModelRoutes routes, Question question,
                  AnswerSink sink) {
  DYN_ASSERT(!routes.peers.empty());
  const Duration limit = question.silence_limit;
  Error last;
  for (const Peer& peer : routes.peers) {
    const std::string what = fmt::format("ask {} at {}", peer.model, peer.url.host);
    http::Request request = chat_request(peer.url, peer.model, question);
    auto response = co_await start_answer(transport, clock, peer.url, std::move(request), limit);
    if (response) {
      // An engine or a frontend ignores the header, and would pass for the canary.
      if (question.version == placement::kCanaryVersion &&
          origin_of(response->headers).version != question.version) {
        co_return fail(Error::Kind::kInvalid,
                       what + ": no canary answered. Only a gateway serves an adapter's canary");
      }
      auto answer = co_await read_answer(clock, limit, *std::move(response), std::move(sink));
      if (!answer) co_return std::unexpected(std::move(answer).error().within(what));
      co_return answer;
    }
    last = std::move(response).error().within(what);
    if (last.kind != Error::Kind::kNotFound && last.kind != Error::Kind::kUnavailable) break;
  }
  if (last.kind == Error::Kind::kNotFound && !routes.hint.empty())
    last.message += "\n" + routes.hint;
  co_return std::unexpected(std::move(last));
}

}  // namespace dynamod::ui
