// Sends a query, and turns a refusal into an error.
#include "adapter/sources/cloud/cloud_source.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/http_date.h"

namespace dynamod::adapter {

Async<http::Response> CloudSource::get(Query query) {
  const std::string where = place(query.bucket, query.key);
  auto request = co_await authorize(query);
  for (bool is_first = true;; is_first = false) {
    if (!request) co_return server_fault(std::move(request).error(), where);
    request->web.redirects = WebRequest::Redirects::kAnswer;
    CO_TRY(WebAnswer answer, co_await web_.send(request->web));
    const int status = answer.response.status;
    if (status < 300 || status == 412 || status == 416) co_return std::move(answer.response);
    const auto body = co_await http::read_all(std::move(answer.response.body), kErrorTextMax);
    const Refusal refusal = read_refusal(body.value_or(""));
    Error error = status_error(status, answer.response.headers,
                               fmt::format("{}: the server answers {} {}{}", where, status,
                                           http::reason_phrase(status), refusal.explanation));
    if (refusal.is_denial) error.kind = Error::Kind::kForbidden;
    if (!refusal.is_denial && status != 401 && status != 403) co_return std::unexpected(error);
    if (is_first && request->may_renew) {
      // A concurrent request may have renewed the token already, so compare it.
      const std::string refused = request->web.secret.get("Authorization");
      forget_token();
      request = co_await authorize(query);
      if (!request || request->web.secret.get("Authorization") != refused) continue;
    }
    error.message += error.message.ends_with('.') ? " Asked " : ". Asked ";
    error.message += request->identity;
    co_return std::unexpected(std::move(error));
  }
}

Async<CloudSource::TextAnswer> CloudSource::get_text(Query query) {
  const std::string where = place(query.bucket, query.key);
  CO_TRY(http::Response response, co_await get(std::move(query)));
  auto body = co_await http::read_all(std::move(response.body), kTextAnswerMax);
  if (!body) co_return server_fault(std::move(body).error(), where);
  co_return TextAnswer{*std::move(body), parse_http_date(response.headers.get("Date"))};
}

void CloudSource::use_token(Authorized& request, const std::optional<AccessToken>& token,
                            const std::string& places) {
  request.may_renew = true;
  if (!token) {
    request.identity = "without credentials: none are in " + places;
    return;
  }
  request.web.secret.set("Authorization", "Bearer " + token->value);
  request.identity = "as " + token->identity;
}

}  // namespace dynamod::adapter
